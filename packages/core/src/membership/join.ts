/**
 * Joining and rejoining: dials configured addresses, absent members that are not in the table, and peers on
 * the local network, with exponential backoff. A member that misses others for long starts local discovery,
 * because a new router or DHCP lease may have changed every address.
 */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS, MEMBER_LIMITS } from '../base/limits.ts'
import { isOnline } from './member.ts'
import {
  type Candidate,
  isAwaited,
  isExcluded,
  type Joining,
  type KeptMember,
  type Membership,
  onlineCount
} from './state.ts'

export function createJoining(discoveryDueMs: number): Joining {
  return {
    candidates: new Map(),
    dueMs: Number.POSITIVE_INFINITY,
    pausedUntilMs: Number.NEGATIVE_INFINITY,
    remembered: new Map(),
    rememberedUntilMs: Number.NEGATIVE_INFINITY,
    discovery: 'off',
    discoveryDueMs,
    alone: false
  }
}

/**
 * Maximum dial interval after joining, as a multiple of `joinRetryMaxMs`, for a discovered or remembered
 * peer, whose address may be long outdated. Dialling never stops, because nothing else connects members that
 * started on opposite sides of a partition. An estimate.
 */
const JOINED_FACTOR = 10

/**
 * Maximum interval between dials of an awaited member or a configured address, ms. With the jitter and the
 * dial itself, it is reached within a minute of becoming reachable. If many members are absent, they share
 * one dial per `DIALS_GAP_MS`.
 */
const REDIAL_MS = 40_000

/** Dial attempts for a member known only from an untrusted report, about 15 s. It may not exist. */
const REPORTED_TRIES = 4

/** Queues join addresses for an immediate dial, resetting any backoff. */
export function joinThrough(state: Membership, addresses: readonly string[], nowMs: number): void {
  for (const address of addresses) {
    state.joining.candidates.delete(address)
    addCandidate(state, address, { peer: undefined, addresses: [address] }, nowMs)
  }
}

export function rememberMembers(state: Membership, stored: readonly KeptMember[], nowMs: number): void {
  state.joining.rememberedUntilMs = nowMs + state.config.forgetMs
  remember(state, stored, nowMs)
}

/** Retains the names and addresses of members that are not in the table, and dials them. */
export function remember(state: Membership, absent: readonly KeptMember[], nowMs: number): void {
  const { remembered } = state.joining
  for (const one of absent) {
    if (one.id !== state.self && remembered.size < LIMITS.candidates) remembered.set(one.id, one)
  }
  dialDiscovered(state, absent, nowMs)
}

/**
 * Drops the remembered members that are no longer awaited. The latest few are still dialled, seldom: they may
 * be the other side of a long partition.
 */
export function pruneRemembered(state: Membership, nowMs: number): void {
  const { remembered, rememberedUntilMs, candidates } = state.joining
  if (nowMs < rememberedUntilMs) return
  for (const id of remembered.keys()) if (!isAwaited(state, id)) remembered.delete(id)
  const former = [...candidates].filter(([, { peer }]) => peer !== undefined && !remembered.has(peer))
  for (const [key] of former.slice(0, -LIMITS.formerMembers)) candidates.delete(key)
}

/** Offline members that have not left: dead ones, and remembered ones. */
export function missedMembers({ table, joining }: Membership): KeptMember[] {
  const dead = table.dead.flatMap((id) => {
    const member = table.known.get(id)?.member
    return member?.state === 'dead' ? [{ id, addresses: member.addresses }] : []
  })
  return [...dead, ...[...joining.remembered.values()].filter(({ id }) => !table.known.has(id))]
}

/**
 * Local discovery. Every member that misses another responds, but only the lowest id in each connected group
 * queries. So an isolated member queries, and the query rate does not grow with the network.
 */
export function tickDiscovery(state: Membership, nowMs: number): void {
  const { joining, table, config, self } = state
  if (nowMs < joining.discoveryDueMs) return
  joining.discoveryDueMs = nowMs + config.lookAfterMs
  for (const id of joining.remembered.keys()) if (table.known.has(id)) joining.remembered.delete(id)
  const sinceMs = (id: PeerId) => table.known.get(id)?.sinceMs ?? Number.NEGATIVE_INFINITY
  const missed = missedMembers(state).filter(({ id }) => sinceMs(id) <= nowMs - config.lookAfterMs)
  const mode = missed.length === 0 ? 'off' : table.online.every((id) => self <= id) ? 'ask' : 'answer'
  if (mode === 'ask' || mode !== joining.discovery) state.out.push({ type: 'discover', how: mode })
  joining.discovery = mode
  const alone = missed.length > 0 && onlineCount(state) === 1
  if (alone && !joining.alone) state.out.push({ type: 'alone', missed: missed.map(({ id }) => id) })
  joining.alone = alone
}

export function dialDiscovered(state: Membership, found: readonly KeptMember[], nowMs: number): void {
  for (const { id, addresses } of found) {
    const known = state.table.known.get(id)
    const isUp = known !== undefined && isOnline(known.member.state)
    if (id !== state.self && !isUp && !isExcluded(state, id))
      addCandidate(state, id, { peer: id, addresses }, nowMs)
  }
}

/** Dial delay for the higher id of two members that hear of each other, ms, to avoid two connections. */
const DIAL_STAGGER_MS = 2_000

/** Dials a member known only from an untrusted report. If it exists, it introduces itself. */
export function dialReported(
  state: Membership,
  { id, addresses }: KeptMember,
  reportedBy: PeerId,
  nowMs: number
): void {
  let reported = 0
  for (const candidate of state.joining.candidates.values())
    if (candidate.reportedBy === reportedBy) reported++
  if (reported >= LIMITS.candidatesToldByOne) return
  const staggerMs = state.self < id ? 0 : DIAL_STAGGER_MS
  addCandidate(state, id, { peer: id, addresses, reportedBy }, nowMs + staggerMs)
}

function addCandidate(
  state: Membership,
  key: string,
  to: Pick<Candidate, 'peer' | 'addresses'> & Partial<Candidate>,
  dueMs: number
): void {
  const { candidates } = state.joining
  const before = candidates.get(key)?.addresses
  if (before === undefined && candidates.size >= LIMITS.candidates) return
  if (before !== undefined && to.addresses.every((address) => before.includes(address))) return
  // Try the new addresses first, but keep the old ones: the new ones may be wrong.
  const addresses = [...new Set([...to.addresses, ...(before ?? [])])].slice(0, MEMBER_LIMITS.addresses)
  candidates.set(key, { reportedBy: undefined, ...to, addresses, tries: 0, dueMs })
  state.joining.dueMs = Math.min(state.joining.dueMs, dueMs)
}

/** Postpones all join attempts until `untilMs`. */
export function delayJoining(joining: Joining, untilMs: number): void {
  for (const candidate of joining.candidates.values()) candidate.dueMs = Math.max(candidate.dueMs, untilMs)
  joining.dueMs = firstDueMs(joining)
}

function firstDueMs({ candidates }: Joining): number {
  let due = Number.POSITIVE_INFINITY
  for (const { dueMs } of candidates.values()) due = Math.min(due, dueMs)
  return due
}

export function tickJoining(state: Membership, nowMs: number): void {
  const { joining } = state
  if (nowMs < joining.dueMs) return
  dialDue(state, nowMs)
  joining.dueMs = Math.max(firstDueMs(joining), joining.pausedUntilMs)
}

/**
 * Interval between batches of dials, ms; a quarter of it until joined. A restarted member remembers hundreds,
 * but learns the rest from the first that accepts it. An estimate.
 */
const DIALS_GAP_MS = 1_000

/** Dials due candidates up to the limit. Configured addresses go first and ignore the pause. */
function dialDue(state: Membership, nowMs: number): void {
  const { random, joining } = state
  const joined = onlineCount(state) > 1
  let dials = 0
  const due = [...joining.candidates].filter(([, { dueMs }]) => nowMs >= dueMs)
  due.sort(([, a], [, b]) => a.dueMs - b.dueMs) // longest waiting first
  const configured = due.filter(([, { peer }]) => peer === undefined)
  const others = nowMs < joining.pausedUntilMs ? [] : due.filter(([, { peer }]) => peer !== undefined)
  for (const [key, candidate] of [...configured, ...others]) {
    const isAbandoned = candidate.reportedBy !== undefined && candidate.tries === REPORTED_TRIES
    if (isAbandoned || isDone(state, candidate, joined)) {
      joining.candidates.delete(key)
      continue
    }
    if (dials === LIMITS.dials) {
      joining.pausedUntilMs = nowMs + (joined ? DIALS_GAP_MS : DIALS_GAP_MS / 4)
      return
    }
    candidate.dueMs = nowMs + waitMs(state, candidate, joined) * (0.75 + random() / 2)
    candidate.tries++
    if (joined && candidate.peer === undefined && isKnown(state, candidate.addresses)) continue
    dials++
    state.out.push({ type: 'dial', peer: candidate.peer, addresses: candidate.addresses })
  }
}

function waitMs(state: Membership, { peer, tries }: Candidate, joined: boolean): number {
  const { config, joining } = state
  const factor = joined && peer !== undefined ? JOINED_FACTOR : 1
  const backoffMs = Math.min(config.joinRetryMaxMs * factor, config.joinRetryMs * 2 ** Math.min(tries, 30))
  if (peer === undefined) return Math.min(backoffMs, REDIAL_MS)
  if (!isAwaited(state, peer)) return backoffMs
  return Math.min(backoffMs, Math.max(REDIAL_MS, joining.remembered.size * DIALS_GAP_MS))
}

/** Whether a live member has one of these addresses. The candidate is then skipped but kept for rejoining. */
function isKnown({ table }: Membership, addresses: readonly string[]): boolean {
  return table.online.some((id) => {
    const own = table.known.get(id)?.member.addresses ?? []
    return addresses.some((address) => own.some((one) => isSame(one, address)))
  })
}

/**
 * Whether a candidate needs no dial. `probe.ts` retries a known dead member at its advertised addresses, so
 * only other addresses are tried here.
 */
function isDone({ table }: Membership, candidate: Candidate, joined: boolean): boolean {
  const { peer, addresses, tries } = candidate
  const known = peer === undefined ? undefined : table.known.get(peer)
  if (known === undefined) return false
  const { state, addresses: reported } = known.member
  return isOnline(state) || (joined && (tries > 0 || !hasMoved(reported, addresses)))
}

function hasMoved(reported: readonly string[], addresses: readonly string[]): boolean {
  return addresses.some((address) => !reported.some((one) => isSame(one, address)))
}

/** Compares addresses, ignoring the peer id suffix of an advertised one. */
function isSame(reported: string, address: string): boolean {
  return reported === address || reported.startsWith(`${address}/p2p/`)
}
