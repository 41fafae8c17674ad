/**
 * Attendance: when each member was last online for long enough to learn the tombstones that concern it. It is
 * not persisted, so after a restart every member must attend again.
 */
import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'
import { isOnline, type Member } from '../membership/member.ts'

interface Visits {
  /** Undefined while the member is offline. */
  onlineSinceMs: number | undefined
  /** The end of its last visit that lasted `collectedTellMs`. */
  attendedMs: number
}

export type Attendance = Map<PeerId, Visits>

type AttendanceConfig = Pick<Config, 'collectedTellMs' | 'forgetMs'>

export function recordAttendance(
  attendance: Attendance,
  { id, state }: Pick<Member, 'id' | 'state'>,
  config: AttendanceConfig,
  nowMs: number
): void {
  const visits = attendance.get(id)
  attendance.set(id, {
    onlineSinceMs: isOnline(state) ? (visits?.onlineSinceMs ?? nowMs) : undefined,
    attendedMs: lastAttendedMs(visits, config, nowMs)
  })
}

/** Whether a member has attended within the last `forgetMs`, and so after any older tombstone was written. */
export function hasAttended(
  attendance: Attendance,
  id: PeerId,
  config: AttendanceConfig,
  nowMs: number
): boolean {
  return nowMs - lastAttendedMs(attendance.get(id), config, nowMs) <= config.forgetMs
}

function lastAttendedMs(visits: Visits | undefined, config: AttendanceConfig, nowMs: number): number {
  if (visits === undefined) return Number.NEGATIVE_INFINITY
  const { onlineSinceMs, attendedMs } = visits
  return onlineSinceMs !== undefined && nowMs - onlineSinceMs >= config.collectedTellMs ? nowMs : attendedMs
}
