/**
 * The addresses that this node listens on and advertises. A DNS name is advertised as a name, and peers
 * resolve it at every dial, so it survives a change of IP address. Peers in a permissionless network dial no
 * names (`channels/public-addresses.ts`), so there the node resolves its own names and advertises the result.
 */
import { CairnError } from '@cairn/core'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { interfaceAddresses } from '../base/interfaces.ts'
import {
  advertisable,
  dnsNameOf,
  isLoopback,
  isOfThisMachine,
  readAddress,
  withoutPeer
} from '../channels/address.ts'
import { checkListen } from '../channels/libp2p.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { resolveNames } from '../channels/resolve.ts'

/** The handshake carries 100 characters per address, of which the protocols and the port take 16. */
const NAME_CHARS_MAX = 84
/** Interval between lookups of this node's own names in a permissionless network, ms: a common short TTL. */
const RESOLVE_MS = 60_000

/** An IP multiaddr to listen on, and the host part of the name that it came from, such as `/dns/nas`. */
export interface Binding {
  address: string
  name?: string
}

/**
 * Resolves the names among the listen addresses. On a machine without IPv6, its wildcard is left out if there
 * is another address. @throws CairnError BAD_CONFIG
 */
export async function bindingsOf(listen: readonly string[]): Promise<Binding[]> {
  checkListen(listen)
  const hasIpv6 = interfaceAddresses().some(({ family }) => family === 'IPv6')
  const usable = listen.filter((address) => hasIpv6 || hostIn(address) !== '::')
  return (await Promise.all((usable.length > 0 ? usable : listen).map(bindingsOfOne))).flat()
}

async function bindingsOfOne(address: string): Promise<Binding[]> {
  const name = dnsNameOf(address)
  if (name === undefined) return [{ address }]
  checkAdvertise([address])
  const found = [...new Set(await resolveNames([address]))]
  const local = found.filter((one) => isOfThisMachine(multiaddr(one)))
  if (local.length === 0) {
    const why =
      found.length === 0
        ? 'the name does not resolve'
        : `it resolves to ${found.map(hostIn).join(', ')}, which this machine does not have`
    throw new CairnError('BAD_CONFIG', `can't listen on ${name}: ${why}`, {
      hint: `check the name, or listen on all interfaces: --listen 0.0.0.0:4001 --advertise ${name}`
    })
  }
  // Each address would get a different free port.
  const bound = portIn(address) === 0 ? local.slice(0, 1) : local
  return bound.map((one) => ({ address: one, name: hostPartOf(address) }))
}

/** @throws CairnError BAD_CONFIG unless peers could dial each address */
export function checkAdvertise(addresses: readonly string[]): void {
  for (const text of addresses) {
    const why = problemOf(text)
    if (why === undefined) continue
    throw new CairnError('BAD_CONFIG', `can't advertise ${text}: ${why}`, {
      hint: 'give the address that other nodes dial, such as /dns/nas.example.org/tcp/4001'
    })
  }
}

function problemOf(text: string): string | undefined {
  if (readAddress(text) === undefined || !/^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/\d+$/.test(text)) {
    return 'it is not a host and a TCP port'
  }
  if (['0.0.0.0', '::'].includes(hostIn(text))) return 'no other node can connect to that address'

  return hostIn(text).length > NAME_CHARS_MAX
    ? `the name has more than ${NAME_CHARS_MAX} characters`
    : undefined
}

/** A warning if the advertised address suggests that other machines can connect, but they cannot. */
export function loopbackWarnings(bindings: readonly Binding[], advertise: readonly string[]): string[] {
  if (!bindings.every(({ address }) => isLoopback(multiaddr(address)))) return []
  const named = bindings.flatMap(({ name }) => name ?? [])
  const misleading = (advertise.length > 0 ? advertise : named).find((one) => !isLoopback(multiaddr(one)))
  if (misleading === undefined) return []
  return [
    `this node advertises ${hostIn(misleading)} but listens on loopback only, so other machines cannot ` +
      `connect; use --listen 0.0.0.0:4001 --advertise ${hostIn(misleading)}`
  ]
}

export interface OwnAddresses {
  /** The addresses to advertise, without `/p2p`. Those that others can use are first. */
  all(): Multiaddr[]
  /** Whether this node needs a public address and has none configured. */
  lacksAddress(): boolean
  /** Sets the external addresses at which peers have reached this node. */
  setExternal(addresses: readonly string[]): void
  /** In a permissionless network, resolves this node's names now and periodically. */
  resolve(): Promise<void>
  close(): void
}

export interface OwnAddressesOptions {
  bindings: readonly Binding[]
  /** If not empty, replaces the bound addresses outside the LAN. Port 0 stands for the listening port. */
  advertise: readonly string[]
  bound(): Multiaddr[]
  isPublicNetwork(): boolean
  /** Whether only public addresses may be advertised. */
  isStrict(): boolean
}

export function createOwnAddresses(options: OwnAddressesOptions): OwnAddresses {
  const { bindings, advertise, isPublicNetwork, isStrict } = options
  let resolved: string[] = []
  let external: Multiaddr[] = []
  let timer: NodeJS.Timeout | undefined
  const bound = () => options.bound().map(withoutPeer)
  const withPorts = () => {
    const port = portIn(bound()[0] ?? '')
    return advertise.map((one) => (portIn(one) === 0 ? `${hostPartOf(one)}/tcp/${port}` : one))
  }
  const byName = (address: string): string => {
    const name = bindings.find((one) => hostIn(one.address) === hostIn(address))?.name
    return name === undefined ? address : `${name}/tcp/${portIn(address)}`
  }
  // Many routers do not loop their outside address back, so neighbours need the address in the LAN.
  const forNeighbours = (): string[] => {
    if (advertise.some((one) => isOfThisMachine(multiaddr(one)))) return []
    return bound().filter((one) => !isLoopback(multiaddr(one)) && !isPublicAddress(one))
  }
  const chosen = (): string[] => {
    if (advertise.length > 0) return isPublicNetwork() ? resolved : [...withPorts(), ...forNeighbours()]
    return isPublicNetwork() ? bound() : bound().map(byName)
  }
  const configured = (): Multiaddr[] => {
    const all = advertisable([...new Set(chosen())].map((one) => multiaddr(one)))
    return isStrict() ? all.filter(isPublicAddress) : all
  }
  const lacksAddress = () => isStrict() && configured().length === 0
  const resolveOwnNames = async (): Promise<void> => {
    // Sorted, because a rotating answer is no change. While DNS is down, the last answer stands.
    const found = (await resolveNames(withPorts())).sort()
    if (found.length > 0) resolved = found
  }
  return {
    all: () => [...configured(), ...external],
    lacksAddress,
    setExternal(addresses) {
      const read = addresses.map(readAddress).filter((one) => one !== undefined)
      external = lacksAddress() ? read.filter(isPublicAddress) : []
    },
    async resolve() {
      if (advertise.length === 0 || !isPublicNetwork()) return
      timer ??= setInterval(resolveOwnNames, RESOLVE_MS).unref()
      await resolveOwnNames()
    },
    close: () => clearInterval(timer)
  }
}

const hostIn = (address: string): string => address.split('/')[2] ?? ''
const hostPartOf = (address: string): string => address.split('/', 3).join('/')
export const portIn = (address: string): number => Number(/\/tcp\/(\d+)/.exec(address)?.[1] ?? 0)
