import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { claimSyncTick, createClaimSync } from '../../src/anti-entropy/claim-sync.ts'
import { createReconciler } from '../../src/anti-entropy/reconciler.ts'
import { bitsOf } from '../../src/base/bitset.ts'
import { type BlockKey, type PeerId, slotOf } from '../../src/base/block.ts'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import type { Register } from '../../src/claims/claim.ts'
import { copiesIn } from '../../src/gc/batch.ts'
import {
  type CollectAction,
  type Collector,
  collectDeadline,
  collectTick,
  createCollector,
  exemptBlock,
  expediteCollection,
  onCollected,
  onCollectMessage as onMessage,
  onQueryLookupResult,
  onUnclaimed
} from '../../src/gc/collect.ts'
import type { CollectMessage } from '../../src/gc/messages.ts'
import { allUnclaimed } from '../../src/gc/scan.ts'
import type { TombstonedCopy } from '../../src/gc/tombstones.ts'
import type { Copy } from '../../src/gc/trim.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { CONFIG, holdersOf, keyIn, peer, sha256 } from '../support/data.ts'

const N = 3
const onCollectMessage = (state: Collector, from: PeerId, message: CollectMessage, nowMs = 0) =>
  onMessage(state, from, message, nowMs)
const RUN_ID = '01'.repeat(8)
const TOMBSTONE: Register = { claimant: 'aa'.repeat(33), sequence: 2, live: false }
const LIVE: Register = { ...TOMBSTONE, claimant: 'bb'.repeat(33), live: true }
const { collectGraceMs, collectIntervalMs, collectTimeoutMs, collectedTellMs } = CONFIG
const HOLDERS = holdersOf(4)
const AROUND = { holders: HOLDERS, reconciler: createReconciler(peer(0), CONFIG, sha256, 0) }
/** Gives the replicas recent tombstones. */
const young = (copies: readonly Copy[]): TombstonedCopy[] => copies.map((one) => ({ ...one, forMs: 5_000 }))

/** A slot's acting holders. One of the four members is not among them. */
const acting = (slot: number) => actingHolders(HOLDERS, slot, N)
const slotOfMine = Array.from({ length: 100 }, (_, slot) => slot).find((slot) =>
  acting(slot).includes(peer(0))
) as number
const slotOfOthers = Array.from({ length: 100 }, (_, slot) => slot).find(
  (slot) => !acting(slot).includes(peer(0))
) as number

const copy = (key = keyIn(slotOfMine), claims: readonly Register[] = [TOMBSTONE]): Copy => ({
  key,
  replicas: N,
  claims
})
const listing = (actions: readonly CollectAction[], collected = false) =>
  actions.find((action) => action.type === 'list-unclaimed' && action.collected === collected) as
    | (CollectAction & { type: 'list-unclaimed' })
    | undefined
const rpc = (actions: readonly CollectAction[]) =>
  actions.flatMap((action) =>
    action.type === 'send' && action.message.type === 'gc-query-batch'
      ? [{ ...action, message: action.message }]
      : []
  )
/** The number of blocks in a query. */
function requestedIn(message: CollectMessage): number {
  return message.type === 'gc-query-batch' ? copiesIn(message.groups).length : 0
}
const collected = (actions: readonly CollectAction[]) =>
  actions.flatMap((action) => (action.type === 'collect' ? action.copies.map(({ key }) => key) : []))

/** Ticks until `untilMs`, with these blocks on disk throughout. */
function runTo(
  state: Collector,
  copies: readonly Copy[],
  untilMs: number,
  { fromMs = 0, holders = HOLDERS, members = Number.POSITIVE_INFINITY } = {}
): CollectAction[] {
  const actions: CollectAction[] = []
  for (let nowMs = fromMs; nowMs <= untilMs; nowMs += collectIntervalMs) {
    const some = collectTick(state, holders, nowMs, members)
    actions.push(...some)
    for (const list of some.filter((action) => action.type === 'list-unclaimed')) {
      const listed = list.collected ? [] : young(copies)
      const found = { token: list.token, copies: listed, spent: [], next: undefined }
      actions.push(...onUnclaimed(state, AROUND, found, nowMs))
    }
  }
  return actions
}

function queryOf(claims: readonly Register[], round = 1, forS = 0): CollectMessage {
  const groups = [{ replicas: N, forS, claims: [...claims], keys: [copy().key] }]
  return { type: 'gc-query-batch', runId: RUN_ID, round, part: 0, groups }
}

/** The reaction to a query about a block on which we have the claims `known`. */
function answers(
  known: readonly Register[] | undefined,
  requested: readonly Register[],
  { isHolder = true, forS = [] }: { isHolder?: boolean; forS?: number[] } = {}
) {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const claiming = createClaimSync()
  const [check] = onCollectMessage(state, peer(1), queryOf(requested, 3, forS[0]))
  assert.ok(check?.type === 'look-up-claims')
  const found = new Map(known === undefined ? [] : [[copy().key, { held: true, replicas: N, claims: known }]])
  const at = { sha256, isHolder: () => isHolder }
  const statement = onQueryLookupResult(state, claiming, { token: check.token, known: found }, at)
  const types = statement.flatMap((action) => {
    assert.ok(action.type === 'send')
    const { message } = action
    return message.type === 'gc-agree-batch' && message.same[0] === 0 ? [] : [message.type]
  })
  const ages = claimSyncTick(claiming).flatMap((action) =>
    action.type === 'take-claims' ? [...action.tombstoneAgeMs.values()] : []
  )
  return { types, asks: [...claiming.taking.values()].map(({ from }) => from), ages }
}

/** Agreement on every block of a query. */
const agree = (
  { message }: Query,
  changes: { round?: number; runId?: string; same?: Uint8Array } = {}
): CollectMessage => {
  const { runId, round, part, groups } = message
  return {
    type: 'gc-agree-batch',
    runId,
    round,
    part,
    same: bitsOf(copiesIn(groups), () => true),
    ...changes
  }
}
const disagree = (query: Query) => agree(query, { same: new Uint8Array() })
type Query = ReturnType<typeof rpc>[number]

const collect = suite('collecting')

collect('queries an unclaimed block after the grace period, and deletes it on a quorum', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  assert.equal(rpc(runTo(state, [copy()], collectGraceMs - collectIntervalMs)), [])
  const requested = rpc(
    runTo(state, [copy()], collectGraceMs + 2 * collectIntervalMs, { fromMs: collectGraceMs })
  )
  assert.equal(
    requested.map(({ to }) => to),
    acting(slotOfMine).filter((id) => id !== peer(0))
  )
  const [first, second] = requested as [Query, Query]
  assert.equal(onCollectMessage(state, peer(9), agree(first)), [], 'it was not asked')
  assert.equal(onCollectMessage(state, first.to, agree(first, { round: 2 })), [], 'of another round')
  assert.equal(
    onCollectMessage(state, first.to, agree(first, { runId: '02'.repeat(8) })),
    [],
    'of another run'
  )
  assert.equal(onCollectMessage(state, second.to, disagree(second)), [])
  assert.equal(collected(onCollectMessage(state, first.to, agree(first))), [copy().key])
  onCollected(state, [copy().key])
  assert.is(state.queried.size + state.scan.known.size, 0)
})

collect('a single member collects alone, but a possibly partitioned one waits', () => {
  for (const members of [1, 2]) {
    const state = createCollector(peer(0), RUN_ID, CONFIG)
    const at = { holders: holdersOf(1), members }
    const gone = collected(runTo(state, [copy()], collectGraceMs + 2 * collectIntervalMs, at))
    assert.equal(gone, members === 1 ? [copy().key] : [], `${members} members`)
  }
})

collect('a non-holder needs a majority of the holders', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const one = copy(keyIn(slotOfOthers))
  const [a, b, c] = rpc(runTo(state, [one], collectGraceMs + 2 * collectIntervalMs)) as [Query, Query, Query]
  assert.equal(onCollectMessage(state, c.to, disagree(c)), [])
  assert.equal(onCollectMessage(state, a.to, agree(a)), [])
  assert.equal(onCollectMessage(state, a.to, agree(a)), [], 'a duplicate counts once')
  assert.equal(collected(onCollectMessage(state, b.to, agree(b))), [one.key])
})

collect('a change of claims restarts or cancels the grace period', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  runTo(state, [copy()], collectGraceMs - 2 * collectIntervalMs)
  const other = copy(copy().key, [TOMBSTONE, { ...LIVE, live: false }])
  assert.equal(
    rpc(
      runTo(state, [other], collectGraceMs + 2 * collectIntervalMs, {
        fromMs: collectGraceMs - collectIntervalMs
      })
    ),
    []
  )
  runTo(state, [], collectGraceMs + 4 * collectIntervalMs, { fromMs: collectGraceMs + 3 * collectIntervalMs })
  assert.is(state.scan.known.size, 0)
})

collect('a put during a round exempts its block', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const [first] = rpc(runTo(state, [copy()], collectGraceMs + 2 * collectIntervalMs)) as [Query]
  exemptBlock(state, copy().key)
  assert.equal(onCollectMessage(state, first.to, agree(first)), [])
})

collect('starts a new round after an unanswered one times out', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const startMs = collectGraceMs + collectIntervalMs
  runTo(state, [copy()], startMs)
  assert.is(state.queried.size, 1)
  assert.ok(collectDeadline(state) <= startMs + collectTimeoutMs)
  const again = rpc(
    runTo(state, [copy()], startMs + 2 * collectTimeoutMs, { fromMs: startMs + collectTimeoutMs })
  )
  assert.ok(again.some(({ message }) => message.round > 1))
})

collect('ignores a block that was deleted during the listing', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const [one, other] = [copy(), copy(keyIn(slotOfMine, 1))]
  runTo(state, [one, other], 0)
  const list = listing(collectTick(state, HOLDERS, collectIntervalMs))
  assert.ok(list)
  onCollected(state, [one.key])
  const found = { token: list.token, copies: young([one, other]), spent: [], next: undefined }
  onUnclaimed(state, AROUND, found, collectIntervalMs)
  assert.equal(
    [...allUnclaimed(state.scan)].map(({ key }) => key),
    [other.key]
  )
  runTo(state, [one], 2 * collectIntervalMs, { fromMs: 2 * collectIntervalMs })
  assert.equal(
    [...allUnclaimed(state.scan)].map(({ key }) => key),
    [one.key],
    'it was stored again'
  )
})

collect('gc --now skips the grace period', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  expediteCollection(state)
  assert.ok(rpc(runTo(state, [copy()], 2 * collectIntervalMs)).length > 0)
  runTo(state, [], 10 * collectIntervalMs, { fromMs: 3 * collectIntervalMs })
  const later = copy(keyIn(slotOfMine, 1))
  assert.equal(rpc(runTo(state, [later], 20 * collectIntervalMs, { fromMs: 11 * collectIntervalMs })), [])
})

collect('gc --now lists only changed slots, unless it made no progress', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const sinceAt = (nowMs: number): number | undefined => {
    const list = listing(collectTick(state, HOLDERS, nowMs))
    if (list === undefined) return undefined
    const found = { token: list.token, copies: [], spent: [], slots: [], next: undefined, version: 7 }
    onUnclaimed(state, AROUND, found, nowMs)
    return list.since
  }
  assert.equal(
    [0, 1, 2, 3].map((i) => sinceAt(i * collectIntervalMs)),
    [0, 7, 7, 7]
  )
  const fromMs = 4 * collectIntervalMs
  expediteCollection(state)
  assert.is(sinceAt(fromMs), 7)
  expediteCollection(state)
  assert.is(sinceAt(fromMs + 1), 7, 'however often it is requested')
  expediteCollection(state, true)
  assert.is(sinceAt(fromMs + 2), 0)
  assert.is(sinceAt(fromMs + 2 + collectIntervalMs), 7)
})

collect('agrees on equal claims, fetches missing ones and reports additional ones', () => {
  assert.equal(answers([TOMBSTONE], [TOMBSTONE]), { types: ['gc-agree-batch'], asks: [], ages: [] })
  assert.equal(answers([TOMBSTONE, LIVE], [TOMBSTONE]), { types: ['more-claims'], asks: [], ages: [] })
  const asks = [peer(1)]
  assert.equal(answers([{ ...TOMBSTONE, sequence: 1, live: true }], [TOMBSTONE]), {
    types: [],
    asks,
    ages: []
  })
  assert.equal(answers([LIVE], [TOMBSTONE]), { types: ['more-claims'], asks, ages: [] })
})

collect('a holder without claims does not agree, but fetches the tombstones', () => {
  assert.equal(answers(undefined, [TOMBSTONE]), { types: [], asks: [peer(1)], ages: [0] })
  assert.equal(answers(undefined, [TOMBSTONE], { isHolder: false }), { types: [], asks: [], ages: [] })
})

collect('adopts broadcast tombstones with their age, unless they have expired', () => {
  assert.equal(answers(undefined, [TOMBSTONE], { forS: [60] }), {
    types: [],
    asks: [peer(1)],
    ages: [60_000]
  })
  const forS = [Math.ceil(CONFIG.keepEndedMs / 1_000)]
  assert.equal(answers(undefined, [TOMBSTONE], { forS }), { types: [], asks: [], ages: [] })
  const reported = answers([{ ...TOMBSTONE, sequence: 1, live: true }], [TOMBSTONE], { forS })
  assert.equal(reported.asks, [peer(1)], 'a member with the live claim still fetches the tombstone')
})

collect('drops expired tombstones instead of broadcasting them, on held blocks too', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const list = listing(collectTick(state, HOLDERS, collectIntervalMs), true)
  assert.ok(list !== undefined)
  const [old, fresh, beside] = [0, 1, 2].map((i) => copy(keyIn(slotOfOthers, i))) as [Copy, Copy, Copy]
  const forMs = CONFIG.keepEndedMs
  const copies = [
    { ...old, forMs },
    { ...fresh, forMs: forMs - 1 }
  ]
  const spent = [{ ...beside, forMs }]
  const actions = onUnclaimed(state, AROUND, { token: list.token, copies, spent, next: undefined }, 0)
  const dropped = actions.flatMap((action) => (action.type === 'forget-claims' ? action.copies : []))
  assert.equal(
    dropped.map(({ key }) => key),
    [old.key, beside.key]
  )
  for (const { message } of rpc(actions)) {
    assert.equal(copiesIn(message.groups), [{ ...fresh, forMs: forMs - 1_000 }])
  }
})

const many = (count: number): Register[] =>
  Array.from({ length: count }, (_, i) => {
    return { ...TOMBSTONE, claimant: i.toString(16).padStart(66, '0'), sequence: 2 ** 50 }
  })

collect('collects a block with the maximum number of claims', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const copies = [copy(keyIn(slotOfMine), many(LIMITS.trimClaims)), copy(keyIn(slotOfMine, 1), many(200))]
  const requested = rpc(runTo(state, copies, collectGraceMs + 2 * collectIntervalMs))
  const others = acting(slotOfMine).filter((id) => id !== peer(0))
  for (const to of others) {
    const messages = requested.filter((one) => one.to === to).map(({ message }) => message)
    assert.is(messages.length, 2, 'they do not fit one message')
    for (const message of messages) assert.ok(encodeMessage(message).length < MESSAGE_BYTES_MAX)
  }
  const keys = copies.map(({ key }) => key)
  const gone = requested.flatMap((query) => onCollectMessage(state, query.to, agree(query)))
  assert.equal(collected(gone), keys, 'in one write, once all have answered')
})

collect('a block with a quorum does not wait long for a silent member', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const requestedMs = collectGraceMs
  const [first] = rpc(runTo(state, [copy()], requestedMs)) as [Query]
  assert.equal(onCollectMessage(state, first.to, agree(first), requestedMs), [])
  const dueMs = collectDeadline(state)
  assert.ok(dueMs <= requestedMs + CONFIG.collectHurryMs)
  assert.equal(collected(collectTick(state, HOLDERS, dueMs)), [copy().key])
})

collect('only one holder queries each block, and only possibly changed claims are looked up', () => {
  const slots = Array.from({ length: 60 }, (_, slot) => slot)
  const ids = [0, 1, 2, 3].map(peer)
  const copiesOf = (id: PeerId) =>
    slots.filter((slot) => acting(slot).includes(id)).map((slot) => copy(keyIn(slot)))
  const states = new Map(ids.map((id) => [id, createCollector(id, RUN_ID, CONFIG)]))
  const gone = new Map(ids.map((id) => [id, [] as string[]]))
  const counts = { requested: 0, lookedUp: 0 }
  const perform = (id: PeerId, actions: readonly CollectAction[], nowMs: number): void => {
    const state = states.get(id) as Collector
    for (const action of actions) {
      if (action.type === 'look-up-claims') counts.lookedUp++
      else if (action.type === 'collect') {
        const keys = action.copies.map(({ key }) => key)
        gone.get(id)?.push(...keys)
        onCollected(state, keys)
      } else if (action.type === 'send') {
        counts.requested += requestedIn(action.message)
        perform(action.to, onMessage(states.get(action.to) as Collector, id, action.message, nowMs), nowMs)
      } else if (action.type === 'list-unclaimed') {
        const isFirst = !action.collected && nowMs === 0
        const copies = isFirst ? young(copiesOf(id)) : []
        const slots = isFirst ? undefined : []
        const listed = { token: action.token, copies, spent: [], slots, next: undefined }
        perform(id, onUnclaimed(state, AROUND, listed, nowMs), nowMs)
      }
    }
  }
  for (let nowMs = 0; nowMs <= collectGraceMs + 4 * collectIntervalMs; nowMs += collectIntervalMs) {
    for (const [id, state] of states) perform(id, collectTick(state, HOLDERS, nowMs), nowMs)
  }
  for (const id of ids) {
    assert.equal(
      gone.get(id)?.sort(),
      copiesOf(id)
        .map(({ key }) => key)
        .sort()
    )
  }
  assert.equal(counts, { requested: 2 * slots.length, lookedUp: 0 })

  const requested = createCollector(peer(1), RUN_ID, CONFIG)
  const one = copy()
  runTo(requested, [one], 0)
  const request = queryOf(one.claims)
  assert.is(onMessage(requested, peer(0), request, 0)[0]?.type, 'send')
  exemptBlock(requested, one.key)
  assert.is(onMessage(requested, peer(0), request, 0)[0]?.type, 'look-up-claims')
})

collect('broadcasts tombstones to the holders in bounded messages, and again when they change', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const claims = many(32)
  const copies = Array.from({ length: 70 }, (_, i) => copy(keyIn(slotOfOthers, i), claims))
  const list = listing(collectTick(state, HOLDERS, collectIntervalMs), true)
  assert.ok(list !== undefined)
  const listed = { token: list.token, copies: young(copies), spent: [], next: undefined }
  const reported = rpc(onUnclaimed(state, AROUND, listed, 0))
  assert.equal([...new Set(reported.map(({ to }) => to))], [...acting(slotOf(keyIn(slotOfOthers)))])
  for (const { message } of reported) {
    assert.ok(encodeMessage(message).length < MESSAGE_BYTES_MAX)
    assert.ok(message.groups.every(({ forS }) => forS === 5))
  }
  const atRest = runTo(state, [], collectedTellMs - 2 * collectIntervalMs, { fromMs: collectIntervalMs })
  assert.is(listing(atRest, true), undefined)
  HOLDERS.version++
  const later = runTo(state, [], collectedTellMs, { fromMs: collectedTellMs - collectIntervalMs })
  assert.ok(listing(later, true))
  const fromMs = collectedTellMs + collectIntervalMs
  const often = Array.from({ length: 60 }, (_, i) => {
    HOLDERS.version++
    const nowMs = fromMs + i * collectIntervalMs
    return listing(runTo(state, [], nowMs, { fromMs: nowMs }), true)
  })
  const lists = often.filter((list) => list !== undefined).length
  assert.ok(lists > 0 && lists <= 3, `${lists} listings under churn`)
})

collect('broadcasts back off while holders are stable, but every pass expires tombstones', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const [old, fresh] = [copy(keyIn(slotOfOthers, 0)), copy(keyIn(slotOfOthers, 1))]
  const copies = [{ ...old, forMs: CONFIG.keepEndedMs }, ...young([fresh])]
  const reported: number[] = []
  for (let round = 0; round < 9; round++) {
    const nowMs = collectIntervalMs + round * (collectedTellMs + collectIntervalMs)
    const list = listing(collectTick(state, HOLDERS, nowMs), true)
    assert.ok(list !== undefined, `listed in round ${round}`)
    const actions = onUnclaimed(
      state,
      AROUND,
      { token: list.token, copies, spent: [], next: undefined },
      nowMs
    )
    assert.ok(actions.some(({ type }) => type === 'forget-claims'))
    if (rpc(actions).length > 0) reported.push(round)
  }
  assert.equal(reported, [0, 1, 2, 4, 8])
})

collect('a tombstone is not broadcast once no inventory lists its block', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const [listed, settled] = young([0, 1].map((i) => copy(keyIn(slotOfOthers, i))))
  assert.ok(listed !== undefined && settled !== undefined)
  const token = listing(collectTick(state, HOLDERS, collectIntervalMs), true)?.token ?? 0
  const found = { token, copies: [listed, { ...settled, isSettled: true }], spent: [], next: undefined }
  const sent = rpc(onUnclaimed(state, AROUND, found, 0)).flatMap(({ message }) => copiesIn(message.groups))
  assert.equal([...new Set(sent.map(({ key }) => key))], [listed.key])
})

collect('old tombstones are broadcast daily while they wait, and once more before they expire', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const copies = [{ ...copy(keyIn(slotOfOthers, 0)), forMs: 2 * CONFIG.keepEndedMs }]
  const passes = { broadcast: [] as number[], expired: [] as number[] }
  for (let hour = 0; hour <= 41; hour++) {
    state.lifetimeMs = (hour < 40 ? 50 : 1) * CONFIG.keepEndedMs
    const nowMs = collectIntervalMs + hour * (collectedTellMs + collectIntervalMs)
    const token = listing(collectTick(state, HOLDERS, nowMs), true)?.token ?? 0
    const actions = onUnclaimed(state, AROUND, { token, copies, spent: [], next: undefined }, nowMs)
    if (rpc(actions).length > 0) passes.broadcast.push(hour)
    if (actions.some(({ type }) => type === 'forget-claims')) passes.expired.push(hour)
  }
  assert.equal(passes, { broadcast: [0, 32, 40], expired: [41] })
})

collect('a query always gets a reply, and a broadcast never does', () => {
  for (const round of [0, 1]) {
    const state = createCollector(peer(0), RUN_ID, CONFIG)
    const [check] = onCollectMessage(state, peer(1), queryOf([TOMBSTONE], round))
    assert.ok(check?.type === 'look-up-claims')
    const found = { token: check.token, known: new Map() }
    const statement = onQueryLookupResult(state, createClaimSync(), found, { sha256, isHolder: () => true })
    const none = { type: 'gc-agree-batch', runId: RUN_ID, round, part: 0, same: Uint8Array.of(0) } as const
    assert.equal(statement, round === 0 ? [] : [{ type: 'send', to: peer(1), message: none }])
  }
})

collect('blocks without a quorum move to the end of the queue', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  expediteCollection(state)
  const copies = Array.from({ length: LIMITS.collectMany + 1 }, (_, i) => copy(keyIn(slotOfMine, i)))
  const first = rpc(runTo(state, copies, collectIntervalMs))
  const { round } = state
  for (const query of first) {
    assert.is(state.round, round)
    onCollectMessage(state, query.to, disagree(query))
  }
  assert.is(state.queried.size, 0)
  const [next] = rpc(collectTick(state, HOLDERS, 2 * collectIntervalMs))
  assert.is(next?.message.groups[0]?.keys[0], copies.at(-1)?.key)
})

/** A store of unclaimed blocks that counts listings and queries. Peers agree to every query. */
function countingDisk(count: number) {
  const slots = Array.from({ length: 4 * count }, (_, slot) => slot).filter((slot) =>
    acting(slot).includes(peer(0))
  )
  const held = new Map(slots.slice(0, count).map((slot) => [slot, copy(keyIn(slot))]))
  const changedAt = new Map([...held.keys()].map((slot) => [slot, 1]))
  const counts = { listed: 0, requested: 0, messages: 0 }
  let version = 1
  const perform = (state: Collector, action: CollectAction, nowMs: number): CollectAction[] => {
    if (action.type === 'list-unclaimed') {
      const { token, since, collected } = action
      const slots = collected
        ? []
        : [...changedAt.keys()].filter((slot) => (changedAt.get(slot) ?? 0) > since)
      const copies = young(slots.flatMap((slot) => held.get(slot) ?? []))
      counts.listed += copies.length
      return onUnclaimed(state, AROUND, { token, copies, spent: [], slots, next: undefined, version }, nowMs)
    }
    for (const query of rpc([action])) {
      counts.messages++
      counts.requested += requestedIn(query.message)
      return onCollectMessage(state, query.to, agree(query))
    }
    if (action.type !== 'collect') return []
    const keys = action.copies.map(({ key }) => key)
    for (const key of keys) {
      held.delete(slotOf(key))
      changedAt.set(slotOf(key), ++version)
    }
    onCollected(state, keys)
    return []
  }
  return { held, counts, perform }
}

collect('an unclaimed block is listed at most twice and queried once per holder', () => {
  const count = 1_000
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const { held, counts, perform } = countingDisk(count)
  for (let nowMs = 0; held.size > 0 && nowMs < 2 * collectGraceMs;) {
    const actions = collectTick(state, HOLDERS, nowMs)
    for (const action of actions) actions.push(...perform(state, action, nowMs))
    nowMs = Math.max(nowMs + 1, collectDeadline(state))
  }
  assert.is(held.size, 0)
  assert.is(counts.requested, 2 * count)
  assert.ok(counts.listed <= 2 * count, `${counts.listed} listed`)
  assert.ok(counts.messages <= count / 16 + 32, `${counts.messages} messages`)
})

/** Two members that have listed the same unclaimed blocks. `peer(0)` is their first holder. */
function alike(count: number) {
  const slots = Array.from({ length: 4 * count }, (_, slot) => slot).filter(
    (slot) => acting(slot)[0] === peer(0) && acting(slot).includes(peer(1))
  )
  const copies = slots.slice(0, count).map((slot) => copy(keyIn(slot)))
  const [asker, other] = [0, 1].map((n) => createCollector(peer(n), RUN_ID, CONFIG)) as [Collector, Collector]
  for (const state of [asker, other]) {
    expediteCollection(state)
    runTo(state, copies, 0)
  }
  return { asker, other, copies }
}
/** The messages sent to one member. */
const reportedTo = (actions: readonly CollectAction[], to: PeerId) =>
  actions.flatMap((action) => (action.type === 'send' && action.to === to ? [action.message] : []))

collect('a peer gets one query for many blocks and replies with a bitset', () => {
  const { asker, other, copies } = alike(500)
  const nowMs = 1_000
  const next = reportedTo(collectTick(asker, HOLDERS, nowMs), peer(1))
  assert.equal(
    next.map(({ type }) => type),
    ['gc-query-batch']
  )
  const [request] = next as [CollectMessage & { type: 'gc-query-batch' }]
  const keys = request.groups.flatMap((group) => group.keys)
  assert.is(request.groups.length, 1, 'shared claims are sent once')
  assert.ok(keys.length > LIMITS.collectPerMember && encodeMessage(request).length < 36 * keys.length)

  const claimed = keys[9] as BlockKey
  exemptBlock(other, claimed) // forces a store lookup of its claims
  const [check] = onCollectMessage(other, peer(0), request, nowMs)
  assert.ok(check?.type === 'look-up-claims')
  assert.equal(check.keys, [claimed])
  const known = new Map([[claimed, { held: true, replicas: N, claims: [TOMBSTONE, LIVE] }]])
  const options = { token: check.token, known }
  const statement = onQueryLookupResult(other, createClaimSync(), options, { sha256, isHolder: () => true })
  const types = statement.map((action) => (action.type === 'send' ? action.message.type : action.type))
  assert.equal(types, ['gc-agree-batch', 'more-claims'])
  const answer = statement.flatMap((action) =>
    action.type === 'send' && action.message.type === 'gc-agree-batch' ? [action.message] : []
  )[0] as CollectMessage
  for (let twice = 0; twice < 2; twice++) onCollectMessage(asker, peer(1), answer, nowMs)
  const gone = collected(collectTick(asker, HOLDERS, nowMs + CONFIG.collectHurryMs))
  assert.equal(gone.sort(), keys.filter((key) => key !== claimed).sort())
  assert.ok(copies.some(({ key }) => key === claimed))
})

collect('bounds pending queries, per member and in total', () => {
  const state = createCollector(peer(0), RUN_ID, CONFIG)
  const ask = (from: number) => onCollectMessage(state, peer(from), queryOf([TOMBSTONE]))
  for (let i = 0; i < 100; i++) ask(1)
  assert.is(state.queries.size, LIMITS.trimChecksPerMember)
  for (let i = 0; i < 100; i++) ask(2 + i)
  assert.is(state.queries.size, LIMITS.trimChecks)
})

collect.run()
