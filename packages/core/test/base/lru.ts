import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createLru } from '../../src/base/lru.ts'

const lru = suite('lru')

lru('evicts the least recently used entry; get counts as a use and peek does not', () => {
  const cache = createLru<string, number>({ max: 2 })
  cache.set('a', 1)
  cache.set('b', 2)
  cache.get('a')
  cache.peek('b')
  cache.set('c', 3)
  assert.equal(['a', 'b', 'c'].map(cache.peek), [1, undefined, 3])
})

lru('bounds the total weight, excluding replaced and deleted values', () => {
  const cache = createLru<string, number>({ max: 10, weigh: (value) => value })
  cache.set('a', 6)
  cache.set('a', 4)
  cache.set('b', 6)
  assert.is(cache.size, 2)
  cache.delete('b')
  cache.set('c', 5)
  cache.set('d', 3)
  assert.equal(['a', 'c', 'd'].map(cache.peek), [undefined, 5, 3])
  cache.set('c', 11)
  assert.equal(['c', 'd'].map(cache.peek), [undefined, 3], 'an oversized value evicts only its old value')
})

lru('expires an entry by the time since it was set, however often it is read', () => {
  let now = 0
  const cache = createLru<string, number>({ max: 2, ttl: { ms: 10, nowMs: () => now } })
  cache.set('a', 1)
  now = 9
  assert.is(cache.get('a'), 1)
  now = 10
  assert.is(cache.get('a'), undefined)
  assert.is(cache.size, 0)
})

lru.run()
