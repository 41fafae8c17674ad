/**
 * Prover side of storage audits: signs possession statements and retracts them. A member attests only blocks
 * that it has not recently requested, lost or deleted. Before it requests an attested block from a peer, it
 * sends that peer a retraction and repeats it until acknowledged; after a restart it announces the new run in
 * the same way. So an honest member never requests a block that it is on record as holding.
 */

import type { BlockKey, PeerId } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import { pick, type Random } from '../base/random.ts'
import {
  createStoreRequests,
  requestFromStore,
  type StoreRequests,
  type Tokens
} from '../base/store-requests.ts'
import type { View } from './faults.ts'
import type { AuditAction, AuditMessageOf, FromStore } from './messages.ts'
import { POSSESSION_KEYS_MAX, type Range, signHold, signProof } from './statements.ts'

/** Maximum delay until one of our requests reaches a peer, ms. A fetch ends after 120 s without progress. */
export const REQUEST_DELAY_MS = 300_000
const REQUESTED_MAX = 16_384
/** How long we remember our own statements, ms. Longer than their recipients do (`WATCH_MS`). */
export const ATTESTED_MS = 900_000
const ATTESTED_MAX = 8_192
/** Remembered lost or deleted blocks. None is attested until it is stored again. */
const REMOVED_MAX = 16_384
/** Resend interval and duration of a retraction, ms. The duration exceeds the delay before a judgement. */
const RETRACT_EVERY_MS = 2_000
const RETRACT_FOR_MS = 300_000
/** Limit on statements and proofs in progress. Further requests are dropped. */
const ANSWERS_MAX = 16

/** The local identity and injected dependencies. */
export interface AuditOptions {
  self: PeerId
  network: string
  crypto: Crypto
  random: Random
  /** The store request counter shared by all core modules. */
  tokens?: Tokens
}

export interface Prover {
  readonly self: PeerId
  readonly network: string
  readonly crypto: Crypto
  /** Attested blocks, and until when a peer may remember each statement. */
  readonly attested: Map<BlockKey, number>
  /** Blocks requested from peers, with the time of the last request, oldest first. */
  readonly requested: Map<BlockKey, number>
  /** Nothing is attested before this time, because a record of requested or lost blocks overflowed. */
  suspendedUntilMs: number
  readonly removed: Set<BlockKey>
  /** Unacknowledged retractions by member, and until when each is resent. */
  readonly retractions: Map<PeerId, { keys: Map<BlockKey, number>; untilMs: number }>
  /** Retractions sent, by token, until they are acknowledged. */
  readonly sent: Map<number, { to: PeerId; keys: BlockKey[] }>
  retractMs: number
  /** The random id and start time of this run. Peers may remember an earlier run. */
  readonly runId: number
  readonly startedMs: number
  /** Members that acknowledged that this run has begun. */
  readonly awareOfRun: Set<PeerId>
  /** Pending store requests made on behalf of auditors. */
  readonly queries: StoreRequests<FromStore, View, AuditAction>
}

export function createProver({ random, tokens, ...options }: AuditOptions, nowMs: number): Prover {
  const run = { runId: pick(random, 2 ** 32), startedMs: nowMs, awareOfRun: new Set<PeerId>() }
  const maps = { attested: new Map(), requested: new Map(), retractions: new Map(), sent: new Map() }
  const removed = new Set<BlockKey>()
  const times = { suspendedUntilMs: Number.NEGATIVE_INFINITY, retractMs: Number.POSITIVE_INFINITY }
  return { ...options, ...maps, removed, ...times, ...run, queries: createStoreRequests(tokens) }
}

/** Signs a statement for the requested blocks that are stored and safe to attest. */
export function onAskHold(
  prover: Prover,
  from: PeerId,
  { token, keys: requested }: AuditMessageOf<'ask-hold'>
): AuditAction[] {
  const { queries, self, network, attested, crypto, runId } = prover
  if (queries.open.size >= ANSWERS_MAX) return []
  const lookup = (own: number): AuditAction => ({ type: 'look-up', token: own, keys: requested })
  return requestFromStore(queries, lookup, ({ found }, { nowMs }) => {
    forgetOld(prover, nowMs)
    const keys = requested.filter((key) => found?.get(key)?.held === true && canAttest(prover, key, nowMs))
    for (const key of keys) {
      attested.delete(key) // the newest statement is at the end
      attested.set(key, nowMs + ATTESTED_MS)
    }
    const statement = { network, holder: self, auditor: from, runId, upMs: Math.floor(nowMs), keys }
    return [{ type: 'send', to: from, message: { type: 'hold', token, signed: signHold(statement, crypto) } }]
  })
}

function canAttest(
  { attested, requested, removed, suspendedUntilMs }: Prover,
  key: BlockKey,
  nowMs: number
): boolean {
  if (nowMs < suspendedUntilMs || requested.has(key) || removed.has(key)) return false
  return attested.has(key) || attested.size < ATTESTED_MAX
}

function forgetOld({ attested, requested }: Prover, nowMs: number): void {
  for (const [key, untilMs] of attested) {
    if (untilMs > nowMs) break
    attested.delete(key)
  }
  for (const [key, atMs] of requested) {
    if (atMs > nowMs - REQUEST_DELAY_MS) break
    requested.delete(key)
  }
}

/** Handles a challenge by signing a proof of its ranges. */
export function onChallenge(
  { queries, self, network, crypto }: Prover,
  from: PeerId,
  { token, nonce, items }: AuditMessageOf<'challenge'>
): AuditAction[] {
  if (queries.open.size >= ANSWERS_MAX) return []
  const prove = (own: number): AuditAction => {
    return { type: 'prove', token: own, holder: self, nonce, items, anywhere: false }
  }
  return requestFromStore(queries, prove, ({ digests }) => {
    const proven = items.map((item: Range, i) => ({ ...item, digest: digests?.[i] }))
    const statement = { network, holder: self, auditor: from, nonce, items: proven }
    return [
      { type: 'send', to: from, message: { type: 'proof', token, signed: signProof(statement, crypto) } }
    ]
  })
}

/**
 * Called before blocks are requested from a member: retracts our statements about them first. Only that
 * member needs the retraction, because each judges only the requests that it receives.
 */
export function recordRequested(
  prover: Prover,
  { from, keys }: { from: PeerId; keys: readonly BlockKey[] },
  nowMs: number
): AuditAction[] {
  const { requested, attested, retractions } = prover
  forgetOld(prover, nowMs)
  for (const key of keys) {
    requested.delete(key)
    requested.set(key, nowMs)
  }
  if (requested.size > REQUESTED_MAX) {
    requested.clear()
    prover.suspendedUntilMs = nowMs + REQUEST_DELAY_MS
  }
  const toRetract = attested.size === 0 ? [] : keys.filter((key) => attested.has(key))
  const hasRestarted = nowMs < prover.startedMs + ATTESTED_MS && !prover.awareOfRun.has(from)
  if (toRetract.length === 0 && !(hasRestarted && !retractions.has(from))) return []
  const untilMs = nowMs + RETRACT_FOR_MS
  const theirs = retractions.get(from)?.keys ?? new Map<BlockKey, number>()
  retractions.set(from, { keys: theirs, untilMs })
  for (const key of toRetract) theirs.set(key, untilMs)
  return sendRetractions(prover, nowMs)
}

/** Records lost or deleted blocks. None is attested until it is stored again. */
export function recordRemoved(prover: Prover, keys: readonly BlockKey[], nowMs: number): void {
  for (const key of keys) prover.removed.add(key)
  if (prover.removed.size <= REMOVED_MAX) return
  prover.removed.clear()
  prover.suspendedUntilMs = nowMs + REQUEST_DELAY_MS
}

export function recordStored({ removed }: Prover, keys: readonly BlockKey[]): void {
  if (removed.size > 0) for (const key of keys) removed.delete(key)
}

function sendRetractions(prover: Prover, nowMs: number): AuditAction[] {
  const { retractions, sent } = prover
  const { runId } = prover
  const upMs = Math.ceil(nowMs)
  sent.clear() // only the latest attempt can be acknowledged
  const actions: AuditAction[] = []
  for (const [to, { keys: theirs, untilMs }] of retractions) {
    for (const [key, until] of theirs) if (until <= nowMs) theirs.delete(key)
    if (untilMs <= nowMs) {
      retractions.delete(to)
      continue
    }
    const all = [...theirs.keys()]
    for (let i = 0; i === 0 || i < all.length; i += POSSESSION_KEYS_MAX) {
      const keys = all.slice(i, i + POSSESSION_KEYS_MAX)
      const token = prover.queries.tokens.next++
      sent.set(token, { to, keys })
      actions.push({ type: 'send', to, message: { type: 'retract', token, runId, upMs, keys } })
    }
  }
  prover.retractMs = retractions.size === 0 ? Number.POSITIVE_INFINITY : nowMs + RETRACT_EVERY_MS
  return actions
}

export function onRetracted(prover: Prover, from: PeerId, token: number): void {
  const { sent, retractions } = prover
  const known = sent.get(token)
  if (known?.to !== from) return
  sent.delete(token)
  prover.awareOfRun.add(from)
  const theirs = retractions.get(from)?.keys
  for (const key of known.keys) theirs?.delete(key)
  if (theirs?.size === 0) retractions.delete(from)
}

export function proverTick(prover: Prover, nowMs: number): AuditAction[] {
  return prover.retractMs <= nowMs ? sendRetractions(prover, nowMs) : []
}
