/** The rules of the mark: which blocks it has judged, which wait for a gap, and how marks are paced. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import {
  applyGaps,
  type Candidate,
  isShortOfSpace,
  type MarkGap,
  markSchedule,
  verdictOf,
  withhold
} from '../../src/gc/mark.ts'

const HOUR_MS = 3_600_000
const [BLOCK, OTHER] = ['block' as BlockKey, 'other' as BlockKey]

const tombstone = (claimant: string, sequence = 1) => ({ claimant, sequence, live: false })
const releasedBy = (claimant: string): Candidate => ({ claims: [tombstone(claimant)], verdict: 'garbage' })

function verdictsAfter(gap: MarkGap, isShort: boolean) {
  const candidates = [releasedBy('photos'), releasedBy('music')]
  const reason = applyGaps(candidates, [gap], isShort)
  return { reason, verdicts: candidates.map(({ verdict }) => verdict) }
}

test('a mark says nothing about a block that has been claimed and released again since', () => {
  const candidates = new Map([[BLOCK, releasedBy('photos')]])
  assert.is(verdictOf(candidates, { key: BLOCK, claims: [tombstone('photos')] }), 'garbage')
  assert.is(verdictOf(candidates, { key: BLOCK, claims: [tombstone('photos', 2)] }), undefined)
  const withSecondName = [tombstone('music'), tombstone('photos')]
  assert.is(verdictOf(candidates, { key: BLOCK, claims: withSecondName }), undefined)
  assert.is(verdictOf(candidates, { key: OTHER, claims: [tombstone('photos')] }), undefined)
})

test('a gap does not hide that a block is retained', () => {
  const candidate = releasedBy('photos')
  withhold(candidate, 'retained')
  applyGaps([candidate], [{ reason: 'offline', claimants: [], isLimited: false }], false)
  assert.is(candidate.verdict, 'retained')
})

test('all blocks wait for a gap, but on a node that is short of space only those of its name', () => {
  const gap = { reason: 'offline', claimants: ['photos'], isLimited: false }
  const onlyPhotos = { reason: 'offline', verdicts: ['doubtful', 'garbage'] }
  assert.equal(verdictsAfter(gap, false), { reason: 'offline', verdicts: ['doubtful', 'doubtful'] })
  assert.equal(verdictsAfter(gap, true), onlyPhotos)
  assert.equal(verdictsAfter({ ...gap, isLimited: true }, false), onlyPhotos)
  assert.equal(verdictsAfter({ ...gap, claimants: [] }, true), {
    reason: undefined,
    verdicts: ['garbage', 'garbage']
  })
})

test('marks take 2 % of the time, and follow each other within a day', () => {
  assert.equal(markSchedule(0, 10), { nextMs: 500, expiresMs: 60_010 })
  assert.equal(markSchedule(0, 60_000), { nextMs: 3_000_000, expiresMs: 3_000_000 })
  assert.is(markSchedule(0, 2 * HOUR_MS).nextMs, 22 * HOUR_MS)
})

test('a node is short of space from 95 % of its capacity, or once it has refused a block', () => {
  assert.is(isShortOfSpace({ full: false, diskBytes: 94, capacity: 100 }), false)
  assert.is(isShortOfSpace({ full: false, diskBytes: 95, capacity: 100 }), true)
  assert.is(isShortOfSpace({ full: true, diskBytes: 10, capacity: 100 }), true)
})

test.run()
