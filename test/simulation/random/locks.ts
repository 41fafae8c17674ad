/** Locked states among friends, which must outlast the removal of their backup. */
import type { Entry } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { DAY } from '../scenario/simulate.ts'
import { membersOf } from './run.ts'
import { attempt, mustSucceed, type Writer } from './write.ts'

export const LOCK_DAYS = 14

interface ListedLock {
  root: string
  endsMs?: number
}

export async function locksOf(host: Host): Promise<ListedLock[]> {
  return (await host.api<{ locks: ListedLock[] }>('/v1/locks')).locks
}

/**
 * Call it before the backup is removed. Its newest lock, if all nodes know that, is then owed for 14 days.
 * @param states those that are owed now
 */
export async function expectLocks({ run, label }: Writer, states: readonly Entry[]): Promise<void> {
  const { oracle } = run
  if (states.length === 0) return
  const lockedEverywhere = async (): Promise<Entry[]> => {
    const tables = await Promise.all(membersOf(run).map((host) => attempt(run, locksOf(host))))
    return states.filter(({ content }) =>
      tables.every((locks) =>
        locks?.some(({ root, endsMs }) => root === content.root && endsMs === undefined)
      )
    )
  }
  const locked = await lockedEverywhere()
  // These states were saved before any fault. If all of them are left, so is the first lock.
  const isUntouched = states.length > 1 && states.every(({ label: saved }) => saved.startsWith('first write'))
  if (locked.length === 0 && isUntouched && run.isSteady && mustSucceed(run))
    throw new Violation('retained data stays', 'no state of the backup is locked on all nodes')
  const expiresMs = oracle.endOfLifetime(LOCK_DAYS * DAY)
  for (const { name, title, content } of locked)
    oracle.ledger.add({ type: 'locked state', label, ...(name && { name }), title, content, expiresMs })
}
