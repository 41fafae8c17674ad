/** The condition of a user's compare-and-swap, across records that no user has requested. */
import { METADATA_MAX, type RefRecord, signRef } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { draftRef, type RefWant } from '../../../src/refs/rules/draft.ts'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { cryptoOf, ids, NETWORK, OWNER, PHOTOS, PHOTOS_ID, record, voted } from '../../support/refs.ts'

const CONTEXT = { network: NETWORK, replicas: 3, electorate: () => ids('a', 'b', 'c') }
const MAINTENANCE = { root: 'same', isMaintenance: true } as const

type Update = Omit<RefWant, 'owner' | 'name'>

function draft(best: RefRecord | undefined, update: Update, rivals: KnownRef[] = []) {
  const entry = emptyEntry(PHOTOS_ID)
  mergeEntry(entry, best === undefined ? [] : [voted(best, 'a', 'b', 'c'), ...rivals])
  return draftRef(entry, { ...PHOTOS, ...update }, CONTEXT)
}

function commit(...args: Parameters<typeof draft>): RefRecord {
  const drafted = draft(...args)
  if (drafted.type !== 'draft') throw new Error(drafted.type)
  return signRef(drafted.body, cryptoOf(OWNER))
}

/** The values of `ifSequence` with which an update would follow this record. */
function acceptedAfter(best: RefRecord, ignoresMaintenance = true): number[] {
  return Array.from({ length: best.sequence + 2 }, (_, i) => i).filter(
    (ifSequence) => draft(best, { root: Uint8Array.of(9), ifSequence, ignoresMaintenance }).type === 'draft'
  )
}

const written = record([record([])])
const maintained = commit(commit(written, MAINTENANCE), MAINTENANCE)

test('a condition holds for the last write and every record after it', () => {
  assert.equal(acceptedAfter(written), [2])
  assert.equal(acceptedAfter(maintained), [2, 3, 4])
})

test("a node's own condition holds only for the latest record", () => {
  assert.equal(acceptedAfter(maintained, false), [4])
})

test('a write ends the conditions before it, even if it has the same root and copies the field', () => {
  for (const root of ['same', written.root, Uint8Array.of(7)] as const) {
    const write = commit(maintained, { root })
    assert.equal(write.metadata, maintained.metadata)
    assert.equal(acceptedAfter(write), [5])
    assert.equal(acceptedAfter(commit(write, MAINTENANCE)), [5, 6])
  }
})

test('the field is void in another record with the same sequence', () => {
  const other = record([record([written])], { metadata: maintained.metadata })
  assert.equal(acceptedAfter(other), [4])
})

test('a name is new until its first write, however many empty commits precede it', () => {
  const empty = commit(undefined, { root: undefined, isMaintenance: true })
  assert.equal(acceptedAfter(empty), [0, 1])
  const fenced = commit(empty, { ...MAINTENANCE, recover: true })
  assert.equal(acceptedAfter(fenced), [0, 1, 2])
  assert.equal(acceptedAfter(commit(fenced, { root: Uint8Array.of(7) })), [3])
  assert.equal(acceptedAfter(record([], { metadata: empty.metadata })), [1])
})

test('the sequence of a superseded rival satisfies no condition', () => {
  const rivals = [7, 8].map((root) => record([written], { root: Uint8Array.of(root) }))
  const votes = rivals.map((rival, i) => voted(rival, 'ab'[i] as string))
  const settled = commit(written, { ...MAINTENANCE, settle: true }, votes)
  assert.equal(acceptedAfter(settled), [2, 4])
  assert.equal(acceptedAfter(commit(settled, MAINTENANCE)), [2, 4, 5])
})

test('the field displaces no other key', () => {
  const metadata = Array.from({ length: METADATA_MAX }, (_, i) => ({ key: `k${i}`, value: '' }))
  const next = commit(record([], { metadata }), MAINTENANCE)
  assert.equal(next.metadata, metadata)
  assert.equal(acceptedAfter(next), [2])
})

test.run()
