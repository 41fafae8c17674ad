import {
  claimsToAbandon,
  forkClaimsToMake,
  type Holding,
  outranks,
  type PeerId,
  type RefRecord,
  refSlot
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { EARLIEST_TIME_MS } from '../../src/base/clock.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { isUnlisted, onRefGcMessage, setClock } from '../../src/refs/expiry.ts'
import { onForksClaimed } from '../../src/refs/fork-claims.ts'
import { onRefCollected, refGcDeadline, refGcTick } from '../../src/refs/gc.ts'
import { createRefGc, type RefGc, type RefGcAction } from '../../src/refs/gc-state.ts'
import { applyRecords, createRefTable, ensureRef, type RefTable } from '../../src/refs/table.ts'
import { become, holdersOf, peer } from '../support/data.ts'
import { cryptoOf, NETWORK, OWNER, record, voted } from '../support/refs.ts'

const suiteOfUpkeep = suite('ref garbage collection')
const past = [{ sequence: 1, root: Uint8Array.of(7) }]
const HOUR = 3_600_000

interface Member {
  id: PeerId
  state: RefGc
  table: RefTable
}

/** A five-node network, and the record's learners with the first holder first. */
function learners(one: RefRecord, shared = true) {
  const holders = holdersOf(5)
  const all = actingHolders(holders, refSlot(one.id), 3).map((id): Member => {
    const table = createRefTable({ self: id, network: NETWORK, crypto: cryptoOf(id), replicas: 3 })
    applyRecords(table, ensureRef(table, one.id, true), [voted(one, ...one.electorate)])
    return { id, table, state: createRefGc(shared ? OWNER : undefined, 0) }
  })
  return { holders, all: all as [Member, Member, Member] }
}

type World = ReturnType<typeof learners>

function tick({ holders }: World, { state, table }: Member, nowMs: number): RefGcAction[] {
  assert.ok(refGcDeadline(state) <= nowMs)
  return refGcTick(state, table, { holders, nowMs })
}

const reported = (actions: RefGcAction[]) =>
  actions.map((one) =>
    one.type === 'send'
      ? one.message.type
      : one.type === 'collect-ref'
        ? `tidy${one.expired ? ' all' : ''}`
        : one.type
  )

suiteOfUpkeep('the first online holder collects a record once, and retries only after a failure', () => {
  const one = record([], { history: past, keep: 0 })
  const world = learners(one)
  const [first, second] = world.all
  assert.equal(reported(tick(world, second, 2_000)), [])
  assert.equal(reported(tick(world, first, 2_000)), ['tidy'])
  assert.equal(reported(tick(world, first, 4_000)), [], 'under way')
  const done = { id: one.id, hash: one.hash, expired: false }
  onRefCollected(first.state, { ...done, failed: true }, 4_000)
  assert.equal(reported(tick(world, first, 6_000)), [])
  assert.equal(reported(tick(world, first, 66_000)), ['tidy'])
  onRefCollected(first.state, { ...done, failed: false }, 68_000)
  assert.equal(reported(tick(world, first, 200_000)), [])
  become(world.holders, Number(first.id.slice(5)), { state: 'dead' })
  assert.equal(reported(tick(world, second, 200_000)), ['tidy'], 'the next looks again')
})

suiteOfUpkeep('without a shared key each owner collects its own refs', () => {
  const one = record([], { history: past, keep: 0 })
  const world = learners(one, false)
  for (const member of world.all) assert.equal(reported(tick(world, member, 2_000)), [])
  const mine = record([], { history: past, keep: 0, owner: world.all[1].id })
  applyRecords(world.all[1].table, ensureRef(world.all[1].table, mine.id, true), [
    voted(mine, ...mine.electorate)
  ])
  assert.equal(reported(tick(world, world.all[1], 4_000)), ['tidy'])
})

suiteOfUpkeep('a record that retains its whole history needs no collection', () => {
  const world = learners(record([], { history: past, keep: 1 }))
  for (const member of world.all) assert.equal(reported(tick(world, member, 2_000)), [])
})

suiteOfUpkeep('a fork is claimed at once, and again after a later record or an incomplete attempt', () => {
  const first = record([])
  const recovered = record([first], { epoch: 1, since: 2 })
  const world = learners(recovered)
  const [holder, other] = world.all
  const report = (one: RefRecord) => {
    for (const { table } of world.all)
      applyRecords(table, ensureRef(table, one.id, true), [voted(one, ...one.electorate)])
  }
  report(record([first], { root: Uint8Array.of(9) }))
  assert.equal(reported(tick(world, other, 2_000)), [])
  assert.equal(reported(tick(world, holder, 2_000)), ['claim-forks'])
  assert.equal(reported(tick(world, holder, HOUR)), [], 'under way')
  onForksClaimed(holder.state, { id: first.id, complete: false }, HOUR)
  assert.equal(reported(tick(world, holder, HOUR + 2_000)), [])
  assert.equal(reported(tick(world, holder, 2 * HOUR)), ['claim-forks'])
  onForksClaimed(holder.state, { id: first.id, complete: true }, 2 * HOUR)
  assert.equal(reported(tick(world, holder, 3 * HOUR)), [])
  report(record([recovered]))
  assert.equal(reported(tick(world, holder, 4 * HOUR)), ['claim-forks'])
})

suiteOfUpkeep("a fork's claims outrank every tombstone so far, and end when it is resolved", () => {
  const first = record([])
  const best = record([first], { epoch: 1, since: 2 })
  const fork = record([first], { root: Uint8Array.of(9) })
  const by = { self: OWNER, id: OWNER, shared: true, parseCid: () => undefined }
  const holding = forkClaimsToMake(by, { best, forks: [fork] }, []) as Holding
  const later = record([best])
  const endsAt = (one: RefRecord, forks: RefRecord[]) =>
    claimsToAbandon(by, { best: one, forks }, holding.logged).tombstones
  assert.ok(outranks(holding, endsAt(best, [])))
  assert.equal(endsAt(later, [fork]).roots, [])
  assert.equal(endsAt(later, []).roots, [fork.root])
  assert.ok(outranks(endsAt(later, []), holding))
})

/** All learners know the record, and the first has collected its earlier roots. */
function lapsing(): World & { one: RefRecord } {
  const one = record([], { lifetimeMs: HOUR, history: past, keep: 0 })
  const world = learners(one)
  for (const member of world.all) tick(world, member, 2_000)
  onRefCollected(world.all[0].state, { id: one.id, hash: one.hash, expired: false, failed: false }, 3_000)
  return { ...world, one }
}

const ask = { token: 1, type: 'ref-expiry-poll' as const }

suiteOfUpkeep('a record expires once a majority of the holders agrees', () => {
  const world = lapsing()
  const { one, holders, all } = world
  const [first, second, third] = all
  assert.equal(reported(tick(world, first, HOUR)), [], 'a little is left')
  assert.equal(reported(tick(world, first, 2_000 + HOUR)), ['ref-expiry-poll', 'ref-expiry-poll'])
  const context = (nowMs: number) => ({ holders, nowMs })
  const requested = { ...ask, id: one.id, hash: one.hash }
  const answer = (member: Member, nowMs: number) =>
    reported(onRefGcMessage(member.state, member.table, context(nowMs), first.id, requested))
  assert.equal(answer(second, HOUR), [], 'who counts less says nothing')
  assert.equal(answer(second, 2_000 + HOUR), ['ref-expiry-vote'])
  const agree = (from: PeerId) =>
    reported(
      onRefGcMessage(first.state, first.table, context(HOUR), from, { type: 'ref-expiry-vote', token: 1 })
    )
  assert.equal(agree(peer(9)), [], 'it was not asked')
  assert.equal(agree(third.id), ['tidy all'])
  assert.equal(agree(second.id), [])
})

suiteOfUpkeep('an update to the same root restarts the lifetime', () => {
  const world = lapsing()
  const { one, all } = world
  const [first] = all
  const again = record([one], { lifetimeMs: HOUR })
  tick(world, first, HOUR)
  applyRecords(first.table, ensureRef(first.table, one.id, true), [voted(again, ...again.electorate)])
  assert.equal(reported(tick(world, first, 2_000 + HOUR)), ['tidy'], 'what was before is seen to')
  onRefCollected(first.state, { id: one.id, hash: again.hash, expired: false, failed: false }, 3_000 + HOUR)
  assert.equal(reported(tick(world, first, 2 * HOUR)), [])
  assert.equal(reported(tick(world, first, 2_000 + 2 * HOUR)), ['ref-expiry-poll', 'ref-expiry-poll'])
})

suiteOfUpkeep('a node with a later record does not agree to an expiry, and a clock jump is one vote', () => {
  const world = lapsing()
  const { one, all, holders } = world
  const [first, second] = all
  setClock(first.state, 10 * HOUR, 3_000)
  const own = voted(one, first.id)
  applyRecords(first.table, ensureRef(first.table, one.id, true), [own])
  assert.equal(reported(tick(world, first, 4_000)), ['ref-expiry-poll', 'ref-expiry-poll'])
  const requested = { ...ask, id: one.id, hash: one.hash }
  const context = { holders, nowMs: 10 * HOUR }
  const young = { holders, nowMs: 4_000 }
  assert.equal(onRefGcMessage(second.state, second.table, young, first.id, requested), [])
  const next = record([one], { lifetimeMs: HOUR })
  applyRecords(second.table, ensureRef(second.table, one.id, true), [voted(next, ...next.electorate)])
  assert.equal(onRefGcMessage(second.state, second.table, context, first.id, requested), [])
})

suiteOfUpkeep('a lone holder of one replica does not end a lifetime by its wall clock', () => {
  const one = record([], { lifetimeMs: HOUR, replicas: 1 })
  const world = learners(one)
  const [first] = world.all
  for (const id of world.holders.standing.keys())
    if (id !== first.id) become(world.holders, Number(id.slice(5)), { state: 'dead' })
  tick(world, first, 2_000)
  onRefCollected(first.state, { id: one.id, hash: one.hash, expired: false, failed: false }, 3_000)
  setClock(first.state, 100 * HOUR, 3_000)
  assert.equal(reported(tick(world, first, 6_000)), [])
  assert.equal(reported(tick(world, first, 2_000 + HOUR)), ['tidy all'])
})

suiteOfUpkeep('a restarted learner that did not vote does not list an expired name again', () => {
  const one = record([], { lifetimeMs: HOUR })
  const known = voted(one, ...one.electorate)
  const votedMs = Math.max(...[...known.receipts.values()].map(({ timeMs }) => timeMs))
  const table = createRefTable({ self: peer(99), network: NETWORK, crypto: cryptoOf(peer(99)), replicas: 3 })
  const state = createRefGc(undefined, 0)
  setClock(state, votedMs + HOUR / 2, 0)
  assert.equal(
    [0, HOUR / 2].map((nowMs) => isUnlisted(state, table, known, nowMs)),
    [false, true]
  )
})

suiteOfUpkeep(
  'a holder that did not vote, and never runs for a whole lifetime, expires it a day late',
  () => {
    const { one, all, holders } = lapsing()
    const [first, second] = all
    assert.not(one.electorate.includes(second.id))
    const poll = { ...ask, id: one.id, hash: one.hash }
    const answerAfterRestartAt = (wallMs: number) => {
      const state = createRefGc(OWNER, 0)
      setClock(state, wallMs, 0)
      return reported(onRefGcMessage(state, second.table, { holders, nowMs: 0 }, first.id, poll))
    }
    assert.equal([2 * HOUR, 28 * HOUR].map(answerAfterRestartAt), [[], ['ref-expiry-vote']])
  }
)

suiteOfUpkeep('a lifetime that began in 1970 does not end when the clock is set', () => {
  const one = record([], { lifetimeMs: HOUR })
  const known = voted(one, ...one.electorate)
  for (const self of [one.electorate[0] ?? OWNER, peer(99)]) {
    const table = createRefTable({ self, network: NETWORK, crypto: cryptoOf(self), replicas: 3 })
    const state = createRefGc(undefined, 0)
    setClock(state, EARLIEST_TIME_MS + HOUR, 0)
    assert.not(isUnlisted(state, table, known, 0), self)
  }
})

/** The owner's node of a public network, whose collections succeed at once and whose polls get no answer. */
function ownerNode() {
  const table = createRefTable({ self: OWNER, network: NETWORK, crypto: cryptoOf(OWNER), replicas: 3 })
  const [state, holders] = [createRefGc(undefined, 0), holdersOf(5)]
  const [collected, polled] = [new Set<string>(), new Set<string>()]
  return {
    collected,
    polled,
    learn(one: RefRecord): RefRecord {
      applyRecords(table, ensureRef(table, one.id, true), [voted(one, ...one.electorate)])
      return one
    },
    scan(): void {
      const nowMs = refGcDeadline(state)
      for (const action of refGcTick(state, table, { holders, nowMs })) {
        if (action.type === 'send' && action.message.type === 'ref-expiry-poll') polled.add(action.message.id)
        if (action.type !== 'collect-ref') continue
        collected.add(action.record.name)
        onRefCollected(state, { ...action, hash: action.record.hash, failed: false }, nowMs)
      }
    }
  }
}

suiteOfUpkeep(
  'busy buckets starve neither each other, nor expiry, earlier states or a purged trash entry',
  () => {
    const { learn, scan, collected, polled } = ownerNode()
    const old = { history: past, keep: 0 }
    let busy = [...'abcdef'].map((name) => learn(record([], { ...old, name })))
    learn(record([], { ...old, name: 'purged', root: undefined }))
    for (let i = 0; i < 150; i++) scan() // a removed name is due after five minutes
    collected.clear()
    const write = (): void => {
      busy = busy.map((one) => learn(record([one], { ...old, name: one.name })))
    }
    write()
    const brief = learn(record([], { name: 'brief', lifetimeMs: 5_000 }))
    learn(record([], { ...old, name: 'replaced' }))
    for (let i = 0; i < 5; i++) {
      scan()
      write()
    }
    assert.equal([...collected], ['purged', ...'abcdef', 'brief', 'replaced'])
    assert.equal([...polled], [brief.id])
  }
)

suiteOfUpkeep('expiry polls that get no majority do not starve those of other names', () => {
  const { learn, scan, polled } = ownerNode()
  for (let i = 0; i < 20; i++) learn(record([], { name: `name-${i}`, lifetimeMs: 30_000 }))
  for (let i = 0; i < 20; i++) scan()
  assert.is(polled.size, 20)
})

suiteOfUpkeep.run()
