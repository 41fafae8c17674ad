/**
 * Backup problems for `cairn status`: incomplete backups, and this machine's schedules that need attention.
 */

import {
  incompleteText,
  type ScheduleProblem,
  scheduleProblems,
  withoutRepetitions
} from '@cairn/backup/internal'
import { BACKUP_REPORT, incompleteBackups } from '@cairn/core'
import { operand, safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

/** The wait for the list of names, ms. A node that does not answer delays it by two seconds. */
const LIST_MS = 10_000

export interface BackupProblem {
  problem: ScheduleProblem['problem'] | 'incomplete' | 'unknown'
  name?: string
  message: string
}

/** Never rejects: a failure is one of the problems, and must not hide the health of the network. */
export async function backupProblems({ home, ...session }: Session): Promise<BackupProblem[]> {
  try {
    const signal = AbortSignal.any([session.signal, AbortSignal.timeout(LIST_MS)])
    const refs = await (await session.client()).refs.list({ metadataKey: BACKUP_REPORT, signal })
    const incomplete = incompleteBackups(refs).map(({ name, unread }): BackupProblem => {
      const message = `${incompleteText(name, { count: unread })}; see cairn backup ls ${safe(operand(name))}`
      return { problem: 'incomplete', name, message }
    })
    return [...incomplete, ...withoutRepetitions(await scheduleProblems(home, Date.now()))]
  } catch (error) {
    return [{ problem: 'unknown', message: `could not check the backups: ${safe((error as Error).message)}` }]
  }
}
