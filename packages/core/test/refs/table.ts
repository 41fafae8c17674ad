import { CairnError, checkRefState, joinStates } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { removeExpiredMembers } from '../../src/placement/holders.ts'
import { electorateOf } from '../../src/refs/electorates.ts'
import { addSiblings, isStoredBy, learnersOf, onlineLearners, slotLearners } from '../../src/refs/learners.ts'
import { stateBytes } from '../../src/refs/local-ref.ts'
import type { Ballot } from '../../src/refs/rules/ballot.ts'
import { emptyEntry, type KnownRef, writeEntry } from '../../src/refs/rules/entry.ts'
import { sharedWith } from '../../src/refs/shared-refs.ts'
import {
  applyRecords,
  createRefTable,
  ensureRef,
  knownRef,
  loadRef,
  verifyEntry
} from '../../src/refs/table.ts'
import { become, holdersOf, peer } from '../support/data.ts'
import { cryptoOf, ids, NETWORK, record, voted } from '../support/refs.ts'

const tables = suite('the table of refs')
const table = () =>
  createRefTable({ self: peer(0), network: NETWORK, crypto: cryptoOf(peer(0)), replicas: 3 })
const first = record([])

tables('stored state is loaded with its votes', () => {
  const one = table()
  const held = ensureRef(one, first.id, true)
  applyRecords(one, held, [voted(first, 'a', 'b')])
  held.ballot.vote = { epoch: 0, sequence: 4, hash: 'a'.repeat(64) }
  held.ballot.floor = 3
  const bytes = stateBytes(held)
  const other = table()
  loadRef(other, bytes)
  const again = other.stored.get(first.id)
  assert.is(again?.entry.best?.record.hash, first.hash)
  assert.equal(again?.ballot, held.ballot)
  assert.ok(checkRefState(bytes, NETWORK, cryptoOf('anybody')))
  assert.not(checkRefState(bytes.slice(1), NETWORK, cryptoOf('anybody')))
  assert.not(checkRefState(bytes, '8'.repeat(32), cryptoOf('anybody')))
})

tables('two stored states merge in either order: votes, receipts and floors', () => {
  const next = record([first])
  const state = (known: KnownRef[], more: Partial<Ballot>) => {
    const held = ensureRef(table(), first.id, true)
    applyRecords(table(), held, known)
    Object.assign(held.ballot, more)
    return stateBytes(held)
  }
  const vote = { epoch: 0, sequence: 2, hash: next.hash }
  const reported = state([voted(next, 'a', 'b')], { floor: 4 })
  const cast = state([voted(first, 'a', 'b'), voted(next, 'c')], { vote })
  for (const [one, other] of [[reported, cast] as const, [cast, reported] as const]) {
    const joined = table()
    loadRef(joined, joinStates(one, other, { network: NETWORK, crypto: cryptoOf(peer(0)) }))
    const held = joined.stored.get(first.id)
    assert.is(held?.entry.best?.record.hash, next.hash)
    assert.equal([...(held?.entry.best?.receipts.keys() ?? [])].sort(), ids('a', 'b', 'c'))
    assert.equal([held?.ballot.vote, held?.ballot.floor], [vote, 4])
  }
})

tables('a record that every learner sends is verified once', () => {
  let verified = 0
  const crypto = cryptoOf(peer(0))
  const verify: typeof crypto.verify = (...signed) => {
    verified++
    return crypto.verify(...signed)
  }
  const one = createRefTable({ self: peer(0), network: NETWORK, crypto: { ...crypto, verify }, replicas: 3 })
  const reported = writeEntry({ ...emptyEntry(first.id), best: voted(first, 'a', 'b') })
  applyRecords(one, ensureRef(one, first.id, true), verifyEntry(one, reported))
  assert.is(verified, 3, 'the record and two receipts')
  assert.equal([...(verifyEntry(one, reported)[0]?.receipts.keys() ?? [])].length, 2)
  assert.is(verified, 3)
  verifyEntry(one, writeEntry({ ...emptyEntry(first.id), best: voted(first, 'a', 'b', 'c') }))
  assert.is(verified, 4, 'the receipt that is new')
})

tables('a ref that was only read moves to the disk when it is to be carried', () => {
  const one = table()
  const read = ensureRef(one, first.id, false)
  assert.is(one.version, 0)
  assert.is(ensureRef(one, first.id, true), read)
  assert.ok(one.stored.has(first.id) && !one.read.has(first.id))
  assert.is(knownRef(one, first.id), read)
  for (let i = 0; i < 2_000; i++) ensureRef(one, `${i}`, false)
  assert.is(one.read.size, 1_024)
})

tables('the electorate is the first online nodes of the slot', () => {
  const holders = holdersOf(6)
  const all = electorateOf(holders, first.id, 3)
  assert.is(all.length, 3)
  assert.is(electorateOf(holders, first.id, 1).length, 3)
  assert.is(electorateOf(holders, first.id, 5).length, 5)
  become(holders, Number(all[0]?.slice(5)), { state: 'dead' })
  const next = electorateOf(holders, first.id, 3)
  assert.equal(next.slice(0, 2), all.slice(1))
  assert.is(next.length, 3)
  assert.is(electorateOf(holdersOf(2), first.id, 3).length, 2)
})

tables('an offline voter is added only if that leaves the majority unchanged', () => {
  const gone = (count: number, ...away: number[]) => {
    const holders = holdersOf(count)
    for (const n of away) become(holders, n, { state: 'dead' })
    return holders
  }
  const alive = (count: number, ...away: number[]) => electorateOf(gone(count, ...away), first.id, 3)
  assert.equal(new Set(alive(3, 1)), new Set([0, 1, 2].map(peer)))
  assert.equal(alive(3, 1, 2), [peer(0)], 'two would both be needed')
  assert.is(alive(4, 1).includes(peer(1)), false, 'three live')
  const vacated = gone(3, 2)
  removeExpiredMembers(vacated, 60_000)
  assert.is(electorateOf(vacated, first.id, 3).length, 2)
  assert.ok(electorateOf(vacated, first.id, 3, [0, 1, 2].map(peer)).includes(peer(2)), 'it may be back')
})

tables('a ref is carried by the holders of its slot, its voters and its owner', () => {
  const one = table()
  const holders = holdersOf(6)
  const slot = slotLearners(one, holders, first.id)
  assert.is(slot.length, 3)
  applyRecords(one, ensureRef(one, first.id, true), [voted(record([], { electorate: ids('x', 'y') }), 'x')])
  const all = [...slot, ...ids('x', 'y'), first.owner]
  assert.equal(new Set(learnersOf(one, holders, first.id)), new Set(all))
  assert.not(onlineLearners(one, holders, first.id).some((id) => id === peer(0) || id === 'x'))
})

tables('the number of carried refs is bounded', () => {
  const one = table()
  for (let i = 0; i < 300_000; i++) ensureRef(one, `${i}`, true)
  assert.throws(
    () => ensureRef(one, 'more', true),
    (error: unknown) => CairnError.is(error, 'FULL')
  )
})

tables("the siblings of a ref's owner store it and compare it, but are no learners", () => {
  const [one, holders, cache] = [table(), holdersOf(3), new Map()]
  const [sibling, stranger] = [peer(7), peer(8)]
  applyRecords(one, ensureRef(one, first.id, true), [voted(first, 'a', 'b')])
  assert.is(sharedWith(cache, one, holders, sibling).size, 0)
  addSiblings(one, stranger, [peer(9)])
  addSiblings(one, sibling, [first.owner])
  assert.is(sharedWith(cache, one, holders, sibling).size, 1)
  assert.not(isStoredBy(one, holders, first.id, stranger))
  assert.not(learnersOf(one, holders, first.id).includes(sibling))
})

tables.run()
