/** Encryption of small values that only the nodes of one network can read. */
import { CairnError } from '@cairn/core'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { sealerOf } from '../../src/home/seal.ts'

const seal = suite('seal')
const secret = Buffer.from('a key of access')

const newIdentity = async () => ({ privateKey: await generateKeyPair('Ed25519') })

function refuses(work: () => unknown): void {
  assert.throws(work, (error: unknown) => CairnError.is(error, 'WRONG_SECRET'))
}

seal('another node decrypts it; another network or a flipped bit is refused', async () => {
  const [one, two] = [await newIdentity(), await newIdentity()]
  const network = newNetwork({ open: false })
  const encrypted = sealerOf(network, one).seal(secret)
  assert.not(Buffer.from(encrypted).includes(secret))
  assert.equal(Buffer.from(sealerOf(network, two).unseal(encrypted)), secret)
  refuses(() => sealerOf(newNetwork({ open: false }), one).unseal(encrypted))
  for (const at of [0, 5, encrypted.length - 1]) {
    const changed = Uint8Array.from(encrypted)
    changed[at] = (changed[at] as number) ^ 1
    refuses(() => sealerOf(network, one).unseal(changed))
  }
  refuses(() => sealerOf(network, one).unseal(new Uint8Array(3)))
})

seal('in an open network only the node itself can decrypt it', async () => {
  const [one, two] = [await newIdentity(), await newIdentity()]
  const network = newNetwork({ open: true })
  const encrypted = sealerOf(network, one).seal(secret)
  assert.equal(Buffer.from(sealerOf(network, one).unseal(encrypted)), secret)
  refuses(() => sealerOf(network, two).unseal(encrypted))
})

seal.run()
