import type { PeerId, RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { allowSleep } from '../../src/placement/sleepers.ts'
import {
  type AntiEntropyAction,
  antiEntropyDeadline,
  antiEntropyTick,
  createAntiEntropy,
  onAntiEntropyMessage,
  REF_COMPARE_MS
} from '../../src/refs/anti-entropy.ts'
import { onlineLearners } from '../../src/refs/learners.ts'
import { startListing } from '../../src/refs/listing.ts'
import { listPage } from '../../src/refs/listing-pages.ts'
import type { KnownRef } from '../../src/refs/rules/entry.ts'
import { applyRecords, createRefTable, dropRef, ensureRef, type RefTable } from '../../src/refs/table.ts'
import { holdersOf, member as memberOf, peer } from '../support/data.ts'
import { cryptoOf, NETWORK, record, voted } from '../support/refs.ts'

const spreading = suite('ref anti-entropy')
const holders = holdersOf(3)

function member(n: number, ...records: RefRecord[]) {
  const table = createRefTable({ self: peer(n), network: NETWORK, crypto: cryptoOf(peer(n)), replicas: 3 })
  for (const one of records) applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b')])
  return { table, spread: createAntiEntropy(0) }
}
type At = ReturnType<typeof member>

function contextAt(nowMs: number, at = holders, over: readonly RefRecord[] = []) {
  return {
    holders: at,
    nowMs,
    eligibility: () => 'counts' as const,
    isExpired: ({ record: { hash } }: KnownRef) => over.some((one) => one.hash === hash)
  }
}

const named = (name: string) => record([], { name })
const sends = (actions: readonly AntiEntropyAction[]) => actions.filter((one) => one.type === 'send')

const pageFor = (table: RefTable, context: ReturnType<typeof contextAt>, request: unknown) => [
  { message: listPage(createAntiEntropy(0), table, context, request as never) }
]

/** Exchanges messages between two nodes until both are idle, and merges the pushed entries. */
function talk(one: At, other: At, actions: readonly AntiEntropyAction[]): number {
  let statement = 0
  const queue = sends(actions).map((action) => ({ from: one, action }))
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    statement++
    const { from, action } = next
    const to = from === one ? other : one
    if (action.to !== to.table.self) continue
    const { message } = action
    if (message.type === 'ref-push')
      take(
        to.table,
        message.entry.records.map(({ record: bytes }) => bytes)
      )
    else {
      const context = contextAt(0)
      const answers = onAntiEntropyMessage(to.spread, to.table, context, from.table.self, message as never)
      queue.push(...sends(answers).map((answer) => ({ from: to, action: answer })))
    }
  }
  return statement
}

const known = new Map<string, RefRecord>()
function take(table: RefTable, records: readonly Uint8Array[]): void {
  for (const bytes of records) {
    const one = known.get(bytes.join()) as RefRecord
    applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b')])
  }
}
function made(...names: string[]): RefRecord[] {
  return names.map((name) => {
    const one = named(name)
    known.set(one.bytes.join(), one)
    return one
  })
}

spreading('idle nodes compare less often, and a change spreads within a second', () => {
  const { table, spread } = member(0, ...made('a', 'b'))
  const comparedWithin = (fromMs: number, untilMs: number): number => {
    let compared = 0
    for (let nowMs = fromMs; nowMs <= untilMs; nowMs = Math.max(nowMs + 1, antiEntropyDeadline(spread)))
      compared += sends(antiEntropyTick(spread, table, contextAt(nowMs))).length
    return compared
  }
  assert.ok(comparedWithin(0, 10_000) >= 9)
  assert.ok(comparedWithin(30_000, 90_000) <= 13)
  const [one] = made('c') as [RefRecord]
  applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b')])
  antiEntropyTick(spread, table, contextAt(90_001))
  assert.ok(antiEntropyDeadline(spread) <= 90_001 + REF_COMPARE_MS)
})

spreading('unchanged refs are not hashed again', () => {
  let hashed = 0
  const crypto = cryptoOf(peer(0))
  const sha256: typeof crypto.sha256 = (bytes) => {
    hashed++
    return crypto.sha256(bytes)
  }
  const table = createRefTable({
    self: peer(0),
    network: NETWORK,
    crypto: { ...crypto, sha256 },
    replicas: 3
  })
  const refs = Array.from({ length: 50 }, (_, i) => named(`pin-${i}`))
  for (const one of refs) applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b')])
  const spread = createAntiEntropy(0)
  const round = (at: number): number => {
    hashed = 0
    antiEntropyTick(spread, table, contextAt(at * REF_COMPARE_MS))
    return hashed
  }
  assert.is(round(1), 51, 'each, and the list')
  assert.is(round(2), 1, 'the list shared with the other')
  assert.is(round(3), 0)
  const one = refs[7] as RefRecord
  applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b', 'c')])
  assert.is(round(4), 2, 'the one that changed, and the list')
})

spreading('nodes in sync exchange one message', () => {
  const records = made('p', 'q', 'r')
  const [one, other] = [member(0, ...records), member(1, ...records)]
  const round = antiEntropyTick(one.spread, one.table, contextAt(REF_COMPARE_MS))
  assert.is(talk(one, other, round), 1)
  assert.is(antiEntropyDeadline(one.spread), 2 * REF_COMPARE_MS)
})

spreading('differences are repaired in both directions', () => {
  const [both, here, there] = made('both', 'here', 'there') as [RefRecord, RefRecord, RefRecord]
  const [one, other] = [member(0, both, here), member(1, both, there)]
  talk(one, other, antiEntropyTick(one.spread, one.table, contextAt(REF_COMPARE_MS)))
  talk(other, one, antiEntropyTick(other.spread, other.table, contextAt(REF_COMPARE_MS)))
  assert.equal([...one.table.stored.keys()].sort(), [both, here, there].map(({ id }) => id).sort())
  assert.equal([...other.table.stored.keys()].sort(), [...one.table.stored.keys()].sort())
})

spreading('a long list is sent in pages', () => {
  const records = made(...Array.from({ length: 1_100 }, (_, i) => `n${i}`))
  const [one, other] = [member(0, ...records), member(1, ...records)]
  const last = [...records].sort((a, b) => (a.id < b.id ? -1 : 1)).at(-1) as RefRecord
  dropRef(other.table, last.id)
  talk(one, other, antiEntropyTick(one.spread, one.table, contextAt(REF_COMPARE_MS)))
  assert.ok(other.table.stored.has(last.id))
})

spreading('a misplaced ref is dropped once all its learners have confirmed it', () => {
  const far = holdersOf(8)
  const [one] = made('astray') as [RefRecord]
  const learners = onlineLearners(member(99).table, far, one.id)
  const outsider = [...Array(8).keys()].find((n) => !learners.includes(peer(n))) as number
  const stray = member(outsider, one)
  const round = antiEntropyTick(stray.spread, stray.table, contextAt(REF_COMPARE_MS, far))
  const takes = sends(round).filter(({ message }) => message.type === 'ref-push')
  assert.equal(takes.map(({ to }) => to).sort(), [...learners].sort())
  const token = (takes[0] as { message: { token: number } }).message.token
  const taken = (from: PeerId) =>
    onAntiEntropyMessage(stray.spread, stray.table, contextAt(0, far), from, { type: 'ref-push-ack', token })
  const dropped = learners.flatMap(taken)
  assert.equal(dropped, [{ type: 'drop-ref', id: one.id }])
  assert.is(stray.table.stored.size, 0)
})

spreading('a stand-in for sleepers keeps a ref by day, so that it need not get it again each night', () => {
  const far = holdersOf(8)
  allowSleep(
    far,
    [0, 1, 2, 3, 4].map((n) => memberOf(n))
  )
  const [one] = made('astray') as [RefRecord]
  const learners = onlineLearners(member(99).table, far, one.id)
  const standIn = member([...Array(8).keys()].find((n) => !learners.includes(peer(n))) as number, one)
  const round = antiEntropyTick(standIn.spread, standIn.table, contextAt(REF_COMPARE_MS, far))
  assert.is(sends(round).filter(({ message }) => message.type === 'ref-push').length, 0)
})

spreading('a voter never drops its vote, regardless of placement', () => {
  const far = holdersOf(8)
  const [one] = made('astray') as [RefRecord]
  const learners = onlineLearners(member(99).table, far, one.id)
  const stray = member([...Array(8).keys()].find((n) => !learners.includes(peer(n))) as number, one)
  const held = ensureRef(stray.table, one.id, true)
  held.ballot.vote = { epoch: 0, sequence: 1, hash: one.hash }
  const round = antiEntropyTick(stray.spread, stray.table, contextAt(REF_COMPARE_MS, far))
  assert.is(sends(round).filter(({ message }) => message.type === 'ref-push').length, 0)
})

spreading('a listing merges the highest record of each ref from all nodes', () => {
  const [first, other] = made('one', 'two') as [RefRecord, RefRecord]
  const second = record([first], { name: 'one' })
  known.set(second.bytes.join(), second)
  const asker = member(0, first)
  const context = contextAt(0)
  const requested = startListing(asker.spread, asker.table, context, { request: 7, owner: undefined })
  assert.is(sends(requested).length, 2)
  const answers = sends(requested).flatMap(({ to, message }) => {
    const there = to === peer(1) ? member(1, second) : member(2, other)
    return pageFor(there.table, context, message).map((one) => ({
      to,
      ...one.message
    }))
  })
  const reported = answers.flatMap(({ to, ...message }) =>
    onAntiEntropyMessage(asker.spread, asker.table, context, to, message as never)
  )
  const [listed] = reported
  assert.is(listed?.type === 'refs-listed' && listed.request, 7)
  const records =
    listed?.type === 'refs-listed' ? listed.records.map(({ bytes }) => known.get(bytes.join())?.sequence) : []
  assert.equal(records.sort(), [1, 2])
})

spreading(
  'a listing reports a name that a node knows only as a proposal, and the nodes that answered',
  () => {
    const proposed = named('proposed')
    const [asker, voter] = [member(0), member(1)]
    applyRecords(voter.table, ensureRef(voter.table, proposed.id, true), [voted(proposed, 'a')])
    const context = contextAt(0)
    const requested = startListing(asker.spread, asker.table, context, { request: 7, owner: undefined })
    const [listed] = sends(requested).flatMap(({ to, message }) => {
      const { table } = to === peer(1) ? voter : member(2)
      const [answer] = pageFor(table, context, message)
      return onAntiEntropyMessage(asker.spread, asker.table, context, to, answer?.message as never)
    })
    assert.ok(listed?.type === 'refs-listed')
    assert.equal(
      [listed.records, listed.pending.map(({ name }) => name), listed.responders.length],
      [[], ['proposed'], 3]
    )
  }
)

spreading('a listing verifies each remote record once, and no local one', () => {
  const [mine, theirs] = [named('mine'), named('theirs')]
  const learner = member(1, mine, theirs)
  const crypto = cryptoOf(peer(0))
  let verified = 0
  const verify: typeof crypto.verify = (...requested) => {
    verified++
    return crypto.verify(...requested)
  }
  const asker = member(0, mine)
  const table = { ...asker.table, crypto: { ...crypto, verify } }
  const context = contextAt(0, holdersOf(2))
  const list = () => {
    const [requested] = startListing(asker.spread, table, context, { request: 1, owner: undefined })
    const ask = requested?.type === 'send' && requested.message
    const [page] = pageFor(learner.table, context, ask)
    const [listed] = onAntiEntropyMessage(asker.spread, table, context, peer(1), page?.message as never)
    return listed?.type === 'refs-listed' ? listed.records.length : undefined
  }
  assert.is(list(), 2)
  assert.is(verified, 1 + 2, 'the record, and the receipts of two voters')
  assert.is(list(), 2)
  assert.is(verified, 3)
})

spreading('a ref that has expired on every learner is not listed', () => {
  const [over, other] = [named('over'), named('other')]
  const list = (countedBy: readonly number[]) => {
    const context = (n: number) => contextAt(0, holdersOf(2), countedBy.includes(n) ? [over] : [])
    const [asker, learner] = [member(0, over), member(1, over, other)]
    const [requested] = startListing(asker.spread, asker.table, context(0), { request: 1, owner: undefined })
    const ask = requested?.type === 'send' && requested.message
    const [page] = pageFor(learner.table, context(1), ask)
    const [listed] = onAntiEntropyMessage(
      asker.spread,
      asker.table,
      context(0),
      peer(1),
      page?.message as never
    )
    return listed?.type === 'refs-listed' ? listed.records.map(({ bytes }) => bytes.join()).sort() : undefined
  }
  const both = [over.bytes.join(), other.bytes.join()].sort()
  assert.equal(list([]), both)
  assert.equal(list([0]), both, 'one is not enough')
  assert.equal(list([0, 1]), [other.bytes.join()])
})

spreading('a listing of many pages stays below the rate at which its peer drops requests', () => {
  const metadata = [...'ab'].map((key) => ({ key, value: 'x'.repeat(500) }))
  const records = Array.from({ length: 1_500 }, (_, i) => record([], { name: `n${i}`, metadata }))
  const [{ spread, table }, other] = [member(0), member(1, ...records)]
  const context = { ...contextAt(0, holdersOf(2)), limitsPages: true }
  const actions: AntiEntropyAction[] = startListing(spread, table, context, { request: 1, owner: undefined })
  const requestedAtMs: number[] = []
  while (actions[0]?.type !== 'refs-listed') {
    const action = actions.shift()
    if (action?.type === 'send') {
      requestedAtMs.push(context.nowMs)
      const page = listPage(other.spread, other.table, context, action.message as never)
      actions.push(...onAntiEntropyMessage(spread, table, context, peer(1), page as never))
    } else {
      context.nowMs += REF_COMPARE_MS
      actions.push(...antiEntropyTick(spread, table, context))
    }
  }
  assert.equal([actions[0].records.length, actions[0].silent], [records.length, []])
  const { questionsPerSecond } = DATA_LIMITS
  assert.ok(requestedAtMs.length > questionsPerSecond)
  for (const [i, atMs] of requestedAtMs.slice(questionsPerSecond).entries())
    assert.ok(atMs > (requestedAtMs[i] as number) + 1_000)
})

spreading('a listing ends although an untrusted node never stops sending pages', () => {
  const { spread, table } = member(0)
  const context = { ...contextAt(0, holdersOf(2)), limitsPages: true }
  const actions: AntiEntropyAction[] = startListing(spread, table, context, { request: 1, owner: undefined })
  while (actions[0]?.type !== 'refs-listed') {
    assert.ok(context.nowMs < 600_000)
    const action = actions.shift()
    if (action?.type === 'send' && action.message.type === 'ref-list') {
      const page = { type: 'ref-listed', token: action.message.token, records: [], next: '0'.repeat(64) }
      actions.push(...onAntiEntropyMessage(spread, table, context, peer(1), page as never))
    } else {
      context.nowMs += REF_COMPARE_MS
      actions.push(...antiEntropyTick(spread, table, context))
    }
  }
  assert.equal(actions[0].silent, [peer(1)])
})

spreading('a listing times out on silent nodes, and names them', () => {
  const asker = member(0)
  startListing(asker.spread, asker.table, contextAt(0), { request: 1, owner: undefined })
  const round = antiEntropyTick(asker.spread, asker.table, contextAt(5_000))
  const listed = round.find((one) => one.type === 'refs-listed')
  assert.equal(listed?.type === 'refs-listed' && listed.silent.sort(), [peer(1), peer(2)])
})

spreading('refs that a peer never lists are exchanged ever more rarely, and hide no others', () => {
  const { spread, table } = member(0, ...Array.from({ length: 70 }, (_, i) => named(`n${i}`)))
  const page = { type: 'ref-page' as const, after: undefined, items: [], last: true }
  const wanted = Array.from({ length: 32 }, () =>
    sends(onAntiEntropyMessage(spread, table, contextAt(0), peer(1), page)).flatMap(({ message }) =>
      message.type === 'ref-want' ? message.ids : []
    )
  ).flat()
  assert.is(new Set(wanted).size, 70, 'more than one round takes')
  assert.is(wanted.length, 6 * 70)
})

spreading.run()
