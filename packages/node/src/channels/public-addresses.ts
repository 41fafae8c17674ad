/**
 * Address filter for permissionless networks: only public addresses are dialled or advertised. Any peer can
 * advertise a loopback, LAN or cloud-internal address, and dialling it would be request forgery.
 */
import { CODE_IP4, CODE_IP6, CODE_P2P, CODE_TCP, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import ipaddr from 'ipaddr.js'

/** A cloud metadata endpoint that serves secrets although its address looks public. */
const METADATA = ['168.63.129.16']

/** Whether an IP address, in any notation, is publicly routable. */
export function isPublicIp(text: string): boolean {
  if (!ipaddr.isValid(text)) return false
  const ip = ipaddr.process(text) // converts IPv4-mapped IPv6 to IPv4
  return ip.range() === 'unicast' && isGlobal(ip) && !METADATA.includes(ip.toString())
}

/** Only 2000::/3 of IPv6 is allocated for global unicast. */
function isGlobal(ip: ipaddr.IPv4 | ipaddr.IPv6): boolean {
  return ip.kind() === 'ipv4' || ((ip as ipaddr.IPv6).parts[0] as number) >> 13 === 1
}

/**
 * Whether a multiaddr is a public IP address and a TCP port, with an optional peer id. DNS names are
 * rejected, because their owner can point them anywhere at any time.
 */
export function isPublicAddress(address: Multiaddr | string): boolean {
  const parts = partsOf(address)
  const [host, port, peer] = parts
  if (host?.code !== CODE_IP4 && host?.code !== CODE_IP6) return false
  if (port?.code !== CODE_TCP || Number(port.value) === 0) return false
  if (parts.length > 3 || (peer !== undefined && peer.code !== CODE_P2P)) return false
  return isPublicIp(host.value ?? '')
}

/** The prefix that usually identifies a provider: 16 bits of IPv4, 32 bits of IPv6. */
export function providerOf(address: Multiaddr | string): string {
  const host = partsOf(address)[0]?.value ?? ''
  if (!ipaddr.isValid(host)) return host
  return ipaddr
    .process(host)
    .toByteArray()
    .slice(0, host.includes(':') ? 4 : 2)
    .join('.')
}

function partsOf(address: Multiaddr | string) {
  try {
    return multiaddr(address).getComponents()
  } catch {
    return [] // not a multiaddr
  }
}

export interface DialPolicy {
  mayDial(address: Multiaddr): boolean
  /** Whether peers are untrusted, so that private addresses are neither advertised nor accepted. */
  isStrict(): boolean
  /** Allows an address found by LAN discovery, which the operator enabled. */
  found(address: string): void
}

/** Limit on addresses from LAN discovery: enough for 64 nodes. */
const FOUND_MAX = 512

/** @param isStrict whether this node is in a permissionless network that is not marked as local */
export function createDialPolicy(isStrict: () => boolean): DialPolicy {
  const found = new Set<string>()
  return {
    mayDial: (address) => !isStrict() || isPublicAddress(address) || found.has(bare(address)),
    isStrict,
    found(address) {
      if (found.size < FOUND_MAX) found.add(bare(multiaddr(address)))
    }
  }
}

const bare = (address: Multiaddr): string => address.decapsulateCode(CODE_P2P).toString()
