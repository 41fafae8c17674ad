import { test } from 'uvu'
import * as assert from 'uvu/assert'
import * as node from '../../src/encryption/cipher.node.ts'
import * as web from '../../src/encryption/cipher.web.ts'
import { noise } from '../support/dag.ts'

const BOX = { key: noise(32, 1), nonce: noise(12, 2), aad: noise(36, 3) }

/** Hides the browser's own ciphers, as browsers do on a page that came over http from another machine. */
async function withoutSubtle(work: () => Promise<void>): Promise<void> {
  const own = Object.getOwnPropertyDescriptor(globalThis, 'crypto') as PropertyDescriptor
  Object.defineProperty(globalThis, 'crypto', { value: {}, configurable: true })
  try {
    await work()
  } finally {
    Object.defineProperty(globalThis, 'crypto', own)
  }
}

test('browsers encrypt and decrypt like Node, with or without WebCrypto', async () => {
  const check = async (): Promise<void> => {
    for (const length of [0, 1, 300_000]) {
      const text = noise(length, 4)
      const encrypted = await node.encrypt(BOX, text, new Uint8Array(length + 16))
      assert.equal(await web.encrypt(BOX, text, new Uint8Array(length + 16)), encrypted)
      assert.equal(await web.decrypt(BOX, encrypted, new Uint8Array(length)), text)
      for (const { decryptKnown } of [node, web]) {
        const { key, nonce } = BOX
        const plain = await node.encrypt({ key, nonce }, text, new Uint8Array(length + 16))
        assert.equal(await decryptKnown({ key, nonce }, plain, plain), text, 'where it lies')
      }
      const changed = encrypted.with(length, (encrypted[length] as number) ^ 1)
      assert.is(await web.decrypt(BOX, changed, new Uint8Array(length)), undefined)
      assert.is(await node.decrypt(BOX, changed, new Uint8Array(length)), undefined)
    }
  }
  await check()
  await withoutSubtle(check)
})

test.run()
