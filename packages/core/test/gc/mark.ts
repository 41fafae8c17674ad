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
  mayWaitForBatch,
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

test('a node that is short of space waits for a sleeping folder only until its garbage is overdue', () => {
  const verdict = (gap: Partial<MarkGap>, isShort: boolean, isOverdue: boolean) => {
    const candidate = { ...releasedBy('photos'), isOverdue }
    applyGaps([candidate], [{ reason: 'offline', claimants: ['photos'], isLimited: false, ...gap }], isShort)
    return candidate.verdict
  }
  assert.is(verdict({ isAsleep: true }, true, true), 'garbage')
  assert.is(verdict({ isAsleep: true }, true, false), 'doubtful')
  assert.is(verdict({ isAsleep: true }, false, true), 'doubtful')
  assert.is(verdict({}, true, true), 'doubtful')
})

/** The start times of marks of one duration, if garbage always waits. */
function startsWithin(periodMs: number, durationMs: number): number[] {
  const starts: number[] = []
  let nextMs = Number.NEGATIVE_INFINITY
  for (let startedMs = 0; startedMs < periodMs; startedMs = Math.max(nextMs, startedMs + durationMs)) {
    starts.push(startedMs)
    nextMs = markSchedule(nextMs, { startedMs, finishedMs: startedMs + durationMs }).nextMs
  }
  return starts
}

test('marks take less than 1.4 % of the time, whatever their duration', () => {
  const periodMs = 240 * HOUR_MS
  for (const durationMs of [500, 10_000, 300_000]) {
    const share = (startsWithin(periodMs, durationMs).length * durationMs) / periodMs
    assert.ok(share > 0.013 && share < 0.014, `${share} for ${durationMs} ms`)
  }
})

test('short marks follow each other at once, and the longest within a day', () => {
  assert.equal(startsWithin(8_000, 2_000), [0, 2_000, 4_000, 6_000])
  assert.equal(startsWithin(24 * HOUR_MS, 2 * HOUR_MS), [0, 22 * HOUR_MS])
})

test('a mark is used until the next may begin, and for a minute at least', () => {
  const short = markSchedule(0, { startedMs: 0, finishedMs: 10 })
  assert.equal([short.nextMs, short.expiresMs], [750, 60_010])
  const early = markSchedule(HOUR_MS, { startedMs: 0, finishedMs: 60_000 })
  assert.equal([early.nextMs, early.expiresMs], [4_500_000, 4_500_000])
})

test('a backlog takes the marks of a day at once, and over time no more than its share', () => {
  const [periodMs, durationMs] = [2_400 * HOUR_MS, 120_000]
  const starts: number[] = []
  let schedule = { nextMs: Number.NEGATIVE_INFINITY, backlogMs: 0 }
  for (
    let startedMs = 0;
    startedMs < periodMs;
    startedMs = Math.max(schedule.backlogMs, startedMs + durationMs)
  ) {
    starts.push(startedMs)
    schedule = markSchedule(schedule.nextMs, {
      startedMs,
      finishedMs: startedMs + durationMs,
      isOnCredit: true
    })
  }
  assert.is(starts[7], 7 * durationMs)
  assert.ok((starts.length * durationMs) / periodMs < 0.014)
})

test('a node is short of space from 95 % of its capacity, or once it has refused a block', () => {
  assert.is(isShortOfSpace({ full: false, diskBytes: 94, capacity: 100 }), false)
  assert.is(isShortOfSpace({ full: false, diskBytes: 95, capacity: 100 }), true)
  assert.is(isShortOfSpace({ full: true, diskBytes: 10, capacity: 100 }), true)
})

test('garbage waits for a batch only while it is little and young, and the node has space', () => {
  const usage = { full: false, bytes: 600, diskBytes: 850, capacity: 1_000 }
  const garbage = { bytes: 29, ageMs: 95 * HOUR_MS }
  assert.is(mayWaitForBatch(usage, garbage), true)
  for (const change of [{ bytes: 30 }, { ageMs: 96 * HOUR_MS }])
    assert.is(mayWaitForBatch(usage, { ...garbage, ...change }), false, JSON.stringify(change))
  for (const change of [{ full: true }, { bytes: 700 }, { diskBytes: 950 }])
    assert.is(mayWaitForBatch({ ...usage, ...change }, garbage), false, JSON.stringify(change))
})

test.run()
