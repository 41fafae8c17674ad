/** Locked states among friends, which must outlast the removal of their backup until a friend lifts them. */
import { describe, type Entry } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { DAY, MINUTE } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import { isEverybodyOn, membersOf, type Run } from './run.ts'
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
  if (locked.length === 0 && isUntouched && !run.mayBeUnlocked && run.isSteady && mustSucceed(run))
    throw new Violation('retained data stays', 'no state of the backup is locked on all nodes')
  const expiresMs = oracle.endOfLifetime(LOCK_DAYS * DAY)
  for (const { name, title, content } of locked)
    oracle.ledger.add({ type: 'locked state', label, ...(name && { name }), title, content, expiresMs })
}

/** The blocks of a state outlast its lock by some minutes, so the locks themselves are checked. */
export async function checkLocksHold(run: Run): Promise<void> {
  const owed = run.oracle.ledger.owed.filter(({ type }) => type === 'locked state')
  for (const host of membersOf(run).filter(({ isRunning }) => isRunning)) {
    const locks = await locksOf(host)
    const ended = owed.find(({ content }) => !locks.some(({ root }) => root === content.root))
    if (ended !== undefined)
      throw new Violation('retained data stays', `${host.name} has ended the lock of ${describe(ended)}`)
  }
}

/**
 * The first node is the oldest friend. Only the removed states may go, and then they must lose their
 * locks.
 */
export async function unlock({ run, host: owner }: Writer): Promise<void> {
  const { sim, oracle, roles } = run
  const removed = oracle.ledger.entries.filter(({ type }) => type === 'locked state')
  const wasSound = isEverybodyOn(run)
  oracle.ledger.release((entry) => removed.includes(entry))
  run.mayBeUnlocked = true
  const { exit, stderr } = await tryCommand(roles[0]!.host, `backup unlock ${owner.name} --yes`)
  if (!wasSound || removed.length === 0) return
  if (exit !== 0)
    throw new Violation('a sound network is available', `a friend cannot lift the locks: ${stderr}`)
  const retained = oracle.ledger.entries.map(({ content }) => content.root)
  const lifted = removed.map(({ content }) => content.root).filter((root) => !retained.includes(root))
  const areLifted = async (): Promise<boolean> => {
    const locks = (await Promise.all(membersOf(run).map(locksOf))).flat()
    return !locks.some(({ root }) => lifted.includes(root))
  }
  await sim.until('no node has the lifted locks', areLifted, MINUTE)
}
