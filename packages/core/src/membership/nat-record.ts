/**
 * NAT status in a member record. A member that cannot be dialled adds addresses without a port, which every
 * release gossips and none dials: `HOST/p2p-circuit` with the host that peers observe, if it is known, and
 * `/p2p/RELAY/p2p-circuit` for each of its relays. `/punched/p2p-circuit` says that it has a punched path.
 */
import type { PeerId } from '../base/block.ts'
import { MEMBER_LIMITS } from '../base/limits.ts'

/** The zone of an undialable member whose site is not known. */
export const BEHIND_ROUTER = 'behind a router'
/** Reservations per member, so that it stays reachable when one relay fails. */
export const RELAYS_PER_MEMBER = 2

const CIRCUIT = '/p2p-circuit'
const PUNCHED = '/punched'
const RELAY_ADDRESS = /^\/p2p\/([^/]+)\/p2p-circuit$/
const IP_HOST = /^\/(?:ip4\/[\d.]{7,15}|ip6\/[\da-f:.]{2,45})$/

export interface Addressed {
  readonly addresses: readonly string[]
  readonly zone?: string | undefined
}

export interface NatStatus {
  /** The router's outside address, such as `/ip4/203.0.113.7`. */
  host: string | undefined
  /** Its IPv4 address, if `host` is of IPv6 and a neighbour knows it. It then names the site. */
  ipv4Host: string | undefined
  relays: readonly PeerId[]
  isPunched: boolean
}

const isNatAddress = (address: string): boolean => address.endsWith(CIRCUIT)

export function isIpHost(text: string | undefined): text is string {
  return text !== undefined && IP_HOST.test(text)
}

export function isBehindNat({ addresses, zone }: Addressed): boolean {
  return zone === BEHIND_ROUTER || addresses.some(isNatAddress)
}

/** Whether its router has let a punch through. Two such members probably need no relay. */
export function hasPunched({ addresses }: Addressed): boolean {
  return addresses.includes(PUNCHED + CIRCUIT)
}

export function directAddressesOf({ addresses }: Addressed): string[] {
  return addresses.filter((address) => !isNatAddress(address))
}

export function relaysOf({ addresses }: Addressed): PeerId[] {
  const relays = addresses.flatMap((address) => RELAY_ADDRESS.exec(address)?.[1] ?? [])
  return relays.slice(0, RELAYS_PER_MEMBER) as PeerId[]
}

/** The outside addresses of a member. One in a dual-stack home may have two (`site.ts`). */
export function hostsOf({ addresses }: Addressed): string[] {
  return addresses
    .filter(isNatAddress)
    .map((address) => address.slice(0, -CIRCUIT.length))
    .filter(isIpHost)
}

/** The failure domain of a member behind NAT. */
export function siteOf(member: Addressed): string | undefined {
  const [host] = hostsOf(member)
  return host && siteNameOf(host)
}

/** A site is named after its router: an IPv4 address or an IPv6 /64. */
export function siteNameOf(host: string): string {
  const ip = host.slice('/ip4/'.length)
  return `site ${ip.split('::')[0]?.split(':', 4).join(':')}`.slice(0, MEMBER_LIMITS.zoneChars)
}

export function isSameSite(a: Addressed, b: Addressed): boolean {
  const site = siteOf(a)
  return site !== undefined && site === siteOf(b)
}

/** The addresses of a record. The last direct ones give way, and one position is left for the signature. */
export function withNatStatus(direct: readonly string[], status: NatStatus): string[] {
  const { host = '', ipv4Host, relays, isPunched } = status
  const hosts = ipv4Host === undefined ? [host] : [ipv4Host, host]
  const prefixes = [...hosts, ...relays.map((relay) => `/p2p/${relay}`), ...(isPunched ? [PUNCHED] : [])]
  const added = prefixes.map((prefix) => prefix + CIRCUIT)
  return [...direct.slice(0, MEMBER_LIMITS.addresses - 1 - added.length), ...added]
}
