import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createClaimSync } from '../../src/anti-entropy/claim-sync.ts'
import { createReconciler } from '../../src/anti-entropy/reconciler.ts'
import { type PeerId, slotOf } from '../../src/base/block.ts'
import {
  createSurplus,
  expediteSurplus,
  type GcContext,
  onCopies,
  onCopiesVerified,
  onTrimMessage,
  recordFreeSpace,
  type Surplus,
  type SurplusAction,
  surplusDeadline,
  surplusTick
} from '../../src/gc/surplus.ts'
import type { Copy } from '../../src/gc/trim.ts'
import { actingHolders, type Holders } from '../../src/placement/holders.ts'
import { partitionOf } from '../../src/placement/partition.ts'
import { createFetches, want } from '../../src/transfer/fetch.ts'
import { createWrites, startPut } from '../../src/transfer/write.ts'
import { become, CONFIG as DEFAULTS, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const N = 2
const RUN_ID = '01'.repeat(8)
const CLAIMS = [{ claimant: 'aa'.repeat(33), sequence: 1, live: true }]
/** Short retention periods, instead of the default year. */
const CONFIG = { ...DEFAULTS, trimAfterMs: 60_000, trimShortMs: 20_000 }
const { trimAfterMs, trimShortMs, trimIntervalMs, trimTimeoutMs, trimRetryMs } = CONFIG

interface Context {
  state: Surplus
  around: GcContext
  holders: Holders
}

/** Member n of four, with an empty store. */
function context(n: number): Context {
  const holders = holdersOf(4)
  const reconciler = createReconciler(peer(n), CONFIG, sha256, 0)
  const around = {
    reconciler,
    holders,
    fetches: createFetches(peer(n), CONFIG),
    writes: createWrites(peer(n), CONFIG)
  }
  return { state: createSurplus(peer(n), RUN_ID, CONFIG), around, holders }
}

/** A key that member n is not a holder of. */
function strayKey({ holders }: Context, n: number) {
  for (let slot = 0; ; slot++) if (!actingHolders(holders, slot, N).includes(peer(n))) return keyIn(slot)
}

function scatter({ around, holders }: Context, key: Copy['key'], settled = N): void {
  const partition = partitionOf({ slot: slotOf(key), replicas: N })
  const acting = actingHolders(holders, slotOf(key), N)
  around.reconciler.surplusPartitions.set(partition, {
    fingerprint: 'f',
    settled: new Map(acting.slice(0, settled).map((id) => [id, 0]))
  })
}

/** Ticks until `untilMs` and returns all actions. */
function runTo({ state, around }: Context, untilMs: number, fromMs = 0): SurplusAction[] {
  const actions: SurplusAction[] = []
  for (let nowMs = fromMs; nowMs <= untilMs; nowMs += trimIntervalMs) {
    actions.push(...surplusTick(state, around, nowMs))
  }
  return actions
}

const copyOf = (key: Copy['key']): Copy => ({ key, replicas: N, claims: CLAIMS })
function trimOf(key: Copy['key']) {
  const copies = [{ key, replicas: N, claims: CLAIMS }]
  return { type: 'release', runId: RUN_ID, attempt: 1, copies } as const
}

const types = (actions: readonly SurplusAction[]) => actions.map(({ type }) => type)

/** A scene with an open trim attempt. */
function opened(): Context & { key: Copy['key'] } {
  const one = context(0)
  const key = strayKey(one, 0)
  scatter(one, key)
  const [list] = runTo(one, trimAfterMs)
  assert.ok(list?.type === 'list-copies')
  onCopies(one.state, one.around, { token: list.token, copies: [copyOf(key)] }, trimAfterMs)
  return { ...one, key }
}

const test = suite('surplus replicas')

test('has no deadline without surplus replicas', () => {
  const { state, around } = context(0)
  assert.is(surplusDeadline(state, around.reconciler), Number.POSITIVE_INFINITY)
  assert.equal(surplusTick(state, around, 1e9), [])
})

test('trims a confirmed surplus replica after its retention', () => {
  const one = context(0)
  const key = strayKey(one, 0)
  scatter(one, key)
  assert.equal(runTo(one, trimAfterMs - trimIntervalMs), [])
  const [list, ...more] = runTo(one, trimAfterMs + 5 * trimIntervalMs, trimAfterMs)
  assert.equal(more, [], 'one at a time')
  assert.ok(list?.type === 'list-copies')
  assert.equal(list.partitions, [{ slot: slotOf(key), replicas: N }])
  const actions = onCopies(one.state, one.around, { token: list.token, copies: [copyOf(key)] }, trimAfterMs)
  assert.equal(
    actions.map((action) => action.type === 'send' && action.to),
    [...actingHolders(one.holders, slotOf(key), N)]
  )
})

test('shortens the retention when free space is short', () => {
  const one = context(0)
  scatter(one, strayKey(one, 0))
  recordFreeSpace(one.state, true, 0)
  assert.equal(runTo(one, trimShortMs - trimIntervalMs), [])
  assert.equal(types(runTo(one, trimShortMs, trimShortMs)), ['list-copies'])
})

test('scans rarely under a long retention, until free space is short', () => {
  const one = context(0)
  const { around } = one
  scatter(one, strayKey(one, 0))
  const state = createSurplus(peer(0), RUN_ID, DEFAULTS)
  assert.equal(surplusTick(state, around, 0), [])
  assert.ok(surplusDeadline(state, around.reconciler) > 1_000 * DEFAULTS.trimIntervalMs)
  recordFreeSpace(state, true, 0)
  assert.is(surplusDeadline(state, around.reconciler), DEFAULTS.trimIntervalMs)
  assert.equal(types(runTo({ ...one, state }, DEFAULTS.trimShortMs)), ['list-copies'])
})

test('gc --now trims at once', () => {
  const one = context(0)
  scatter(one, strayKey(one, 0))
  assert.equal(runTo(one, trimIntervalMs), [])
  expediteSurplus(one.state, one.around.reconciler, trimIntervalMs)
  assert.equal(types(runTo(one, 2 * trimIntervalMs, 2 * trimIntervalMs)), ['list-copies'])
})

test('gc --now trims as soon as the holders confirm, whatever the retention', () => {
  const one = { ...context(0), state: createSurplus(peer(0), RUN_ID, DEFAULTS) }
  const { state, around } = one
  const key = strayKey(one, 0)
  scatter(one, key, N - 1)
  expediteSurplus(state, around.reconciler, 0)
  assert.equal(runTo(one, 3 * trimIntervalMs), [])
  scatter(one, key)
  assert.ok(surplusDeadline(state, around.reconciler) <= 4 * trimIntervalMs)
  assert.equal(types(runTo(one, 4 * trimIntervalMs, 4 * trimIntervalMs)), ['list-copies'])
})

test('does not trim until enough holders have confirmed', () => {
  const one = context(0)
  scatter(one, strayKey(one, 0), N - 1)
  assert.equal(runTo(one, 3 * trimAfterMs), [])
})

test('does not trim a block that is being fetched or written', () => {
  for (const busy of ['wanted', 'being put']) {
    const one = context(0)
    const key = strayKey(one, 0)
    scatter(one, key)
    const [list] = runTo(one, trimAfterMs)
    assert.ok(list?.type === 'list-copies')
    const { fetches, writes } = one.around
    if (busy === 'wanted') want(fetches, { key, purpose: 'read', replicas: N, notBeforeMs: 0 }, 0)
    else startPut(writes, one.holders, { put: 1, ack: 'all', entries: [{ key, replicas: N }] }, 0)
    const listed = { token: list.token, copies: [copyOf(key)] }
    assert.equal(onCopies(one.state, one.around, listed, trimAfterMs), [], busy)
  }
})

test('cancels the trim when the member becomes a holder again', () => {
  const { state, around, holders, key } = opened()
  assert.is(state.trims.copies.size, 1)
  for (const id of actingHolders(holders, slotOf(key), N)) {
    become(holders, Number(id.slice(-1)), { state: 'left' })
  }
  surplusTick(state, around, trimAfterMs)
  assert.is(state.trims.copies.size, 0)
})

test('backs off after an attempt times out', () => {
  const one = opened()
  const overMs = trimAfterMs + trimTimeoutMs
  assert.equal(runTo(one, overMs + trimRetryMs - trimIntervalMs, overMs), [])
  assert.equal(types(runTo(one, overMs + trimRetryMs, overMs + trimRetryMs)), ['list-copies'])
})

test('a leaving member neither promises nor trims', () => {
  const one = context(0)
  become(one.holders, 0, { state: 'leaving' })
  scatter(one, strayKey(one, 0))
  assert.equal(runTo(one, 2 * trimAfterMs), [])
  const copies = [{ key: keyIn(1), replicas: N, claims: CLAIMS }]
  const message = { type: 'release', runId: RUN_ID, attempt: 1, copies } as const
  assert.equal(onTrimMessage(one.state, one.around, peer(1), message), [])
})

test('a trim request makes a holder fetch a block that it lacks', () => {
  const one = context(0)
  let slot = 0
  while (!actingHolders(one.holders, slot, N).includes(peer(0))) slot++
  const copies = [{ key: keyIn(slot), replicas: N, claims: CLAIMS }]
  const message = { type: 'release', runId: RUN_ID, attempt: 1, copies } as const
  const [verify] = onTrimMessage(one.state, one.around, peer(1), message)
  assert.ok(verify?.type === 'verify-copies')
  const none = { token: verify.token, known: new Map() }
  assert.equal(onCopiesVerified(one.state, createClaimSync(), one.around, none, 0), [])
  assert.equal([...(one.around.fetches.wants.byKey.get(keyIn(slot))?.sources ?? [])], [peer(1)])
})

test('a member that begins to leave while it verifies a replica promises nothing', () => {
  const answersOf = (state: 'alive' | 'leaving') => {
    const one = context(0)
    const copy = copyOf(keyIn(0))
    const message = trimOf(copy.key)
    const [verify] = onTrimMessage(one.state, one.around, peer(1), message)
    assert.ok(verify?.type === 'verify-copies')
    become(one.holders, 0, { state })
    const known = new Map([[copy.key, { held: true, claims: CLAIMS, replicas: N }]])
    const actions = onCopiesVerified(one.state, createClaimSync(), one.around, { ...verify, known }, 0)
    assert.is(one.state.trims.checks.size, 0)
    return actions.map(({ type }) => type)
  }
  assert.equal([answersOf('alive'), answersOf('leaving')], [['send'], []])
})

test('of two members that ask each other to keep a replica, the one that is preferred keeps it', () => {
  const one = opened()
  const [holder] = actingHolders(one.holders, slotOf(one.key), N)
  const message = trimOf(one.key)
  const ask = () => types(onTrimMessage(one.state, one.around, holder as PeerId, message))
  assert.equal(ask(), [], 'it gets no promise from a member that is about to delete its replica')
  become(one.holders, [0, 1, 2, 3].map(peer).indexOf(holder as PeerId), { state: 'left' })
  assert.equal(ask(), ['verify-copies'])
})

test('asks full holders that cannot confirm a slot, and tries every slot although some fail', () => {
  const one = context(0)
  for (const member of [0, 1, 2, 3]) become(one.holders, member, { full: true })
  const slots = Array.from({ length: 600 }, (_, slot) => slot).filter(
    (slot) => !actingHolders(one.holders, slot, N).includes(peer(0))
  )
  for (const slot of slots) scatter(one, keyIn(slot), 0)
  const tried = new Set<number>()
  for (let nowMs = 0; nowMs < trimAfterMs + 10 * trimTimeoutMs; nowMs += trimIntervalMs) {
    for (const list of surplusTick(one.state, one.around, nowMs)) {
      assert.ok(list.type === 'list-copies')
      for (const { slot } of list.partitions) tried.add(slot)
      const copies = list.partitions.map(({ slot }) => copyOf(keyIn(slot)))
      onCopies(one.state, one.around, { token: list.token, copies }, nowMs)
    }
  }
  assert.is(tried.size, slots.length)
})

test.run()
