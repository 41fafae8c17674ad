/**
 * Backup problems for `cairn status`: incomplete backups, and this machine's schedules that need attention.
 */

import { incompleteText, type ScheduleProblem, scheduleReports } from '@cairn/backup'
import type { Listing } from '@cairn/client/internal'
import { fieldKey, hasOneOwner, incompleteBackups } from '@cairn/core'
import { operand, safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

/** The wait for the list of names, ms. A node that does not answer delays it by two seconds. */
const LIST_MS = 10_000

export interface BackupProblem {
  problem: ScheduleProblem['problem'] | 'incomplete' | 'unknown'
  name?: string
  message: string
}

/** The user's backups, or why they could not be listed. That must not hide the health of the network. */
export async function listBackups(session: Session): Promise<Listing | Error> {
  try {
    const signal = AbortSignal.any([session.signal, AbortSignal.timeout(LIST_MS)])
    const client = await session.client()
    const refs = await client.refs.list({ metadataKey: fieldKey('backupReport'), signal })
    // A node of `OLDEST_RELEASE` lists all pins, of which a private network without backups may have many.
    const mayHaveStates = refs.length > 0 || !hasOneOwner((await client.node()).network)
    return { refs, pins: mayHaveStates ? await client.pins.list({ automatic: true, signal }) : [] }
  } catch (error) {
    return error as Error
  }
}

/** Never rejects: a failure is one of the problems. */
export async function backupProblems({ home }: Session, stored: Listing | Error): Promise<BackupProblem[]> {
  try {
    if (!('refs' in stored)) throw stored
    const incomplete = incompleteBackups(stored.refs).map(({ name, unread }): BackupProblem => {
      const message = `${incompleteText(name, { count: unread })}; see cairn backup ls ${safe(operand(name))}`
      return { problem: 'incomplete', name, message }
    })
    const { reports, damaged } = await scheduleReports(home, Date.now())
    return [...incomplete, ...reports.flatMap(({ problems }) => problems), ...damaged]
  } catch (error) {
    return [{ problem: 'unknown', message: `could not check the backups: ${safe((error as Error).message)}` }]
  }
}
