import { type Member, type Message, type PeerId, signMetadata } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { watchForDuplicate } from '../../src/net/duplicate-identity.ts'

const twin = suite('watchForTwin')
const SELF = 'self' as PeerId
const none = { zone: undefined, name: undefined, http: undefined, full: false, version: '0', capacity: 1 }
const own = (incarnation: number): Member => {
  return { ...none, id: SELF, incarnation, state: 'alive', addresses: ['/here'] }
}
const crypto = {
  sign: (bytes: Uint8Array) => bytes.slice(),
  verify: (_: PeerId, bytes: Uint8Array, signature: Uint8Array) => bytes.join() === signature.join()
}
const output = (incarnation: number, address = '/there', id = SELF): Message => {
  const member = signMetadata({ ...none, id, incarnation, state: 'alive', addresses: [address] }, crypto)
  return { type: 'news', rumours: [{ type: 'metadata', member }] }
}

twin('repeated newer gossip about this identity from elsewhere reveals a duplicate', () => {
  const watch = watchForDuplicate(crypto)
  for (let i = 0; i < 3; i++) assert.is(watch.inspect(output(10 + 2 * i), own(9 + 2 * i), i), undefined)
  const error = watch.inspect(output(16), own(15), 4)
  assert.is(error?.code, 'LOCKED')
  assert.match(error?.message ?? '', '/there')
})

twin('old, own, repeated and unrelated gossip does not reveal a duplicate', () => {
  const watch = watchForDuplicate(crypto)
  for (let i = 0; i < 20; i++) {
    assert.is(watch.inspect(output(5), own(10), i), undefined)
    assert.is(watch.inspect(output(50 + i, '/here'), own(10), i), undefined)
    assert.is(watch.inspect(output(50 + i, '/there', 'other' as PeerId), own(10), i), undefined)
    assert.is(watch.inspect(output(20), own(10), i), undefined)
    assert.is(watch.inspect({ type: 'survey', token: 1, without: [] }, own(10), i), undefined)
  }
  for (let i = 0; i < 20; i++)
    assert.is(watch.inspect(output(100 + i), own(99 + i), 100_000 * (i + 1)), undefined)
})

twin('gossip without a valid signature is ignored', () => {
  const watch = watchForDuplicate({ verify: () => false })
  for (let i = 0; i < 20; i++) assert.is(watch.inspect(output(10 + 2 * i), own(9 + 2 * i), i), undefined)
})

twin.run()
