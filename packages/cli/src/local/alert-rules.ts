/**
 * Alert rules: data at risk or lost, a lost quorum or fork, a node offline for a day, a failing or nearly
 * full disk or quota, a backup that needs attention.
 * Each condition is reported once when it starts and once when it ends, across restarts.
 */

import { incompleteText, type ScheduleProblem } from '@cairn/backup'
import type { NodeStatus, PeerInfo } from '@cairn/client'
import { plural, size } from '../output/format.ts'

/** Delay before at-risk data is reported, ms. A single copy is normal for seconds during a repair. */
const RISK_DELAY_MS = 10 * 60_000
/** A quorum is often missing for a moment while nodes restart. */
const NAMES_LAST_MS = 2 * 60_000
const OFFLINE_DELAY_MS = 24 * 3_600_000
/** Share of the capacity or quota at which its alert fires. It clears below the lower share (hysteresis). */
const FULL_SHARE = 0.9
const DISK_FULL_SHARE = 0.85
/** Time for an overdue backup to catch up after a reboot or sleep before it is reported, ms. */
const OVERDUE_DELAY_MS = 10 * 60_000

export interface NodeSnapshot {
  status: Pick<NodeStatus, 'verdict' | 'reason' | 'nameProblems' | 'disks'> &
    Partial<Pick<NodeStatus, 'byCopies' | 'quota'>> & {
      usage: Omit<NodeStatus['usage'], 'bytes' | 'blocks'>
    }
  peers: readonly Pick<PeerInfo, 'id' | 'name' | 'state' | 'self' | 'asleep' | 'maxOfflineMs'>[]
  /** Free bytes on the file system, which other files may fill before the node reaches its capacity. */
  freeBytes?: number
  schedules?: readonly ScheduleProblem[]
  /** Backups whose last run left out unreadable entries. */
  incomplete?: readonly { name: string; unread: number }[]
}

export interface Notice {
  /** Alert key, such as `data`, `disk`, `names no-quorum` or `member ID`. */
  about: string
  isOver: boolean
  text: string
}

/** Active conditions: the start of each (ms since 1970), and whether it was reported. */
export type ActiveAlerts = Record<string, { sinceMs: number; told: boolean; who?: string | undefined }>

interface Condition {
  subject: string
  delayMs: number
  text: string
  who?: string
}

/** Returns the alerts that are due, and marks them as reported in `troubles`. */
export function noticesDue(active: ActiveAlerts, seen: NodeSnapshot, nowMs: number): Notice[] {
  const { status } = seen
  const now = conditionsIn(seen, active)
  const due: Notice[] = []
  for (const { subject, delayMs, text, who } of now) {
    active[subject] ??= { sinceMs: nowMs, told: false, who }
    const known = active[subject]
    known.sinceMs = Math.min(known.sinceMs, nowMs) // the clock may have been ahead then
    if (known.told || nowMs - known.sinceMs < delayMs) continue
    known.told = true
    due.push({ about: subject, isOver: false, text })
  }
  for (const [subject, { told: isNotified, who }] of Object.entries(active)) {
    if (now.some((one) => one.subject === subject)) continue
    delete active[subject]
    const hasEscalated = subject === 'data' && status.verdict === 'lost'
    if (isNotified && !hasEscalated)
      due.push({ about: subject, isOver: true, text: resolvedText(subject, who, seen) })
  }
  return due
}

function conditionsIn(
  { status, peers, freeBytes = Number.POSITIVE_INFINITY, schedules = [], incomplete = [] }: NodeSnapshot,
  known: ActiveAlerts
): Condition[] {
  const { verdict, reason, usage } = status
  const found: Condition[] = []
  const { nameProblems = [], byCopies = [] } = status
  const linesOf = (problem: string) =>
    nameProblems.flatMap((one) => (one.problem === problem ? [one.message] : []))
  if (verdict === 'lost')
    found.push({
      subject: 'data lost',
      delayMs: 0,
      text: [`data is lost: ${reason}`, ...linesOf('lost')].join('\n')
    })
  for (const problem of ['no-quorum', 'fork'] as const) {
    const lines = linesOf(problem)
    if (lines.length > 0)
      found.push({ subject: `names ${problem}`, delayMs: NAMES_LAST_MS, text: lines.join('\n') })
  }
  if (verdict === 'at-risk' && (nameProblems.length === 0 || (byCopies[1] ?? 0) > 0)) {
    found.push({ subject: 'data', delayMs: RISK_DELAY_MS, text: `data is at risk: ${reason}` })
  }
  const { diskBytes, capacity, full, readOnly } = usage
  const share = known.disk === undefined ? FULL_SHARE : DISK_FULL_SHARE
  if (readOnly) found.push({ subject: 'disk fails', delayMs: 0, text: 'the disk no longer accepts writes' })
  const disks = status.disks.filter(({ state }) => state !== 'drained')
  for (const { path, state, problem } of disks) {
    // The rules for the whole node cover a single disk that is full or read-only.
    const isOwn = disks.length > 1 || state === 'missing' || state === 'failed'
    if (problem !== undefined && isOwn)
      found.push({ subject: `disk at ${path}`, delayMs: 0, text: problem, who: path })
  }
  // A node that offers no space still needs some for its votes.
  const available = Math.min(capacity || Number.POSITIVE_INFINITY, diskBytes + freeBytes)
  if (full || diskBytes >= share * available) {
    const text = `the disk is nearly full: ${size(diskBytes)} of ${size(available)}`
    found.push({ subject: 'disk', delayMs: 0, text })
  }
  for (const { id, name, state, self, asleep, maxOfflineMs } of peers) {
    if (self || state !== 'dead' || asleep) continue
    const who = name ?? id
    found.push({
      subject: `member ${id}`,
      delayMs: Math.max(0, OFFLINE_DELAY_MS - (maxOfflineMs ?? 0)),
      text: `${who} has been offline for ${(maxOfflineMs ?? 0) > OFFLINE_DELAY_MS ? 'too long' : 'a day'}`,
      who
    })
  }
  const { usedBytes = 0, bytes: quota = 0 } = status.quota ?? {}
  if (quota > 0 && usedBytes >= (known.quota === undefined ? FULL_SHARE : DISK_FULL_SHARE) * quota) {
    const advice = 'Retain fewer states, or offer more space'
    const text = `your quota is nearly full: ${size(usedBytes)} of ${size(quota)}. ${advice}`
    found.push({ subject: 'quota', delayMs: 0, text })
  }
  for (const { problem, name, message: text } of schedules) {
    const subject = `${problem === 'overdue' ? 'backup' : problem} ${name}`
    found.push({ subject, delayMs: problem === 'overdue' ? OVERDUE_DELAY_MS : 0, text, who: name })
  }
  for (const { name, unread } of incomplete) {
    found.push({
      subject: `incomplete ${name}`,
      delayMs: 0,
      text: incompleteText(name, { count: unread }),
      who: name
    })
  }
  return found
}

function resolvedText(subject: string, who: string | undefined, { status, peers }: NodeSnapshot): string {
  if (subject.startsWith('data')) return `the data is ${status.verdict}: ${status.reason}`
  if (subject === 'names no-quorum') return 'all names and buckets have a quorum again'
  if (subject === 'names fork') return 'all forks are resolved'
  if (subject.startsWith('backup ')) return `the backup ${who} is no longer overdue`
  if (subject.startsWith('failed ')) return `the backup ${who} has been saved, or is no longer scheduled`
  if (subject.startsWith('unrestorable ')) return `the test restore of ${who} no longer fails`
  if (subject === 'quota') return 'your quota has free space again'
  if (subject.startsWith('incomplete ')) return `the backup ${who} is no longer incomplete`
  if (subject.startsWith('disk at ')) return `the problem with the disk ${who} is over`
  if (subject === 'disk fails') return 'the disk accepts writes again'
  if (subject === 'disk') return `the disk has free space again: ${size(status.usage.diskBytes)} are used`
  const isBack = peers.some(({ id, state }) => subject === `member ${id}` && state === 'alive')
  const alive = plural(peers.filter(({ state }) => state === 'alive').length, 'member')
  return `${who} ${isBack ? 'is back' : 'is no longer in the network'}; ${alive} alive`
}
