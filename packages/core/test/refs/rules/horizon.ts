/** The collection horizon and its plans. `test/model/collector.pml` has the interleavings. */
import {
  claimsToAbandon,
  claimsToEnd,
  collectionHorizon,
  isAboveHorizon,
  isSameClaim,
  type RefRecord,
  rootsAboveHorizon,
  toHex,
  uploadToAbandon,
  withRaisedHorizon,
  withTrailingHorizon
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { OWNER, record } from '../../support/refs.ts'

const WINDOW_MS = 1_000
const CLAIMER = { self: OWNER, id: OWNER, shared: true, parseCid: () => undefined }

const hex = (roots: readonly Uint8Array[] = []) => roots.map(toHex).join(' ')
const metadataOf = (from: RefRecord) =>
  Object.fromEntries(from.metadata.map(({ key, value }) => [key, value]))

/** The root of each record is its sequence. */
function successor(from: RefRecord, metadata: Readonly<Record<string, string>>): RefRecord {
  return record([from], {
    root: Uint8Array.of(from.sequence + 1),
    keep: 0,
    history: [{ sequence: from.sequence, root: from.root }, ...from.history],
    metadata: Object.entries(metadata).map(([key, value]) => ({ key, value }))
  })
}

function commitUpload(from: RefRecord, nowMs: number): RefRecord {
  const clock = { nowMs, windowMs: WINDOW_MS, hasUploads: true }
  return successor(from, withTrailingHorizon(from, metadataOf(from), clock))
}

const first = record([], { root: Uint8Array.of(1), keep: 0 })
const second = commitUpload(first, 0)
const third = commitUpload(second, 100)
/** It opens the second window, and has the horizon 2. */
const fourth = commitUpload(third, 1_100)

const horizon = suite('the collection horizon')

horizon('it trails the commits by a window, and catches up after an idle one', () => {
  const records = [first, second, third, fourth, commitUpload(fourth, 5_000)]
  assert.equal(records.map(collectionHorizon), [1, 1, 1, 2, 4])
})

horizon('an empty commit raises it', () => {
  const raised = withRaisedHorizon(fourth, metadataOf(fourth), {
    nowMs: 1_200,
    windowMs: WINDOW_MS,
    sequence: 3
  })
  assert.is(collectionHorizon(successor(fourth, raised)), 3)
})

horizon('a window that another writer has copied is void', () => {
  assert.is(collectionHorizon(successor(fourth, metadataOf(fourth))), 5)
})

horizon('a commit relies on no claim that a tombstone may tie with', () => {
  assert.equal([isAboveHorizon(fourth, 2), isAboveHorizon(fourth, 3)], [false, true])
})

horizon('a put under a name relies only on an upload that has claimed at its own sequence', () => {
  const reliesOn = (sequence: number) => isSameClaim({ ...fourth, sequence }, fourth)
  assert.equal([3, 4, 5].map(reliesOn), [false, true, false])
})

horizon('tombstones rank at the horizon, and the roots above it are left for later', () => {
  const [tombstones] = claimsToEnd(CLAIMER, fourth, false)
  assert.equal([tombstones?.sequence, hex(tombstones?.roots)], [2, '02 01'])
  assert.equal(rootsAboveHorizon(fourth), [{ root: third.root, sequence: 3, replicas: 3 }])
})

horizon('a logged root above it is deferred, and the blocks that it shares are left to it', () => {
  const logged = [2, 3].map((sequence) => ({ root: Uint8Array.of(sequence), sequence, replicas: 3 }))
  const { tombstones, remaining, isDeferred } = claimsToAbandon(CLAIMER, { best: fourth, forks: [] }, logged)
  assert.equal([hex(tombstones.roots), tombstones.next], ['02', third.root])
  assert.equal([remaining, isDeferred], [logged.slice(1), true])
})

horizon('an abandoned upload is ended once it has passed, except for what the name or a fork retains', () => {
  const entry = { best: fourth, forks: [record([third], { root: Uint8Array.of(9), keep: 0 })] }
  assert.is(uploadToAbandon(CLAIMER, entry, { sequence: 3, blocks: [] }), undefined)
  const tombstones = uploadToAbandon(CLAIMER, entry, { sequence: 2, blocks: [] })
  assert.equal([tombstones?.sequence, hex(tombstones?.except)], [2, '04 09'])
})

horizon.run()
