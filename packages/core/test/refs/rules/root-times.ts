import { metadataByKey, type RefBody, refId, signRef, timedStates, withRootTimes } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { draftRef, type RefWant } from '../../../src/refs/rules/draft.ts'
import { emptyEntry, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { HISTORY_MAX, METADATA_MAX, type RefRecord } from '../../../src/refs/rules/record.ts'
import { sha256 } from '../../support/data.ts'
import { cryptoOf, ids, NETWORK, OWNER, voted } from '../../support/refs.ts'

const times = suite('root times')

/** The next record. Without a time, it is signed as release 0.6.0 does. */
function update(before: RefRecord | undefined, changes: Partial<RefWant>, nowMs?: number): RefRecord {
  const want: RefWant = { owner: OWNER, name: 'photos', root: 'same', ...changes }
  const entry = emptyEntry(refId(want, sha256))
  if (before !== undefined) mergeEntry(entry, [voted(before, ...before.electorate)])
  const draft = draftRef(entry, want, { network: NETWORK, replicas: 3, electorate: () => ids('a', 'b', 'c') })
  if (draft.type !== 'draft') throw new Error(draft.type)
  return signRef(nowMs === undefined ? draft.body : withRootTimes(before, draft.body, nowMs), cryptoOf(OWNER))
}

const root = (n: number) => ({ root: Uint8Array.of(1, 85, 0, n) })
const timesOf = (body: RefBody) => timedStates(body).map(({ timeMs }) => timeMs)
const entries = (count: number) => Array.from({ length: count }, (_, i) => ({ key: `key${i}`, value: '' }))

times('each state has the time at which the name got its root, whatever metadata is requested', () => {
  const first = update(undefined, root(1), 100)
  const second = update(first, { ...root(2), metadata: entries(1) }, 200)
  const renewed = update(second, { keep: 3 }, 300)
  const removed = update(renewed, { root: undefined }, 400)
  const back = update(removed, root(1), 500)
  assert.equal(timesOf(back), [500, undefined, 200, 200, 100])
  assert.equal(metadataByKey(back.metadata), { key0: '' })
})

times('signers with different clocks make the same removal and the same renewal', () => {
  const first = update(undefined, root(1), 100)
  for (const changes of [{}, { root: undefined }])
    assert.is(update(first, changes, 200).hash, update(first, changes, 300).hash)
})

times('a state from an earlier release has no time, and takes none from its neighbours', () => {
  const old = update(update(undefined, root(1), 100), root(2))
  assert.equal(timesOf(update(update(old, {}, 200), root(3), 300)), [300, undefined, undefined, 100])
})

times('the times that an earlier release copies to another name are ignored', () => {
  const { metadata } = update(undefined, root(1), 100)
  assert.equal(timesOf(update(undefined, { ...root(2), metadata })), [undefined])
})

times('a full history fits the record, also with the largest sequences', () => {
  const start = { ...update(undefined, root(0)), sequence: Number.MAX_SAFE_INTEGER - 100 }
  let body: RefBody = start
  for (let i = 1; i <= 2 * HISTORY_MAX; i++) {
    const history = [{ sequence: body.sequence, root: body.root }, ...body.history].slice(0, HISTORY_MAX)
    body = withRootTimes(body, { ...body, ...root(i), sequence: body.sequence + 1, history }, 4e12 + i)
  }
  const expected = Array.from({ length: HISTORY_MAX + 1 }, (_, age) => 4e12 + 2 * HISTORY_MAX - age)
  assert.equal(timesOf(signRef(body, cryptoOf(OWNER))), expected)
})

times('the times give way to other metadata, and a pin has none', () => {
  const full = update(update(undefined, root(1), 100), { metadata: entries(METADATA_MAX) }, 200)
  assert.equal(full.metadata, entries(METADATA_MAX))
  const pin = [{ key: 'pin', value: '1' }]
  assert.equal(update(undefined, { ...root(1), metadata: pin }, 100).metadata, pin)
})

times('a malformed time, and another version of the entry, are ignored', () => {
  const first = update(undefined, root(1))
  for (const value of ['', '1 1:0001', '1 1:0001:-5', '1 1:0001:zzzzzzzzzzzz', '2 1:0001:5'])
    assert.equal(timesOf({ ...first, metadata: [{ key: 'root.times', value }] }), [undefined], value)
  assert.equal(timesOf({ ...first, metadata: [{ key: 'root.times', value: '1 1:0001:5' }] }), [5])
})

times.run()
