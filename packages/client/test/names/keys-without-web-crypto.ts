import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { refKey, verifies } from '../../src/names/keys.ts'

const keys = suite('signing keys on a page served over plain HTTP')

keys('ids, signatures and verification are the same without crypto.subtle', async () => {
  const seed = new Uint8Array(32).fill(7)
  const message = Uint8Array.of(1, 2, 3)
  const native = await refKey(seed)
  const signature = await native.sign(message)
  Object.defineProperty(crypto, 'subtle', { value: undefined, configurable: true })
  try {
    const key = await refKey(seed)
    assert.is(key.id, native.id)
    assert.equal(await key.sign(message), signature)
    assert.is(await verifies(key.id, message, signature), true)
    assert.is(await verifies(key.id, Uint8Array.of(9), signature), false)
    assert.is(await verifies(key.id, message, signature.subarray(1)), false)
  } finally {
    Reflect.deleteProperty(crypto, 'subtle')
  }
})

keys.run()
