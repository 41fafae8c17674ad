/**
 * Claim synchronisation without block transfer. When a peer lists a block under different claims, this member
 * fetches them; when the peer has fewer, it is notified and fetches ours. Both sides merge, so they converge
 * on the union, tombstones included.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { Register } from '../claims/claim.ts'
import { claimsDigest } from '../claims/fingerprint.ts'
import { type Holders, mayFetch } from '../placement/holders.ts'
import { isDropped, type LeaseExpiry } from '../seats/lease-expiry.ts'
import { type Fetches, want } from '../transfer/fetch.ts'
import { type Claimed, type ClaimSyncMessage, claimNotices } from './messages.ts'
import { peerOf, type Reconciler, rememberClaims } from './state.ts'

/**
 * The result of merging one block's claims. `revived`: the block is absent and has a live claim. `partly`:
 * more claims may remain.
 */
export type TakeOutcome = 'taken' | 'partly' | 'revived' | 'failed'

export interface TakeResult {
  outcome: TakeOutcome
  replicas: number
  /**
   * With `partly`: the digest of the claims that were merged from several responses. They are complete if
   * the peer listed the block under this digest.
   */
  merged?: string
}

/** Placeholder for an unknown claims digest. */
export const UNKNOWN_CLAIMS = ''

/** The store's record of a held or collected block. */
export interface KnownClaims {
  held: boolean
  replicas: number
  claims: readonly Register[]
}

export type ClaimSyncAction =
  | { type: 'send'; to: PeerId; message: ClaimSyncMessage }
  /** Fetch and store this member's claims on these blocks. Always reply with `claims-taken`. */
  | ({ type: 'take-claims'; transfer: number; from: PeerId; keys: BlockKey[] } & Aged)
  /** Look up these blocks, held or collected. Reply with `claims-known`. */
  | { type: 'look-up-claims'; token: number; keys: BlockKey[] }

interface Aged {
  /** Tombstone ages of blocks that are unknown here, ms. */
  tombstoneAgeMs: ReadonlyMap<BlockKey, number>
}

export interface ClaimSync {
  /** Queued claim fetches by member, with that member's claims digest for each block. */
  readonly waiting: Map<PeerId, Map<BlockKey, string>>
  readonly taking: Map<number, { from: PeerId; blocks: Map<BlockKey, string> }>
  /** Union of the two above. Claims that several peers report are fetched from the first. */
  readonly pending: Map<BlockKey, string>
  /** Tombstone ages of the pending blocks that are unknown here, ms. */
  readonly tombstoneAgeMs: Map<BlockKey, number>
  /** `more-claims` notices that are waiting for a store lookup. */
  readonly notices: Map<number, { from: PeerId; blocks: Claimed[] }>
  nextTransfer: number
  nextToken: number
}

export function createClaimSync(): ClaimSync {
  const maps = { waiting: new Map(), taking: new Map(), pending: new Map() }
  return { ...maps, tombstoneAgeMs: new Map(), notices: new Map(), nextTransfer: 1, nextToken: 1 }
}

/** Queues a fetch of a peer's claims. If the queue is full, anti-entropy finds the rest again. */
export function claimsDiffer(
  state: ClaimSync,
  from: PeerId,
  blocks: readonly (Claimed & { tombstoneAgeMs?: number })[]
): void {
  const waiting = state.waiting.getOrInsertComputed(from, () => new Map<BlockKey, string>())
  for (const { key, claims, tombstoneAgeMs } of blocks) {
    if (waiting.size >= LIMITS.claimsQueue) break
    if (state.pending.get(key) === claims) continue
    waiting.set(key, claims)
    state.pending.set(key, claims)
    if (tombstoneAgeMs !== undefined) state.tombstoneAgeMs.set(key, tombstoneAgeMs)
  }
}

/** Requests the next batch of claims from each member, with one request in flight per member. */
export function claimSyncTick(state: ClaimSync): ClaimSyncAction[] {
  const actions: ClaimSyncAction[] = []
  for (const [from, waiting] of state.waiting) {
    if (waiting.size === 0) state.waiting.delete(from)
    if (waiting.size === 0 || [...state.taking.values()].some((one) => one.from === from)) continue
    const blocks = new Map([...waiting].slice(0, LIMITS.claimsKeys))
    for (const key of blocks.keys()) waiting.delete(key)
    if (waiting.size === 0) state.waiting.delete(from)
    const transfer = state.nextTransfer++
    state.taking.set(transfer, { from, blocks })
    const keys = [...blocks.keys()]
    const aged = keys.flatMap((key) => {
      const ms = state.tombstoneAgeMs.get(key)
      return ms === undefined ? [] : [[key, ms] as const]
    })
    actions.push({ type: 'take-claims', transfer, from, keys, tombstoneAgeMs: new Map(aged) })
  }
  if (state.waiting.size === 0) state.tombstoneAgeMs.clear()
  return actions
}

export function claimSyncForget(state: ClaimSync, peer: PeerId): void {
  for (const key of state.waiting.get(peer)?.keys() ?? []) state.pending.delete(key)
  state.waiting.delete(peer)
}

export interface ClaimSyncContext {
  reconciler: Reconciler
  holders: Holders
  fetches: Fetches
  /** Only in a public network. */
  rounds?: { readonly leaseExpiry: LeaseExpiry } | undefined
}

/** Whether a slower holder still has a block that an expired lease has ended here. A listing can tell. */
function mayBeExpired({ rounds }: ClaimSyncContext, key: BlockKey, claims: string): boolean {
  if (rounds === undefined) return false
  const { leaseExpiry } = rounds
  return claims === UNKNOWN_CLAIMS ? leaseExpiry.dropped.has(key) : isDropped(leaseExpiry, { key, claims })
}

/** Handles the result of a claim fetch. A revived block is fetched if this member should hold it. */
export function onClaimsTaken(
  state: ClaimSync,
  context: ClaimSyncContext,
  done: { transfer: number; outcomes: ReadonlyMap<BlockKey, TakeResult> },
  nowMs: number
): void {
  const { reconciler, holders, fetches } = context
  const taking = state.taking.get(done.transfer)
  state.taking.delete(done.transfer)
  if (taking === undefined) return
  const { from, blocks } = taking
  for (const key of blocks.keys()) state.pending.delete(key)
  const peer = peerOf(reconciler, from)
  for (const [key, { outcome, replicas, merged }] of done.outcomes) {
    const digest = blocks.get(key)
    if (digest === undefined) continue
    const isMerged =
      outcome === 'taken' ? digest !== UNKNOWN_CLAIMS : outcome === 'partly' && merged === digest
    if (isMerged) rememberClaims(peer, key, { digest, taken: true })
    if (outcome !== 'revived' || !mayFetch(holders, reconciler.self, slotOf(key), replicas)) continue
    // A digest comes from a listing, which the headroom has allowed. Other blocks wait for such a listing.
    if (digest === UNKNOWN_CLAIMS && reconciler.isNearlyFull) continue
    if (mayBeExpired(context, key, digest)) continue
    want(fetches, { key, purpose: 'repair', replicas, source: from, notBeforeMs: nowMs }, nowMs)
  }
}

/** Handles a `more-claims` notice by looking up its blocks in the store. */
export function onMoreClaims(
  state: ClaimSync,
  from: PeerId,
  { blocks }: ClaimSyncMessage
): ClaimSyncAction[] {
  const theirs = [...state.notices.values()].filter((one) => one.from === from).length
  if (blocks.length === 0 || theirs >= LIMITS.claimsToldPerMember || state.notices.size >= LIMITS.claimsTold)
    return []
  const token = state.nextToken++
  state.notices.set(token, { from, blocks })
  return [{ type: 'look-up-claims', token, keys: blocks.map(({ key }) => key) }]
}

/** Handles the result of that lookup: queues a claim fetch for each known block whose claims differ. */
export function onNoticeLookupResult(
  state: ClaimSync,
  reconciler: Reconciler,
  { token, known }: { token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
): void {
  const notice = state.notices.get(token)
  state.notices.delete(token)
  if (notice === undefined) return
  const { from, blocks } = notice
  const taken = reconciler.peers.get(from)?.claims
  const news = blocks.filter(({ key, claims }) => {
    const own = known.get(key)
    if (own === undefined || claimsDigest(own.claims, reconciler.sha256) === claims) return false
    const before = taken?.get(key)
    return before?.digest !== claims || !before.taken
  })
  claimsDiffer(state, from, news)
}

/** Notifies a peer that we have claims it lacks. */
export function notifyNewerClaims(
  to: PeerId,
  known: readonly { key: BlockKey; claims: readonly Register[] }[],
  sha256: Crypto['sha256']
): ClaimSyncAction[] {
  const blocks = known.map(({ key, claims }) => ({ key, claims: claimsDigest(claims, sha256) }))
  return claimNotices(to, blocks)
}
