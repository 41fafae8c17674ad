/**
 * The site of a dual-stack home. A member that peers observe by IPv6 does not know its router's IPv4 address,
 * after which its neighbours without IPv6 name the site. So it takes that address from a member in its LAN.
 * It keeps the address while they are off, because a change of zone moves blocks.
 */
import { describe } from './local-member.ts'
import { hostsOf, siteNameOf } from './nat-record.ts'
import { type Membership, onlineMember, type Site } from './state.ts'

const isIpv4 = (host: string): boolean => host.startsWith('/ip4/')

const ipv6NameOf = (host: string | undefined) =>
  host === undefined || isIpv4(host) ? undefined : siteNameOf(host)

/** The arguments are the hosts of the previous run. */
export function createSite(host: string | undefined, ipv4Host: string | undefined): Site {
  return { ipv6Name: ipv6NameOf(host), ipv4Host }
}

export function reviewSite(state: Membership, nowMs: number): void {
  const { site, reach, isPublic } = state
  const name = ipv6NameOf(reach.host)
  // Under another prefix, this member may have moved to another home.
  const current = name === site.ipv6Name ? site.ipv4Host : undefined
  const ipv4Host = name === undefined || isPublic ? undefined : chooseIpv4Host(state, current)
  const hasChanged = ipv4Host !== site.ipv4Host
  site.ipv6Name = name
  site.ipv4Host = ipv4Host
  if (hasChanged) describe(state, {}, nowMs)
}

/** An address at which a neighbour is observed beats one that it has only taken over. Ties go by order. */
function chooseIpv4Host(state: Membership, current: string | undefined): string | undefined {
  const neighbours = [...state.paths].flatMap(([id, { type }]) => {
    const member = type === 'lan' ? onlineMember(state, id) : undefined
    return member === undefined ? [] : [hostsOf(member)]
  })
  const lowest = (hosts: string[]) => hosts.filter(isIpv4).sort()[0]
  const observed = neighbours.filter((hosts) => hosts.length === 1)
  return (
    lowest(observed.flat()) ?? lowest([...neighbours.flat(), ...(current === undefined ? [] : [current])])
  )
}
