/**
 * SWIM state transitions: applies gossip about metadata, suspicions, deaths and departures, and refutes
 * gossip about this member (SWIM §4.2). An accusation against an unknown incarnation is ignored until that
 * incarnation's metadata arrives by rumour or table sync.
 * In a public network any member may lie. An unknown member must introduce itself unless its witnesses vouch
 * for it (`../seats`), and an accusation only triggers a probe of our own: from neighbours at once, from
 * other members only when a death is reported, because most accusations are refuted.
 */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS, MEMBER_LIMITS } from '../base/limits.ts'
import { mustRefute, probeAccused } from './accusation-limits.ts'
import { dialReported } from './join.ts'
import {
  departed,
  isOnline,
  leftStatement,
  type Member,
  type OnlineMember,
  type Standing,
  sameMetadata,
  supersedes
} from './member.ts'
import { isBehindNat } from './nat-record.ts'
import { isNeighbour, isSmall } from './neighbours.ts'
import { refutationSlackMs } from './round-trips.ts'
import { dropRumoursOf, enqueueRumour, type Rumour, retransmitLimit, takeRumours } from './rumour.ts'
import { isAuthentic, signMetadata } from './signed-metadata.ts'
import {
  addToProbeRing,
  isExcluded,
  type Membership,
  onlineCount,
  ownMember,
  probeSoon,
  send
} from './state.ts'
import { confirm, suspect } from './suspicion.ts'
import { excludeFromSync, type Known, put, remove } from './table.ts'

export function lowerLocalHealth(state: Membership): void {
  state.health = Math.min(state.config.healthFactorMax - 1, state.health + 1)
}

/** The rumours to piggyback on a message to `to`: the least-sent ones, and any about `to` itself. */
export function piggyback(state: Membership, to: PeerId, introduce = false): Rumour[] {
  const { rumours, config } = state
  const transmissionsMax = retransmitLimit(onlineCount(state), config.rumourFactor)
  const outgoing = takeRumours(rumours, GOSSIP_LIMITS.rumourBytes, transmissionsMax)
  const own = ownMember(state)
  if (introduce) outgoing.unshift({ type: 'metadata', member: own as OnlineMember })
  const refutation = rumourFor(state, to)
  if (refutation !== undefined) outgoing.push(refutation)
  return outgoing
}

/** The rumour that a member must refute or learn about itself. Every message to it carries this. */
export function rumourFor(state: Membership, id: PeerId): Rumour | undefined {
  const known = state.table.known.get(id)
  if (known === undefined) return undefined
  const { incarnation } = known.member
  if (known.member.state === 'dead') return { type: 'dead', id, incarnation }
  if (known.signature !== undefined) return { type: 'left', id, incarnation, signature: known.signature }
  const accuser = state.suspicions.get(id)?.accusers[0]
  return accuser === undefined ? undefined : { type: 'suspect', id, incarnation, accuser }
}

export function applyRumour(state: Membership, rumour: Rumour, from: PeerId, nowMs: number): void {
  switch (rumour.type) {
    case 'metadata':
      if (applyMetadata(state, rumour.member, from, nowMs)) enqueueRumour(state.rumours, rumour)
      else if (from === rumour.member.id) sendNewerRecord(state, rumour.member)
      return
    case 'suspect':
      if (!state.isPublic) accuse(state, rumour, nowMs)
      else if (rumour.id === state.self || isNeighbour(state, rumour.id)) {
        onUntrustedAccusation(state, rumour, from, nowMs)
      }
      return
    case 'dead':
      if (state.isPublic) onUntrustedAccusation(state, rumour, from, nowMs)
      else if (isCutOffEasily(state, from)) accuse(state, { ...rumour, accuser: from }, nowMs)
      else declareDead(state, rumour, nowMs)
      return
    case 'left':
      if (depart(state, rumour, nowMs)) enqueueRumour(state.rumours, rumour)
  }
}

/**
 * A member behind NAT finds all others dead while its router restarts. If they believed it afterwards, they
 * would drop their relays, and with them each other.
 */
function isCutOffEasily({ table }: Membership, id: PeerId): boolean {
  const member = table.known.get(id)?.member
  return member !== undefined && isBehindNat(member)
}

/** Applies a member's metadata, received from `from`. Returns false if nothing is new. */
export function applyMetadata(state: Membership, member: OnlineMember, from: PeerId, nowMs: number): boolean {
  if (member.id === state.self) {
    refute(state, member, nowMs)
    return false
  }
  const known = state.table.known.get(member.id)
  const isUnknown =
    state.isPublic && known === undefined && from !== member.id && !state.isAttested(member.id)
  // Its neighbours verify that it exists. A member that has just joined cannot yet compute its neighbours and
  // will soon sync tables; otherwise it would dial every member it hears of.
  const size = Math.max(onlineCount(state), state.exchange.size)
  const hasJustJoined = state.exchange.size === 0 && isSmall(state)
  if (isUnknown && (hasJustJoined || !isNeighbour(state, member.id, size))) return false
  if (!supersedes(member, known?.member) || !isAuthentic(state, member, from, nowMs)) return false
  if (isUnknown) {
    dialReported(state, member, from, nowMs)
    return false
  }
  if (!ensureCapacity(state, member.id)) return false
  clearSuspicion(state, member.id)
  updateMember(state, member, nowMs)
  const isNew = known === undefined || !isOnline(known.member.state)
  if (isNew && isNeighbour(state, member.id)) addToProbeRing(state, member.id)
  return true
}

/**
 * A restarted member may have lost its incarnation and use an outdated one. Sending it our record makes it
 * take a higher one. In a public network it ignores the report of its death at another incarnation, because
 * anyone could invent that, so it needs the record that it has signed then too.
 */
function sendNewerRecord(state: Membership, rumour: OnlineMember): void {
  const known = state.table.known.get(rumour.id)?.member
  if (known === undefined || known.state === 'left' || known.state === 'suspect') return
  if (known.state === 'dead' && !state.isPublic) return
  if (known.incarnation === rumour.incarnation && sameMetadata(known, rumour)) return
  if (known.incarnation < rumour.incarnation) return
  // Its signature covers the state in which it was last online.
  const states = known.state === 'dead' ? ['alive', 'leaving'] : [known.state]
  const records = states.map((signed) => ({ ...known, state: signed }) as OnlineMember)
  send(state, rumour.id, { type: 'news', rumours: records.map((member) => ({ type: 'metadata', member })) })
}

/** Applies an untrusted accusation. It confirms our own suspicion, or else only triggers a probe. */
export function onUntrustedAccusation(
  state: Membership,
  { id, incarnation }: { id: PeerId; incarnation: number },
  from: PeerId,
  nowMs: number
): void {
  if (id === state.self || state.suspicions.has(id)) accuse(state, { id, incarnation, accuser: from }, nowMs)
  else if (state.table.known.get(id)?.member.incarnation === incarnation) probeAccused(state, id, nowMs)
}

export function accuse(state: Membership, rumour: Omit<Accusation, 'type'>, nowMs: number): void {
  const { id, incarnation, accuser } = rumour
  if (id === state.self) {
    refute(state, { incarnation, state: 'suspect' }, nowMs)
    return
  }
  const member = state.table.known.get(id)?.member
  if (member === undefined || member.incarnation !== incarnation || !isOnline(member.state)) return
  const online = onlineCount(state)
  let suspicion = state.suspicions.get(id)
  if (suspicion === undefined) {
    const startMs = nowMs + refutationSlackMs(state.probing.roundTrips, id)
    suspicion = suspect(incarnation, accuser, online, { nowMs: startMs, config: state.config })
    state.suspicions.set(id, suspicion)
    if (member.state === 'alive') updateMember(state, { ...member, state: 'suspect' }, nowMs)
    // Only a few members probe it now. They confirm or clear the accusation within a second.
    if (state.random() < CONFIRMING_PROBERS / online) probeSoon(state, id)
  } else if (!confirm(suspicion, accuser, online, state.config)) return
  state.suspicionsDueMs = Math.min(state.suspicionsDueMs, suspicion.dueMs)
  enqueueRumour(state.rumours, { type: 'suspect', id, incarnation, accuser })
}

type Accusation = Extract<Rumour, { type: 'suspect' }>

/** The expected number of members that probe an accused member: enough to confirm. An estimate. */
const CONFIRMING_PROBERS = 4

export function declareDead(
  state: Membership,
  rumour: { id: PeerId; incarnation: number },
  nowMs: number
): void {
  const { id, incarnation } = rumour
  if (id === state.self) {
    refute(state, { incarnation, state: 'dead' }, nowMs)
    return
  }
  const member = state.table.known.get(id)?.member
  if (member === undefined || member.incarnation !== incarnation || !isOnline(member.state)) return
  setDead(state, id, nowMs)
  enqueueRumour(state.rumours, { type: 'dead', id, incarnation })
}

/** Records the death of a known member without a rumour. A table sync passes it on only as a suspicion. */
export function setDead(state: Membership, id: PeerId, nowMs: number): void {
  const { member } = state.table.known.get(id) as Known
  clearSuspicion(state, id)
  updateMember(state, { ...member, state: 'dead' }, nowMs)
}

/** Applies a departure if the departing member signed it. Returns false if it is invalid or not new. */
export function depart(
  state: Membership,
  rumour: Omit<Departure, 'type'>,
  nowMs: number,
  unknown?: Member
): boolean {
  const { id, incarnation, signature } = rumour
  if (id === state.self) {
    refute(state, { incarnation, state: 'left' }, nowMs)
    return false
  }
  const member = state.table.known.get(id)?.member ?? unknown
  if (member === undefined || (member !== unknown && !supersedes({ incarnation, state: 'left' }, member))) {
    return false
  }
  if (!state.crypto.verify(id, leftStatement(id, incarnation), signature)) return false
  clearSuspicion(state, id)
  updateMember(state, departed(member, incarnation), nowMs, signature)
  return true
}

type Departure = Extract<Rumour, { type: 'left' }>

/** Refutes a rumour about this member with a higher incarnation, unless it is outdated or correct. */
export function refute(state: Membership, rumour: Standing | OnlineMember, nowMs: number): void {
  const own = ownMember(state)
  if (state.left || rumour.incarnation < own.incarnation) return
  const isOwnRecord = rumour.state === 'alive' || rumour.state === 'leaving'
  const isSame = rumour.state === own.state && rumour.incarnation === own.incarnation
  if (isOwnRecord && isSame && sameMetadata(own, rumour as OnlineMember)) return
  if (state.isPublic && !mustRefute(state, rumour, nowMs)) return
  // Stopping at half of the range leaves incarnations for this member's own announcements.
  if (rumour.incarnation >= MEMBER_LIMITS.incarnation / 2) {
    state.out.push({
      type: 'log',
      text: 'cannot refute gossip about this node: its incarnation is at the limit'
    })
    return
  }
  // our acks arrive late, so we may be the slow member (Lifeguard §4.1)
  if (!isOwnRecord && !state.isPublic) lowerLocalHealth(state)
  announce(state, { ...own, incarnation: rumour.incarnation + 1 }, nowMs)
}

/** Signs and gossips new metadata of this member. */
export function announce(state: Membership, own: Member, nowMs: number): void {
  const member = signMetadata(own, state.crypto)
  updateMember(state, member, nowMs)
  enqueueRumour(state.rumours, { type: 'metadata', member })
}

/** Updates the table and emits a `member` action. */
export function updateMember(state: Membership, member: Member, nowMs: number, signature?: Uint8Array): void {
  const known = state.table.known.get(member.id)
  const before = known?.member
  put(state.table, member, before?.state === member.state ? (known?.sinceMs ?? nowMs) : nowMs, signature)
  // An untrusted table proves no death, so public networks exclude such entries from sync.
  const departedEntry =
    state.isPublic && !isOnline(member.state) ? state.table.known.get(member.id) : undefined
  if (departedEntry !== undefined) excludeFromSync(state.table, departedEntry)
  state.out.push({ type: 'member', member, was: before?.state })
  const hasSameAddresses = before !== undefined && before.addresses.join() === member.addresses.join()
  // A member that left must not stay in the list, or a restart would report it as offline.
  const hasLeft = member.state === 'left' && before !== undefined && before.state !== 'left'
  if (hasSameAddresses && !hasLeft && member.id !== state.self) return
  if (before === undefined || hasLeft) state.hasUnsavedMember = true
  // Persist the first peer at once, so that a node that stops just after joining can rejoin.
  const isFirst = member.id !== state.self && state.keptMs === Number.NEGATIVE_INFINITY
  // Persist early whenever the peer count doubles: the first peers may be gone or behind NAT.
  const hasDoubled = onlineCount(state) - 1 >= 2 * state.keptOf
  const sinceMs = hasDoubled || hasLeft ? Number.NEGATIVE_INFINITY : state.keptMs
  const dueMs = Math.max(nowMs + PERSIST_AFTER_MS, sinceMs + state.config.keepIntervalMs)
  state.persistDueMs = Math.min(state.persistDueMs, isFirst ? nowMs : dueMs)
}

/** Delay between a change and persisting the member list, ms, to batch bursts. An estimate. */
const PERSIST_AFTER_MS = 1_000

function clearSuspicion(state: Membership, id: PeerId): void {
  const suspicion = state.suspicions.get(id)
  dropRumoursOf(state.rumours, id, suspicion?.accusers ?? [])
  state.suspicions.delete(id)
  state.isolation.silentSinceMs.delete(id)
}

/**
 * Ensures space for one more member, if necessary by evicting the one that has been dead longest. There is
 * none for an excluded node.
 */
export function ensureCapacity(state: Membership, id: PeerId): boolean {
  if (isExcluded(state, id)) return false
  const { known, dead } = state.table
  if (known.has(id) || known.size < MEMBER_LIMITS.members) return true
  let oldest: PeerId | undefined
  let sinceMs = Number.POSITIVE_INFINITY
  for (const id of dead) {
    const entry = known.get(id)
    if (entry !== undefined && entry.sinceMs < sinceMs) {
      oldest = id
      sinceMs = entry.sinceMs
    }
  }
  if (oldest === undefined) return false
  forget(state, oldest)
  return true
}

export function forget(state: Membership, id: PeerId): void {
  clearSuspicion(state, id)
  remove(state.table, id)
  state.probing.roundTrips.byPeer.delete(id)
  state.probing.retried.delete(id)
  state.out.push({ type: 'forget', id })
}
