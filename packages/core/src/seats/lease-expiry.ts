/**
 * Deletion of blocks whose owners' leases have expired. A replica is deleted only when the leases of all its
 * owners have expired and every acting holder has reported the same. So a member with a wrong clock or in a
 * partition deletes nothing, and holders delete at about the same time. Deleted keys are remembered for a
 * while, so that anti-entropy does not fetch them back from a slower holder.
 */
import { type BlockKey, type PeerId, SLOTS, slotOf } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import { claimsDigest } from '../claims/fingerprint.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import {
  advanceLeases,
  allExpired,
  CHECKS_PER_LEASE,
  checkIntervalMs,
  createLeases,
  expiredToReport,
  hasReportedExpiry,
  isExpired,
  type Leases,
  recordDeletable,
  recordOwnerClaim,
  recordOwnerOffline,
  recordOwnerOnline
} from './leases.ts'
import type { OwnedCopy, OwnedEvent, SeatAction } from './messages.ts'
import type { SeatRules } from './rules.ts'

/** Slots per page of a scan. A full scan takes a quarter of the check interval. */
const PAGE_SLOTS = 4_096
const SCANS_PER_CHECK = 4
/** Replicas per page. The next scan finds the rest. */
const PAGE_COPIES_MAX = 1_024
/** Remembered deletions. At the limit, deletion pauses until the oldest expire. */
const DROPPED_MAX = 65_536
/** Check intervals for which a deletion is remembered: the slowest holder starts one later, then scans. */
const DROPPED_CHECKS = 4

export interface LeaseExpiry {
  readonly leases: Leases
  /** Counter of checks, which schedules the periodic full scan. */
  checks: number
  /** The scan's next slot. Undefined between scans. */
  fromSlot: number | undefined
  /** The token of the pending page. */
  listing: number | undefined
  pageDueMs: number
  nextToken: number
  /** Deleted replicas with the digest of their claims, oldest first. */
  readonly dropped: Map<BlockKey, { readonly claims: string; readonly untilMs: number }>
  /** Replicas that the store is deleting. */
  readonly deleting: Set<BlockKey>
}

/** This module's view of the rest of the node. */
export interface ExpiryContext {
  readonly self: PeerId
  readonly holders: Holders
  readonly sha256: Crypto['sha256']
  isOnline(id: PeerId): boolean
  /** Since when a member is known, ms. */
  knownSinceMs(id: PeerId): number | undefined
  /** All other live members. */
  others(): readonly PeerId[]
  /** Whether this member sees most of the network. */
  seesMajority(): boolean
}

export function createLeaseExpiry(rules: SeatRules, nowMs: number): LeaseExpiry {
  const none = { checks: 0, fromSlot: undefined, listing: undefined, pageDueMs: nowMs, nextToken: 1 }
  return { leases: createLeases(rules, nowMs), ...none, dropped: new Map(), deleting: new Set() }
}

export function expiryDeadline({ leases, fromSlot, listing, pageDueMs }: LeaseExpiry): number {
  const checkMs = leases.checkedMs + checkIntervalMs(leases)
  return fromSlot === undefined || listing !== undefined ? checkMs : Math.min(checkMs, pageDueMs)
}

export function expiryTick(expiry: LeaseExpiry, context: ExpiryContext, nowMs: number): SeatAction[] {
  const { leases } = expiry
  const isDue = nowMs >= leases.checkedMs + checkIntervalMs(leases)
  return [...(isDue ? checkLeases(expiry, context, nowMs) : []), ...scanNextPage(expiry, nowMs)]
}

/** Reports expired leases to all members, and starts a scan of the store unless one is running. */
function checkLeases(expiry: LeaseExpiry, context: ExpiryContext, nowMs: number): SeatAction[] {
  const { leases, dropped } = expiry
  advanceLeases(leases, { seesMajority: context.seesMajority() }, nowMs)
  for (const [key, { untilMs }] of dropped) {
    if (untilMs > nowMs) break
    dropped.delete(key)
  }
  const owners = expiredToReport(leases, nowMs)
  // Scan once per lease in any case: an owner may have stored data without ever being a member.
  const isScanDue = owners.length > 0 || expiry.checks++ % CHECKS_PER_LEASE === 0
  if (isScanDue && expiry.fromSlot === undefined) Object.assign(expiry, { fromSlot: 0, pageDueMs: nowMs })
  if (owners.length === 0) return []
  return context.others().map((to) => ({ type: 'send', to, message: { type: 'leases-expired', owners } }))
}

function scanNextPage(expiry: LeaseExpiry, nowMs: number): SeatAction[] {
  const { leases, fromSlot, listing, pageDueMs } = expiry
  if (fromSlot === undefined || listing !== undefined || nowMs < pageDueMs) return []
  const token = expiry.nextToken++
  const next = fromSlot + PAGE_SLOTS
  const dueMs = nowMs + (checkIntervalMs(leases) * PAGE_SLOTS) / SLOTS / SCANS_PER_CHECK
  Object.assign(expiry, { listing: token, fromSlot: next < SLOTS ? next : undefined, pageDueMs: dueMs })
  const by = allExpired(leases, nowMs)
  return [{ type: 'list-owned', token, fromSlot, slots: PAGE_SLOTS, by, limit: PAGE_COPIES_MAX }]
}

/** Handles a page of block owners. An offline owner that was not tracked yet starts its lease now. */
export function onOwned(
  expiry: LeaseExpiry,
  context: ExpiryContext,
  event: OwnedEvent,
  nowMs: number
): SeatAction[] {
  if (event.token !== expiry.listing) return []
  expiry.listing = undefined
  const { leases, dropped, deleting } = expiry
  for (const id of event.owners) {
    if (context.isOnline(id)) continue
    recordOwnerOffline(leases, id, context.knownSinceMs(id) ?? nowMs, nowMs)
    recordOwnerClaim(leases, id, nowMs)
  }
  for (const { owners } of event.copies) {
    if (owners.length > 0 && owners.every((id) => isExpired(leases, id, nowMs)))
      recordDeletable(leases, owners, nowMs)
  }
  const available = Math.max(0, DROPPED_MAX - dropped.size)
  const copies = event.copies.filter((copy) => mayDelete(leases, context, copy, nowMs)).slice(0, available)
  const untilMs = nowMs + DROPPED_CHECKS * checkIntervalMs(leases)
  for (const { key, claims } of copies) {
    dropped.delete(key)
    dropped.set(key, { claims: claimsDigest(claims, context.sha256), untilMs })
    deleting.add(key)
  }
  return copies.length === 0 ? [] : [{ type: 'drop-expired', copies }]
}

function mayDelete(
  leases: Leases,
  { self, holders }: ExpiryContext,
  { key, replicas, owners }: OwnedCopy,
  nowMs: number
): boolean {
  const others = actingHolders(holders, slotOf(key), replicas).filter((id) => id !== self)
  const isAgreed = (owner: PeerId) => others.every((by) => hasReportedExpiry(leases, by, owner))
  return owners.length > 0 && owners.every((owner) => isExpired(leases, owner, nowMs) && isAgreed(owner))
}

/** Handles the store's reply to `drop-expired`, whether or not it deleted the replicas. */
export function onDropped({ deleting }: LeaseExpiry, keys: readonly BlockKey[]): void {
  for (const key of keys) deleting.delete(key)
}

/**
 * Handles an owner's return. If its lease had expired, the blocks that it still has may be fetched at once.
 */
export function onOwnerReturned({ leases, dropped }: LeaseExpiry, id: PeerId, nowMs: number): void {
  if (isExpired(leases, id, nowMs)) dropped.clear()
  recordOwnerOnline(leases, id)
}

/** Whether a listed block was just deleted here under the same claims. */
export function isDropped(
  { dropped }: LeaseExpiry,
  { key, claims }: { key: BlockKey; claims: string }
): boolean {
  return dropped.get(key)?.claims === claims
}
