/** The latest state of each backup, and its copies. A count reads all folders, so it is the last resort. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { DagStatus, Pin } from '@cairn/blocks/api'
import { BACKUP_STATE_LABEL, backupReportOf, facetsOf } from '@cairn/core'
import { leastCopies } from '../names/least-copies.ts'
import { writerOf } from '../names/put-metadata.ts'
import type { Ref } from '../names/ref-types.ts'
import { goneMachines, storingMachines } from './machines.ts'
import type { Copies, LatestBackup, Network } from './types.ts'

export interface Listing {
  refs: readonly Ref[]
  pins: readonly Pin[]
}

/** A state whose date is further ahead was saved by a wrong clock, ms. */
const FUTURE_MS = 3_600_000

/** A state that was saved without a quorum is only a pin, and newer than its name. */
export function latestBackups({ refs, pins }: Listing, network: Network, nowMs: number): LatestBackup[] {
  const { status, peers } = network
  const nodeOf = (id: string | undefined) => peers.find((peer) => peer.id === id)?.id
  const latest = new Map<string, LatestBackup>()
  for (const { name: label = '', root, replicas, owner, isDamaged } of pins) {
    const [, name, day, hour, minute, second] = BACKUP_STATE_LABEL.exec(label) ?? []
    const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`)
    if (name !== undefined && atMs < nowMs + FUTURE_MS && atMs > (latest.get(name)?.atMs ?? 0))
      latest.set(name, {
        name,
        root,
        atMs,
        replicas,
        source: nodeOf(owner),
        unread: 0,
        ...damageOf(isDamaged)
      })
  }
  for (const ref of refs) {
    const { name, root, replicas } = ref
    const [report, source, state] = [backupReportOf(ref), nodeOf(writerOf(ref)), latest.get(name)]
    if (root === undefined || report === undefined) continue
    const isLocked = name.startsWith(HIDDEN_PREFIX)
    // Where all share their names, one that the user cannot read is another person's.
    if (isLocked && status.quota === undefined && source !== status.id) continue
    const { atMs, unread } = report
    if (state !== undefined && state.atMs > atMs && !state.root.equals(root)) state.source ??= source
    else {
      const damage = damageOf(facetsOf(ref.metadata).isDamaged)
      latest.set(name, { name: isLocked ? undefined : name, root, atMs, replicas, source, unread, ...damage })
    }
  }
  return [...latest.values()]
}

const damageOf = (isDamaged = false): Pick<LatestBackup, 'isDamaged'> => (isDamaged ? { isDamaged } : {})

/** Whether the status proves that every block of the backup has its copies, so that it needs no count. */
export function hasAllCopies({ isDamaged }: LatestBackup, { status }: Network): boolean {
  return isDamaged !== true && (status.verdict === 'healthy' || status.areBlocksHealthy === true)
}

/**
 * What the status of the network proves of a backup: all its copies, or otherwise a lower bound at most. It
 * does not count a block without a copy, which a machine that is gone may have taken along.
 * @param network read after the backup was listed
 */
export function copiesByNetwork(backup: LatestBackup, network: Network): Copies | undefined {
  const { status } = network
  const onSource = Number(storingMachines(network).some(({ id }) => id === backup.source))
  if (hasAllCopies(backup, network)) return { total: backup.replicas, elsewhere: backup.replicas - onSource }
  const total = Math.min(backup.replicas, leastCopies(status))
  const isCounted = backup.isDamaged !== true && status.verdict !== 'lost' && status.repairing.blocks > 0
  if (!isCounted || goneMachines(network).length > 0 || total <= onSource) return undefined
  return { total, elsewhere: total - onSource, isBound: true }
}

export function copiesByCount(backup: LatestBackup, dag: DagStatus): Copies {
  const total = leastCopies(dag)
  const others = dag.holders.filter(({ peer }) => peer !== backup.source)
  const complete = others.filter(({ blocks }) => blocks >= dag.blocks).length
  const elsewhere = Math.max(complete, total - (dag.holders.length - others.length))
  return { total, elsewhere, ...((dag.unavailable?.blocks ?? 0) > 0 && { isAsleep: true }) }
}
