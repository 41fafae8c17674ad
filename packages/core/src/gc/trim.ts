/**
 * Trim protocol for deleting a surplus replica. The member opens a numbered attempt and asks the slot's
 * holders to keep their replicas. Until it deletes or cancels, it gives no promise and no receipt for the
 * block. A holder promises if it is not trimming the block itself, its replica was verified within the scrub
 * period, and every claim in the request is on its disk. The member deletes after N other members have
 * promised for this attempt.
 * Safety needs no lease, clock or persistent state. A promise is made during the requester's attempt by a
 * member with no open attempt, so of all members that delete, the last to start leaves N replicas. Attempt
 * numbers never repeat, so a late promise is ignored.
 */

import type { KnownClaims } from '../anti-entropy/claim-sync.ts'
import { type BlockKey, blockKeyCodec, type PeerId, slotOf } from '../base/block.ts'
import { type Decoded, hex, list, struct, type Tagged, tagged, varint } from '../base/codec.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { covers, isUnclaimed, type Register, registerCodec } from '../claims/claim.ts'
import { partitionOf, replicasCodec } from '../placement/partition.ts'

export const copyCodec = struct({
  key: blockKeyCodec,
  replicas: replicasCodec,
  claims: list(registerCodec, LIMITS.trimClaims)
})

/** A stored replica, with its replication factor and claims. */
export interface Copy {
  key: BlockKey
  replicas: number
  claims: readonly Register[]
}

/** Size of a run id, which identifies one run of one store. */
export const RUN_ID_BYTES = 8
/** The requester's run id and attempt number. The pair never repeats. */
const number = { runId: hex(RUN_ID_BYTES), attempt: varint }

export const TRIM_MESSAGES = {
  /**
   * The trim request: asks the receiver to promise to keep blocks of which the sender has surplus replicas.
   */
  release: tagged(50, { ...number, copies: list(copyCodec, LIMITS.trimKeys) }),
  /** The sender promises to keep these blocks. */
  promise: tagged(51, { ...number, keys: list(blockKeyCodec, LIMITS.trimKeys) })
}

export type TrimMessage = Tagged<typeof TRIM_MESSAGES>

type MessageOf<K extends TrimMessage['type']> = Extract<TrimMessage, { type: K }>

export type TrimAction =
  | { type: 'send'; to: PeerId; message: TrimMessage }
  /** Verify our replicas, unless they were verified within the scrub period. Reply with `verified`. */
  | { type: 'verify-copies'; token: number; keys: BlockKey[] }
  /** Delete each replica whose claims are unchanged. Reply `gone` with all keys, deleted or not. */
  | { type: 'trim'; copies: (Copy & { promised: PeerId[] })[] }

/** A replica in one of our attempts. Once it is `going`, its trim cannot be cancelled. */
interface Trimming extends Copy {
  attempt: number
  queried: readonly PeerId[]
  /** The promises that it needs. */
  needed: number
  guardians: readonly PeerId[] | undefined
  promised: Set<PeerId>
  going: boolean
}

interface Check {
  to: PeerId
  message: MessageOf<'release'>
  keys: Set<BlockKey>
}

export interface Trims {
  readonly self: PeerId
  readonly config: Pick<DataConfig, 'trimTimeoutMs'>
  readonly runId: string
  /** Replicas in an open attempt. None of them is promised to other members. */
  readonly copies: Map<BlockKey, Trimming>
  /** Open attempts and their deadlines. */
  readonly attempts: Map<number, number>
  /** Peers' requests under verification, with the keys that may still be promised. */
  readonly checks: Map<number, Check>
  nextAttempt: number
  nextToken: number
}

/** @param runId the run id: 16 hexadecimal digits, unique per run, so that attempt numbers never repeat */
export function createTrims(self: PeerId, runId: string, config: Trims['config']): Trims {
  const maps = { copies: new Map(), attempts: new Map(), checks: new Map() }
  return { self, config, runId, ...maps, nextAttempt: 1, nextToken: 1 }
}

/** Whether a replica is being deleted. Writes of that block must not be acknowledged meanwhile. */
export function isBeingDeleted({ copies }: Trims, key: BlockKey): boolean {
  return copies.get(key)?.going === true
}

/** A surplus replica, and the members asked to keep theirs. */
export interface TrimRequest {
  copy: Copy
  others: readonly PeerId[]
  /** The sleeping holders that have confirmed a copy. Each replaces a promise, but one is always needed. */
  asleep?: number
  /** Set if the block's owner has locked states. One of these nodes must be among those that promise. */
  guardians?: readonly PeerId[] | undefined
}

/** Opens one attempt for all replicas that are not in one yet and have enough other holders. */
export function openAttempt(state: Trims, asking: readonly TrimRequest[], nowMs: number): TrimAction[] {
  const attempt = state.nextAttempt++
  const byPeer = new Map<PeerId, Copy[]>()
  for (const { copy, others, asleep = 0, guardians } of asking) {
    const distinct = [...new Set(others)].filter((peer) => peer !== state.self)
    if (state.copies.has(copy.key) || copy.claims.length > LIMITS.trimClaims) continue
    const needed = Math.max(1, copy.replicas - asleep)
    if (distinct.length < needed) continue
    const progress = { needed, guardians, promised: new Set<PeerId>(), going: false }
    state.copies.set(copy.key, { ...copy, attempt, queried: distinct, ...progress })
    unverify(state, copy.key)
    for (const peer of distinct) byPeer.set(peer, [...(byPeer.get(peer) ?? []), copy])
  }
  if (byPeer.size > 0) state.attempts.set(attempt, nowMs + state.config.trimTimeoutMs)
  const actions: TrimAction[] = []
  for (const [to, copies] of byPeer) {
    for (const part of inMessages(copies)) {
      const message = { type: 'release', runId: state.runId, attempt, copies: part } as const
      actions.push({ type: 'send', to, message })
    }
  }
  return actions
}

/** Withdraws a replica that may be deleted from all pending verifications, so that it is not promised. */
export function unverify({ checks }: Trims, key: BlockKey): void {
  for (const { keys } of checks.values()) keys.delete(key)
}

/** Maximum encoded size of a replica in a request (key, N and claim count), and of each claim, bytes. */
const COPY_BYTES = 72
export const REGISTER_BYTES = 42

/** Splits replicas into parts that each fit a message. A replica's claims are never split. */
function inMessages(copies: readonly Copy[]): Decoded<typeof copyCodec>[][] {
  const parts: Decoded<typeof copyCodec>[][] = []
  let available = 0
  for (const copy of copies) {
    const { claims } = copy
    const bytes = COPY_BYTES + REGISTER_BYTES * claims.length
    if (parts.length === 0 || bytes > available || parts.at(-1)?.length === LIMITS.trimKeys) {
      parts.push([])
      available = LIMITS.trimBytes
    }
    const registers = claims.map(({ claimant, sequence, live }) => ({ claimant, sequence, live }))
    parts.at(-1)?.push({ ...copy, claims: registers })
    available -= bytes
  }
  return parts
}

/**
 * Handles a trim request. If both members are trimming the same block, the one that `yields` (earlier in
 * the preference list) cancels its attempt and may promise. The other does not reply.
 */
export function onTrim(
  state: Trims,
  from: PeerId,
  message: MessageOf<'release'>,
  yields: (copy: Copy) => boolean
): TrimAction[] {
  for (const copy of message.copies) {
    const own = state.copies.get(copy.key)
    if (own !== undefined && !own.going && own.queried.includes(from) && yields(copy)) cancel(state, copy.key)
  }
  const fromPeer = [...state.checks.values()].filter(({ to }) => to === from).length
  if (state.checks.size >= LIMITS.trimChecks || fromPeer >= LIMITS.trimChecksPerMember) return []
  const keys = message.copies.map(({ key }) => key).filter((key) => !state.copies.has(key))
  if (keys.length === 0) return []
  const token = state.nextToken++
  state.checks.set(token, { to: from, message, keys: new Set(keys) })
  return [{ type: 'verify-copies', token, keys }]
}

/** The blocks of a request that were not promised, by reason. */
export interface Unpromised {
  from: PeerId
  /** The block is not here. */
  absent: Copy[]
  /** The requester has claims that we lack. */
  lacking: Copy[]
  /** We have claims that the requester lacks, which end the block or raise its replication factor. */
  more: { key: BlockKey; claims: readonly Register[] }[]
}

/**
 * Handles the result of verification. `known` has the intact and the collected blocks, with their stored
 * claims. Promises are made in this step, because it can see that we have no open attempt for them.
 */
export function onVerified(
  state: Trims,
  { token, known }: { token: number; known: ReadonlyMap<BlockKey, KnownClaims> }
): { actions: TrimAction[]; unpromised: Unpromised | undefined } {
  const check = state.checks.get(token)
  state.checks.delete(token)
  if (check === undefined) return { actions: [], unpromised: undefined }
  const { to, message } = check
  const unpromised: Unpromised = { from: to, absent: [], lacking: [], more: [] }
  const keys: BlockKey[] = []
  for (const copy of message.copies) {
    if (!check.keys.has(copy.key)) continue
    const own = known.get(copy.key)
    if (own === undefined) unpromised.absent.push(copy)
    else if (!covers(own.claims, copy.claims)) unpromised.lacking.push(copy)
    else if (own.held && !isUnclaimed(own.claims) && own.replicas <= copy.replicas) keys.push(copy.key)
    else unpromised.more.push({ key: copy.key, claims: own.claims })
  }
  const { runId, attempt } = message
  const promise = { type: 'promise', runId, attempt, keys } as const
  return { actions: keys.length === 0 ? [] : [{ type: 'send', to, message: promise }], unpromised }
}

/** Counts a promise if its attempt is still open, once for each member that was asked. */
export function onPromise(state: Trims, from: PeerId, message: MessageOf<'promise'>): TrimAction[] {
  if (message.runId !== state.runId || !state.attempts.has(message.attempt)) return []
  const copies: (Copy & { promised: PeerId[] })[] = []
  for (const key of message.keys) {
    const own = state.copies.get(key)
    if (own === undefined || own.going || own.attempt !== message.attempt || !own.queried.includes(from))
      continue
    own.promised.add(from)
    const isGuarded = own.guardians?.some((peer) => own.promised.has(peer)) ?? true
    if (own.promised.size < own.needed || !isGuarded) continue
    own.going = true
    const { replicas, claims, promised } = own
    copies.push({ key, replicas, claims, promised: [...promised] })
  }
  return copies.length === 0 ? [] : [{ type: 'trim', copies }]
}

/** Removes replicas from their attempts after the store's reply, whether or not it deleted them. */
export function onGone(state: Trims, keys: readonly BlockKey[]): void {
  for (const key of keys) close(state, key)
}

/** Cancels the trim of a replica, unless deletion has begun. */
export function cancel(state: Trims, key: BlockKey): void {
  if (state.copies.get(key)?.going === false) close(state, key)
}

function close(state: Trims, key: BlockKey): void {
  const own = state.copies.get(key)
  if (own === undefined) return
  state.copies.delete(key)
  for (const { attempt } of state.copies.values()) if (attempt === own.attempt) return
  state.attempts.delete(own.attempt)
}

/** A member died: its promises no longer count. */
export function trimsForget(state: Trims, peer: PeerId): void {
  for (const { promised, going } of state.copies.values()) if (!going) promised.delete(peer)
}

/** Cancels attempts that timed out. Returns the places of their replicas. */
export function expireAttempts(state: Trims, nowMs: number): number[] {
  const partitions: number[] = []
  for (const [id, untilMs] of [...state.attempts]) {
    if (untilMs > nowMs) continue
    for (const { key, replicas, attempt, going } of [...state.copies.values()]) {
      if (attempt !== id || going) continue
      partitions.push(partitionOf({ slot: slotOf(key), replicas }))
      cancel(state, key)
    }
    // A replica being deleted stays in its attempt until the store replies.
    if (state.attempts.has(id)) state.attempts.set(id, Number.POSITIVE_INFINITY)
  }
  return partitions
}

export function attemptsDeadline({ attempts }: Trims): number {
  return Math.min(Number.POSITIVE_INFINITY, ...attempts.values())
}
