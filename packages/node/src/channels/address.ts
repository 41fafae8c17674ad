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
import { errnoOf } from '../base/files.ts'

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

/** The host of a multiaddr, if it is a DNS name. */
export function dnsNameOf(address: string): string | undefined {
  return /^\/dns[46]?\/([^/]+)/.exec(address)?.[1]
}

export function isLoopback(address: Multiaddr): boolean {
  if (relayIn(address) !== undefined) return false
  const host = address.getComponents()[0]?.value ?? ''
  return host.startsWith('127.') || host === '::1' || host === 'localhost'
}

/** Addresses to advertise, with loopback last. Link-local addresses need a zone and are omitted. */
export function advertisable(addresses: readonly Multiaddr[]): Multiaddr[] {
  const usable = addresses.filter((address) => {
    const parts = address.getComponents()
    return !parts.some(({ code, value }) => code === CODE_IP6ZONE || value?.toLowerCase().startsWith('fe80:'))
  })
  return [...usable.filter((one) => !isLoopback(one)), ...usable.filter(isLoopback)]
}

/** Filters a peer's advertised addresses. Loopback is dropped if the peer is on another machine. */
export function usableAddresses(advertised: readonly string[], seen: Multiaddr): string[] {
  const read = advertised.map(readAddress).filter((address) => address !== undefined)
  return read.filter((address) => isLoopback(seen) || !isLoopback(address)).map(withoutPeer)
}

export function dialError(cause: unknown, addresses: readonly Multiaddr[]): CairnError {
  if (CairnError.is(cause)) return cause
  const where = addresses.map(String).join(', ')
  const { message, hint } = explain(cause)
  return new CairnError('UNREACHABLE', `${where}: ${message}`, { cause, hint })
}

function explain(cause: unknown): { message: string; hint: string } {
  const names = errorsOf(cause).flatMap((one) =>
    isError(one) ? [one.name, errnoOf(one) ?? '', one.message] : []
  )
  const any = (pattern: RegExp): boolean => names.some((name) => pattern.test(name))
  if (any(/dial self/i)) {
    return { message: 'that is this node itself', hint: 'give the address of another node' }
  }
  if (any(/UnexpectedPeer|does not match expected remote identity/)) {
    return {
      message: 'another node answers there',
      hint: 'get a new invite from a node of the network: cairn invite'
    }
  }
  if (any(/ENOTFOUND|EAI_AGAIN/) && !any(/ECONNREFUSED/)) {
    return { message: 'the name does not resolve', hint: "check the name, and this machine's DNS settings" }
  }
  if (any(/ECONNREFUSED/)) {
    return {
      message: 'nothing listens there',
      hint: 'check that the node is running, and check its address and port'
    }
  }
  return { message: 'no answer', hint: 'check the address, the network connection and any firewall' }
}
