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
export const STATED_MS = 900_000
const STATED_MAX = 8_192
/** Remembered lost or deleted blocks. None is attested until it is stored again. */
const GONE_MAX = 16_384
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
  readonly stated: Map<BlockKey, number>
  /** Blocks requested from peers, with the time of the last request, oldest first. */
  readonly requested: Map<BlockKey, number>
  /** Nothing is attested before this time, because a record of requested or lost blocks overflowed. */
  unsureUntilMs: number
  readonly gone: Set<BlockKey>
  /** Unacknowledged retractions by member, and until when each is resent. */
  readonly retractions: Map<PeerId, { keys: Map<BlockKey, number>; untilMs: number }>
  /** Retractions sent, by token, until they are acknowledged. */
  readonly sent: Map<number, { to: PeerId; keys: BlockKey[] }>
  retractMs: number
  /** The random id and start time of this run. Peers may remember an earlier run. */
  readonly runId: number
  readonly bornMs: number
  /** Members that acknowledged that this run has begun. */
  readonly aware: Set<PeerId>
  /** Pending store requests made on behalf of auditors. */
  readonly queries: StoreRequests<FromStore, View, AuditAction>
}

export function createProver({ random, tokens, ...options }: AuditOptions, nowMs: number): Prover {
  const run = { runId: pick(random, 2 ** 32), bornMs: nowMs, aware: new Set<PeerId>() }
  const maps = { stated: new Map(), requested: new Map(), retractions: new Map(), sent: new Map() }
  const gone = new Set<BlockKey>()
  const times = { unsureUntilMs: Number.NEGATIVE_INFINITY, retractMs: Number.POSITIVE_INFINITY }
  return { ...options, ...maps, gone, ...times, ...run, queries: createStoreRequests(tokens) }
}

/** Signs a statement for the requested blocks that are stored and safe to attest. */
export function onAskHold(
  holding: Prover,
  from: PeerId,
  { token, keys: requested }: AuditMessageOf<'ask-hold'>
): AuditAction[] {
  const { queries, self, network, stated, crypto, runId } = holding
  if (queries.open.size >= ANSWERS_MAX) return []
  const lookup = (own: number): AuditAction => ({ type: 'look-up', token: own, keys: requested })
  return requestFromStore(queries, lookup, ({ found }, { nowMs }) => {
    forgetOld(holding, nowMs)
    const keys = requested.filter((key) => found?.get(key)?.held === true && canAttest(holding, key, nowMs))
    for (const key of keys) {
      stated.delete(key) // the newest statement is at the end
      stated.set(key, nowMs + STATED_MS)
    }
    const statement = { network, holder: self, auditor: from, runId, upMs: Math.floor(nowMs), keys }
    return [{ type: 'send', to: from, message: { type: 'hold', token, signed: signHold(statement, crypto) } }]
  })
}

function canAttest(
  { stated, requested, gone, unsureUntilMs }: Prover,
  key: BlockKey,
  nowMs: number
): boolean {
  if (nowMs < unsureUntilMs || requested.has(key) || gone.has(key)) return false
  return stated.has(key) || stated.size < STATED_MAX
}

function forgetOld({ stated, requested }: Prover, nowMs: number): void {
  for (const [key, untilMs] of stated) {
    if (untilMs > nowMs) break
    stated.delete(key)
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
  holding: Prover,
  { from, keys }: { from: PeerId; keys: readonly BlockKey[] },
  nowMs: number
): AuditAction[] {
  const { requested, stated, retractions } = holding
  forgetOld(holding, nowMs)
  for (const key of keys) {
    requested.delete(key)
    requested.set(key, nowMs)
  }
  if (requested.size > REQUESTED_MAX) {
    requested.clear()
    holding.unsureUntilMs = nowMs + REQUEST_DELAY_MS
  }
  const back = stated.size === 0 ? [] : keys.filter((key) => stated.has(key))
  const isReborn = nowMs < holding.bornMs + STATED_MS && !holding.aware.has(from)
  if (back.length === 0 && !(isReborn && !retractions.has(from))) return []
  const untilMs = nowMs + RETRACT_FOR_MS
  const theirs = retractions.get(from)?.keys ?? new Map<BlockKey, number>()
  retractions.set(from, { keys: theirs, untilMs })
  for (const key of back) theirs.set(key, untilMs)
  return sendRetractions(holding, nowMs)
}

/** Records lost or deleted blocks. None is attested until it is stored again. */
export function recordGone(holding: Prover, keys: readonly BlockKey[], nowMs: number): void {
  for (const key of keys) holding.gone.add(key)
  if (holding.gone.size <= GONE_MAX) return
  holding.gone.clear()
  holding.unsureUntilMs = nowMs + REQUEST_DELAY_MS
}

export function recordStored({ gone }: Prover, keys: readonly BlockKey[]): void {
  if (gone.size > 0) for (const key of keys) gone.delete(key)
}

function sendRetractions(holding: Prover, nowMs: number): AuditAction[] {
  const { retractions, sent } = holding
  const { runId } = holding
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
      const token = holding.queries.tokens.next++
      sent.set(token, { to, keys })
      actions.push({ type: 'send', to, message: { type: 'retract', token, runId, upMs, keys } })
    }
  }
  holding.retractMs = retractions.size === 0 ? Number.POSITIVE_INFINITY : nowMs + RETRACT_EVERY_MS
  return actions
}

export function onRetracted(holding: Prover, from: PeerId, token: number): void {
  const { sent, retractions } = holding
  const known = sent.get(token)
  if (known?.to !== from) return
  sent.delete(token)
  holding.aware.add(from)
  const theirs = retractions.get(from)?.keys
  for (const key of known.keys) theirs?.delete(key)
  if (theirs?.size === 0) retractions.delete(from)
}

export function proverTick(holding: Prover, nowMs: number): AuditAction[] {
  return holding.retractMs <= nowMs ? sendRetractions(holding, nowMs) : []
}
