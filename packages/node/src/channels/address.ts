/** Multiaddr parsing, selection of addresses to advertise, and dial errors. */
import { CairnError, errorsOf, isError, type PeerId } from '@cairn/core'
import {
  CODE_IP6ZONE,
  CODE_P2P,
  CODE_P2P_CIRCUIT,
  CODE_TCP,
  type Multiaddr,
  multiaddr
} from '@multiformats/multiaddr'
import ipaddr from 'ipaddr.js'
import { errnoOf } from '../base/files.ts'
import { interfaceAddresses } from '../base/interfaces.ts'
import { isPublicIp } from './public-addresses.ts'

/** Parses a TCP multiaddr. Returns undefined for anything else, because peers may send any text. */
export function readAddress(text: string): Multiaddr | undefined {
  try {
    const address = multiaddr(text)
    const codes = address.getComponents().map(({ code }) => code)
    return codes.includes(CODE_TCP) && !codes.includes(CODE_P2P_CIRCUIT) ? address : undefined
  } catch {
    return undefined // not a multiaddr
  }
}

/** The peer id after `/p2p`. */
export function peerOf(address: Multiaddr): PeerId | undefined {
  return address.getComponents().findLast(({ code }) => code === CODE_P2P)?.value as PeerId | undefined
}

/** The relay in the address of a relayed connection. The host there is the relay's, never the peer's. */
export function relayIn(address: Multiaddr): PeerId | undefined {
  return /([^/]+)\/p2p-circuit(?:\/|$)/.exec(address.toString())?.[1] as PeerId | undefined
}

export function withoutPeer(address: Multiaddr): string {
  return address.decapsulateCode(CODE_P2P).toString()
}

/** Groups addresses by peer. Those of one peer are tried together, and peers one after another. */
export function groupByPeer(texts: readonly string[], expected: PeerId | undefined) {
  const groups = new Map<PeerId | undefined, Multiaddr[]>()
  for (const text of texts) {
    const address = readAddress(text)
    if (address === undefined) continue
    const id = peerOf(address) ?? expected
    if (expected !== undefined && id !== expected) continue
    const full =
      id !== undefined && peerOf(address) === undefined ? address.encapsulate(`/p2p/${id}`) : address
    groups.getOrInsert(id, []).push(full)
  }
  return [...groups].map(([peer, addresses]) => ({ peer, addresses }))
}

/** The host of a multiaddr, if it is a DNS name. */
export function dnsNameOf(address: string): string | undefined {
  return /^\/dns[46]?\/([^/]+)/.exec(address)?.[1]
}

/** Whether the host of an address is an IP address of this machine. */
export function isOfThisMachine(address: Multiaddr): boolean {
  const host = address.getComponents()[0]?.value
  return isLoopback(address) || interfaceAddresses().some((one) => one.address === host)
}

export function isLoopback(address: Multiaddr): boolean {
  if (relayIn(address) !== undefined) return false
  const host = address.getComponents()[0]?.value ?? ''
  return host.startsWith('127.') || host === '::1' || host === 'localhost'
}

/** The hardware address of a tunnel, such as that of a VPN. */
const NO_MAC = '00:00:00:00:00:00'

/**
 * Whether a host is on this machine or in one of its LANs. A public IPv4 subnet is no LAN: it may hold a
 * provider's other customers.
 */
export function isInLan(address: Multiaddr): boolean {
  const host = address.getComponents()[0]?.value ?? ''
  if (isLoopback(address)) return true
  if (relayIn(address) !== undefined || !ipaddr.isValid(host)) return false
  const ip = ipaddr.process(host)
  if (ip.kind() === 'ipv4' && isPublicIp(host)) return false
  return interfaceAddresses().some(({ cidr, mac }) => {
    const subnet = cidr && mac !== NO_MAC ? ipaddr.parseCIDR(cidr) : undefined
    return subnet?.[0].kind() === ip.kind() && ip.match(subnet)
  })
}

/** The bridges of containers and virtual machines, which other machines seldom reach. */
const BRIDGE = /^(?:docker|br-[\da-f]{12}|podman|cni|veth|lx[cd]br|incusbr|virbr|vmnet|vboxnet)/

/**
 * Addresses to advertise. Invites and gossip carry only the first few, so bridges and loopback are last.
 * Link-local addresses need a zone and are omitted.
 */
export function advertisable(addresses: readonly Multiaddr[]): Multiaddr[] {
  const usable = addresses.filter((address) => {
    const parts = address.getComponents()
    return !parts.some(({ code, value }) => code === CODE_IP6ZONE || value?.toLowerCase().startsWith('fe80:'))
  })
  const bridges = interfaceAddresses().flatMap(({ name, address }) => (BRIDGE.test(name) ? [address] : []))
  const rankOf = (address: Multiaddr) =>
    isLoopback(address) ? 2 : Number(bridges.includes(address.getComponents()[0]?.value ?? ''))
  return usable.sort((a, b) => rankOf(a) - rankOf(b))
}

/** Filters a peer's advertised addresses. Loopback is dropped if the peer is on another machine. */
export function usableAddresses(advertised: readonly string[], seen: Multiaddr): string[] {
  const read = advertised.map(readAddress).filter((address) => address !== undefined)
  return read.filter((address) => isLoopback(seen) || !isLoopback(address)).map(withoutPeer)
}

/** The error of a dial that has failed at every address. `causes` are in the order of the addresses. */
export function dialError(addresses: readonly Multiaddr[], causes: readonly unknown[]): CairnError {
  const named = worthNaming(addresses)
  const relevant = named.map((address) => causes[addresses.indexOf(address)])
  const reasons = Map.groupBy(named, (_, i) => explain([relevant[i]]).message)
  const text = Array.from(reasons, ([reason, all]) => `${all.map(withoutPeer).join(', ')}: ${reason}`)
  const cause = new AggregateError(causes)
  return new CairnError('UNREACHABLE', text.join('; '), { cause, hint: explain(relevant).hint })
}

/** Beside other addresses, loopback explains no failure: the peer is probably on another machine. */
export function worthNaming(addresses: readonly Multiaddr[]): readonly Multiaddr[] {
  return addresses.every(isLoopback) ? addresses : addresses.filter((address) => !isLoopback(address))
}

/** Whether a dial has failed because a node with another id answers at the address. */
export function isOtherNode(cause: unknown): boolean {
  return isError(cause) && /UnexpectedPeer|does not match expected remote identity/.test(`${cause}`)
}

function explain(causes: readonly unknown[]): { message: string; hint: string } {
  const names = causes
    .flatMap(errorsOf)
    .flatMap((one) => (isError(one) ? [one.name, errnoOf(one) ?? '', one.message] : []))
  const any = (pattern: RegExp): boolean => names.some((name) => pattern.test(name))
  if (any(/dial self/i)) {
    return { message: 'that is this node itself', hint: 'give the address of another node' }
  }
  if (causes.flatMap(errorsOf).some(isOtherNode)) {
    return {
      message: 'another node answers there',
      hint: 'get a new invite from a node of the network: cairn invite'
    }
  }
  if (any(/ENOTFOUND/) && !any(/ECONNREFUSED/)) {
    return { message: 'the name does not resolve', hint: "check the name, and this machine's DNS settings" }
  }
  if (any(/ECONNREFUSED/)) {
    return {
      message: 'nothing listens there',
      hint: 'check that the node is running, and check its address and port'
    }
  }
  if (any(/ENETUNREACH/)) {
    return {
      message: 'this machine has no route there',
      hint: 'check the network connection, and that both machines have IPv4, or both IPv6'
    }
  }
  return { message: 'no answer', hint: 'check the address, the network connection and any firewall' }
}
