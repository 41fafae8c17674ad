/** Announcements about the local member: metadata changes, draining, and the signed final departure. */
import { announce, updateMember } from './gossip.ts'
import {
  checkMetadata,
  departed,
  leftStatement,
  type Member,
  type MemberMetadata,
  sameMetadata
} from './member.ts'
import { BEHIND_ROUTER, siteNameOf, siteOf, withNatStatus } from './nat-record.ts'
import type { Rumour } from './rumour.ts'
import { type Membership, ownMember, send } from './state.ts'
import { sampleIds } from './table.ts'

/**
 * The addresses and the zone to advertise. Behind NAT, the default zone is the site. In a public network the
 * witnesses decide the zone.
 */
export function locationOf({
  reach,
  site,
  reservations,
  paths,
  isPublic
}: Membership): Pick<Member, 'addresses' | 'zone'> {
  const { configured, isHidden, host } = reach
  if (!isHidden) return configured
  const isPunched = [...paths.values()].some(({ type }) => type === 'punched')
  const relays = [...reservations.held.keys()]
  const ipv4Host = host !== undefined && siteNameOf(host) === site.ipv6Name ? site.ipv4Host : undefined
  const addresses = withNatStatus(configured.addresses, { host, ipv4Host, relays, isPunched })
  if (isPublic) return { ...configured, addresses }
  return { addresses, zone: host === undefined ? BEHIND_ROUTER : (configured.zone ?? siteOf({ addresses })) }
}

/** Announces changed metadata, and any change of the NAT status. */
export function describe(state: Membership, metadata: Partial<MemberMetadata>, nowMs: number): void {
  const own = ownMember(state)
  const checked = checkMetadata({ ...own, ...state.reach.configured, ...metadata })
  state.reach.configured = { addresses: checked.addresses, zone: checked.zone }
  const next = { ...checked, ...locationOf(state) }
  if (!sameMetadata(own, next)) announce(state, { ...withNextIncarnation(state), ...next }, nowMs)
}

/** Announces that this member is leaving, or has cancelled leaving. */
export function announceState(state: Membership, next: 'leaving' | 'alive', nowMs: number): void {
  if (ownMember(state).state !== next) announce(state, { ...withNextIncarnation(state), state: next }, nowMs)
}

function withNextIncarnation(state: Membership): Member {
  const own = ownMember(state)
  return { ...own, incarnation: own.incarnation + 1 }
}

/** Fanout of a departure, to make up for lost messages. An estimate. */
const LEAVE_FANOUT = 16

export function leaveNow(state: Membership, nowMs: number): void {
  const { id, incarnation } = withNextIncarnation(state)
  const signature = state.crypto.sign(leftStatement(id, incarnation))
  const departure: Rumour = { type: 'left', id, incarnation, signature }
  for (const to of sampleIds(state.table.online, LEAVE_FANOUT, state.random, (peer) => peer !== state.self)) {
    send(state, to, { type: 'news', rumours: [departure] })
  }
  updateMember(state, departed(ownMember(state), incarnation), nowMs, signature)
  state.left = true
}
