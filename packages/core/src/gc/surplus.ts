/**
 * Trimming policy for surplus replicas. They are retained for a long time while there is free space,
 * otherwise only until their holders have proved stable. Before a trim, N holders must have confirmed that
 * they have the whole slot, or be too full to complete it, and no local read or write may involve the block.
 * Deletion is rate-limited.
 */

import {
  type ClaimSync,
  type ClaimSyncAction,
  type ClaimSyncContext,
  claimsDiffer,
  type KnownClaims,
  notifyNewerClaims,
  UNKNOWN_CLAIMS
} from '../anti-entropy/claim-sync.ts'
import type { Reconciler } from '../anti-entropy/state.ts'
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, isPeerOnline, mayFetch, onlyCounted, sleepingHolders } from '../placement/holders.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { want } from '../transfer/fetch.ts'
import type { Writes } from '../transfer/write.ts'
import {
  attemptsDeadline,
  type Copy,
  cancel,
  createTrims,
  expireAttempts,
  onPromise,
  onTrim,
  onVerified,
  openAttempt,
  type TrimAction,
  type TrimMessage,
  type TrimRequest,
  type Trims
} from './trim.ts'

/** Full scans of the surplus replicas per retention period. */
const SCANS_PER_RETENTION = 64

export type SurplusAction =
  | TrimAction
  /** List the replicas of these places, with their claims. Reply with `copies`. */
  | { type: 'list-copies'; token: number; partitions: { slot: number; replicas: number }[]; limit: number }

export interface Surplus {
  readonly config: DataConfig
  readonly trims: Trims
  /** When each place was first seen to have surplus replicas, in the order in which they are tried. */
  readonly sinceMs: Map<Partition, number>
  /** Places in backoff after a failed trim, and until when. */
  readonly restUntilMs: Map<Partition, number>
  /** The token and places of the pending listing. */
  gathering: number | undefined
  gathered: Partition[]
  nextToken: number
  nextRoundMs: number
  viewVersion: number
  /** Local free space is short. */
  isShort: boolean
}

/** The other core modules that garbage collection reads. */
export interface GcContext extends ClaimSyncContext {
  writes: Writes
}

export function createSurplus(self: PeerId, runId: string, config: DataConfig): Surplus {
  const maps = { sinceMs: new Map(), restUntilMs: new Map() }
  const schedule = {
    gathering: undefined,
    gathered: [],
    nextToken: 1,
    nextRoundMs: 0,
    viewVersion: -1,
    isShort: false
  }
  return { config, trims: createTrims(self, runId, config), ...maps, ...schedule }
}

/** Expires timed-out attempts, and starts the next one when it is due. */
export function surplusTick(state: Surplus, deps: GcContext, nowMs: number): SurplusAction[] {
  const { trims, config } = state
  const { reconciler, holders } = deps
  if (state.viewVersion !== holders.version) {
    state.viewVersion = holders.version
    for (const { key, replicas } of trims.copies.values()) {
      if (actingHolders(holders, slotOf(key), replicas).includes(trims.self)) cancel(trims, key)
    }
  }
  for (const partition of expireAttempts(trims, nowMs)) postponePartition(state, partition, nowMs)
  if (nowMs < state.nextRoundMs || reconciler.surplusPartitions.size + state.sinceMs.size === 0) return []
  state.nextRoundMs = nowMs + config.trimIntervalMs
  record(state, reconciler, nowMs)
  const isAtWork = state.gathering !== undefined || trims.copies.size > 0
  if (isAtWork || !isPeerOnline(holders, trims.self)) return []
  const partitions = readyPartitions(state, deps, nowMs)
  if (partitions.length === 0) {
    // Replicas that only await confirmation are rechecked soon; those in retention, less often.
    const checkMs = isAnyDue(state, reconciler, nowMs) ? 0 : retentionMs(state) / SCANS_PER_RETENTION
    state.nextRoundMs = nowMs + Math.max(config.trimIntervalMs, checkMs)
    return []
  }
  state.gathering = state.nextToken++
  state.gathered = partitions.map(partitionOf)
  return [{ type: 'list-copies', token: state.gathering, partitions, limit: LIMITS.trimKeys }]
}

export function surplusDeadline(
  { trims, sinceMs, nextRoundMs }: Surplus,
  { surplusPartitions }: Reconciler
): number {
  const roundMs = surplusPartitions.size + sinceMs.size === 0 ? Number.POSITIVE_INFINITY : nextRoundMs
  return Math.min(attemptsDeadline(trims), roundMs)
}

/** `gc --now`: trims the current surplus replicas as soon as possible. */
export function expediteSurplus(state: Surplus, { surplusPartitions }: Reconciler, nowMs: number): void {
  for (const partition of surplusPartitions.keys()) state.sinceMs.set(partition, Number.NEGATIVE_INFINITY)
  scanSoon(state, nowMs)
}

export function recordFreeSpace(state: Surplus, isShort: boolean, nowMs: number): void {
  state.isShort = isShort
  scanSoon(state, nowMs)
}

function scanSoon(state: Surplus, nowMs: number): void {
  state.nextRoundMs = Math.min(state.nextRoundMs, nowMs + state.config.trimIntervalMs)
}

function retentionMs({ config: { trimAfterMs, trimShortMs }, isShort }: Surplus): number {
  return isShort ? Math.min(trimShortMs, trimAfterMs) : trimAfterMs
}

/** Also moves the partition to the end of the queue, so that those that keep failing starve no others. */
function postponePartition(state: Surplus, partition: Partition, nowMs: number): void {
  const sinceMs = state.sinceMs.get(partition)
  state.sinceMs.delete(partition)
  if (sinceMs !== undefined) state.sinceMs.set(partition, sinceMs)
  state.restUntilMs.set(partition, nowMs + state.config.trimRetryMs)
}

/** Records when each place was first seen to have surplus replicas. */
function record({ sinceMs, restUntilMs }: Surplus, { surplusPartitions }: Reconciler, nowMs: number): void {
  for (const partition of surplusPartitions.keys()) if (!sinceMs.has(partition)) sinceMs.set(partition, nowMs)
  for (const partition of sinceMs.keys()) if (!surplusPartitions.has(partition)) sinceMs.delete(partition)
  for (const [partition, untilMs] of restUntilMs) if (untilMs <= nowMs) restUntilMs.delete(partition)
}

/** Whether the retention of any surplus replica has ended. */
function isAnyDue(state: Surplus, { surplusPartitions }: Reconciler, nowMs: number): boolean {
  const minAgeMs = retentionMs(state)
  for (const partition of surplusPartitions.keys())
    if (nowMs - (state.sinceMs.get(partition) ?? nowMs) >= minAgeMs) return true
  return false
}

function readyPartitions(state: Surplus, deps: GcContext, nowMs: number) {
  const { sinceMs, restUntilMs } = state
  const { reconciler, holders } = deps
  const minAgeMs = retentionMs(state)
  const partitions: { slot: number; replicas: number }[] = []
  for (const [partition, surplusSinceMs] of sinceMs) {
    if (partitions.length === LIMITS.trimKeys) break
    const settled = reconciler.surplusPartitions.get(partition)?.settled
    if (settled === undefined || nowMs - surplusSinceMs < minAgeMs || restUntilMs.has(partition)) continue
    const { slot, replicas } = fromPartition(partition)
    const acting = actingHolders(holders, slot, replicas)
    // A full holder that lacks one block never confirms the slot, but it can promise the other blocks.
    const mayPromise = (id: PeerId) => settled.has(id) || holders.standing.get(id)?.full === true
    const needed = Math.max(1, replicas - sleepingHolders(holders, slot, replicas).length)
    if (onlyCounted(holders, acting).filter(mayPromise).length >= needed) partitions.push({ slot, replicas })
  }
  return partitions
}

/** The reply to `list-copies`. */
export interface ListedCopies {
  token: number
  copies: readonly Copy[]
  /** The sleepers that have confirmed each block. */
  sleepers?: ReadonlyMap<BlockKey, readonly PeerId[]> | undefined
  /** The guardians of each block whose owner has locked states. */
  guardians?: ReadonlyMap<BlockKey, readonly PeerId[]> | undefined
}

/** Opens an attempt for the trimmable replicas. */
export function onCopies(
  state: Surplus,
  deps: GcContext,
  listed: ListedCopies,
  nowMs: number
): SurplusAction[] {
  if (listed.token !== state.gathering) return []
  state.gathering = undefined
  const asking: TrimRequest[] = []
  if (listed.copies.length < LIMITS.trimKeys) {
    // Back off from a place whose replicas are all protected by a mirror.
    const found = new Set(
      listed.copies.map(({ key, replicas }) => partitionOf({ slot: slotOf(key), replicas }))
    )
    for (const partition of state.gathered)
      if (!found.has(partition)) postponePartition(state, partition, nowMs)
  }
  for (const copy of listed.copies.slice(0, LIMITS.trimKeys)) {
    const partition = partitionOf({ slot: slotOf(copy.key), replicas: copy.replicas })
    const others = onlyCounted(deps.holders, actingHolders(deps.holders, slotOf(copy.key), copy.replicas))
    const isStray = deps.reconciler.surplusPartitions.has(partition) && !others.includes(state.trims.self)
    if (!isStray || isInTransfer(deps, copy.key)) continue
    const confirmed = listed.sleepers?.get(copy.key) ?? []
    const sleeping = sleepingHolders(deps.holders, slotOf(copy.key), copy.replicas)
    const asleep = sleeping.filter((id) => confirmed.includes(id)).length
    const guardians = listed.guardians?.get(copy.key)
    const hasGuardian = guardians?.some((id) => others.includes(id)) ?? true
    if (hasGuardian && others.length >= Math.max(1, copy.replicas - asleep))
      asking.push({ copy, others, asleep, guardians })
    else postponePartition(state, partition, nowMs)
  }
  return openAttempt(state.trims, asking, nowMs)
}

/** Whether the block is being fetched or is part of an unfinished put. */
function isInTransfer({ fetches, writes }: GcContext, key: BlockKey): boolean {
  if (fetches.wants.byKey.has(key)) return true
  for (const { blocks } of writes.puts.values()) if (blocks.has(key)) return true
  return false
}

export function onTrimMessage(
  state: Surplus,
  { holders }: GcContext,
  from: PeerId,
  message: TrimMessage
): SurplusAction[] {
  const { trims } = state
  if (message.type === 'promise') return onPromise(trims, from, message)
  // A leaving member's replicas will disappear, so it promises nothing.
  if (!isPeerOnline(holders, trims.self)) return []
  return onTrim(trims, from, message, ({ key, replicas }) => {
    const order = holders.placement.order(slotOf(key), replicas + LIMITS.standIns)
    const [own, other] = [order.indexOf(trims.self), order.indexOf(from)]
    return own >= 0 && (other < 0 || own < other)
  })
}

/** Handles the result of verification: promises intact replicas and fetches missing ones. */
export function onCopiesVerified(
  state: Surplus,
  claiming: ClaimSync,
  { holders, fetches, reconciler }: GcContext,
  verified: { token: number; known: ReadonlyMap<BlockKey, KnownClaims> },
  nowMs: number
): (SurplusAction | ClaimSyncAction)[] {
  const { trims } = state
  if (!isPeerOnline(holders, trims.self)) {
    trims.checks.delete(verified.token)
    return []
  }
  const { actions, unpromised } = onVerified(trims, verified)
  if (unpromised === undefined) return actions
  const { from, absent, lacking, more } = unpromised
  for (const { key, replicas } of reconciler.isNearlyFull ? [] : absent) {
    if (!mayFetch(holders, trims.self, slotOf(key), replicas)) continue
    want(fetches, { key, purpose: 'repair', replicas, source: from, notBeforeMs: nowMs }, nowMs)
  }
  claimsDiffer(
    claiming,
    from,
    lacking.map(({ key }) => ({ key, claims: UNKNOWN_CLAIMS }))
  )
  return [...actions, ...notifyNewerClaims(from, more, reconciler.sha256)]
}
