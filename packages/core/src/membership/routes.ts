/** Routes between members: the order in which the ways to connect are tried, and the relays in use. */
import type { PeerId } from '../base/block.ts'
import { type Addressed, isBehindNat, isSameSite, relaysOf } from './nat-record.ts'
import { isDirect, type Membership, onlineMember, ownMember } from './state.ts'

/** `reversal`: the peer is asked to dial this member, by the event `unreached`. */
export type DialRoute = { type: 'direct' } | { type: 'reversal' } | { type: 'relay'; relay: PeerId }

const DIRECT: DialRoute = { type: 'direct' }
const REVERSAL: DialRoute = { type: 'reversal' }

/**
 * The routes to a peer, the most promising first. Both ends of a relayed connection then try a direct one.
 * @param addresses those of a `dial` action. It may itself answer a reversal, so it requests none.
 */
export function dialRoutes(state: Membership, peer: PeerId, addresses?: readonly string[]): DialRoute[] {
  const record = addresses === undefined ? state.table.known.get(peer)?.member : { addresses }
  if (record === undefined || !isBehindNat(record)) return [DIRECT]
  const relayed = onlineRelaysOf(state, record)
    .filter((relay) => relay !== state.self && relay !== peer)
    .sort((a, b) => Number(isResponsive(state, b)) - Number(isResponsive(state, a)))
    .map((relay): DialRoute => ({ type: 'relay', relay }))
  const reversal = addresses === undefined && onlineMember(state, peer) !== undefined ? [REVERSAL] : []
  if (!state.reach.isHidden) return reversal.length > 0 ? [REVERSAL, ...relayed] : [...relayed, DIRECT]
  return [
    ...(isSameSite(ownMember(state), record) ? [DIRECT, ...relayed] : [...relayed, DIRECT]),
    ...reversal
  ]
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
  return isBehindNat(a) && isBehindNat(b) && !isSameSite(a, b)
}
