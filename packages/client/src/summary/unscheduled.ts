/** Backups that had a schedule, and that no machine of the user runs any more. */
import { backupReportOf, fromRefName } from '@cairn/core'
import { openBackupRecord } from '../names/backup-record.ts'
import type { Ref } from '../names/ref-types.ts'
import { goneMachines, isAmongFriends, namesOf } from './machines.ts'
import type { Intervals, LatestBackup, Summary, SummaryInput } from './types.ts'
import { backupText, nameList, timeText } from './wording.ts'

/** How late another machine's run may be before it is reported, ms. That machine may be off for days. */
const LATE_MS = 7 * 86_400_000

export async function recordedIntervals(
  refs: readonly Ref[],
  secret: Uint8Array | undefined
): Promise<Intervals> {
  const intervals = new Map<string, number | undefined>()
  for (const ref of refs.filter((one) => backupReportOf(one) !== undefined)) {
    const record = await openBackupRecord<{ interval?: { everyMs: number } }>(ref.metadata, secret)
    intervals.set(ref.name, record?.interval?.everyMs)
  }
  return intervals
}

export function unscheduledFindings(input: SummaryInput): Summary[] {
  const { backups = [], schedules, intervals } = input
  if (schedules === undefined || intervals === undefined) return []
  const scheduled = new Set(schedules.map(({ name }) => fromRefName(name)))
  return backups.flatMap((backup) => {
    const { name } = backup
    if (name === undefined || scheduled.has(name)) return []
    if (!intervals.has(name)) return withoutRecord(input, backup) ?? []
    const everyMs = intervals.get(name)
    return everyMs === undefined ? [] : (withRecord(input, backup, everyMs) ?? [])
  })
}

/** States that were brought back after a removal have no record. Nor has a backup that awaits a quorum. */
function withoutRecord(input: SummaryInput, backup: LatestBackup): Summary | undefined {
  const { id, verdict } = input.status
  if (!isAmongFriends(input) || backup.source !== id || verdict !== 'healthy') return undefined
  return finding(input, backup, 'has no schedule on this machine', 'Schedule it, or remove it.')
}

/** Only the schedules of this machine are known. Those of another are judged by their last run. */
function withRecord(input: SummaryInput, backup: LatestBackup, everyMs: number): Summary | undefined {
  const stopped = () => finding(input, backup, 'is no longer scheduled', 'Schedule it again, or remove it.')
  if (backup.source === input.status.id) return stopped()
  if (!isAmongFriends(input)) return undefined // it may be another person's
  const source = input.peers.find(({ id, state }) => id === backup.source && state !== 'left')
  if (source === undefined) return stopped()
  const isLate = input.nowMs - backup.atMs > everyMs + (goneMachines(input).includes(source) ? 0 : LATE_MS)
  if (!isLate) return undefined
  const action = `Check ${nameList(namesOf([source]), 'or')}, or schedule it on this machine.`
  return finding(input, backup, 'has stopped running', action)
}

function finding({ nowMs }: SummaryInput, backup: LatestBackup, state: string, action: string): Summary {
  const since = timeText(backup.atMs, nowMs)
  return {
    tone: 'warn',
    title: 'A backup no longer runs',
    text: `Your ${backupText(backup.name)} ${state}, so changes since ${since} are not saved.`,
    action: { text: action, subject: 'backups' }
  }
}
