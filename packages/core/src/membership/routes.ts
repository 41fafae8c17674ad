/** Routes between members: the order in which the ways to connect are tried, and the relays in use. */
import type { PeerId } from '../base/block.ts'
import { type Addressed, hasPunched, isBehindNat, isSameSite, relaysOf } from './nat-record.ts'
import { type DialRoute, isDirect, type Membership, onlineMember, ownMember } from './state.ts'

const DIRECT: DialRoute = { type: 'direct' }
const REVERSAL: DialRoute = { type: 'reversal' }
/** Members offered as observers: one, and another in case it is too old or too busy. */
const OBSERVERS_MAX = 2

/**
 * The routes to a peer without a connection, the most promising first. Last come the members that have
 * reached it when this one could not.
 * @param addresses those of a `dial` action. It may itself answer a reversal, so it requests none.
 */
export function dialRoutes(state: Membership, peer: PeerId, addresses?: readonly string[]): DialRoute[] {
  const record = addresses === undefined ? state.table.known.get(peer)?.member : { addresses }
  if (record === undefined) return [DIRECT]
  const relays = onlineRelaysOf(state, record)
    .filter((relay) => relay !== state.self && relay !== peer)
    .sort((a, b) => Number(isResponsive(state, b)) - Number(isResponsive(state, a)))
  const relayed = relays.map(through)
  const others = commonPeersOf(state, peer)
    .filter((id) => !relays.includes(id))
    .map(through)
  if (!isBehindNat(record)) return [DIRECT, ...others]
  const reversal = addresses === undefined && onlineMember(state, peer) !== undefined ? [REVERSAL] : []
  if (!state.reach.isHidden && reversal.length > 0) return [REVERSAL, ...relayed, ...others]
  const advertised = isSameSite(ownMember(state), record) ? [DIRECT, ...relayed] : [...relayed, DIRECT]
  return [...advertised, ...reversal, ...others]
}

const through = (relay: PeerId): DialRoute => ({ type: 'relay', relay })

/** Those with a dialable address come first, because a home has little bandwidth to spare. */
function commonPeersOf(state: Membership, peer: PeerId): PeerId[] {
  const known = onlineMember(state, peer) && state.searches.get(peer)?.commonPeers
  return (known ?? [])
    .filter((id) => isResponsive(state, id))
    .sort((a, b) => Number(isDialable(state, b)) - Number(isDialable(state, a)))
}

/** The members that can tell this one its outside address for a punch, its relays first. */
export function observersOf(state: Membership): PeerId[] {
  const isOutside = (id: PeerId) => ['direct', 'inbound'].includes(state.paths.get(id)?.type ?? 'direct')
  return [...new Set([...state.reservations.held.keys(), ...state.connected])]
    .filter((id) => isResponsive(state, id) && isOutside(id) && isDialable(state, id))
    .slice(0, OBSERVERS_MAX)
}

function isDialable(state: Membership, id: PeerId): boolean {
  const member = onlineMember(state, id)
  return member !== undefined && !isBehindNat(member)
}

function isResponsive(state: Membership, id: PeerId): boolean {
  return isDirect(state, id) && !state.suspicions.has(id)
}

export function onlineRelaysOf(state: Membership, record: Addressed): PeerId[] {
  return relaysOf(record).filter((relay) => onlineMember(state, relay) !== undefined)
}

/** The relay of this member's connection to a peer. */
export function relayTo({ paths }: Membership, peer: PeerId): PeerId | undefined {
  const path = paths.get(peer)
  return path?.type === 'relayed' ? path.relay : undefined
}

/** Whether bytes between two members pass a relay. Without a connection to observe, their records decide. */
export function needsRelay(state: Membership, from: PeerId, to: PeerId): boolean {
  if (from === state.self && state.connected.has(to)) return !isDirect(state, to)
  const [a, b] = [onlineMember(state, from), onlineMember(state, to)]
  if (a === undefined || b === undefined || a === b) return false
  return isBehindNat(a) && isBehindNat(b) && !isSameSite(a, b) && !(hasPunched(a) && hasPunched(b))
}
