/**
 * Safety check for decommissioning a node. N other nodes must hold each of its blocks, and must confirm after
 * it began to leave that they are staying. A leaving node never confirms, so when several leave at once, the
 * last to begin still leaves N copies behind.
 */

import type { Reconciler } from '../anti-entropy/state.ts'
import type { PeerId } from '../base/block.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders, isUncounted, isWriteTarget } from '../placement/holders.ts'
import type { Partition } from '../placement/partition.ts'
import { isInSync } from './partition-reports.ts'
import { add, addShort, type Count, type ShortCount, takersIn } from './replica-count.ts'

export interface Departure {
  /** `go`: handover complete. `wait`: in progress. `stay`: some blocks would have fewer than N copies. */
  verdict: 'go' | 'wait' | 'stay'
  /** Blocks that too few other nodes have confirmed. */
  left: Count
  /** Blocks that would stay under-replicated even after the handover, by replica count. */
  short: ShortCount[]
}

export interface DepartureContext {
  reconciler: Reconciler
  holders: Holders
  /** If several nodes leave at once, the first waits until the others cancel. */
  isFirst: boolean
}

/** @param silent nodes that did not confirm that they are staying */
export function departureOf(
  { reconciler, holders, isFirst }: DepartureContext,
  silent: ReadonlySet<PeerId>
): Departure {
  const writable = takersIn(holders).filter((id) => id !== reconciler.self)
  const left: Count = { blocks: 0, bytes: 0 }
  const short: ShortCount[] = []
  for (const [partition, value] of reconciler.mine) {
    if (confirmedHolders({ reconciler, holders }, partition, value, silent) < value.replicas) add(left, value)
    if (writable.length >= value.replicas) continue
    const copies = writable.length + fullHolders({ reconciler, holders }, partition, value)
    if (copies < value.replicas) addShort(short, copies, value)
  }
  const verdict = short.length > 0 && !isFirst ? 'stay' : left.blocks > 0 ? 'wait' : 'go'
  return { verdict, left, short: short.sort((a, b) => a.copies - b.copies) }
}

type Context = Omit<DepartureContext, 'isFirst'>

/** Number of other counted holders that confirmed a whole partition. */
function confirmedHolders(
  { reconciler, holders }: Context,
  partition: Partition,
  { slot, replicas }: SlotSummary,
  silent: ReadonlySet<PeerId>
): number {
  const settled = reconciler.surplusPartitions.get(partition)?.settled
  if (settled === undefined) return 0
  const hasConfirmed = (id: PeerId) => settled.has(id) && !silent.has(id) && !isUncounted(holders, id)
  return actingHolders(holders, slot, replicas).filter(hasConfirmed).length
}

/**
 * Number of holders with full disks that retain the partition. Once we are leaving, only they know how
 * much.
 */
function fullHolders(
  { reconciler, holders }: Context,
  partition: Partition,
  { slot, replicas }: SlotSummary
): number {
  const isLeaving = !holders.standing.has(reconciler.self)
  const retains = (id: PeerId): boolean => {
    if (id === reconciler.self || isWriteTarget(holders, id) || isUncounted(holders, id)) return false
    return isLeaving || isInSync(reconciler, id, partition)
  }
  return actingHolders(holders, slot, replicas).filter(retains).length
}
