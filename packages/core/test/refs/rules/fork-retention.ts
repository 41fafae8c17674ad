/** Which records count as forks after several recoveries, and which states their resolution retains. */
import { forkPinTerms, forkStatesToRetain, parseForkLabel, type RefRecord, resolvingForks } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyEntry, mergeEntry, writeEntry } from '../../../src/refs/rules/entry.ts'
import { withRecovery } from '../../../src/refs/rules/recoveries.ts'
import { record, voted } from '../../support/refs.ts'

const forks = suite('fork retention')
const DAY_MS = 86_400_000
const first = record([])

/** The next record of a side, which marks its roots. */
function next(before: RefRecord, side: number, more: Parameters<typeof record>[1] = {}): RefRecord {
  const { sequence, root, metadata, keep } = before
  const history = [{ sequence, root }, ...before.history].slice(0, 16)
  return record([before], { root: Uint8Array.of(side, sequence + 1), history, metadata, keep, ...more })
}

function recovered(before: RefRecord, side: number): RefRecord {
  const [epoch, since] = [before.epoch + 1, before.sequence + 1]
  const metadata = withRecovery(before.metadata, { epoch, since, id: `${side}` })
  return next(before, side, { epoch, since, metadata })
}

const after = (updates: number, from: RefRecord, side: number): RefRecord =>
  updates === 0 ? from : after(updates - 1, next(from, side), side)

function entryOf(...records: RefRecord[]) {
  const entry = emptyEntry(first.id)
  for (const one of records) mergeEntry(entry, [voted(one, 'a', 'b')])
  return entry
}

const forksOf = (...records: RefRecord[]) => entryOf(...records).forks.map((fork) => fork.record.hash)

forks('a side that is behind by more than the history is a fork, and an ancestor is none', () => {
  const [ours, theirs] = [next(recovered(first, 2), 2), next(recovered(first, 3), 3)]
  const best = after(20, ours, 2)
  assert.equal(forksOf(best, first, ours, theirs), [theirs.hash])
  const majority = next(first, 4)
  const again = after(20, recovered(best, 2), 2)
  assert.equal(forksOf(again, first, ours, best, theirs, majority), [theirs.hash, majority.hash])
})

forks('nine sides stay, and the many records of one side evict no other', () => {
  const sides = [3, 4, 5, 6, 7, 8, 9, 10].map((side) => next(first, side))
  const chain = Array.from({ length: 10 }, (_, updates) => after(updates, recovered(first, 11), 11))
  const best = recovered(recovered(first, 2), 2)
  const tips = [...sides, ...chain.slice(-1)].map(({ hash }) => hash)
  const entry = entryOf(best, ...sides, ...chain)
  assert.equal(entry.forks.map((fork) => fork.record.hash).sort(), tips.sort())
  mergeEntry(entry, [voted(next(best, 2), 'a')])
  assert.is(writeEntry(entry).records.length, 10, 'older nodes decode no more')
})

forks('a resolution retains the states that only the other side has, and an adoption the current one', () => {
  const earlier = next(first, 3, { keep: 2 })
  const [fork, best] = [next(earlier, 3), recovered(first, 2)]
  const entry = { best, forks: [fork, earlier] }
  const retained = (update: RefRecord) => forkStatesToRetain(entry, update).map(({ root }) => root)
  const metadata = Object.entries(resolvingForks({}, entry.forks)).map(([key, value]) => ({ key, value }))
  assert.equal(retained(next(best, 2)), [])
  assert.equal(retained(next(best, 2, { metadata })), [fork.root, earlier.root])
  assert.equal(retained(next(best, 2, { metadata, root: undefined })), [fork.root, earlier.root])
  assert.equal(retained(next(best, 2, { root: fork.root })), [best.root])
})

forks('a pin lasts 30 days, unless its name expires sooner, and its label gives the name', () => {
  const state = { name: 'a%40b', sequence: 7, root: Uint8Array.of(1, 2, 3, 4), replicas: 3, lifetimeMs: 0 }
  assert.equal(forkPinTerms(state), { name: 'a@b@fork-7-020304', lifetimeMs: 30 * DAY_MS })
  assert.is(forkPinTerms({ ...state, lifetimeMs: DAY_MS }).lifetimeMs, DAY_MS)
  assert.is(parseForkLabel('a@b@fork-7-020304')?.name, 'a@b')
  assert.is(parseForkLabel('a@fork-lift'), undefined)
})

forks.run()
