/**
 * Entry point of garbage collection. It drives the trimming of surplus replicas (`surplus.ts`, `trim.ts`),
 * the propagation of claims and tombstones (`../anti-entropy/claim-sync.ts`), and the deletion of unclaimed
 * blocks (`collect.ts`).
 */

import {
  type ClaimSync,
  type ClaimSyncAction,
  claimSyncForget,
  claimSyncTick,
  claimsDiffer,
  createClaimSync,
  type KnownClaims,
  onClaimsTaken,
  onMoreClaims,
  onNoticeLookupResult,
  type TakeResult
} from '../anti-entropy/claim-sync.ts'
import type { Claimed, ClaimSyncMessage } from '../anti-entropy/messages.ts'
import { forgetMergedClaims } from '../anti-entropy/reconciler.ts'
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { isPeerOnline, reachableHolders } from '../placement/holders.ts'
import { type Attendance, type Attended, recordReportedAttendance } from './attendance.ts'
import {
  type CollectAction,
  type Collector,
  collectDeadline,
  collectTick,
  createCollector,
  exemptBlock,
  expediteCollection,
  onCollected,
  onCollectMessage,
  onQueryLookupResult,
  onUnclaimed
} from './collect.ts'
import type { CollectMessage } from './messages.ts'
import {
  createSurplus,
  expediteSurplus,
  type GcContext,
  type ListedCopies,
  onCopies,
  onCopiesVerified,
  onTrimMessage,
  recordFreeSpace,
  type Surplus,
  type SurplusAction,
  surplusDeadline,
  surplusTick
} from './surplus.ts'
import type { TombstonedCopy } from './tombstones.ts'
import { type Copy, cancel, isBeingDeleted, onGone, type TrimMessage, trimsForget, unverify } from './trim.ts'

/** Store replies and operator requests. */
export type GcEvent =
  /** Replies to `list-copies`, `verify-copies` and `trim`. */
  | ({ type: 'copies' } & ListedCopies)
  | { type: 'verified'; token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
  | { type: 'gone'; keys: readonly BlockKey[] }
  /** Replies to `take-claims`, `look-up-claims`, `list-unclaimed` and `collect`. */
  | {
      type: 'claims-taken'
      transfer: number
      outcomes: ReadonlyMap<BlockKey, TakeResult>
    }
  | { type: 'claims-known'; token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
  | {
      type: 'unclaimed-listed'
      token: number
      copies: readonly TombstonedCopy[]
      spent: readonly TombstonedCopy[]
      /** The scanned slots. If absent, all slots from the requested one up to `next`. */
      slots?: readonly number[] | undefined
      next: number | undefined
      /** The store's version. Passing it as `since` lists only later changes. */
      version?: number | undefined
    }
  | { type: 'collected'; keys: readonly BlockKey[] }
  /** A peer's report, converted to this member's clock. */
  | { type: 'attendance'; members: readonly Attended[] }
  /**
   * `gc --now`: collect unclaimed blocks and trim surplus replicas without delay. `isStuck`: an earlier
   * request has stopped making progress.
   */
  | { type: 'collect-now'; isStuck?: boolean }
  /** `isShort`: the space of surplus replicas is needed. `isNearlyFull`: only the headroom is left. */
  | { type: 'free-space'; isShort: boolean; isNearlyFull?: boolean }

export type GcAction = SurplusAction | ClaimSyncAction | CollectAction
export type GcMessage = TrimMessage | ClaimSyncMessage | CollectMessage

export interface Gc {
  readonly surplus: Surplus
  readonly claiming: ClaimSync
  readonly collecting: Collector
  readonly attendance: Attendance
}

/** @param runId the run id: 16 hexadecimal digits, unique per run. It scopes attempt numbers. */
export function createGc(self: PeerId, runId: string, config: DataConfig): Gc {
  return {
    surplus: createSurplus(self, runId, config),
    claiming: createClaimSync(),
    collecting: createCollector(self, runId, config),
    attendance: new Map()
  }
}

/** @param members the known size of the network */
export function gcTick(
  state: Gc,
  deps: GcContext,
  nowMs: number,
  members = Number.POSITIVE_INFINITY
): GcAction[] {
  const { holders, reconciler } = deps
  // A leaving member merges claims only after a stall: each changes a block that it must hand over again.
  const acceptsClaims = isPeerOnline(holders, reconciler.self) || nowMs < reconciler.refreshUntilMs
  return [
    ...surplusTick(state.surplus, deps, nowMs),
    ...(acceptsClaims ? claimSyncTick(state.claiming) : []),
    ...collected(state, collectTick(state.collecting, deps.holders, nowMs, members))
  ]
}

export function gcDeadline({ surplus, collecting }: Gc, { reconciler }: GcContext): number {
  return Math.min(surplusDeadline(surplus, reconciler), collectDeadline(collecting))
}

export function onGcEvent(state: Gc, deps: GcContext, event: GcEvent, nowMs: number): GcAction[] {
  const { surplus, claiming, collecting } = state
  switch (event.type) {
    case 'copies':
      return onCopies(surplus, deps, event, nowMs)
    case 'verified':
      return onCopiesVerified(surplus, claiming, deps, event, nowMs)
    case 'gone':
      onGone(surplus.trims, event.keys)
      for (const key of event.keys) forgetMergedClaims(deps.reconciler, key)
      return []
    case 'claims-taken':
      onClaimsTaken(claiming, deps, event, nowMs)
      for (const key of event.outcomes.keys()) exemptBlock(collecting, key)
      return []
    case 'claims-known': {
      const { reconciler, holders } = deps
      const { self, sha256 } = reconciler
      const isHolder = ({ key, replicas }: Pick<Copy, 'key' | 'replicas'>): boolean =>
        reachableHolders(holders, slotOf(key), replicas).includes(self)
      if (event.token < 0) return onQueryLookupResult(collecting, claiming, event, { sha256, isHolder })
      onNoticeLookupResult(claiming, reconciler, event)
      return []
    }
    case 'unclaimed-listed':
      return onUnclaimed(collecting, deps, event, nowMs)
    case 'collected':
      onCollected(collecting, event.keys)
      return []
    case 'attendance':
      recordReportedAttendance(state.attendance, event.members)
      return []
    case 'collect-now':
      expediteCollection(collecting, event.isStuck)
      expediteSurplus(surplus, deps.reconciler, nowMs)
      return []
    case 'free-space':
      recordFreeSpace(surplus, event.isShort, nowMs)
      return []
  }
}

export function onGcMessage(
  state: Gc,
  deps: GcContext,
  from: PeerId,
  message: GcMessage,
  nowMs: number
): GcAction[] {
  switch (message.type) {
    case 'release':
    case 'promise':
      return onTrimMessage(state.surplus, deps, from, message)
    case 'more-claims':
      return onMoreClaims(state.claiming, from, message)
    case 'gc-query-batch':
    case 'gc-agree-batch':
      return collected(state, onCollectMessage(state.collecting, from, message, nowMs))
  }
}

/** Ensures that a replica about to be deleted is not promised, even if it was just verified. */
function collected({ surplus }: Gc, actions: CollectAction[]): CollectAction[] {
  for (const action of actions) {
    if (action.type === 'collect') for (const { key } of action.copies) unverify(surplus.trims, key)
  }
  return actions
}

/** Queues a fetch of claims that anti-entropy found to be missing here. */
export function onDiffering({ claiming }: Gc, from: PeerId, blocks: readonly Claimed[]): void {
  claimsDiffer(claiming, from, blocks)
}

/** Cancels any pending trim or collection of blocks that are needed or being changed. */
export function cancelDeletion({ surplus, collecting }: Gc, keys: readonly BlockKey[]): void {
  for (const key of keys) {
    cancel(surplus.trims, key)
    exemptBlock(collecting, key)
  }
}

/** A replica was quarantined as corrupt. */
export function onLost({ surplus }: Gc, key: BlockKey): void {
  unverify(surplus.trims, key)
}

export function gcForget({ surplus, claiming }: Gc, peer: PeerId): void {
  trimsForget(surplus.trims, peer)
  claimSyncForget(claiming, peer)
}

export function isBeingTrimmed({ surplus }: Gc, key: BlockKey): boolean {
  return isBeingDeleted(surplus.trims, key)
}

const EVENTS: readonly string[] = [
  'copies',
  'verified',
  'gone',
  'claims-taken',
  'claims-known',
  'unclaimed-listed',
  'collected',
  'attendance',
  'collect-now',
  'free-space'
] satisfies GcEvent['type'][]

export function isGcEvent(event: { type: string }): event is GcEvent {
  return EVENTS.includes(event.type)
}
