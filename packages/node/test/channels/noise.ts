import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { SecuredConnection } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onePacketNoise, patchConnection } from '../../src/channels/noise.ts'

type Components = Parameters<typeof onePacketNoise>[0]

async function encrypter(make = onePacketNoise) {
  const privateKey = await generateKeyPair('Ed25519')
  const silent = Object.assign(() => {}, { enabled: false, error() {}, trace() {}, newScope: () => silent })
  const components = {
    privateKey,
    peerId: peerIdFromPrivateKey(privateKey),
    logger: { forComponent: () => silent },
    upgrader: { getStreamMuxers: () => new Map() }
  }
  return make(components as unknown as Components)
}

async function pair(make = onePacketNoise): Promise<SecuredConnection[]> {
  const [here, there] = multiaddrConnectionPair()
  const [one, other] = await Promise.all([encrypter(), encrypter(make)])
  return await Promise.all([one.secureOutbound(here), other.secureInbound(there)])
}

const packets = suite('noise')

packets('messages of all lengths arrive intact, and a short one is one buffer', async () => {
  const [from, to] = (await pair()) as [SecuredConnection, SecuredConnection]
  const lengths = [1, 2, 255, 256, 70_000, 3]
  const wanted = lengths.reduce((sum, length) => sum + length, 0)
  const came: number[] = []
  const all = new Promise<void>((resolve) => {
    to.connection.addEventListener('message', ({ data }) => {
      came.push(...data.subarray())
      if (came.length === wanted) resolve()
    })
  })
  for (const length of lengths) from.connection.send(new Uint8Array(length).fill(length % 251))
  await all
  assert.equal(
    came,
    lengths.flatMap((length) => Array(length).fill(length % 251))
  )
  const { encrypt } = from.connection as unknown as { encrypt(bytes: Uint8Array): Iterable<Uint8Array> }
  assert.is([...encrypt.call(from.connection, new Uint8Array(100))].length, 1, 'TCP sends a message at once')
  for (const { connection } of [from, to]) connection.abort(new Error('over'))
})

packets('the unpatched library agrees on the same keys', async () => {
  const [from, to] = (await pair(noise())) as [SecuredConnection, SecuredConnection]
  const came = new Promise<Uint8Array>((resolve) => {
    to.connection.addEventListener('message', ({ data }) => resolve(data.subarray()))
  })
  from.connection.send(Uint8Array.of(1, 2, 3))
  assert.equal([...(await came)], [1, 2, 3])
  for (const { connection } of [from, to]) connection.abort(new Error('over'))
})

packets('a connection without the patched internals is used as it is', () => {
  const secured = { connection: Object.freeze({}) } as SecuredConnection
  assert.is(patchConnection(secured).connection, secured.connection)
})

packets.run()
