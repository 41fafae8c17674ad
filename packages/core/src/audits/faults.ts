/**
 * Detection of members that lie about the blocks they hold. A member that attests a block, then requests it
 * and has not retracted by the time of judgement, has lied. A wrong proof is signed, so it is broadcast and
 * each member verifies it against the block.
 * Silence is never evidence: an unreachable member is not judged. The penalty is mild, so that a false
 * accuser gains little: the accused's replicas stop counting, and other members add replicas.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { equalBytes } from '../base/bytes.ts'
import type { Crypto } from '../base/crypto.ts'
import {
  createStoreRequests,
  requestFromStore,
  type StoreRequests,
  type Tokens
} from '../base/store-requests.ts'
import { actingHolders, distrust, type Holders } from '../placement/holders.ts'
import type { AuditAction, Fault, FromStore } from './messages.ts'
import {
  type Accusation,
  type FaultKind,
  type Hold,
  type Proof,
  readAccusation,
  readHold,
  readProof,
  signAccusation
} from './statements.ts'

/** How long a statement binds its signer, ms. Two audits at the default interval. */
export const WATCH_MS = 600_000
/** Delay between a request for an attested block and the judgement, ms: about 30 retraction attempts. */
export const JUDGE_AFTER_MS = 60_000
/**
 * A member is judged only if a message from it arrived this long after its request, ms: a retraction would
 * then have arrived too.
 */
const RESPONSIVE_AFTER_MS = 30_000
/** A case that cannot be judged is dropped after this, ms. */
const CASE_MS = 600_000
/** Tolerated skew of the timestamp in a forwarded statement, ms, by the signer's clock. */
const SKEW_MS = 60_000
/** Limits on watched blocks per member and on open cases. Further ones are ignored. */
const WATCHED_MAX = 2_048
const CASES_MAX = 256
/** Limits on unproven accusations accepted per accuser, and on concurrent checks of accusations. */
const UNPROVEN_MAX = 4
const CHECKS_MAX = 16
/** A fault is forgotten after this, ms. A day: an audit finds it again within the hour. An estimate. */
const FAULT_MS = 86_400_000

interface Watched {
  evidence: Uint8Array
  untilMs: number
}

/** A prover's current run and retractions, as it reported them to us directly. */
interface Attester {
  runId: number
  upMs: number
  /** Local time of the report. */
  atMs: number
  /** Retracted blocks, with the time of retraction by the prover's clock, ms. */
  retracted: Map<BlockKey, number>
  /** All statements up to this time count as retracted, because `retracted` overflowed. */
  retractedMs: number
}

interface Case {
  peer: PeerId
  key: BlockKey
  evidence: Uint8Array
  atMs: number
  lastMessageMs: number
}

export interface Faults {
  readonly self: PeerId
  readonly network: string
  readonly crypto: Crypto
  readonly watched: Map<PeerId, Map<BlockKey, Watched>>
  cases: Case[]
  readonly attesters: Map<PeerId, Attester>
  readonly found: Map<PeerId, Fault & { untilMs: number }>
  /** Pending store requests that verify accusations. */
  readonly checks: StoreRequests<FromStore, View, AuditAction>
}

/** Membership and placement, as seen by the rest of the core. */
export interface View {
  holders: Holders
  isOnline(peer: PeerId): boolean
  nowMs: number
}

export function createFaults(self: PeerId, network: string, crypto: Crypto, tokens?: Tokens): Faults {
  const maps = { watched: new Map(), attesters: new Map(), found: new Map() }
  return { self, network, crypto, ...maps, cases: [], checks: createStoreRequests(tokens) }
}

/** The record of a prover's current run. Statements from earlier runs are void. */
function attesterOf(
  faults: Faults,
  peer: PeerId,
  { runId, upMs }: Pick<Hold, 'runId' | 'upMs'>,
  atMs: number
): Attester {
  const known = faults.attesters.get(peer)
  if (known?.runId === runId) {
    known.upMs = upMs
    known.atMs = atMs
    return known
  }
  faultsForget(faults, peer)
  const attester = { runId, upMs, atMs, retracted: new Map<BlockKey, number>(), retractedMs: -1 }
  faults.attesters.set(peer, attester)
  return attester
}

/** Records a possession statement received directly from its signer. */
export function onPossessionStatement(faults: Faults, hold: Hold, evidence: Uint8Array, nowMs: number): void {
  watch(faults, hold, { evidence, attester: attesterOf(faults, hold.holder, hold, nowMs), nowMs })
}

function watch(
  faults: Faults,
  { holder, upMs, keys }: Hold,
  { evidence, attester, nowMs }: { evidence: Uint8Array; attester: Attester; nowMs: number }
): void {
  const watched = faults.watched.getOrInsertComputed(holder, () => new Map<BlockKey, Watched>())
  for (const [key, { untilMs }] of watched) {
    if (untilMs > nowMs) break
    watched.delete(key)
  }
  for (const key of keys) {
    if (watched.size >= WATCHED_MAX) return
    if (upMs <= (attester.retracted.get(key) ?? attester.retractedMs)) continue
    watched.delete(key)
    watched.set(key, { evidence, untilMs: nowMs + WATCH_MS })
  }
}

/** Records a statement forwarded by an auditor. An old statement may be outdated and is ignored. */
export function onWitness(faults: Faults, signed: Uint8Array, nowMs: number): void {
  const hold = readHold(signed, faults.network, faults.crypto)
  const attester = faults.attesters.get(hold.holder)
  if (attester?.runId !== hold.runId) return
  const expectedMs = attester.upMs + nowMs - attester.atMs
  if (Math.abs(hold.upMs - expectedMs) <= SKEW_MS) watch(faults, hold, { evidence: signed, attester, nowMs })
}

/** Whether a member has attested a block. If it requests such a block, the shell reports `requested`. */
export function isWatched(faults: Faults | undefined, peer: PeerId, key: BlockKey): boolean {
  return faults?.watched.get(peer)?.has(key) === true
}

export function onRequested(faults: Faults, peer: PeerId, key: BlockKey, nowMs: number): void {
  const { watched, cases } = faults
  const attested = watched.get(peer)?.get(key)
  if (attested === undefined || attested.untilMs <= nowMs || cases.length >= CASES_MAX) return
  if (cases.some((one) => one.peer === peer && one.key === key)) return
  cases.push({ peer, key, evidence: attested.evidence, atMs: nowMs, lastMessageMs: nowMs })
}

/** Handles a retraction, which voids the member's earlier statements about these blocks. */
export function onRetract(
  faults: Faults,
  peer: PeerId,
  { keys, ...time }: { keys: readonly BlockKey[]; runId: number; upMs: number },
  nowMs: number
): void {
  const attester = attesterOf(faults, peer, time, nowMs)
  if (attester.retracted.size >= WATCHED_MAX) {
    attester.retracted.clear()
    attester.retractedMs = time.upMs
  }
  const watched = faults.watched.get(peer)
  for (const key of keys) {
    attester.retracted.set(key, time.upMs)
    watched?.delete(key)
  }
  faults.cases = faults.cases.filter((one) => one.peer !== peer || !keys.includes(one.key))
}

/** Records that a message arrived from a member. */
export function recordMessageFrom({ cases }: Faults, peer: PeerId, nowMs: number): void {
  for (const one of cases) if (one.peer === peer) one.lastMessageMs = nowMs
}

export function faultsForget(faults: Faults, peer: PeerId): void {
  faults.watched.delete(peer)
  faults.attesters.delete(peer)
  faults.cases = faults.cases.filter((one) => one.peer !== peer)
}

/** Judges the cases that are due and forgets old ones. */
export function faultsTick(faults: Faults, view: View): AuditAction[] {
  const { nowMs, holders, isOnline } = view
  for (const [peer, { untilMs }] of faults.found) {
    if (untilMs > nowMs) continue
    faults.found.delete(peer)
    distrust(holders, peer, false)
  }
  const actions: AuditAction[] = []
  const open: Case[] = []
  for (const one of faults.cases) {
    // the member is gone, or the case has expired
    if (!isOnline(one.peer) || nowMs >= one.atMs + CASE_MS) continue
    if (nowMs < one.atMs + JUDGE_AFTER_MS || one.lastMessageMs < one.atMs + RESPONSIVE_AFTER_MS)
      open.push(one)
    else {
      const { peer: accused, key, evidence } = one
      actions.push(...convict(faults, view, { accused, kind: 'asked-for-it', key, evidence }))
    }
  }
  faults.cases = open
  return actions
}

export function faultsDeadline({ cases, found }: Faults): number {
  let next = Number.POSITIVE_INFINITY
  for (const { atMs, lastMessageMs } of cases) {
    const isResponsive = lastMessageMs >= atMs + RESPONSIVE_AFTER_MS
    next = Math.min(next, atMs + (isResponsive ? JUDGE_AFTER_MS : CASE_MS))
  }
  for (const { untilMs } of found.values()) next = Math.min(next, untilMs)
  return next
}

/** Records and broadcasts a fault that this member detected. */
export function convict(
  faults: Faults,
  view: View,
  accusation: { accused: PeerId; kind: FaultKind; key: BlockKey; evidence: Uint8Array }
): AuditAction[] {
  if (faults.found.has(accusation.accused)) return []
  const { network, self, crypto } = faults
  const signed = signAccusation({ network, accuser: self, ...accusation }, crypto)
  return recordFault(faults, view, { ...accusation, accuser: self }, signed)
}

function recordFault(
  faults: Faults,
  view: View,
  { accused, kind, key, accuser }: Pick<Accusation, 'accused' | 'kind' | 'key' | 'accuser'>,
  accusation: Uint8Array
): AuditAction[] {
  const { holders, nowMs } = view
  const fault: Fault = { kind, key, accuser, accusation }
  faults.found.set(accused, { ...fault, untilMs: nowMs + FAULT_MS })
  distrust(holders, accused, true)
  return [{ type: 'fault', peer: accused, fault }, ...broadcastFault(faults, view, accused)]
}

/**
 * Broadcasts a fault. The finder does so, and each member that accepts it does so once more. The accused
 * receives it too, because all must agree on its fallbacks.
 */
function broadcastFault(faults: Faults, { holders }: View, accused: PeerId): AuditAction[] {
  const fault = faults.found.get(accused)
  if (fault === undefined) return []
  const others = [...holders.standing]
    .filter(([id, { online }]) => online && id !== faults.self)
    .slice(0, BROADCAST_MAX)
  return others.map(([to]) => {
    return { type: 'send', to, message: { type: 'accuse', signed: fault.accusation } }
  })
}

/** Fanout of a fault broadcast. */
const BROADCAST_MAX = 64

/** Sends all known faults to a member that may have been offline. */
export function resendFaults(faults: Faults, to: PeerId): AuditAction[] {
  return [...faults.found.values()].map(({ accusation }) => {
    return { type: 'send', to, message: { type: 'accuse', signed: accusation } }
  })
}

/**
 * Handles an accusation. A proof is verified against the block. Unproven accusations are accepted up to a
 * limit per accuser.
 */
export function onAccuse(faults: Faults, signed: Uint8Array, view: View): AuditAction[] {
  const { network, crypto, found, self, checks } = faults
  const accusation = readAccusation(signed, network, crypto)
  const { accused, accuser, kind, key } = accusation
  if (accuser === self || accused === accuser || found.has(accused)) return []
  if (!view.isOnline(accused) || !view.isOnline(accuser)) return []
  if (kind === 'asked-for-it') {
    // A public network ignores unproven accusations: the accused's panel audits it instead.
    if (view.holders.seating !== undefined) return []
    const hold = readHold(accusation.evidence, network, crypto)
    if (hold.holder !== accused || !hold.keys.includes(key)) return []
    const accepted = [...found.values()].filter(
      (one) => one.accuser === accuser && one.kind === 'asked-for-it'
    )
    return accepted.length >= UNPROVEN_MAX ? [] : recordFault(faults, view, accusation, signed)
  }
  const proof: Proof = readProof(accusation.evidence, network, crypto)
  const item = proof.items.find((one) => one.key === key)
  if (proof.holder !== accused || item?.digest === undefined || checks.open.size >= CHECKS_MAX) return []
  const { nonce } = proof
  const prove = (token: number): AuditAction => {
    return { type: 'prove', token, holder: accused, nonce, items: [item], anywhere: true }
  }
  // Compare the accused's digest with the one computed from the block.
  return requestFromStore(checks, prove, ({ digests }, laterView) => {
    const expected = digests?.[0]
    if (expected === undefined || found.has(accused)) return []
    return equalBytes(expected, item.digest as Uint8Array)
      ? []
      : recordFault(faults, laterView, accusation, signed)
  })
}

/** The other acting holders of a block, from which a member that lacks it would request it. */
export function coHolders(
  holders: Holders,
  { key, replicas, except }: { key: BlockKey; replicas: number; except: readonly PeerId[] }
): PeerId[] {
  return actingHolders(holders, slotOf(key), replicas).filter((id) => !except.includes(id))
}
