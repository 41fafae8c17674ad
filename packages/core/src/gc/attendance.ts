/**
 * Attendance: when each member was last online for long enough to learn the tombstones that concern it. It is
 * not persisted. Members tell each other instead, which also covers two that are never online together.
 */
import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'
import { isOnline, type Member } from '../membership/member.ts'

/** This member's time, and how much of it the member was suspended, ms. */
interface Clock {
  readonly steppedMs: number
  readonly stalledMs: number
}

interface Visits {
  /** Undefined while the member is offline. */
  readonly onlineSince: Clock | undefined
  /** The end of its last visit that lasted `collectedTellMs`, as seen from here and as others report it. */
  readonly attendedMs: number
  readonly reportedMs: number
}

export type Attendance = Map<PeerId, Visits>

/** The end of a member's last long visit. */
export interface Attended {
  readonly id: PeerId
  readonly atMs: number
}

type AttendanceConfig = Pick<Config, 'collectedTellMs' | 'forgetMs'>

const NEVER = Number.NEGATIVE_INFINITY
const NO_VISITS: Visits = { onlineSince: undefined, attendedMs: NEVER, reportedMs: NEVER }

export function recordAttendance(
  attendance: Attendance,
  { id, state }: Pick<Member, 'id' | 'state'>,
  config: AttendanceConfig,
  { steppedMs, stalledMs }: Clock
): void {
  const visits = attendance.get(id) ?? NO_VISITS
  attendance.set(id, {
    onlineSince: isOnline(state) ? (visits.onlineSince ?? { steppedMs, stalledMs }) : undefined,
    attendedMs: witnessedMs(visits, config, { steppedMs, stalledMs }),
    reportedMs: visits.reportedMs
  })
}

export function recordReportedAttendance(attendance: Attendance, reported: readonly Attended[]): void {
  for (const { id, atMs } of reported) {
    const visits = attendance.get(id) ?? NO_VISITS
    attendance.set(id, { ...visits, reportedMs: Math.max(visits.reportedMs, atMs) })
  }
}

/** Whether a member has attended within the last `forgetMs`, and so after any older tombstone was written. */
export function hasAttended(
  attendance: Attendance,
  id: PeerId,
  config: AttendanceConfig,
  nowMs: number
): boolean {
  const visits = attendance.get(id) ?? NO_VISITS
  if (isAttending(visits, config, nowMs)) return true
  return nowMs - Math.max(visits.attendedMs, visits.reportedMs) <= config.forgetMs
}

/** The attendance to report to others. This member has attended whenever it has seen another do so. */
export function knownAttendance(
  attendance: Attendance,
  self: PeerId,
  config: AttendanceConfig,
  clock: Clock
): Attended[] {
  let ownMs = NEVER
  const others = [...attendance].map(([id, visits]) => {
    const seenMs = witnessedMs(visits, config, clock)
    ownMs = Math.max(ownMs, seenMs)
    return { id, atMs: Math.max(seenMs, visits.reportedMs) }
  })
  return [...others, { id: self, atMs: ownMs }].filter(({ atMs }) => atMs > NEVER)
}

function isAttending({ onlineSince }: Visits, config: AttendanceConfig, nowMs: number): boolean {
  return onlineSince !== undefined && nowMs - onlineSince.steppedMs >= config.collectedTellMs
}

/** The member may have gone offline as soon as this one was suspended, so that time is subtracted. */
function witnessedMs(visits: Visits, config: AttendanceConfig, { steppedMs, stalledMs }: Clock): number {
  const { onlineSince, attendedMs } = visits
  if (onlineSince === undefined || !isAttending(visits, config, steppedMs)) return attendedMs
  return steppedMs - (stalledMs - onlineSince.stalledMs)
}
