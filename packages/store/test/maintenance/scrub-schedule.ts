import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { SegmentRow } from '../../src/catalog/catalog.ts'
import { scrubBytesPerSecond, scrubNext, scrubOrder } from '../../src/maintenance/scrub-schedule.ts'
import { ALIGN_BYTES } from '../../src/segments/format.ts'

const schedule = suite('the scrub schedule')

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const SEGMENTS = 100

schedule('the least recently scrubbed segments come first', () => {
  const row = { size: 1, live: 1, sealed: true }
  const segments = new Map([
    [1, { ...row, scrubbedAtMs: 50 }],
    [2, { ...row, scrubbedAtMs: 0 }],
    [3, { ...row, scrubbedAtMs: 7 }],
    [4, { ...row, scrubbedAtMs: 0, doomed: true as const }]
  ])
  assert.equal(scrubOrder(segments), [2, 3, 1])
})

schedule('new writes do not starve the scrub of old segments', () => {
  const [dayMs, nowMs] = [24 * 60 * 60 * 1000, Date.now()]
  const row = { size: 5 * ALIGN_BYTES, live: 1, sealed: true }
  const old = { ...row, madeAtMs: nowMs - 30 * dayMs }
  const fresh = { ...row, madeAtMs: nowMs - dayMs, scrubbedAtMs: 0 }
  const empty = { ...row, size: ALIGN_BYTES, scrubbedAtMs: 0 }
  const next = (segments: [number, SegmentRow][]): number | undefined =>
    scrubNext(new Map(segments), { nowMs, scrubsEarly: false })
  const late = { ...old, scrubbedAtMs: nowMs - 7 * dayMs }
  const inTime = { ...old, scrubbedAtMs: nowMs - 5 * dayMs }
  assert.is(
    next([
      [1, inTime],
      [2, late],
      [3, fresh],
      [4, empty]
    ]),
    2
  )
  assert.is(
    next([
      [1, inTime],
      [3, fresh],
      [4, empty]
    ]),
    3
  )
  assert.is(
    next([
      [1, inTime],
      [4, empty]
    ]),
    undefined
  )
  const ahead = { ...old, scrubbedAtMs: nowMs + 300 * dayMs }
  assert.is(next([[1, ahead]]), 1, 'a clock that was a year ahead does not put it off for a year')
})

/**
 * Follows the schedule for 30 days, on segments of evenly spread ages. Ages are taken when a scrub begins.
 */
function month(bytes: number, isIdleOn: (day: number) => boolean) {
  const [fromMs, size] = [100 * DAY_MS, bytes / SEGMENTS]
  const segments = new Map<number, SegmentRow>()
  for (let i = 1; i <= SEGMENTS; i++)
    segments.set(i, { size, live: size, sealed: true, scrubbedAtMs: fromMs - (i * 5 * DAY_MS) / SEGMENTS })
  const seen = { wakeUps: 0, awakeMs: 0, oldestMs: 0 }
  let isScrubbing = false
  for (let nowMs = fromMs; nowMs < fromMs + 30 * DAY_MS;) {
    const isIdle = isIdleOn((nowMs - fromMs) / DAY_MS)
    const row = segments.get(scrubNext(segments, { nowMs, scrubsEarly: isScrubbing && isIdle }) ?? 0)
    if (row !== undefined && !isScrubbing) seen.wakeUps++
    isScrubbing = row !== undefined
    const tookMs = row === undefined ? HOUR_MS / 2 : (1000 * size) / scrubBytesPerSecond(bytes, isIdle)
    if (row !== undefined) {
      seen.awakeMs += tookMs
      seen.oldestMs = Math.max(seen.oldestMs, nowMs - row.scrubbedAtMs)
      row.scrubbedAtMs = nowMs
    }
    nowMs += tookMs
  }
  for (const { scrubbedAtMs } of segments.values())
    seen.oldestMs = Math.max(seen.oldestMs, fromMs + 30 * DAY_MS - scrubbedAtMs)
  return seen
}

schedule('an idle store of 4 TB wakes its disk at most once a day, for under four hours', () => {
  const { wakeUps, awakeMs } = month(4e12, () => true)
  assert.ok(wakeUps <= 30, `${wakeUps} times`)
  assert.ok(awakeMs < 30 * 4 * HOUR_MS, `${awakeMs / HOUR_MS} hours`)
})

schedule('every segment is read within six days, however load comes and goes', () => {
  const loads = [() => true, () => false, (day: number) => day < 12, (day: number) => day % 3 < 1]
  for (const bytes of [1e9, 4e12, 2e13]) {
    for (const isIdleOn of loads) {
      const { oldestMs } = month(bytes, isIdleOn)
      assert.ok(oldestMs <= 6 * DAY_MS + HOUR_MS, `${bytes} bytes, ${isIdleOn}: ${oldestMs / DAY_MS} days`)
    }
  }
})

schedule.run()
