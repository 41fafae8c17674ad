// limit: 180 s
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { queueList, requestListings } from '../../src/anti-entropy/listing.ts'
import type { CompareMessage, MessageOf } from '../../src/anti-entropy/messages.ts'
import {
  invalidateCoverage,
  onCompareMessage,
  onSummaries,
  reconcileDeadline,
  reconcileForget,
  reconcileRestart,
  reconcileTick
} from '../../src/anti-entropy/reconciler.ts'
import { peerOf, type Reconciler } from '../../src/anti-entropy/state.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { seeded } from '../../src/base/random.ts'
import { NO_RANGE_SUMS } from '../../src/claims/range-sums.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { partitionOf } from '../../src/placement/partition.ts'
import { compareFor, drop, first, group, type Node, node, retain, settle } from '../support/anti-entropy.ts'
import { become, CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

const second = (nodes: readonly Node[]) => nodes[1] as Node
const FULL_DIGESTS = new Uint8Array(2_048).fill(255)

function report(to: Node, from: number, message: CompareMessage, nowMs = 0) {
  return onCompareMessage(to.state, to.holders, { from: peer(from), canRepair: true }, message, nowMs)
}

/** The number of entries that a faulty or hostile peer can make a node hold. */
function memoryOf(state: Reconciler): number {
  let sum = state.listings.served.size + state.listings.lookups.size + state.peers.size
  for (const peer of state.peers.values()) {
    const { differing, changed, toList, listing, covered, listed, claims, offered } = peer
    for (const one of [differing, changed, toList, listing, covered, listed, claims, offered]) sum += one.size
  }
  return sum
}

const comparing = suite('reconciler')

comparing('members in sync exchange under 200 bytes per round', () => {
  const two = group(2)
  for (const one of two)
    retain(
      one,
      Array.from({ length: 1_000 }, (_, i) => ({ key: keyIn(i * 65) }))
    )
  compareFor(two, 10_000)
  const { traffic } = compareFor(two, 60_000, { fromMs: 10_000 })
  const rounds = traffic.messages.filter(({ type }) => type === 'compare').length
  assert.equal(
    [...new Set(traffic.messages.map(({ type }) => type))].sort(),
    ['agree', 'compare'],
    'no other message is sent'
  )
  assert.ok(traffic.bytes / rounds < 200, `${traffic.bytes / rounds} bytes a round`)
  for (const { state } of two) for (const known of state.peers.values()) assert.is(known.differing.size, 0)
})

comparing('members with many slots do not pause between rounds that find them in sync', () => {
  const three = group(3)
  const blocks = Array.from({ length: 8_000 }, (_, slot) => ({ key: keyIn(slot) }))
  for (const one of three) retain(one, blocks)
  compareFor(three, 700)
  for (const { state } of three) for (const known of state.peers.values()) assert.is(known.differing.size, 0)
})

comparing('each member learns exactly what it lacks, at a cost proportional to the difference', () => {
  const two = group(2)
  const shared = Array.from({ length: 5_000 }, (_, i) => ({ key: keyIn(i * 13) }))
  for (const one of two) retain(one, shared)
  const [onlyA, onlyB] = [keyIn(70, 5), keyIn(60_000, 5)]
  retain(first(two), [{ key: onlyA }])
  retain(second(two), [{ key: onlyB }])
  const { traffic } = compareFor(two, 5_000)
  assert.equal(
    traffic.missing.map(({ entries }) => entries.map(({ key }) => key)).sort(),
    [[onlyA], [onlyB]].sort()
  )
  assert.ok(traffic.bytes < 40_000, `${traffic.bytes} bytes`)
})

comparing('transfers a slot of several pages completely', () => {
  const two = group(2)
  retain(
    first(two),
    Array.from({ length: 3 * DATA_LIMITS.pageKeys }, (_, i) => ({ key: keyIn(9, i) }))
  )
  compareFor(two, 5_000)
  assert.is(second(two).store.size, first(two).store.size)
})

comparing('lists each replication factor of a slot separately', () => {
  const two = group(2)
  const blocks = [1, 2, 3, 4].flatMap((replicas) =>
    [0, 1].map((i) => ({ key: keyIn(9, 10 * replicas + i), replicas }))
  )
  retain(first(two), blocks)
  const { traffic } = compareFor(two, 5_000)
  for (const { replicas, entries } of traffic.missing) {
    for (const { key } of entries) assert.is(replicas, first(two).store.get(key)?.replicas)
  }
  // At N = 1 only one of the two is a holder, so the other does not fetch those blocks.
  const ours = actingHolders(second(two).holders, 9, 1).includes(peer(1))
  assert.is(second(two).store.size, ours ? 8 : 6)
})

comparing('eventually covers a group with more places than fit one message', () => {
  const two = group(2)
  const all = Array.from({ length: 256 * 12 }, (_, i) => {
    return { key: keyIn(i % 256, Math.floor(i / 256)), replicas: 3 + Math.floor(i / 256) }
  })
  retain(first(two), all)
  const { traffic } = compareFor(two, 60_000)
  assert.is(second(two).store.size, all.length)
  assert.ok(
    traffic.messages.some((statement) => statement.type === 'slots' && statement.summaries.length > 1_000)
  )
})

comparing('runs rounds back to back while differences remain', () => {
  const two = group(2)
  retain(
    first(two),
    Array.from({ length: 64 }, (_, i) => ({ key: keyIn(i * 1_024) }))
  )
  const { traffic } = compareFor(two, 3_000)
  assert.is(second(two).store.size, 64, `${traffic.messages.length} messages`)
})

comparing('unresolved differences in early groups do not starve later ones', () => {
  const two = group(2)
  // The second has blocks that the first will not fetch, in more groups than one round examines.
  retain(
    second(two),
    Array.from({ length: 40 }, (_, i) => ({ key: keyIn(i * 256) }))
  )
  retain(
    first(two),
    Array.from({ length: 10 }, (_, i) => ({ key: keyIn(50_000 + i * 256, 1) }))
  )
  const { traffic } = compareFor(two, 30_000, { fetch: false })
  const found = new Set(traffic.missing.filter(({ from }) => from === peer(0)).map(({ slot }) => slot))
  assert.is(found.size, 10)
})

comparing('backs off from a difference that leads to no transfer', () => {
  const two = group(2)
  for (const one of two) become(one.holders, 1, { full: true })
  retain(
    first(two),
    Array.from({ length: 100 }, (_, i) => ({ key: keyIn(i * 600) }))
  )
  compareFor(two, 60_000)
  const { traffic } = compareFor(two, 60_000, { fromMs: 60_000 })
  const rounds = traffic.messages.filter(({ type }) => type === 'compare').length
  assert.ok(rounds <= 2 * (60_000 / CONFIG.compareIdleMs + 1), `${rounds} rounds in a minute`)
  assert.not.ok(
    traffic.messages.some(({ type }) => type === 'list'),
    'the full member lists nothing'
  )
})

comparing('the member with more blocks does not list a slot twice', () => {
  const two = group(2)
  retain(
    first(two),
    Array.from({ length: 20 }, (_, i) => ({ key: keyIn(i * 256) }))
  )
  retain(
    first(two),
    Array.from({ length: 20 }, (_, i) => ({ key: keyIn(i * 256, 1) }))
  )
  retain(
    second(two),
    Array.from({ length: 20 }, (_, i) => ({ key: keyIn(i * 256) }))
  )
  const lists = (statement: CompareMessage[]) =>
    statement.reduce((sum, message) => sum + (message.type === 'list' ? message.slots.length : 0), 0)
  const before = compareFor(two, 20_000, { fetch: false })
  const after = compareFor(two, 60_000, { fetch: false, fromMs: before.nowMs })
  const bySecond = after.traffic.missing.length
  assert.is(lists(after.traffic.messages), bySecond, 'only the member that lacks blocks keeps listing')
  invalidateCoverage(first(two).state, 3 * 65_536)
  const again = compareFor(two, 10_000, { fetch: false, fromMs: after.nowMs })
  assert.ok(lists(again.traffic.messages) > again.traffic.missing.length, 'until it may have lost a block')
})

comparing('forgets the listings of slots once they are equal', () => {
  const two = group(2)
  const blocks = (index: number) => Array.from({ length: 50 }, (_, i) => ({ key: keyIn(i * 256, index) }))
  for (const one of two) retain(one, blocks(1))
  retain(second(two), blocks(2))
  const listed = () => two.map(({ state }, i) => peerOf(state, peer(1 - i)).listed.size)
  const { nowMs } = compareFor(two, 2_000, { fetch: false })
  assert.is(listed()[0], 50)
  compareFor(two, 60_000, { fromMs: nowMs })
  assert.equal(listed(), [0, 0])
})

comparing('finds a lost block again in a slot that was already covered', () => {
  const two = group(2)
  for (const one of two) become(one.holders, 1, { full: true }) // so that nothing changes there
  retain(first(two), [{ key: keyIn(5, 1) }, { key: keyIn(5, 2) }])
  retain(second(two), [{ key: keyIn(5, 1) }])
  compareFor(two, 10_000, { fetch: false })
  assert.is(peerOf(first(two).state, peer(1)).covered.size, 1)
  drop(first(two), keyIn(5, 1))
  compareFor(two, 20_000, { fromMs: 10_000 })
  assert.ok(first(two).store.has(keyIn(5, 1)))
})

comparing('fetches the differing claims of a full holder once, and notifies it of ours', () => {
  const two = group(2)
  retain(first(two), [{ key: keyIn(5), claims: 'aa'.repeat(8) }])
  retain(second(two), [{ key: keyIn(5), claims: 'bb'.repeat(8) }])
  become(first(two).holders, 0, { full: true })
  become(second(two).holders, 0, { full: true })
  const reported: Parameters<typeof settle>[3]['traffic']['reported'] = []
  const traffic = {
    messages: [],
    reported,
    bytes: 0,
    missing: [],
    differing: [] as Parameters<typeof settle>[3]['traffic']['differing']
  }
  compareFor(two, 5_000, { fetch: false, traffic })
  assert.ok(traffic.differing.length > 0)
  // After the merge we have the union, whose digest will never equal the peer's.
  const taken = peerOf(second(two).state, peer(0)).claims.get(keyIn(5))
  assert.ok(taken !== undefined)
  if (taken !== undefined) taken.taken = true
  retain(second(two), [{ key: keyIn(5), claims: 'cc'.repeat(8) }])
  const before = traffic.differing.length
  compareFor(two, 60_000, { fetch: false, traffic, fromMs: 5_000 })
  assert.is(traffic.differing.length, before)
  assert.ok(reported.length > 0)
  assert.equal(traffic.missing, [], 'and no block moves')
})

comparing('a change during a round is not counted as agreed', () => {
  const two = group(2)
  for (const one of two) retain(one, [{ key: keyIn(5) }])
  const [begun] = reconcileTick(first(two).state, first(two).holders, () => true, 0)
  assert.ok(begun?.type === 'send' && begun.message.type === 'compare')
  const { round } = begun.message as MessageOf<'compare'>
  retain(first(two), [{ key: keyIn(6) }])
  report(first(two), 1, { type: 'agree', round, still: false })
  const known = peerOf(first(two).state, peer(1))
  assert.is.not(known.agreedVersion, first(two).state.version)
  assert.ok(known.changed.size + known.differing.size > 0, 'the new block is unconfirmed')
})

comparing('members with different views become quiescent, and agree once their views do', () => {
  const two = [node(0, holdersOf(5)), node(1, holdersOf(2))]
  retain(
    first(two),
    Array.from({ length: 200 }, (_, i) => ({ key: keyIn(i * 300) }))
  )
  const { nowMs } = compareFor(two, 60_000)
  const { traffic } = compareFor(two, 30_000, { fromMs: nowMs })
  assert.ok(traffic.messages.length < 200, `${traffic.messages.length} messages in half a minute`)
  assert.not.ok(traffic.messages.some(({ type }) => type === 'list'))
  for (let n = 2; n < 5; n++) become(second(two).holders, n, {})
  compareFor(two, 30_000, { fromMs: nowMs + 30_000 })
  const { differing } = peerOf(first(two).state, peer(1))
  assert.is(differing.size, 0)
})

comparing('converges despite message loss', () => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = seeded(seed)
    const two = group(2)
    retain(
      first(two),
      Array.from({ length: 50 }, (_, i) => ({ key: keyIn(i * 900) }))
    )
    retain(
      second(two),
      Array.from({ length: 50 }, (_, i) => ({ key: keyIn(i * 901) }))
    )
    compareFor(two, 300_000, { lost: () => random() < 0.2 })
    assert.is(first(two).store.size, second(two).store.size, `seed ${seed}`)
  }
})

comparing('ignores unsolicited replies', () => {
  const two = group(2)
  retain(
    first(two),
    Array.from({ length: 50 }, (_, i) => ({ key: keyIn(i * 900) }))
  )
  compareFor(two, 10_000)
  const before = memoryOf(first(two).state)
  const summaries = Array.from({ length: DATA_LIMITS.slotsPerMessage }, (_, slot) => {
    return { slot: slot % 256, replicas: 1 + (slot % 32), fingerprint: 'ab'.repeat(16), blocks: 9, bytes: 9 }
  })
  const spans = [{ from: 0, to: 255 }]
  const entries = [{ key: keyIn(5), size: 1, claims: '00'.repeat(8) }]
  const listing = {
    slot: 5,
    replicas: 3,
    after: undefined,
    fingerprint: 'ab'.repeat(16),
    entries,
    next: keyIn(5)
  }
  const messages: CompareMessage[] = [
    { type: 'agree', round: 1, still: false },
    { type: 'agree', round: 1, still: true },
    { type: 'parts', round: 1, from: 0, groups: [{ group: 0, digests: FULL_DIGESTS.slice(0, 128) }] },
    { type: 'marks', round: 1, spans, fingerprints: [{ slot: 1, replicas: 3, bits: 1 }], all: true },
    { type: 'groups', round: 1, digests: FULL_DIGESTS },
    { type: 'slots', round: 1, spans, summaries, answer: true, complete: true },
    { type: 'slots', round: 1, spans, summaries, answer: false, complete: true },
    { type: 'listing', pages: [listing] },
    { type: 'settled', summaries }
  ]
  for (const message of messages) assert.equal(report(first(two), 1, message), [], message.type)
  assert.is(memoryOf(first(two).state), before)
})

comparing('ignores duplicate replies, so a peer cannot amplify a request', () => {
  const two = group(2)
  retain(first(two), [{ key: keyIn(5) }])
  const begun = reconcileTick(first(two).state, first(two).holders, () => true, 0)[0]
  const { round } = (begun?.type === 'send' ? begun.message : {}) as MessageOf<'compare'>
  assert.is(report(first(two), 1, { type: 'groups', round, digests: FULL_DIGESTS }).length, 1)
  assert.is(report(first(two), 1, { type: 'groups', round, digests: FULL_DIGESTS }).length, 0)
  const short: CompareMessage = { type: 'marks', round, spans: [], fingerprints: [], all: true }
  assert.is(report(first(two), 1, short).length, 1)
  assert.is(report(first(two), 1, short).length, 0)
  report(first(two), 1, { type: 'compare', round: 77, root: 'ab'.repeat(16), known: undefined })
  const slots: CompareMessage = {
    type: 'slots',
    round: 77,
    spans: [],
    summaries: [],
    answer: true,
    complete: false
  }
  const parts: CompareMessage = { type: 'parts', round: 77, from: 0, groups: [] }
  assert.is(report(first(two), 1, slots).length, 0, 'not yet')
  assert.is(report(first(two), 1, parts).length, 1)
  assert.is(report(first(two), 1, parts).length, 0)
  assert.is(report(first(two), 1, slots).length, 1)
  assert.is(report(first(two), 1, slots).length, 0)
})

comparing('bounds the state of a peer that floods offers, and discards it when the peer dies', () => {
  const [one] = group(2) as [Node]
  for (let nowMs = 0; nowMs < 120_000; nowMs += 1_000) {
    for (let n = 1; n <= 32; n += 8) {
      const summaries = Array.from({ length: DATA_LIMITS.slotsPerMessage }, (_, i) => {
        const fingerprint = (nowMs + i).toString(16).padStart(32, '0')
        return { slot: (i * 36 + nowMs / 100) % 65_536, replicas: n, fingerprint, blocks: 1, bytes: 1 }
      })
      report(one, 1, { type: 'offer', summaries }, nowMs)
    }
    reconcileTick(one.state, one.holders, () => true, nowMs)
    assert.ok(
      memoryOf(one.state) <= DATA_LIMITS.listQueue + DATA_LIMITS.listsPerMember + 100,
      `${memoryOf(one.state)} things at ${nowMs}`
    )
  }
  reconcileForget(one.state, peer(1))
  assert.is(memoryOf(one.state), 0)
})

comparing('expires an unanswered listing, even from a leaving member', () => {
  const [one] = group(2) as [Node]
  become(one.holders, 1, { state: 'leaving' })
  const value = { slot: 5, replicas: 3, fingerprint: 'ab'.repeat(16), blocks: 1, bytes: 1 }
  const requested = report(one, 1, { type: 'offer', summaries: [value] })
  assert.ok(requested[0]?.type === 'send' && requested[0].message.type === 'list')
  for (let nowMs = 0; nowMs < 20_000; nowMs += 100) {
    reconcileTick(one.state, one.holders, () => true, nowMs)
    assert.ok(reconcileDeadline(one.state) > nowMs, `at ${nowMs} nothing is overdue`)
  }
  assert.is(peerOf(one.state, peer(1)).listing.size, 0)
})

comparing('a listing by range that was in flight when a leave began does not delay the handoff', () => {
  const [one] = group(2) as [Node]
  const { state, holders } = one
  const theirs = { slot: 5, replicas: 3, fingerprint: 'ab'.repeat(16), blocks: 20, bytes: 20 }
  const own = { ...theirs, fingerprint: 'cd'.repeat(16), blocks: 21, rangeSums: NO_RANGE_SUMS }
  onSummaries(state, holders, [own], 0)
  const other = peerOf(state, peer(1))
  other.differing.set(partitionOf(theirs), theirs)
  queueList(other, { partition: partitionOf(theirs), blocks: theirs.blocks }, false)
  const [ranges] = requestListings(state, other, { canRepair: true, nowMs: 0 })
  assert.ok(ranges?.type === 'send' && ranges.message.type === 'list-ranges')

  become(holders, 1, { state: 'leaving' })
  reconcileRestart(state, peer(1))
  const pages = [{ ...theirs, after: undefined, next: undefined, entries: [] }]
  const traffic = { messages: [], bytes: 0, missing: [], differing: [] }
  settle([one], one, report(one, 1, { type: 'range-listing', pages }), { nowMs: 0, traffic })
  report(one, 1, { type: 'offer', summaries: [theirs] })
  assert.is(other.listing.get(partitionOf(theirs))?.offered, true)
})

comparing('two members converge from any initial state and become quiescent', () => {
  const blocks = fc.array(
    fc.record({ slot: fc.nat(2_000), i: fc.nat(3), n: fc.integer({ min: 2, max: 5 }) }),
    {
      maxLength: 40
    }
  )
  fc.assert(
    fc.property(blocks, blocks, fc.array(fc.nat(39), { maxLength: 5 }), (a, b, gone) => {
      const two = group(2)
      const keysOf = (some: typeof a) =>
        some.map(({ slot, i, n }) => ({ key: keyIn(slot * 31, i + 4 * n), replicas: n }))
      retain(first(two), keysOf(a))
      retain(second(two), keysOf(b))
      for (const at of gone) {
        const key = keysOf(a)[at]?.key
        if (key !== undefined && first(two).store.has(key) && second(two).store.has(key))
          drop(first(two), key)
      }
      const { nowMs } = compareFor(two, 30_000)
      assert.equal([...first(two).store.keys()].sort(), [...second(two).store.keys()].sort())
      const { traffic } = compareFor(two, 10_000, { fromMs: nowMs })
      assert.ok(traffic.messages.every(({ type }) => type === 'compare' || type === 'agree'))
    }),
    { numRuns: 30 }
  )
})

comparing('backs off from an unresolvable difference larger than one message', () => {
  const three = [0, 1, 2].map((n) => node(n, holdersOf(3))) as [Node, Node, Node]
  for (const { holders } of three) become(holders, 1, { full: true })
  const keys = Array.from({ length: 2 * DATA_LIMITS.slotsPerMessage }, (_, i) => ({ key: keyIn(i) }))
  retain(three[0], keys)
  retain(three[2], keys)
  const { nowMs } = compareFor(three, 20_000, { fetch: false })
  const { traffic } = compareFor(three, 60_000, { fetch: false, fromMs: nowMs })
  const rounds = traffic.messages.filter(({ type }) => type === 'compare').length
  assert.ok(rounds < 150, `${rounds} rounds of three pairs in a minute`)
})

comparing('clears a difference without a round on reaching the fingerprint that the peer reported', () => {
  const three = [0, 1, 2].map((n) => node(n, holdersOf(3))) as [Node, Node, Node]
  for (const one of three) retain(one, [{ key: keyIn(5) }])
  compareFor(three, 20_000)
  retain(three[0], [{ key: keyIn(5, 1) }])
  const { differing } = peerOf(three[1].state, peer(0))
  compareFor(three, 2_000, { fetch: false, fromMs: 20_000 })
  assert.is(differing.size, 1)
  retain(three[1], [{ key: keyIn(5, 1) }])
  assert.is(differing.size, 0)
})

comparing.run()
