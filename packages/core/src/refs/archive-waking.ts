/**
 * The occasions on which archived refs return to memory, apart from an update: their due time, a change of
 * the network that concerns their partition, and a catch-up or a departure, which need all removed names.
 */
import type { PeerId } from '../base/block.ts'
import { onlineMembers } from '../placement/holders.ts'
import { mayStandIn } from '../placement/sleepers.ts'
import { scanArchive } from './archive-scans.ts'
import { collectAtOnce } from './gc.ts'
import { isPartitionStoredBy, storageView } from './learners.ts'
import { needsOtherVoters, reconfigurationView } from './reconfiguration-schedule.ts'
import { LISTING_KEYS } from './rules/listing-keys.ts'
import { encodeFields, metadataEntries } from './rules/metadata.ts'
import type { RefPartition } from './rules/partitions.ts'
import { ELECTORATE_MIN, type RefOutline } from './rules/record.ts'
import type { LoopbackContext, RefAction, RefContext, Refs } from './state.ts'
import { isQuorumGone } from './stranded-pins.ts'
import { activateRef, storedRef } from './table.ts'

/** Removed names per scan, and the pause after a failed one, ms. */
const NAMES_PAGE = 512
const RETRY_MS = 1_000

const PIN_METADATA = metadataEntries(encodeFields({ pin: true }))

/** Loads refs, so that the periodic scans work on them. They stay in `woken` until that work has ended. */
export function wakeRefs(refs: Refs, { nowMs }: Pick<RefContext, 'nowMs'>, ids: readonly string[]): void {
  const { table, archiving, gc } = refs
  for (const id of ids) {
    const local = storedRef(table, id)
    if (local === undefined) continue
    activateRef(table, local)
    if (!table.archivable.has(id)) continue
    archiving.woken.set(id, nowMs)
    if (local.entry.best !== undefined) collectAtOnce(gc, local.entry.best.record, nowMs)
  }
}

/** Changes whenever `wakingRule` may give other results. */
export function archiveView(refs: Refs, context: RefContext): string {
  const storage = storageView(refs.table, context.holders)
  return `${reconfigurationView(refs, context.holders)} ${storage} ${olderPeers(refs, context)}`
}

/** Tells the partitions whose refs must be loaded, for a handover, for other voters, or to stay. */
export function wakingRule(refs: Refs, context: RefContext): (partition: RefPartition) => boolean {
  const { table } = refs
  const { holders } = context
  const isResident = residenceRule(refs, context)
  const isMisplaced = (partition: RefPartition): boolean => {
    const { slot, refClass } = partition
    if (refClass.hasVoted || isPartitionStoredBy(table, holders, partition, table.self)) return false
    return !mayStandIn(holders, table.self, { slot, replicas: Math.max(ELECTORATE_MIN, refClass.replicas) })
  }
  return (partition) =>
    isResident(partition) ||
    isMisplaced(partition) ||
    (partition.refClass.kind !== 'unlisted' && needsOtherVoters(refs, context, outlineOf(partition)))
}

/**
 * Tells the partitions that stay in memory. A peer of `OLDEST_RELEASE` compares only refs in memory, and
 * `status` must find the removed names that have lost their quorum for good.
 */
export function residenceRule(refs: Refs, context: RefContext): (partition: RefPartition) => boolean {
  const older = olderPeers(refs, context)
  const roster = refs.roster ?? refs.friends?.roster
  return (partition) => {
    const { kind, electorate } = partition.refClass
    if (kind === 'name' && roster !== undefined && isQuorumGone([electorate], roster.nodes)) return true
    return older.some((peer) => isPartitionStoredBy(refs.table, context.holders, partition, peer))
  }
}

function olderPeers({ table }: Refs, { holders, hasArchive }: RefContext): PeerId[] {
  return onlineMembers(holders).filter((peer) => peer !== table.self && hasArchive?.(peer) !== true)
}

/** A record that stands for all of a partition. Only the slot of its id and the presence of a root count. */
function outlineOf({ slot, refClass }: RefPartition): RefOutline {
  const { kind, owner, replicas, electorate, isRemoved, expires } = refClass
  return {
    id: slot.toString(16).padStart(4, '0').padEnd(64, '0'),
    owner,
    name: '',
    root: isRemoved ? undefined : new Uint8Array(),
    replicas,
    lifetimeMs: Number(expires),
    electorate,
    metadata: kind === 'pin' ? PIN_METADATA : []
  }
}

/** A catch-up gives each name a floor, and a departure hands over its vote on each. */
export function needsAllNames({ voter, archiving }: Refs): boolean {
  return voter.isBehind || archiving.isLeaving
}

export function hasAllNames({ table, archiving }: Refs): boolean {
  return table.archive === undefined || archiving.removedNames.type === 'loaded'
}

/** Loads the removed names once they are needed. */
export function removedNamesTick(refs: Refs, context: LoopbackContext): RefAction[] {
  const { archiving } = refs
  const { removedNames } = archiving
  if (!needsAllNames(refs)) {
    if (removedNames.type !== 'archived') archiving.removedNames = { type: 'archived', loadAtMs: 0 }
    return []
  }
  if (removedNames.type !== 'archived' || context.nowMs < removedNames.loadAtMs) return []
  const loading = { type: 'loading' } as const
  archiving.removedNames = loading
  const loadAfter = (after: string | undefined, outer: LoopbackContext): RefAction[] => {
    const query = { keys: [LISTING_KEYS.removedNames], owner: undefined, after, limit: NAMES_PAGE }
    return scanArchive(refs, outer, query, (result, later) => {
      if (archiving.removedNames !== loading) return []
      if ('failure' in result) {
        archiving.removedNames = { type: 'archived', loadAtMs: later.nowMs + RETRY_MS }
        return []
      }
      for (const local of result.refs.flatMap(({ id }) => storedRef(refs.table, id) ?? []))
        activateRef(refs.table, local)
      if (result.next !== undefined) return loadAfter(result.next, later)
      archiving.removedNames = { type: 'loaded' }
      return []
    })
  }
  return loadAfter(undefined, context)
}
