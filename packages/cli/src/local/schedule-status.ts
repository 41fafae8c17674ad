/** The state of a node's backup schedules, for its metrics and the web UI. */

import { isOverdue, problemsOf, readRecords, withoutRepetitions } from '@cairn/backup/internal'
import { hideName } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { ScheduleStatus } from '@cairn/gateway'
import type { RunControl } from '../machine/run-control.ts'
import { readSecret } from '../session/secret.ts'

/** Undefined if a file is damaged or unreadable. The scheduler logs which. */
export async function scheduleStatuses(
  home: string,
  control?: Pick<RunControl, 'active'>
): Promise<ScheduleStatus[] | undefined> {
  try {
    const damaged = new Set<string>()
    const schedules = [...(await readRecords(home, 'schedule', (text) => damaged.add(text))).values()]
    const runs = await readRecords(home, 'runs', (text) => damaged.add(text))
    if (damaged.size > 0) return undefined
    if (schedules.length === 0) return []
    const secret = await readSecret(home)
    return await Promise.all(
      schedules.map(async (schedule) => {
        const [name, last] = [toRefName(schedule.name), runs.get(schedule.name)]
        return {
          name,
          encryptedName: secret && (await hideName(secret, name)),
          everyMs: schedule.everyMs,
          successMs: last?.successMs,
          failures: last?.failures ?? 0,
          isPaused: schedule.isPaused === true,
          ...(control && { isRunning: control.active(schedule.name) !== undefined }),
          isOverdue: isOverdue(schedule, last, Date.now()),
          hasFailedTestRestore: last?.sampleError !== undefined,
          problems: withoutRepetitions(problemsOf(schedule, last, Date.now())).map(({ message }) => message)
        }
      })
    )
  } catch (error) {
    if (!CairnError.is(error) && (error as NodeJS.ErrnoException).syscall === undefined) throw error
    return undefined
  }
}
