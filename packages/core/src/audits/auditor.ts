/**
 * Auditor side of storage audits: challenge-response proofs of possession over random ranges of random
 * blocks, one co-holder at a time. The audited member first signs which of the blocks it holds, and the other
 * holders receive that statement. The auditor then verifies its own replicas and sends the challenge with a
 * nonce. So a member that dropped a block must either sign a wrong proof or request the block from a member
 * that has its statement.
 * A member that dropped a tenth of its blocks passes a round of 16 with p = 0.19, and three cycles (48
 * blocks) of a single auditor with p = 0.006. A round costs at most about 8 kB over all links: at one round
 * per five minutes, 27 bytes a second, or 0.1 % of 220 kbit/s.
 */

import type { Listed } from '../anti-entropy/messages.ts'
import type { LocalSummaries } from '../anti-entropy/state.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { equalBytes } from '../base/bytes.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { pick, type Random, shuffle } from '../base/random.ts'
import { createTokens } from '../base/store-requests.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import {
  actingHolders,
  type Holders,
  isDistrusted,
  isPeerOnline,
  onlineMembers
} from '../placement/holders.ts'
import { coHolders, convict, type Faults, onPossessionStatement, type View } from './faults.ts'
import type { AuditAction, AuditMessageOf, Proven } from './messages.ts'
import type { AuditOptions } from './prover.ts'
import { type Hold, type Proof, type Range, readHold, readProof } from './statements.ts'

/** Blocks sampled per round. The file header gives the detection probability. */
export const ROUND_BLOCKS = 16
/** Witnesses per statement. At 700 bytes each, they are most of a round's cost. */
const WITNESSES_MAX = 8
/** Delay between notifying the witnesses and the challenge, ms. Above the p99 of a control message. */
const WITNESS_LEAD_MS = 500
/** Reply timeout for the store and the prover, ms. A timeout counts as silence, which is not evidence. */
const REPLY_TIMEOUT_MS = 60_000
/** Members examined per audit in search of one that shares blocks with us. */
const SCANNED_MAX = 8
/** Limit on concurrent challenges requested by callers. */
const CHALLENGES_MAX = 64

export interface ChallengedRange extends Range {
  digest: Uint8Array
}

interface Challenge {
  to: PeerId
  nonce: Uint8Array
  items: readonly ChallengedRange[]
  /** The caller's request; undefined for a round of our own. */
  request: number | undefined
  untilMs: number
}

interface SampledBlock {
  key: BlockKey
  size: number
  replicas: number
}

interface Round {
  peer: PeerId
  token: number
  phase: 'picking' | 'asking' | 'making' | 'ready' | 'challenged'
  /** Slots being listed. */
  listing: { slot: number; replicas: number; after: BlockKey | undefined }[]
  sampled: Map<BlockKey, SampledBlock>
  /** Earliest time to send the challenge. */
  readyMs: number
  challenge: { nonce: Uint8Array; items: readonly ChallengedRange[] } | undefined
  untilMs: number
}

/** A member's audit results since this process started. */
export interface AuditRecord {
  proven: number
  absent: number
  wrong: number
  /** Answered and unanswered rounds. */
  rounds: number
  silent: number
  atMs: number
}

export interface AuditSchedule {
  readonly intervalMs: number
  /** The interval once no client has been served for `afterMs`. Undefined if idleness makes no difference. */
  readonly idle?: { afterMs: number; intervalMs: number } | undefined
}

export interface Audits extends Required<AuditOptions>, AuditSchedule {
  /** When this member last served a client, and last began an audit. Both begin at its start. */
  servedMs: number
  lastAuditMs: number
  /** Members that are still to be audited in this cycle. */
  queue: PeerId[]
  cycle: number
  round: Round | undefined
  nextMs: number
  readonly challenges: Map<number, Challenge>
  readonly records: Map<PeerId, AuditRecord>
}

export function createAudits(
  { tokens = createTokens(), ...options }: AuditOptions & AuditSchedule,
  nowMs: number
): Audits {
  const none = { queue: [], cycle: 0, round: undefined, challenges: new Map(), records: new Map() }
  // A random delay, so that members that started together do not audit together.
  const nextMs = nowMs + options.intervalMs * (0.5 + options.random())
  return { ...options, ...none, nextMs, servedMs: nowMs, lastAuditMs: nowMs, tokens }
}

/** Starts a round when one is due, and expires unanswered rounds and challenges. */
export function auditsTick(
  audits: Audits,
  summaries: LocalSummaries,
  holders: Holders,
  nowMs: number
): AuditAction[] {
  const actions: AuditAction[] = []
  for (const [token, { untilMs, request }] of audits.challenges) {
    if (untilMs > nowMs) continue
    if (request === undefined) audits.challenges.delete(token)
    else actions.push(...timeOutChallenge(audits, token))
  }
  const { round } = audits
  if (round !== undefined) {
    if (round.phase === 'ready' && nowMs >= round.readyMs) actions.push(...send(audits, round, nowMs))
    else if (nowMs >= round.untilMs) endRound(audits, 'silent', nowMs)
  }
  if (audits.round === undefined && nowMs >= audits.nextMs) {
    audits.nextMs = nowMs + audits.intervalMs
    if (isIdlePause(audits, nowMs)) return actions
    audits.lastAuditMs = nowMs
    actions.push(...beginAudit(audits, summaries, holders, nowMs))
  }
  return actions
}

function isIdlePause({ idle, servedMs, lastAuditMs }: Audits, nowMs: number): boolean {
  return idle !== undefined && nowMs >= servedMs + idle.afterMs && nowMs < lastAuditMs + idle.intervalMs
}

export function auditsDeadline({ nextMs, round, challenges }: Audits): number {
  let next = round === undefined ? nextMs : round.untilMs
  if (round?.phase === 'ready') next = Math.min(next, round.readyMs)
  for (const { untilMs } of challenges.values()) next = Math.min(next, untilMs)
  return next
}

/** Cancels the round and challenges of a member that died or left. */
export function auditsForget(audits: Audits, peer: PeerId): AuditAction[] {
  if (audits.round?.peer === peer) audits.round = undefined
  audits.records.delete(peer)
  return [...audits.challenges].flatMap(([token, { to, request }]) => {
    return to === peer && request !== undefined ? timeOutChallenge(audits, token) : []
  })
}

/** Begins an audit of the next member in the cycle that shares blocks with us. */
function beginAudit(
  audits: Audits,
  summaries: LocalSummaries,
  holders: Holders,
  nowMs: number
): AuditAction[] {
  for (let examined = 0; examined < SCANNED_MAX; examined++) {
    if (audits.queue.length === 0) {
      if (examined > 0) return []
      audits.cycle++
      audits.queue = shuffle(
        audits.random,
        onlineMembers(holders).filter((id) => id !== audits.self)
      )
    }
    const peer = audits.queue.pop()
    if (peer === undefined) return []
    const isAuditable = isPeerOnline(holders, peer) && !isDistrusted(holders, peer)
    const partitions = isAuditable ? sample(audits, summaries, { peer, holders }) : []
    if (partitions.length > 0) return startSampling(audits, peer, partitions, nowMs)
  }
  return []
}

/** Samples partitions at random, weighted by block count. */
function sample(
  { self, random }: Audits,
  { mine }: LocalSummaries,
  { peer, holders }: { peer: PeerId; holders: Holders }
): SlotSummary[] {
  const shared: SlotSummary[] = []
  let blocks = 0
  for (const value of mine.values()) {
    const acting = actingHolders(holders, value.slot, value.replicas)
    if (!acting.includes(self) || !acting.includes(peer)) continue
    shared.push(value)
    blocks += value.blocks
  }
  const wanted = Array.from({ length: Math.min(ROUND_BLOCKS, blocks) }, () => pick(random, blocks))
  wanted.sort((a, b) => a - b)
  const partitions: SlotSummary[] = []
  let before = 0
  for (const value of shared) {
    before += value.blocks
    while (partitions.length < wanted.length && (wanted[partitions.length] as number) < before)
      partitions.push(value)
  }
  return partitions
}

function startSampling(
  audits: Audits,
  peer: PeerId,
  partitions: readonly SlotSummary[],
  nowMs: number
): AuditAction[] {
  const listing = partitions.map(({ slot, replicas, blocks }) => {
    return { slot, replicas, after: blocks > LIMITS.pageKeys ? randomKey(audits.random, slot) : undefined }
  })
  const fresh = { phase: 'picking', sampled: new Map(), challenge: undefined, readyMs: nowMs } as const
  audits.round = { ...fresh, peer, token: audits.tokens.next++, listing, untilMs: nowMs + REPLY_TIMEOUT_MS }
  return [listSlots(audits.round)]
}

function listSlots({ token, listing }: Round): AuditAction {
  return { type: 'list-slots', token, slots: listing, limit: LIMITS.pageKeys }
}

/** A random key in a slot with more blocks than one page holds. The page after it is listed. */
function randomKey(random: Random, slot: number): BlockKey {
  const digits = Array.from({ length: 60 }, () => pick(random, 16).toString(16)).join('')
  return `1220${slot.toString(16).padStart(4, '0')}${digits}` as BlockKey
}

/** Handles the slot listing: samples one block per slot and asks the prover which of them it holds. */
export function onAuditListed(
  audits: Audits,
  { token, lists }: { token: number; lists: readonly (readonly (Listed & { replicas: number })[])[] },
  nowMs: number
): AuditAction[] {
  const { round } = audits
  if (round?.phase !== 'picking' || round.token !== token) return []
  const empty = round.listing.filter((partition, i) => !draw(audits, round, partition, lists[i] ?? []))
  round.listing = empty.flatMap((partition) =>
    partition.after === undefined ? [] : [{ ...partition, after: undefined }]
  )
  round.untilMs = nowMs + REPLY_TIMEOUT_MS
  // some pages were empty: list those slots from their beginning
  if (round.listing.length > 0) return [listSlots(round)]
  if (round.sampled.size === 0) {
    audits.round = undefined
    return []
  }
  round.phase = 'asking'
  const keys = [...round.sampled.keys()]
  return [{ type: 'send', to: round.peer, message: { type: 'ask-hold', token: round.token, keys } }]
}

function draw(
  { random }: Audits,
  { sampled }: Round,
  partition: Round['listing'][number],
  entries: readonly (Listed & { replicas: number })[]
): boolean {
  const candidates = entries.filter(({ replicas, size }) => replicas === partition.replicas && size > 0)
  const chosen = candidates[pick(random, candidates.length)]
  if (chosen === undefined) return false
  const { key, size, replicas } = chosen
  sampled.set(key, { key, size, replicas })
  return true
}

/**
 * Handles the prover's signed statement: forwards it to witnesses and builds a challenge from our replicas.
 */
export function onHold(
  audits: Audits,
  faults: Faults,
  { from, message }: { from: PeerId; message: AuditMessageOf<'hold'> },
  { holders, nowMs }: View
): AuditAction[] {
  const { round, self, network, crypto } = audits
  if (round?.phase !== 'asking' || round.peer !== from || round.token !== message.token) return []
  const hold = readHold(message.signed, network, crypto)
  if (hold.holder !== from || hold.auditor !== self) return []
  onPossessionStatement(faults, hold, message.signed, nowMs)
  const items = hold.keys.flatMap((key) => round.sampled.get(key) ?? [])
  const witnesses = witnessesOf(items, holders, [self, from])
  const actions = witnesses.map((to): AuditAction => {
    return { type: 'send', to, message: { type: 'witness', signed: message.signed } }
  })
  if (items.length === 0) {
    endRound(audits, absentResults(hold, round), nowMs)
    return actions
  }
  round.phase = 'making'
  round.readyMs = nowMs + WITNESS_LEAD_MS
  round.untilMs = nowMs + REPLY_TIMEOUT_MS
  const wanted = items.map(({ key, size }) => ({ key, size }))
  return [...actions, { type: 'make-challenge', token: round.token, holder: from, items: wanted }]
}

function absentResults(hold: Hold, { sampled }: Round): Proven[] {
  return [...sampled.keys()].filter((key) => !hold.keys.includes(key)).map(() => 'absent')
}

/** The members that hold most of the blocks, except for the auditor and the audited. */
function witnessesOf(items: readonly SampledBlock[], holders: Holders, except: readonly PeerId[]): PeerId[] {
  const counts = new Map<PeerId, number>()
  for (const { key, replicas } of items) {
    for (const id of coHolders(holders, { key, replicas, except })) counts.set(id, (counts.get(id) ?? 0) + 1)
  }
  const ranked = [...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1))
  return ranked.slice(0, WITNESSES_MAX).map(([id]) => id)
}

/** Handles the digests computed from our replicas. Only ranges of intact replicas are challenged. */
export function onChallengeMade(
  audits: Audits,
  built: { token: number; nonce: Uint8Array; items: readonly (Range & { digest: Uint8Array | undefined })[] },
  nowMs: number
): AuditAction[] {
  const { round } = audits
  if (round?.phase !== 'making' || round.token !== built.token) return []
  const items = built.items.flatMap(({ digest, ...range }) =>
    digest === undefined ? [] : [{ ...range, digest }]
  )
  if (items.length === 0) {
    audits.round = undefined // none of our replicas is intact; repair handles that
    return []
  }
  round.challenge = { nonce: built.nonce, items }
  round.phase = 'ready'
  return nowMs >= round.readyMs ? send(audits, round, nowMs) : []
}

function send(audits: Audits, round: Round, nowMs: number): AuditAction[] {
  const { challenge: built, peer, token } = round
  if (built === undefined) return []
  round.phase = 'challenged'
  round.untilMs = nowMs + REPLY_TIMEOUT_MS
  return [challenge(audits, { to: peer, token, request: undefined, ...built }, nowMs)]
}

/** Sends a challenge for a caller. If `to` does not reply in time, the result is `silent`. */
export function startChallenge(
  audits: Audits,
  options: Pick<Challenge, 'to' | 'nonce' | 'items'> & { request: number },
  nowMs: number
): AuditAction[] {
  if (audits.challenges.size >= CHALLENGES_MAX) {
    const { request, to, items } = options
    return [{ type: 'challenged', request, to, answers: items.map(() => 'silent') }]
  }
  return [challenge(audits, { ...options, token: audits.tokens.next++ }, nowMs)]
}

function challenge(
  { challenges }: Audits,
  { token, ...request }: Omit<Challenge, 'untilMs'> & { token: number },
  nowMs: number
): AuditAction {
  challenges.set(token, { ...request, untilMs: nowMs + REPLY_TIMEOUT_MS })
  const { to, nonce, items } = request
  const ranges = items.map(({ key, offset, length }) => ({ key, offset, length }))
  return { type: 'send', to, message: { type: 'challenge', token, nonce, items: ranges } }
}

/** Handles a proof. A signed wrong digest is evidence of a fault. */
export function onProof(
  audits: Audits,
  faults: Faults,
  { from, message }: { from: PeerId; message: AuditMessageOf<'proof'> },
  view: View
): AuditAction[] {
  const { challenges, network, crypto, self, round } = audits
  const challenge = challenges.get(message.token)
  if (challenge?.to !== from) return []
  const proof = readProof(message.signed, network, crypto)
  if (proof.holder !== from || proof.auditor !== self || !answersChallenge(proof, challenge)) return []
  challenges.delete(message.token)
  const answers = challenge.items.map(({ digest }, i): Proven => {
    const claimed = proof.items[i]?.digest
    return claimed === undefined ? 'absent' : equalBytes(claimed, digest) ? 'proven' : 'wrong'
  })
  const actions: AuditAction[] = []
  const wrong = answers.indexOf('wrong')
  if (wrong >= 0) {
    const { key } = challenge.items[wrong] as ChallengedRange
    const evidence = message.signed
    actions.push(...convict(faults, view, { accused: from, kind: 'wrong-answer', key, evidence }))
  }
  if (challenge.request !== undefined) {
    recordAnswers(audits, from, answers, view.nowMs)
    actions.push({ type: 'challenged', request: challenge.request, to: from, answers })
  } else if (round?.token === message.token) endRound(audits, answers, view.nowMs)
  return actions
}

function answersChallenge(proof: Proof, { nonce, items }: Challenge): boolean {
  if (!equalBytes(proof.nonce, nonce) || proof.items.length !== items.length) return false
  return proof.items.every(({ key, offset, length }, i) => {
    const challenge = items[i] as ChallengedRange
    return key === challenge.key && offset === challenge.offset && length === challenge.length
  })
}

function timeOutChallenge(audits: Audits, token: number): AuditAction[] {
  const known = audits.challenges.get(token)
  audits.challenges.delete(token)
  if (known?.request === undefined) return []
  const { request, to, items } = known
  return [{ type: 'challenged', request, to, answers: items.map(() => 'silent') }]
}

function endRound(audits: Audits, answers: readonly Proven[] | 'silent', nowMs: number): void {
  const { round } = audits
  audits.round = undefined
  if (round === undefined) return
  audits.challenges.delete(round.token)
  // If our own store timed out, the prover was never asked.
  if (answers !== 'silent' || round.phase === 'asking' || round.phase === 'challenged') {
    recordAnswers(audits, round.peer, answers, nowMs)
  }
}

function recordAnswers(
  { records }: Audits,
  peer: PeerId,
  answers: readonly Proven[] | 'silent',
  atMs: number
): void {
  const record = records.getOrInsert(peer, { proven: 0, absent: 0, wrong: 0, rounds: 0, silent: 0, atMs })
  if (answers === 'silent') record.silent++
  else {
    record.rounds++
    record.atMs = atMs
    for (const answer of answers) record[answer]++
  }
}
