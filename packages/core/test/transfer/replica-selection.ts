import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { createFetches, fetchTick, onFetched, want } from '../../src/transfer/fetch.ts'
import { CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'
import { adds, keysHeldBy0, script } from '../support/fetching.ts'

const selection = suite('replica selection')

selection('prefers responsive members over one that was silent', () => {
  const one = script(3)
  const [slow] = (() => {
    one.read(keyIn(1))
    one.tick()
    one.tick(CONFIG.hedgeAfterMs)
    one.answer(1, 'held', CONFIG.hedgeAfterMs + 3)
    return one.sent
  })()
  for (let slot = 2; slot < 20; slot++) {
    const before = one.sent.length
    one.read(keyIn(slot), 1_000)
    one.tick(1_000)
    assert.is.not(one.sent[before]?.from, slow?.from)
    one.answer(before, 'held', 1_003)
  }
})

selection('a repair asks the member that reported the block', () => {
  const one = script()
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  one.repair(key, 5)
  one.tick()
  assert.is(one.sent[0]?.from, peer(5))
})

selection('a full read window does not block repair', () => {
  const one = script(2)
  for (let i = 0; i < 100; i++) one.read(keyIn(i))
  one.tick()
  assert.is(one.sent.flatMap(({ keys }) => keys).length, DATA_LIMITS.fetchWindow)
  one.repair(keyIn(200), 1)
  one.tick()
  assert.is(one.sent.at(-1)?.purpose, 'repair')
})

/** The read throughput in blocks per second from `members` sources that each deliver one per 50 ms. */
function readThrough(members: number): number {
  const [blockMs, count, ahead] = [50, 400, 24]
  const holders = holdersOf(1 + members)
  const fetches = createFetches(peer(0), CONFIG)
  const queues = new Map<string, { transfer: number; key: BlockKey; atMs: number }[]>()
  let [nowMs, requested, came] = [0, 0, 0]
  while (came < count) {
    for (; requested < Math.min(count, came + ahead); requested++) {
      for (let i = 1; i <= members; i++) {
        const key = keyIn(requested)
        want(fetches, { key, purpose: 'read', replicas: 1, source: peer(i), notBeforeMs: nowMs }, nowMs)
      }
    }
    for (const action of fetchTick(fetches, holders, nowMs)) {
      if (action.type !== 'fetch-blocks') continue
      const queue = queues.get(action.from) ?? []
      queues.set(action.from, queue)
      for (const key of action.keys) {
        const atMs = Math.max(nowMs, queue.at(-1)?.atMs ?? 0) + blockMs
        queue.push({ transfer: action.transfer, key, atMs })
      }
    }
    const coming = [...queues.values()].filter((queue) => queue.length > 0)
    const next = coming.reduce((a, b) => ((a[0]?.atMs ?? 0) <= (b[0]?.atMs ?? 0) ? a : b)).shift()
    if (next === undefined) throw new Error('nothing is under way')
    nowMs = next.atMs
    onFetched(fetches, { ...next, outcome: 'held' }, nowMs)
    came++
  }
  return (1_000 * count) / nowMs
}

selection('read throughput scales with the number of slow sources', () => {
  const alone = readThrough(1)
  assert.ok(alone > 19, `${alone} a second`)
  for (const members of [2, 4]) {
    const together = readThrough(members)
    assert.ok(together > 0.95 * members * alone, `${members}: ${together} a second, ${alone} alone`)
  }
})

selection('waits for busy holders, and asks members beyond N only when they are silent', () => {
  const one = script(8)
  const acting = actingHolders(one.holders, 5, 3).filter((holder) => holder !== peer(0))
  const capacity = acting.length * DATA_LIMITS.fetchWindow
  for (let i = 0; i < capacity + 10; i++) one.read(keyIn(5, i))
  one.tick()
  assert.is(one.sent.flatMap(({ keys }) => keys).length, capacity)
  assert.ok(one.sent.every(({ from }) => acting.includes(from)))
  one.tick(CONFIG.hedgeAfterMs)
  assert.ok(
    one.sent.some(({ from }) => !acting.includes(from)),
    'they are silent'
  )
  adds(one.fetches)
})

selection.run()
