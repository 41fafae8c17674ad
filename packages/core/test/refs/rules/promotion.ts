import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decideVote, newBallot } from '../../../src/refs/rules/ballot.ts'
import { draftRef, type RefWant } from '../../../src/refs/rules/draft.ts'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { facetsOf } from '../../../src/refs/rules/meaning.ts'
import { LINEAGE_PREFIX, metadataAfter } from '../../../src/refs/rules/promotion.ts'
import { METADATA_MAX, type RefRecord, readRef, refId, signRef } from '../../../src/refs/rules/record.ts'
import { cryptoOf, ids, NETWORK, record, voted } from '../../support/refs.ts'

const promotion = suite('promotion')
const SELF = 'mirror' as PeerId
const context = { network: NETWORK, replicas: 3, electorate: () => [SELF] }
const lineage = [{ key: `${LINEAGE_PREFIX}name`, value: 'photos' }]
const SIZE = { key: 'size', value: '1' }

const first = record([], { root: Uint8Array.of(1) })
const mirrored = record([first], {
  root: Uint8Array.of(2),
  history: [{ sequence: 1, root: first.root }],
  keep: 1,
  metadata: [SIZE, { key: 'bucket.horizon', value: '1' }]
})
const missed = record([mirrored], { root: Uint8Array.of(3) })
const committed = (one: RefRecord): KnownRef => voted(one, 'a', 'b')

function entryOf(name: string, ...records: KnownRef[]) {
  const entry = emptyEntry(refId({ owner: first.owner, name }, cryptoOf(SELF).sha256))
  mergeEntry(entry, records)
  return entry
}

function draft(name: string, known: KnownRef[], want: Partial<RefWant>) {
  return draftRef(entryOf(name, ...known), { owner: first.owner, name, root: 'same', ...want }, context)
}

function signed(name: string, known: KnownRef[], want: Partial<RefWant>): RefRecord {
  const drafted = draft(name, known, want)
  if (drafted.type !== 'draft') throw new Error(drafted.type)
  return readRef(signRef(drafted.body, cryptoOf(first.owner)).bytes, NETWORK, cryptoOf(SELF))
}

const PROMOTE = { recover: true, recoveryId: '0000abcd', promoted: mirrored }

for (const [what, known] of [
  ['known', [committed(missed)]],
  ['unknown', []]
] as const) {
  promotion(`a failover continues the mirror's record, and a later one is a fork, if ${what} then`, () => {
    const next = signed(first.name, [...known], PROMOTE)
    assert.equal([next.epoch, next.sequence, next.root], [1, 3, mirrored.root])
    const vote = decideVote(newBallot(), entryOf(first.name, ...known), { record: next, chain: [] }, SELF)
    assert.equal(vote, { type: 'vote' })
    const { best, forks } = entryOf(
      first.name,
      ...[first, mirrored, missed].map(committed),
      voted(next, SELF)
    )
    assert.equal([best?.record.hash, forks.map((fork) => fork.record.hash)], [next.hash, [missed.hash]])
  })
}

promotion('a failover outranks a recovery that the mirror has not fetched', () => {
  const recovery = signed(first.name, [committed(missed)], { recover: true })
  assert.is(signed(first.name, [voted(recovery, SELF)], PROMOTE).epoch, 2)
})

promotion(
  'a copy has the states and settings of the original, and nothing that refers to its records',
  () => {
    const copy = signed('copy', [], PROMOTE)
    assert.equal([copy.sequence, copy.root, copy.keep], [1, mirrored.root, 1])
    assert.equal(copy.history, [{ sequence: 0, root: first.root }])
    assert.equal([copy.metadata[0], copy.metadata.length], [SIZE, 2])
    assert.is(facetsOf(copy.metadata).recoveries?.length, 1)
  }
)

promotion('a copy replaces no known name, follows a removed one, and makes an unknown one a fork', () => {
  const namesake = record([], { name: 'copy', root: Uint8Array.of(9) })
  const removal = record([namesake], { name: 'copy', root: undefined })
  assert.is(draft('copy', [committed(namesake)], PROMOTE).type, 'moved')
  const forksWith = (copy: RefRecord, ...others: RefRecord[]) =>
    entryOf('copy', voted(copy, SELF), ...others.map(committed)).forks.map((fork) => fork.record.hash)
  assert.equal(forksWith(signed('copy', [committed(removal)], PROMOTE), namesake, removal), [])
  assert.equal(forksWith(signed('copy', [], PROMOTE), namesake), [namesake.hash])
})

const stored = record([], { metadata: [...lineage, { key: 'alone', value: 'a' }] })

promotion('a stored name with a sole voter keeps it until it is shared, and always keeps its origin', () => {
  const next = (want: Partial<RefWant>) => signed(first.name, [committed(stored)], want)
  assert.equal(next({ metadata: [SIZE] }).electorate, ids('a'))
  for (const how of [{ share: true }, { recover: true }]) {
    const { electorate, metadata } = next(how)
    assert.equal([electorate, metadata], [[SELF], lineage])
  }
})

promotion('user metadata can neither set a single voter nor displace the origin', () => {
  const claimed = metadataAfter([], { metadata: [{ key: 'alone', value: 'x' }, ...lineage] })
  assert.equal(claimed, [])
  const many = Array.from({ length: METADATA_MAX }, (_, i) => ({ key: `k${i}`, value: '' }))
  assert.is(metadataAfter(stored.metadata, { metadata: many }).length, METADATA_MAX)
  assert.ok(metadataAfter(stored.metadata, { metadata: many }).some(({ key }) => key === 'alone'))
})

promotion.run()
