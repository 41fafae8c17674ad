/** Metrics of backups: the last saved run of each, and the outcome of this node's schedules. */
import { backupReportOf } from '@cairn/core'
import type { RefRecordView } from '@cairn/node'
import { gauge, type Metric, samplesOf } from './metrics-format.ts'

/** The most backups, and schedules, that get their own series. Incomplete and failing ones come first. */
const BACKUPS_MAX = 256

export interface ScheduleStatus {
  /** As a ref stores it. */
  name: string
  /** Present if the node has an encryption key. It is shown, unless the plain name is no secret. */
  encryptedName?: string | undefined
  everyMs: number
  /** The start of the last successful run. */
  successMs?: number | undefined
  /** Consecutive failed runs. */
  failures: number
  isOverdue: boolean
  hasFailedTestRestore?: boolean
  isPaused?: boolean
  /** Only the node knows it. */
  isRunning?: boolean
  /** One sentence for each reason why it needs attention. */
  problems?: string[]
}

export function backupMetrics(refs: readonly RefRecordView[], nowMs: number): Metric[] {
  const backups = refs
    .flatMap(({ owner, name, ...ref }) => {
      const report = backupReportOf(ref)
      return report === undefined ? [] : [{ owner, name, ...report }]
    })
    .sort((a, b) => b.unread - a.unread)
  const by = samplesOf(backups.slice(0, BACKUPS_MAX), ({ owner, name }) => ({ owner, name }))
  return [
    gauge(
      'cairn_backup_unread_entries',
      'Entries that the last run could not read; above 0 it is incomplete.',
      by(({ unread }) => unread)
    ),
    gauge(
      'cairn_backup_saved_time_seconds',
      'Time of the last saved run since the Unix epoch.',
      by(({ atMs }) => atMs / 1_000)
    ),
    gauge(
      'cairn_backup_age_seconds',
      'Time since the last saved run.',
      by(({ atMs }) => Math.max(0, nowMs - atMs) / 1_000)
    )
  ]
}

/** @param schedules undefined if they cannot be read */
export function scheduleMetrics(
  schedules: readonly ScheduleStatus[] | undefined,
  refs: readonly RefRecordView[]
): Metric[] {
  const plainNames = new Set(refs.map(({ name }) => name))
  const shown = (schedules ?? []).toSorted((a, b) => b.failures - a.failures).slice(0, BACKUPS_MAX)
  const by = samplesOf(shown, ({ name, encryptedName = name }) => ({
    name: plainNames.has(name) ? name : encryptedName
  }))
  return [
    gauge(
      'cairn_backup_schedules_unreadable',
      '1 while a schedule file of this node is damaged. The intact schedules still run.',
      Number(schedules === undefined)
    ),
    gauge(
      'cairn_backup_interval_seconds',
      'Interval of a backup that this node runs.',
      by(({ everyMs }) => everyMs / 1_000)
    ),
    gauge(
      'cairn_backup_consecutive_failures',
      'Failed runs of a scheduled backup since its last success.',
      by(({ failures }) => failures)
    ),
    gauge(
      'cairn_backup_overdue',
      '1 while a scheduled backup is late by half its interval, or by an hour if that is longer.',
      by(({ isOverdue }) => Number(isOverdue))
    )
  ]
}
