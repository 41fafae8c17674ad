import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BLOCK_BYTES_MAX, type BlockKey, slotOf } from '../../src/base/block.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { allowSleep } from '../../src/placement/sleepers.ts'
import {
  cancelRead,
  fetchDeadline,
  fetchForget,
  hasRepairCapacity,
  onFetchEnd,
  onFetched,
  onWantStored
} from '../../src/transfer/fetch.ts'
import { onFetchProgress } from '../../src/transfer/fetch-progress.ts'
import { repairSources } from '../../src/transfer/repair-sources.ts'
import { recordServed } from '../../src/transfer/repair-throttle.ts'
import type { FetchPurpose } from '../../src/transfer/transfers.ts'
import type { FetchOutcome } from '../../src/transfer/want-list.ts'
import { become, CONFIG, keyIn, peer } from '../support/data.ts'
import { adds, keysHeldBy0, script } from '../support/fetching.ts'

const fetching = suite('fetching')

fetching('a read asks one holder and ends when the block arrives', () => {
  const one = script()
  const key = keyIn(5)
  one.read(key)
  one.tick()
  assert.is(one.sent.length, 1)
  assert.ok(actingHolders(one.holders, slotOf(key), 3).includes(one.sent[0]?.from as never))
  one.answer(0, 'held')
  assert.equal(one.others, [{ type: 'read-finished', key, found: true, tried: [] }])
  assert.is(one.fetches.wants.byKey.size, 0)
})

fetching('repair is measured by source, and is reported only until nothing is wanted', () => {
  const one = script()
  const keys = keysHeldBy0(one.holders, 3)
  for (const [i, key] of keys.entries()) one.repair(key, i + 1, 0, 4_000 * (i + 1))
  one.tick()
  const deliver = (source: number, nowMs: number) =>
    one.answer(
      one.sent.findIndex(({ from }) => from === peer(source)),
      'held',
      nowMs
    )
  deliver(1, 0)
  deliver(2, 0)
  assert.equal(repairSources(one.fetches, 4_000), [
    { peer: peer(2), bytesPerSecond: 2_000 },
    { peer: peer(1), bytesPerSecond: 1_000 }
  ])
  deliver(3, 4_000)
  assert.equal(repairSources(one.fetches, 4_000), [])
})

fetching('on a slow line, the rate of a repair includes the blocks that are still arriving', () => {
  const one = script()
  one.fetches.lines.uplink.isLocal = () => false
  for (const key of keysHeldBy0(one.holders, 1)) one.repair(key, 1, 0, 1_000_000)
  one.tick()
  for (const nowMs of [0, 500, 1_000])
    onFetchProgress(one.fetches, one.holders, { from: peer(1), bytes: 50_000 }, nowMs)
  assert.equal(repairSources(one.fetches, 1_000), [{ peer: peer(1), bytesPerSecond: 100_000 }])
})

fetching('a read tries the next member after each failure, beyond N too, and then gives up', () => {
  const one = script()
  one.read(keyIn(5))
  one.tick()
  for (let i = 0; i < 5; i++) {
    assert.is(one.sent.length, i + 1)
    if (i === 2) one.end(i)
    else one.answer(i, i === 1 ? 'corrupt' : 'absent')
    one.tick()
  }
  assert.is(new Set(one.sent.map(({ from }) => from)).size, 5)
  const [over] = one.others
  assert.is(over?.type === 'read-finished' && over.found, false)
  assert.is(over?.type === 'read-finished' && over.tried.length, 5)
})

fetching('hedges a silent member once, and cancels the loser', () => {
  const one = script()
  one.read(keyIn(5))
  one.tick()
  assert.is(fetchDeadline(one.fetches), CONFIG.hedgeAfterMs)
  one.tick(CONFIG.hedgeAfterMs)
  one.tick(CONFIG.hedgeAfterMs + 1)
  assert.is(one.sent.length, 2)
  one.answer(1, 'held', CONFIG.hedgeAfterMs + 5)
  assert.equal(one.others[0], { type: 'cancel-fetch', transfer: one.sent[0]?.transfer })
  assert.is(one.fetches.transfers.size, 0)
  adds(one.fetches)
})

/** Runs `count` reads, each answered after `tookMs`. Returns the final time. */
function reads(one: ReturnType<typeof script>, count: number, tookMs: number): number {
  let nowMs = 0
  for (let i = 0; i < count; i++) {
    one.read(keyIn(100 + i), nowMs)
    one.tick(nowMs)
    nowMs += tookMs
    one.answer(one.sent.length - 1, 'held', nowMs)
  }
  return nowMs
}

fetching('hedges reads that exceed the p95, within the budget', () => {
  const one = script()
  let nowMs = reads(one, 40, 20)
  const late = (i: number): number => {
    one.read(keyIn(i), nowMs)
    one.tick(nowMs)
    const before = one.sent.length
    const tookMs = fetchDeadline(one.fetches) - nowMs
    nowMs += tookMs
    one.tick(nowMs)
    assert.is(one.sent.length, before + 1)
    one.answer(before, 'held', ++nowMs)
    return Math.round(tookMs)
  }
  const [first, second, third, fourth] = [late(1), late(2), late(3), late(4)] as const
  for (const tookMs of [first, second, third]) assert.ok(tookMs < 100, `${tookMs} ms`)
  assert.is(fourth, CONFIG.hedgeAfterMs, 'the budget of 44 reads is used up')
  assert.equal(one.fetches.requestCounts, { first: 44, hedged: 3, again: 1 })
  adds(one.fetches)
})

fetching('no member counts as silent when all are slow', () => {
  const one = script()
  const nowMs = reads(one, 30, 1_000)
  one.read(keyIn(1), nowMs)
  one.fetches.hedge.allowance = 0
  one.tick(nowMs)
  assert.ok(fetchDeadline(one.fetches) - nowMs >= 1_000)
})

fetching('prioritises reads, then repairs with the fewest known replicas', () => {
  const one = script()
  const keys = keysHeldBy0(one.holders, 40)
  const few = keys.slice(35)
  for (const key of keys) {
    one.repair(key, 1)
    if (!few.includes(key)) one.repair(key, 2)
  }
  one.read(keyIn(50_000))
  one.tick()
  assert.is(one.sent[0]?.purpose, 'read')
  const requested = one.sent.flatMap((sent) => (sent.purpose === 'repair' ? sent.keys : []))
  assert.is(requested.length, DATA_LIMITS.repairWindowBytes / (BLOCK_BYTES_MAX / 2), 'blocks of unknown size')
  for (const key of few) assert.ok(requested.includes(key), 'a block with one known copy is not kept waiting')
})

fetching('fills the repair window with small blocks, and refills it in batches', () => {
  const one = script()
  const keys = keysHeldBy0(one.holders, 2 * DATA_LIMITS.repairWindow)
  for (const key of keys) one.repair(key, 1, 0, 100)
  one.tick()
  assert.is(one.fetches.repairing, DATA_LIMITS.repairWindow)
  assert.ok(one.sent.every((sent) => sent.keys.length === DATA_LIMITS.fetchKeys))
  const before = one.sent.length
  for (let i = 0; i < DATA_LIMITS.fetchKeys - 1; i++) one.answer(0, 'held', 0, i)
  one.tick()
  assert.is(one.sent.length, before, 'not one by one')
  one.answer(0, 'held', 0, DATA_LIMITS.fetchKeys - 1)
  one.tick()
  assert.equal(
    one.sent.slice(before).map((sent) => sent.keys.length),
    [DATA_LIMITS.fetchKeys]
  )
})

fetching('retries a failed source with backoff, however often it reports the block', () => {
  const one = script(2)
  const key = keyIn(3)
  let nowMs = 0
  one.repair(key, 1)
  one.tick()
  for (let i = 0; i < DATA_LIMITS.repairAttempts; i++) {
    one.answer(i, 'corrupt', nowMs)
    one.tick(nowMs)
    for (let again = 0; again < 5; again++) one.repair(key, 1, nowMs)
    one.tick(nowMs)
    assert.is(one.sent.length, i + 1, `not at once after failure ${i + 1}`)
    nowMs += Math.min(CONFIG.retryMs * 2 ** i, CONFIG.retryMaxMs)
    assert.is(fetchDeadline(one.fetches), nowMs)
    one.tick(nowMs)
    assert.is(one.sent.length, i + 2)
  }
  one.answer(DATA_LIMITS.repairAttempts, 'absent', nowMs)
  one.tick(nowMs)
  assert.is(one.fetches.wants.byKey.size, 0, 'anti-entropy must then find it again')
})

fetching('a block stored by other means ends both its read and its repair', () => {
  const one = script()
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  one.repair(key, 1)
  one.read(key)
  one.tick()
  assert.is(one.sent[0]?.purpose, 'repair', 'a block wanted for both is stored')
  one.take(onWantStored(one.fetches, key))
  assert.equal(
    one.others.map(({ type }) => type),
    ['cancel-fetch', 'read-finished']
  )
  adds(one.fetches)
})

fetching('cancelling a read does not cancel the repair', () => {
  const one = script()
  const [key, other] = keysHeldBy0(one.holders, 2) as [BlockKey, BlockKey]
  one.repair(key, 1)
  one.read(key)
  one.read(other)
  one.tick()
  one.take(cancelRead(one.fetches, key, 0))
  one.take(cancelRead(one.fetches, other, 0))
  assert.ok(one.fetches.wants.byKey.has(key))
  assert.not.ok(one.fetches.wants.byKey.has(other))
  assert.not.ok(one.others.some(({ type }) => type === 'read-finished'))
  one.answer(
    one.sent.findIndex(({ keys }) => keys.includes(key)),
    'held'
  )
  assert.is(one.fetches.wants.byKey.size, 0)
  adds(one.fetches)
})

fetching('a read transfer does not complete a repair', () => {
  const one = script()
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  one.read(key)
  one.tick()
  one.repair(key, 1)
  one.answer(0, 'held')
  assert.is(one.others[0]?.type, 'read-finished')
  one.tick()
  assert.is(one.sent[1]?.purpose, 'repair')
})

fetching('drops a repair when the member may no longer fetch the block', () => {
  const one = script(4)
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  one.repair(key, 1, 0)
  become(one.holders, 0, { full: true })
  one.tick()
  assert.equal([one.sent.length, one.fetches.wants.byKey.size], [0, 0])
})

fetching('cancels a transfer without progress and frees its window space', () => {
  const one = script(2)
  one.repair(keyIn(1), 1)
  one.tick()
  one.tick(CONFIG.hedgeAfterMs)
  assert.is(fetchDeadline(one.fetches), 3 * CONFIG.repairHedgeMs)
  one.tick(3 * CONFIG.repairHedgeMs)
  assert.is(fetchDeadline(one.fetches), CONFIG.fetchTimeoutMs, 'nobody else has it')
  one.tick(CONFIG.fetchTimeoutMs)
  assert.equal(one.others, [{ type: 'cancel-fetch', transfer: 1 }])
  assert.is(one.fetches.repairing, 0)
})

fetching('requests a late repair from another source, and the first delivery wins', () => {
  for (const first of [0, 1]) {
    const one = script(4)
    const keys = keysHeldBy0(one.holders, 20)
    for (const key of keys) one.repair(key, 1, 0, BLOCK_BYTES_MAX / 4)
    one.tick()
    for (const key of keys) one.repair(key, 2, 0, BLOCK_BYTES_MAX / 4)
    one.tick()
    assert.is(one.sent.length, 1)
    one.tick(3 * CONFIG.repairHedgeMs - 1)
    assert.is(one.sent.length, 1)
    one.tick(3 * CONFIG.repairHedgeMs)
    assert.is(one.sent.length, 2)
    assert.is.not(one.sent[1]?.from, one.sent[0]?.from)
    assert.equal([...(one.sent[1]?.keys ?? [])].sort(), [...keys].sort())
    adds(one.fetches)
    assert.is(one.fetches.repairing, 20, 'the late transfer no longer occupies the window')
    for (const which of keys.keys()) one.answer(first, 'held', 9_000, which)
    assert.equal(one.others, [{ type: 'cancel-fetch', transfer: one.sent[1 - first]?.transfer }])
    assert.equal([one.fetches.repairing, one.fetches.wants.byKey.size], [0, 0])
    adds(one.fetches)
  }
})

fetching('bypasses a stalled source quickly when blocks were arriving fast', () => {
  const one = script(4)
  const keys = keysHeldBy0(one.holders, 40)
  for (const key of keys) one.repair(key, 1, 0, 1_000)
  one.tick()
  for (const key of keys) one.repair(key, 2, 0, 1_000)
  for (let which = 0; which < 30; which++) one.answer(0, 'held', 10 * which, which)
  const stoppedMs = 290
  one.tick(stoppedMs + CONFIG.repairHedgeMs - 1)
  assert.is(one.sent.length, 1)
  one.tick(stoppedMs + CONFIG.repairHedgeMs)
  assert.equal([one.sent.length, one.sent[1]?.keys.length], [2, 10])
})

fetching('one member cannot fill the repair queue with invented blocks', () => {
  const one = script(3)
  for (let i = 0; i < 2 * DATA_LIMITS.repairQueue; i++) one.repair(keyIn(i), 1)
  assert.is(one.fetches.wants.byKey.size, DATA_LIMITS.repairQueuePerSource)
  assert.not.ok(hasRepairCapacity(one.fetches, peer(1)))
  assert.ok(hasRepairCapacity(one.fetches, peer(2)))
  one.take(fetchForget(one.fetches, peer(1), 0))
  adds(one.fetches)
})

fetching('nothing leaks and every read ends, for any sequence of events', () => {
  const whats = [
    'read',
    'repair',
    'held',
    'absent',
    'corrupt',
    'end',
    'die',
    'live',
    'here',
    'unread',
    'wait'
  ] as const
  const event = fc.record({ what: fc.constantFrom(...whats), which: fc.nat(30), ms: fc.nat(3_000) })
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 6 }), fc.array(event, { maxLength: 60 }), (count, events) => {
      const one = script(count)
      const reading = new Map<BlockKey, number>()
      let nowMs = 0
      let purpose: FetchPurpose
      for (const { what, which, ms } of events) {
        const key = keyIn((which % 12) * 999)
        const open = [...one.fetches.transfers.values()]
        const under = open[which % Math.max(1, open.length)]
        const n = 1 + (which % 5)
        if (what === 'read' || what === 'repair') {
          purpose = what
          if (purpose === 'read' && !one.fetches.wants.byKey.get(key)?.read) {
            reading.set(key, (reading.get(key) ?? 0) + 1)
          }
          if (purpose === 'read') one.read(key, nowMs)
          else one.repair(key, n, nowMs)
        } else if (what === 'die') {
          become(one.holders, n, { state: 'dead' }, nowMs)
          one.take(fetchForget(one.fetches, peer(n), nowMs))
        } else if (what === 'live' && n < count) become(one.holders, n, {}, nowMs)
        else if (what === 'here') one.take(onWantStored(one.fetches, key))
        else if (what === 'unread') {
          if (one.fetches.wants.byKey.get(key)?.read) reading.set(key, (reading.get(key) ?? 0) - 1)
          one.take(cancelRead(one.fetches, key, nowMs))
        } else if (what === 'wait') nowMs += ms
        else if (under !== undefined && what === 'end') {
          onFetchEnd(one.fetches, { transfer: under.id, reason: 'x' }, nowMs)
        } else if (under !== undefined && what !== 'live') {
          const [first] = under.keys.keys()
          const got = { transfer: under.id, key: first as BlockKey, outcome: what as FetchOutcome }
          one.take(onFetched(one.fetches, got, nowMs))
        }
        one.tick(nowMs)
        adds(one.fetches)
        assert.ok(fetchDeadline(one.fetches) > nowMs, 'no tick is due at once again')
      }
      for (let i = 0; i < 200 && one.fetches.wants.byKey.size > 0; i++) {
        nowMs = Math.max(nowMs + 1, Math.min(fetchDeadline(one.fetches), nowMs + 200_000))
        one.tick(nowMs)
        for (const { id } of [...one.fetches.transfers.values()]) {
          if (i % 3 === 0) onFetchEnd(one.fetches, { transfer: id, reason: 'x' }, nowMs)
        }
      }
      adds(one.fetches)
      assert.is(one.fetches.wants.byKey.size, 0, 'all wants end')
      for (const [key, count] of reading) {
        const overs = one.others.filter((action) => action.type === 'read-finished' && action.key === key)
        assert.is(overs.length, count, 'each read ends exactly once')
      }
    }),
    { numRuns: 500 }
  )
})

fetching('throttles repair while serving clients, except for last replicas', () => {
  const one = script()
  const keys = keysHeldBy0(one.holders, 4)
  const size = DATA_LIMITS.busyWindowBytes
  recordServed(one.fetches.throttle, 0)
  for (const key of keys) {
    one.repair(key, 1, 0, size)
    one.repair(key, 2, 0, size)
  }
  one.tick()
  assert.is(one.sent.length, 1)
  assert.equal([one.sent[0]?.keys.length, one.sent[0]?.yields], [1, true])
  one.answer(0, 'held', 100)
  one.tick(100)
  assert.is(one.sent.length, 1, 'it pauses')
  assert.is(fetchDeadline(one.fetches), 300)
  one.tick(300)
  assert.is(one.sent.length, 2)
  const [last] = keysHeldBy0(one.holders, 5).slice(4)
  one.repair(last as BlockKey, 1, 300, size)
  const comparedMs = 300 + CONFIG.settleMs + CONFIG.compareIdleMs
  recordServed(one.fetches.throttle, comparedMs)
  one.tick(comparedMs)
  assert.equal([one.sent[2]?.keys, one.sent[2]?.yields], [[last], false])
  adds(one.fetches)
})

fetching('a block whose only live holder reported it counts as a last replica at once', () => {
  const one = script()
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  const [second, third] = actingHolders(one.holders, slotOf(key), 3).filter((id) => id !== peer(0))
  recordServed(one.fetches.throttle, 0)
  become(one.holders, Number(third?.slice(5)), { state: 'dead' }, 0)
  one.repair(key, Number(second?.slice(5)))
  one.tick()
  assert.equal([one.sent[0]?.keys, one.sent[0]?.yields], [[key], false])
})

fetching('the repair of a block whose other holder is asleep yields to clients', () => {
  const one = script()
  const [key] = keysHeldBy0(one.holders, 1) as [BlockKey]
  const [second, third] = actingHolders(one.holders, slotOf(key), 3).filter((id) => id !== peer(0))
  const { capacity = 0 } = one.holders.standing.get(third!) ?? {}
  allowSleep(one.holders, [{ id: third!, capacity, zone: undefined, full: false }])
  become(one.holders, Number(third?.slice(5)), { state: 'dead' }, 0)
  one.repair(key, Number(second?.slice(5)))
  one.tick()
  assert.equal([one.sent[0]?.keys, one.sent[0]?.yields], [[key], true])
})

fetching.run()
