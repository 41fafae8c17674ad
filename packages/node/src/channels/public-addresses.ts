/**
 * Address filter for permissionless networks: only public addresses are dialled or advertised. Any peer can
 * advertise a loopback, LAN or cloud-internal address, and dialling it would be request forgery.
 */
import { CODE_IP4, CODE_IP6, CODE_P2P, CODE_TCP, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import ipaddr from 'ipaddr.js'

/** Answers every machine of one cloud with its secrets, though the address looks like any other. */
const METADATA = ['168.63.129.16']

/** Whether an IP address, in any spelling, is one of the internet. */
export function isPublicIp(text: string): boolean {
  if (!ipaddr.isValid(text)) return false
  const ip = ipaddr.process(text) // IPv4 that is written as IPv6 becomes IPv4
  return ip.range() === 'unicast' && isGlobal(ip) && !METADATA.includes(ip.toString())
}

/** Of IPv6, only 2000::/3 was given out yet. */
function isGlobal(ip: ipaddr.IPv4 | ipaddr.IPv6): boolean {
  return ip.kind() === 'ipv4' || ((ip as ipaddr.IPv6).parts[0] as number) >> 13 === 1
}

/**
 * Whether a multiaddr is an IP address of the internet, a TCP port, and at most a peer id. A name is none:
 * who owns it can have it lead anywhere, and elsewhere after each look.
 */
export function isPublicAddress(address: Multiaddr | string): boolean {
  const parts = partsOf(address)
  const [host, port, peer] = parts
  if (host?.code !== CODE_IP4 && host?.code !== CODE_IP6) return false
  if (port?.code !== CODE_TCP || Number(port.value) === 0) return false
  if (parts.length > 3 || (peer !== undefined && peer.code !== CODE_P2P)) return false
  return isPublicIp(host.value ?? '')
}

/** What addresses of one provider have in common, as a rule: the first 16 bits of IPv4, 32 of IPv6. */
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
    return [] // no multiaddr
  }
}

/** Decides which addresses this node dials, and tells others. */
export interface Gate {
  mayDial(address: Multiaddr): boolean
  /** Whether it stands among strangers, who are told nothing of a house, and believed nothing about one. */
  isStrict(): boolean
  /** An address that was found on the local network, where the owner has asked for members. */
  found(address: string): void
}

/** Addresses that were found on the local network: those of 64 members. */
const FOUND_MAX = 512

/**
 * @param isStrict whether this node is in a network for strangers, and was not told that it is a local one
 */
export function gateOf(isStrict: () => boolean): Gate {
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
