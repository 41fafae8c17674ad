/**
 * Everything that frees room, as one part of the core. Spare copies are let go of (`strays.ts`,
 * `release.ts`). Claims that differ are exchanged, so that every member hears of an end
 * (`anti-entropy/claims.ts`). Unclaimed blocks are collected (`collect.ts`).
 */

import {
  type Claiming,
  type ClaimingAction,
  claimingForget,
  claimingTick,
  claimsDiffer,
  createClaiming,
  type KnownClaims,
  onClaimsTaken,
  onMoreClaims,
  onToldKnown,
  type TakeOutcome
} from '../anti-entropy/claims.ts'
import type { Claimed, ClaimingMessage } from '../anti-entropy/messages.ts'
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { actingHolders } from '../placement/holders.ts'
import {
  type CollectAction,
  type Collecting,
  collectDeadline,
  collectTick,
  createCollecting,
  hurry,
  onCollected,
  onCollectMessage,
  onEnded,
  onQuestionKnown,
  spare
} from './collect.ts'
import type { EndedCopy } from './ended.ts'
import type { CollectMessage } from './messages.ts'
import {
  type Copy,
  cancel,
  isGoing,
  onGone,
  type ReleaseMessage,
  releasesForget,
  unverify
} from './release.ts'
import {
  type Around,
  createStrays,
  hurryStrays,
  noteRoom,
  onCopies,
  onCopiesVerified,
  onReleaseMessage,
  type StrayAction,
  type Strays,
  straysDeadline,
  straysTick
} from './strays.ts'

/** What the disk answers, and what a person asks for. */
export type FreeingEvent =
  /** What `list-copies`, `verify-copies` and `let-go` asked for. */
  | { type: 'copies'; token: number; copies: readonly Copy[] }
  | { type: 'verified'; token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
  | { type: 'gone'; keys: readonly BlockKey[] }
  /** What `take-claims`, `know-claims`, `list-ended` and `collect` asked for. */
  | {
      type: 'claims-taken'
      transfer: number
      outcomes: ReadonlyMap<BlockKey, { outcome: TakeOutcome; replicas: number }>
    }
  | { type: 'claims-known'; token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
  | {
      type: 'ended'
      token: number
      copies: readonly EndedCopy[]
      spent: readonly EndedCopy[]
      /** The slots that were looked into. Without it, all from the first that was asked for up to `next`. */
      slots?: readonly number[] | undefined
      next: number | undefined
      /** The disk's version. Asking with it gives only what has changed since. */
      version?: number | undefined
    }
  | { type: 'collected'; keys: readonly BlockKey[] }
  /**
   * A person wants room now: unclaimed blocks are collected and spare copies are let go of without delay.
   * `isStuck`: that was said before, and nothing more goes.
   */
  | { type: 'collect-now'; isStuck?: boolean }
  /** Whether the disk has little room left. */
  | { type: 'room'; isShort: boolean }

export type FreeingAction = StrayAction | ClaimingAction | CollectAction
export type FreeingMessage = ReleaseMessage | ClaimingMessage | CollectMessage

export interface Freeing {
  readonly strays: Strays
  readonly claiming: Claiming
  readonly collecting: Collecting
}

/** @param life 16 hexadecimal digits that no two runs share. The numbers of attempts are unique within it. */
export function createFreeing(self: PeerId, life: string, config: DataConfig): Freeing {
  return {
    strays: createStrays(self, life, config),
    claiming: createClaiming(),
    collecting: createCollecting(self, life, config)
  }
}

/** @param members how many there are in all, as far as is known */
export function freeingTick(
  state: Freeing,
  around: Around,
  nowMs: number,
  members = Number.POSITIVE_INFINITY
): FreeingAction[] {
  const { holders, reconciler } = around
  // A leaving member takes no more claims: each would change blocks that it has to hand over again.
  const takesClaims = holders.standing.get(reconciler.self)?.living === true
  return [
    ...straysTick(state.strays, around, nowMs),
    ...(takesClaims ? claimingTick(state.claiming) : []),
    ...collected(state, collectTick(state.collecting, around.holders, nowMs, members))
  ]
}

export function freeingDeadline({ strays, collecting }: Freeing, { reconciler }: Around): number {
  return Math.min(straysDeadline(strays, reconciler), collectDeadline(collecting))
}

export function onFreeingEvent(
  state: Freeing,
  around: Around,
  event: FreeingEvent,
  nowMs: number
): FreeingAction[] {
  const { strays, claiming, collecting } = state
  switch (event.type) {
    case 'copies':
      return onCopies(strays, around, event, nowMs)
    case 'verified':
      return onCopiesVerified(strays, claiming, around, event, nowMs)
    case 'gone':
      onGone(strays.releases, event.keys)
      return []
    case 'claims-taken':
      onClaimsTaken(claiming, around, event, nowMs)
      for (const key of event.outcomes.keys()) spare(collecting, key)
      return []
    case 'claims-known': {
      const { reconciler, holders } = around
      const { self, sha256 } = reconciler
      const isHolder = ({ key, replicas }: Pick<Copy, 'key' | 'replicas'>): boolean =>
        actingHolders(holders, slotOf(key), replicas).includes(self)
      if (event.token < 0) return onQuestionKnown(collecting, claiming, event, { sha256, isHolder })
      onToldKnown(claiming, reconciler, event)
      return []
    }
    case 'ended':
      return onEnded(collecting, around, event, nowMs)
    case 'collected':
      onCollected(collecting, event.keys)
      return []
    case 'collect-now':
      hurry(collecting, event.isStuck)
      hurryStrays(strays, around.reconciler, nowMs)
      return []
    case 'room':
      noteRoom(strays, event.isShort, nowMs)
      return []
  }
}

export function onFreeingMessage(
  state: Freeing,
  around: Around,
  from: PeerId,
  message: FreeingMessage,
  nowMs: number
): FreeingAction[] {
  switch (message.type) {
    case 'release':
    case 'promise':
      return onReleaseMessage(state.strays, around, from, message)
    case 'more-claims':
      return onMoreClaims(state.claiming, from, message)
    case 'ended':
    case 'ended-too':
    case 'ended-many':
    case 'ended-same':
      return collected(state, onCollectMessage(state.collecting, from, message, nowMs))
  }
}

/** No copy that is about to be deleted is promised, even if it was just verified. */
function collected({ strays }: Freeing, actions: CollectAction[]): CollectAction[] {
  for (const action of actions) {
    if (action.type === 'collect') for (const { key } of action.copies) unverify(strays.releases, key)
  }
  return actions
}

/** Comparing found claims that are not here. */
export function onDiffering({ claiming }: Freeing, from: PeerId, blocks: readonly Claimed[]): void {
  claimsDiffer(claiming, from, blocks)
}

/** These blocks are needed or being changed: no attempt to let them go or collect them goes on. */
export function calledFor({ strays, collecting }: Freeing, keys: readonly BlockKey[]): void {
  for (const key of keys) {
    cancel(strays.releases, key)
    spare(collecting, key)
  }
}

/** A copy was damaged and put aside. */
export function onLost({ strays }: Freeing, key: BlockKey): void {
  unverify(strays.releases, key)
}

export function freeingForget({ strays, claiming }: Freeing, peer: PeerId): void {
  releasesForget(strays.releases, peer)
  claimingForget(claiming, peer)
}

export function isBeingLetGo({ strays }: Freeing, key: BlockKey): boolean {
  return isGoing(strays.releases, key)
}

const EVENTS: readonly string[] = [
  'copies',
  'verified',
  'gone',
  'claims-taken',
  'claims-known',
  'ended',
  'collected',
  'collect-now',
  'room'
] satisfies FreeingEvent['type'][]

export function isFreeingEvent(event: { type: string }): event is FreeingEvent {
  return EVENTS.includes(event.type)
}
