/**
 * This node's list of the roots that it has claimed for each name, and may have to release. A root is logged
 * before its first claim is made, and leaves the log after its last claim has ended. A name is *due* from any
 * write to its log, or its removal by a sibling, until a release finds that all its logged roots are
 * retained.
 */
import { collectionHorizon, type LoggedRoot, type RefRecord } from '@cairn/core'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import { openClaimLog } from './claim-log.ts'
import { isCollectorOf } from './collector.ts'
import { createStandbyRoots } from './standby-roots.ts'

/** The log of one name, while it is locked. A change is durable once it resolves. */
export interface RootLog {
  read(): Promise<readonly LoggedRoot[]>
  replace(roots: readonly LoggedRoot[]): Promise<void>
  append(roots: readonly LoggedRoot[]): Promise<void>
}

export interface ClaimedRoots {
  /** Runs `work` after all earlier work on this name's log. */
  locked<T>(id: string, work: (log: RootLog) => Promise<T>): Promise<T>
  /** Passes the oldest roots of a name whose log has overflowed to `release`, and then forgets them. */
  drainBacklog(id: string, release: (roots: readonly LoggedRoot[]) => Promise<void>): Promise<void>
  /** Remembers the earlier roots of a name that another node collects, in case this one takes over. */
  standBy(record: RefRecord): void
  /** If this node collects the name, logs the roots that it has stood by for, and the given ones. */
  takeOver(best: RefRecord, roots?: readonly LoggedRoot[]): Promise<void>
  /** Logs roots so that the next release ends their claims. */
  releaseLater(best: RefRecord, roots: readonly Uint8Array[]): Promise<void>
  /** The ids of all names with a log. */
  names(): Promise<string[]>
  /** The ids of the due names. After a start, that is every name with a log. */
  due(): Promise<string[]>
  setDue(id: string): void
  /** Call while the log is locked. */
  setFinished(id: string): void
  /** The collection horizon of each name whose remaining roots wait for a higher one. */
  readonly waitingAt: Map<string, number>
}

type ClaimedRootsDeps = Pick<Shell, 'core' | 'claimer'>

export function openClaimedRoots(shell: ClaimedRootsDeps, home: string): ClaimedRoots {
  const files = openClaimLog(home)
  const standby = createStandbyRoots()
  const serial = serialQueueByKey()
  const due = new Set<string>()
  const waitingAt = new Map<string, number>()
  let hasListedEarlierRun = false

  const logOf = (id: string): RootLog => ({
    read: () => files.of(id),
    async replace(roots) {
      due.add(id)
      await files.persist(id, roots)
    },
    async append(roots) {
      due.add(id)
      await files.add(id, roots)
    }
  })
  const locked: ClaimedRoots['locked'] = (id, work) => serial(id, () => work(logOf(id)))

  return {
    locked,
    waitingAt,
    drainBacklog: files.drain,
    names: files.names,
    standBy(record) {
      if (shell.claimer.shared && !isCollectorOf(shell, record)) standby.add(record, performance.now())
    },
    async takeOver(best, roots = []) {
      const unlogged = isCollectorOf(shell, best) ? [...standby.take(best.id), ...roots] : []
      if (unlogged.length > 0) await locked(best.id, (log) => log.append(unlogged))
    },
    async releaseLater(best, roots) {
      if (roots.length === 0) return
      const { id, replicas } = best
      const released = roots.map((root) => ({ root, sequence: collectionHorizon(best), replicas }))
      await locked(id, async (log) => log.replace([...released, ...(await log.read())]))
      waitingAt.delete(id)
    },
    async due() {
      if (!hasListedEarlierRun) for (const id of await files.names()) due.add(id)
      hasListedEarlierRun = true
      return [...due]
    },
    setDue: (id) => void due.add(id),
    setFinished: (id) => void due.delete(id)
  }
}
