/** The state of a node's backup schedules, for its metrics and the web UI. */

import { type Scheduler, scheduleReports } from '@cairn/backup'
import { hideName } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { ScheduleStatus } from '@cairn/gateway'
import { readSecret } from '../session/secret.ts'

/** Undefined if a file is damaged or unreadable. The scheduler logs which. */
export async function scheduleStatuses(
  home: string,
  scheduler?: Scheduler
): Promise<ScheduleStatus[] | undefined> {
  try {
    const { reports, damaged } = await scheduleReports(home, Date.now())
    if (damaged.length > 0) return undefined
    if (reports.length === 0) return []
    const secret = await readSecret(home)
    return await Promise.all(
      reports.map(async ({ schedule, runs: last, isOverdue, problems }) => {
        const name = toRefName(schedule.name)
        return {
          name,
          encryptedName: secret && (await hideName(secret, name)),
          everyMs: schedule.everyMs,
          successMs: last?.successMs,
          failures: last?.failures ?? 0,
          isPaused: schedule.isPaused === true,
          ...(scheduler && { isRunning: scheduler.isRunning(schedule.name) }),
          isOverdue,
          hasFailedTestRestore: last?.sampleError !== undefined,
          problems: problems.map(({ message }) => message)
        }
      })
    )
  } catch (error) {
    if (!CairnError.is(error) && (error as NodeJS.ErrnoException).syscall === undefined) throw error
    return undefined
  }
}
