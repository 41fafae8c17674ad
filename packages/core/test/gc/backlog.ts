/** Collection of more unclaimed blocks than the scan's table holds. */
// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReconciler } from '../../src/anti-entropy/reconciler.ts'
import { bitsOf } from '../../src/base/bitset.ts'
import type { BlockKey } from '../../src/base/block.ts'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import { isUnchanged, type Register } from '../../src/claims/claim.ts'
import { copiesIn } from '../../src/gc/batch.ts'
import {
  type CollectAction,
  collectDeadline,
  collectTick,
  createCollector,
  expediteCollection,
  onCollected,
  onCollectMessage,
  onUnclaimed
} from '../../src/gc/collect.ts'
import { CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const GRACE_MS = CONFIG.collectGraceMs
const IDLE_TICK_MS = 20_000
const HOLDERS = holdersOf(3)
const SLOTS_USED = 140
const BLOCKS = SLOTS_USED * 1_000
const tombstone = (sequence: number): Register[] => [{ claimant: 'aa'.repeat(33), sequence, live: false }]

/** A node whose peers have the same claims as its store. All tombstones were written at time 0. */
function createBacklog(clockJumpMs = 0) {
  const state = createCollector(peer(0), '01'.repeat(8), CONFIG)
  const sync = { holders: HOLDERS, reconciler: createReconciler(peer(0), CONFIG, sha256, 0) }
  const slots = Array.from({ length: SLOTS_USED }, (_, slot) =>
    Array.from({ length: BLOCKS / SLOTS_USED }, (_, i) => keyIn(slot, i))
  )
  const store = { keys: new Set<BlockKey>(slots.flat()), claims: tombstone(1), listed: 0 }
  const queriesBySecond: number[] = []
  let nowMs = 0
  const perform = (action: CollectAction): CollectAction[] => {
    if (action.type === 'collect') {
      const keys = action.copies.map(({ key }) => key)
      for (const { key, claims } of action.copies)
        if (isUnchanged(claims, store.claims)) store.keys.delete(key)
      onCollected(state, keys)
    } else if (action.type === 'list-unclaimed') {
      const { token, fromSlot, collected } = action
      const keys = collected ? [] : (slots[fromSlot] ?? []).filter((key) => store.keys.has(key))
      const copies = keys.map((key) => ({
        key,
        replicas: 3,
        claims: store.claims,
        forMs: nowMs + clockJumpMs
      }))
      const next = collected || fromSlot + 1 === SLOTS_USED ? undefined : fromSlot + 1
      store.listed += copies.length
      const actions = onUnclaimed(state, sync, { token, copies, slots: [fromSlot], spent: [], next }, nowMs)
      return [...actions, ...collectTick(state, HOLDERS, nowMs)]
    } else if (action.type === 'send' && action.message.type === 'gc-query-batch') {
      const { runId, round, part, groups } = action.message
      const second = Math.floor(nowMs / 1_000)
      if (action.to === peer(1)) queriesBySecond[second] = (queriesBySecond[second] ?? 0) + 1
      const same = bitsOf(copiesIn(groups), ({ claims }) => isUnchanged(claims, store.claims))
      return onCollectMessage(state, action.to, { type: 'gc-agree-batch', runId, round, part, same }, nowMs)
    }
    return []
  }
  const runTo = (untilMs: number): void => {
    while (nowMs < untilMs && store.keys.size > 0) {
      const actions = collectTick(state, HOLDERS, nowMs)
      for (const action of actions) actions.push(...perform(action))
      const isWaiting = nowMs < GRACE_MS && actions.length === 0 && !state.isHurried
      nowMs = Math.min(untilMs, Math.max(collectDeadline(state), nowMs + (isWaiting ? IDLE_TICK_MS : 1)))
    }
  }
  return { state, store, queriesBySecond, runTo }
}

const backlog = suite('backlog of unclaimed blocks')

backlog(
  'waits for one grace period in all, whatever the wall clock does, and is not listed meanwhile',
  () => {
    assert.ok(BLOCKS > 2 * LIMITS.endedKnown)
    for (const clockJumpMs of [0, 100 * GRACE_MS]) {
      const { store, runTo } = createBacklog(clockJumpMs)
      runTo(GRACE_MS)
      assert.equal([store.keys.size, store.listed], [BLOCKS, BLOCKS])
      runTo(2 * GRACE_MS)
      assert.is(store.keys.size, 0)
    }
  }
)

backlog('is collected although its tombstones are replaced while the table is full', () => {
  const { state, store, runTo } = createBacklog()
  expediteCollection(state)
  runTo(1)
  store.claims = tombstone(2)
  runTo(GRACE_MS)
  assert.is(store.keys.size, 0)
})

for (const [mode, startMs, blocksPerSecond] of [
  ['in the background', GRACE_MS, 3_000],
  ['by gc --now', 0, 12_000]
] as const) {
  backlog(`is collected ${mode} in full rounds, although the first holders send no queries`, () => {
    const { state, store, queriesBySecond, runTo } = createBacklog()
    if (startMs === 0) expediteCollection(state)
    runTo(startMs)
    runTo(startMs + (1_000 * BLOCKS) / blocksPerSecond)
    assert.is(store.keys.size, 0)
    assert.ok(queriesBySecond.every((count) => count <= LIMITS.questionsPerSecond / 2))
  })
}

backlog.run()
