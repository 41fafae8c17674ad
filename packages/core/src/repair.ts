/**
 * Level-triggered repair, which maintains the replication invariant:
 * > A member stores a claimed block when it is a holder of the block's slot, or mirrors it. It
 * > fetches missing blocks from any member that has them, and deletes a surplus replica only after N holders
 * > have promised to keep theirs.
 * Writes, recovery from a loss, filling a new node and draining a leaving one all apply this rule to the
 * current state. Anti-entropy reports a missing block again and again until it is stored, so a lost event
 * cannot lose a repair. Where nodes sleep, the inventories also report the blocks that have too few copies.
 * Those go first, and a member fetches them in the place of a sleeping holder.
 */

import { setNearlyFull } from './anti-entropy/headroom.ts'
import type { Listed } from './anti-entropy/messages.ts'
import type { Reconciler } from './anti-entropy/state.ts'
import { type BlockKey, type PeerId, slotOf } from './base/block.ts'
import { DATA_LIMITS as LIMITS } from './base/limits.ts'
import { type Holders, isPeerOnline, mayFetch } from './placement/holders.ts'
import type { Shortage } from './sleep/shortages.ts'
import {
  cancelQueuedRepairs,
  type FetchAction,
  type Fetches,
  hasRepairCapacity,
  want
} from './transfer/fetch.ts'
import { isLineBound } from './transfer/fetch-progress.ts'
import { isBusy } from './transfer/repair-throttle.ts'
import { queueWant } from './transfer/want-list.ts'

/** Blocks that another member has and that are missing here. */
export interface Missing {
  from: PeerId
  slot: number
  replicas: number
  entries: readonly Listed[]
}

/**
 * This many missing blocks in one slot, or in the queue of an idle member, are not writes in flight. They
 * skip the delay, which would limit repair to one queue per delay: 2,000 blocks a second. Estimates.
 */
const BACKLOG_SLOT_BLOCKS = 8
const BACKLOG_BLOCKS = 1_024
/** On a slow line, listings wait behind this many queued blocks, or they would list the same ones again. */
const SLOW_LINE_BLOCKS = 128

/** Whether the repair queue has space for all keys that listings from this member may return. */
export function mayList(fetches: Fetches, from: PeerId, nowMs: number): boolean {
  const queued = fetches.loads.get(from)?.reported ?? 0
  if (queued > SLOW_LINE_BLOCKS && isLineBound(fetches, nowMs)) return false
  return hasRepairCapacity(fetches, from, LIMITS.keysExpected)
}

/** Queues repairs of missing blocks that this member must hold. A full member fetches nothing. */
export function repairMissing(fetches: Fetches, holders: Holders, missing: Missing, nowMs: number): void {
  const { from, slot, replicas, entries } = missing
  if (!mayFetch(holders, fetches.self, slot, replicas)) return
  const urgent = isBacklog(fetches, missing, nowMs) || isUrgent(holders, slot, replicas)
  const notBeforeMs = urgent ? nowMs : nowMs + fetches.config.settleMs
  for (const { key, size } of entries) {
    want(fetches, { key, purpose: 'repair', replicas, source: from, size, notBeforeMs }, nowMs)
  }
}

/** A shortage whose block a source has identified. */
export type ShortBlock = Pick<Shortage, 'replicas' | 'copies' | 'sources'> & {
  key: BlockKey
  size: number
  /** The sources that are asked only if the others fail. */
  overloaded: readonly PeerId[]
}

/**
 * Replaces the shortages that this member is to repair, in the order given. A block that is no longer among
 * them stays queued only if this member is its holder.
 */
export function repairShortages(
  { reconciler, fetches }: { reconciler: Pick<Reconciler, 'isNearlyFull'>; fetches: Fetches },
  blocks: readonly ShortBlock[],
  nowMs: number
): void {
  const { wants } = fetches
  for (const earlier of wants.shortages) {
    earlier.shortage = undefined
    queueWant(wants, earlier, nowMs)
  }
  wants.shortages.clear()
  fetches.wakeMs = nowMs
  for (const { key, size, replicas, copies, sources, overloaded } of reconciler.isNearlyFull ? [] : blocks) {
    for (const source of sources)
      want(fetches, { key, purpose: 'repair', replicas, source, size, notBeforeMs: nowMs }, nowMs)
    const queued = wants.byKey.get(key)
    if (queued === undefined) continue
    queued.shortage = { copies, overloaded }
    wants.shortages.add(queued)
    queueWant(wants, queued, nowMs)
  }
}

/** Queues an immediate repair of a corrupt local replica, from any member. */
export function repairLost(
  fetches: Fetches,
  holders: Holders,
  lost: { key: BlockKey; replicas: number },
  nowMs: number
): void {
  const { key, replicas } = lost
  if (!mayFetch(holders, fetches.self, slotOf(key), replicas)) return
  want(fetches, { key, purpose: 'repair', replicas, notBeforeMs: nowMs }, nowMs)
}

/**
 * Applies a change of free space. A member that has become nearly full drops the repairs that it has not
 * begun. Anti-entropy reports again those that its headroom allows.
 */
export function limitRepair(
  { reconciler, fetches }: { reconciler: Reconciler; fetches: Fetches },
  isNearlyFull: boolean
): FetchAction[] {
  if (reconciler.isNearlyFull === isNearlyFull) return []
  setNearlyFull(reconciler, isNearlyFull)
  return isNearlyFull ? cancelQueuedRepairs(fetches) : []
}

function isBacklog({ wants, throttle }: Fetches, { entries }: Missing, nowMs: number): boolean {
  if (entries.length >= BACKLOG_SLOT_BLOCKS) return true
  return wants.byKey.size >= BACKLOG_BLOCKS && !isBusy(throttle, nowMs)
}

/** Whether a holder of the slot is dead. A missing block is then unlikely to be a write still in flight. */
function isUrgent(holders: Holders, slot: number, replicas: number): boolean {
  const { placement, maySleep } = holders
  return placement.order(slot, replicas).some((id) => !isPeerOnline(holders, id) && !maySleep.has(id))
}
