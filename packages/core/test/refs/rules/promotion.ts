import { type PeerId, signRef } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decideVote, newBallot } from '../../../src/refs/rules/ballot.ts'
import { draftRef } from '../../../src/refs/rules/draft.ts'
import { emptyEntry, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { facetsOf } from '../../../src/refs/rules/meaning.ts'
import { LINEAGE_PREFIX, metadataAfter, promotedBody } from '../../../src/refs/rules/promotion.ts'
import { METADATA_MAX, readRef } from '../../../src/refs/rules/record.ts'
import { cryptoOf, ids, NETWORK, record, voted } from '../../support/refs.ts'

const promotion = suite('promotion')
const SELF = 'mirror' as PeerId
const from = record([record([])], { metadata: [{ key: 'size', value: '1' }] })
const lineage = [{ key: `${LINEAGE_PREFIX}name`, value: 'photos' }]
const body = promotedBody({ owner: SELF, name: 'photos', self: SELF, from, lineage })
const promoted = signRef(body, cryptoOf(SELF))
const metadata = { network: NETWORK, replicas: 3, electorate: () => ids('d', 'e', 'f') }

function next(more: object = {}) {
  const entry = emptyEntry(promoted.id)
  mergeEntry(entry, [voted(promoted, SELF)])
  const want = { owner: SELF, name: 'photos', root: Uint8Array.of(5), ...more }
  const draft = draftRef(entry, want, metadata)
  if (draft.type !== 'draft') throw new Error(draft.type)
  return draft.body
}

promotion('a promoted ref is a first record of another owner, committed by one node alone', () => {
  assert.equal([body.root, body.sequence, body.replicas], [from.root, 1, from.replicas])
  assert.is.not(promoted.id, from.id)
  const read = readRef(promoted.bytes, NETWORK, cryptoOf('any'))
  const proposal = { record: read, chain: [] }
  const ballot = newBallot()
  assert.equal(decideVote(ballot, emptyEntry(read.id), proposal, SELF), { type: 'vote' })
  assert.equal(decideVote(ballot, emptyEntry(read.id), proposal, 'a' as PeerId).type, 'refuse')
})

promotion('a promoted ref retains the roots of the original', () => {
  const history = [1, 2, 3].map((n) => ({ sequence: 4 - n, root: Uint8Array.of(n) }))
  const old = record([record([])], { history, keep: 2 })
  const { history: past, keep } = promotedBody({
    owner: SELF,
    name: 'photos',
    self: SELF,
    from: old,
    lineage
  })
  assert.equal(
    [past.map(({ sequence, root }) => [sequence, root?.[0]]), keep],
    [
      [
        [0, 1],
        [0, 2]
      ],
      2
    ]
  )
})

promotion('it has a single voter until it is shared, and always keeps its origin', () => {
  assert.is(facetsOf(next().metadata).soleVoter, SELF)
  assert.equal(next().electorate, [SELF])
  const retold = next({ metadata: [{ key: 'size', value: '2' }] })
  assert.equal(retold.electorate, [SELF])
  assert.equal(
    retold.metadata.map(({ key }) => key),
    ['size', 'promoted.name', 'alone']
  )
  for (const how of [{ share: true }, { recover: true }]) {
    const shared = next(how)
    assert.is(facetsOf(shared.metadata).soleVoter, undefined)
    assert.equal(shared.electorate, ids('d', 'e', 'f'))
    assert.ok(shared.metadata.some(({ key }) => key === 'promoted.name'))
  }
})

promotion('user metadata can neither set a single voter nor displace the origin', () => {
  const claimed = metadataAfter([], { metadata: [{ key: 'alone', value: 'x' }, ...lineage] })
  assert.equal(claimed, [])
  const many = Array.from({ length: METADATA_MAX }, (_, i) => ({ key: `k${i}`, value: '' }))
  assert.is(metadataAfter(body.metadata, { metadata: many }).length, METADATA_MAX)
  assert.ok(metadataAfter(body.metadata, { metadata: many }).some(({ key }) => key === 'alone'))
})

promotion.run()
