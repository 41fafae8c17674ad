/**
 * Joining a network: credentials from invites, and the first contact. A node that already knows its network
 * needs no first contact; it starts alone and connects later.
 */
import { CairnError, type CoreEvent, MEMBER_LIMITS, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { dnsNameOf, isLoopback, readAddress, withoutPeer, worthNaming } from '../channels/address.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { type Credentials, type Network, parseContact } from '../home/network.ts'
import type { Transport } from './transport-types.ts'

/** Timeout of the first contact, ms. It is short because a person is waiting. */
const FIRST_CONTACT_MS = 10_000
/** The timeout with LAN discovery, ms: three queries, 5 s apart. */
const DISCOVERY_MS = 16_000
/** The timeout if members must dial this node, ms. They retry a seed at least every 50 s. */
const DIALLED_MS = 90_000
/** After the first admission, the time to wait for the other concurrent dials, ms. */
const COMPARE_MS = 1_000
/** Between rounds of trying all addresses, ms. */
const RETRY_MS = 500

/** Interval for checking whether this machine's addresses have changed, ms. */
const ADDRESS_CHECK_MS = 10_000

/** Errors that a retry would not fix. */
const PERMANENT_CODES = ['WRONG_NETWORK', 'WRONG_SECRET', 'WRONG_VERSION', 'BAD_INVITE', 'FORBIDDEN']
/** Limit on the peers dialled after LAN discovery. */
const DISCOVERED_MAX = 64

/** Peers discovered on the LAN before this node is admitted. */
export interface DiscoveredPeers {
  readonly peers: Map<PeerId, string[]>
  add(peer: PeerId, addresses: string[]): void
}

export function createDiscoveredPeers(): DiscoveredPeers {
  const peers = new Map<PeerId, string[]>()
  return {
    peers,
    add(peer, addresses) {
      if (peers.has(peer) || peers.size < DISCOVERED_MAX) peers.set(peer, addresses)
    }
  }
}

interface JoinTarget {
  credentials: Credentials
  addresses: string[]
}

interface ContactOptions {
  /** The network id is known, so a node that has moved to another network is skipped. */
  hasNetworkId?: boolean
  /** LAN discovery is enabled as a fallback to the given addresses. */
  isDiscovering?: boolean
  /** The members probably cannot be dialled (`mustBeDialled`). */
  awaitsDial?: boolean
}

export const joinNetwork = {
  /** @throws CairnError BAD_INVITE; WRONG_NETWORK if the invites or the data directory disagree */
  credentials(known: Network | undefined, join: string | readonly string[] | undefined): JoinTarget {
    const invites = (typeof join === 'string' ? [join] : (join ?? [])).map(parseContact)
    const named = invites.filter(({ network }) => network !== undefined)
    const other = named.find(({ network }) => network !== named[0]?.network)
    if (other !== undefined) {
      throw conflictingNetworks({
        message: `one invite is for ${named[0]?.network}, another for ${other.network}`
      })
    }
    const { network, secret, key, isPublic, personal } = named[0] ?? {}
    if (known !== undefined && network !== undefined && network !== known.id) {
      throw new CairnError(
        'WRONG_NETWORK',
        `this data directory belongs to network ${known.id}, but the invite is for ${network}`,
        {
          hint: 'give the other network its own data directory with --home'
        }
      )
    }
    const part = {
      ...(network === undefined ? {} : { id: network }),
      ...(secret === undefined ? {} : { secret }),
      ...(isPublic === true ? { isPublic } : {}),
      ...(personal && { personal })
    }
    // A node that was left out of a change of the secret needs the invite although it knows its network.
    const credentials: Credentials = { ...(known ?? part), ...(key === undefined ? {} : { invite: key }) }
    return { credentials, addresses: invites.flatMap(({ addresses }) => addresses) }
  },

  /**
   * Dials the given addresses concurrently, then LAN peers one by one, until a node admits this one.
   * @throws CairnError WRONG_NETWORK if the addresses lead to different networks, or a dial error
   */
  async firstContact(
    transport: Pick<Transport, 'dial' | 'network'>,
    addresses: readonly string[],
    found: DiscoveredPeers,
    { hasNetworkId = false, isDiscovering = false, awaitsDial = false }: ContactOptions = {}
  ): Promise<Network> {
    const hasAddresses = addresses.length > 0
    const diallingMs = hasAddresses && !isDiscovering ? FIRST_CONTACT_MS : DISCOVERY_MS
    const deadlineMs = performance.now() + (awaitsDial ? DIALLED_MS : diallingMs)
    let failure: CairnError | undefined
    while (performance.now() < deadlineMs) {
      failure =
        (hasAddresses
          ? await dialConfigured(transport, addresses, { hasNetworkId, isDiscovering })
          : undefined) ?? failure
      if (transport.network() === undefined) failure = (await dialDiscovered(transport, found)) ?? failure
      const network = transport.network()
      if (network !== undefined) return network
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
    throw awaitsDial ? noMemberDialled(failure) : noMemberAnswered(addresses, failure)
  }
}

type Dialler = Pick<Transport, 'dial' | 'network'>

/**
 * Dials each given node. After the first admission, waits briefly to learn whether the others belong to a
 * different network.
 * @throws CairnError if they do, or if all refuse permanently
 */
async function dialConfigured(
  transport: Dialler,
  addresses: readonly string[],
  { hasNetworkId, isDiscovering }: ContactOptions
): Promise<CairnError | undefined> {
  const failures: CairnError[] = []
  const compared = new AbortController()
  const members = groupByPeer(addresses)
  const dials = members.map(async (peerAddresses) => {
    try {
      await transport.dial(peerAddresses)
      setTimeout(() => compared.abort(), COMPARE_MS).unref()
    } catch (cause) {
      failures.push(asCairnError(cause))
    }
  })
  await Promise.race([
    Promise.all(dials),
    new Promise((resolve) => compared.signal.addEventListener('abort', resolve))
  ])
  const hasJoined = transport.network() !== undefined
  const permanent = failures.filter(({ code }) => PERMANENT_CODES.includes(code))
  const elsewhere = permanent.find(({ code }) => code === 'WRONG_NETWORK')
  if (hasJoined && !hasNetworkId && elsewhere !== undefined) throw conflictingNetworks(elsewhere)
  if (!hasJoined && !isDiscovering && permanent.length === members.length && permanent[0] !== undefined)
    throw permanent[0]
  return permanent[0] ?? failures[0]
}

/** Dials discovered peers, and drops those that refuse permanently. */
async function dialDiscovered(
  transport: Dialler,
  { peers }: DiscoveredPeers
): Promise<CairnError | undefined> {
  let failure: CairnError | undefined
  for (const [peer, peerAddresses] of [...peers]) {
    try {
      await transport.dial(peerAddresses, peer)
    } catch (cause) {
      failure = asCairnError(cause)
      if (PERMANENT_CODES.includes(failure.code)) peers.delete(peer)
    }
    if (transport.network() !== undefined) return undefined
  }
  return failure
}

/** Groups addresses by peer id. A seed has none, and is a group of its own. */
function groupByPeer(addresses: readonly string[]): string[][] {
  return [...Map.groupBy(addresses, (address) => address.split('/p2p/')[1] ?? address).values()]
}

function conflictingNetworks({ message }: { message: string }): CairnError {
  return new CairnError('WRONG_NETWORK', `the invites and addresses lead to different networks: ${message}`, {
    hint: 'choose one network, and join with only its invite'
  })
}

/**
 * Whether this node has a public address, and its contacts have none besides that one. They are then probably
 * behind NAT, and this node replaces their relay.
 */
export function mustBeDialled(contacts: readonly string[], transport: Pick<Transport, 'addresses'>): boolean {
  const beyondLoopback = (texts: readonly string[]) =>
    texts
      .flatMap((text) => readAddress(text) ?? [])
      .filter((one) => !isLoopback(one))
      .map(withoutPeer)
  const [own, theirs] = [beyondLoopback(transport.addresses()), beyondLoopback(contacts)]
  const isOtherServer = (one: string) =>
    !own.includes(one) && (isPublicAddress(one) || dnsNameOf(one) !== undefined)
  return own.some(isPublicAddress) && theirs.length > 0 && !theirs.some(isOtherServer)
}

/** The seeds without this node's own addresses, since all nodes usually get the same list. */
export function otherSeeds(
  seeds: readonly string[] | undefined,
  transport: Pick<Transport, 'addresses'>
): string[] {
  const own = transport.addresses()
  return (seeds ?? []).filter((seed) => !own.some((address) => address.startsWith(`${seed}/p2p/`)))
}

/** The addresses that this node advertises in gossip. A long name leaves no space for the optional `/p2p`. */
export function advertisedAddresses(transport: Pick<Transport, 'addresses'>): string[] {
  return transport
    .addresses()
    .slice(0, MEMBER_LIMITS.addresses)
    .map((one) => (one.length > MEMBER_LIMITS.addressChars ? one.replace(/\/p2p\/.*/, '') : one))
}

/** Announces changes of this node's addresses. Returns a function that stops it. */
export function announceAddressChanges(
  transport: Pick<Transport, 'addresses'>,
  dispatch: (event: CoreEvent) => void
): () => void {
  let advertised = advertisedAddresses(transport).join()
  const timer = setInterval(() => {
    const addresses = advertisedAddresses(transport)
    if (addresses.join() === advertised) return
    advertised = addresses.join()
    dispatch({ type: 'describe', metadata: { addresses } })
  }, ADDRESS_CHECK_MS)
  return () => clearInterval(timer)
}

function noMemberAnswered(addresses: readonly string[], failure: CairnError | undefined): CairnError {
  const because = failure === undefined ? '' : `: ${failure.message}`
  if (addresses.length === 0) {
    return new CairnError('UNREACHABLE', `no open network was found on the local network${because}`, {
      cause: failure,
      hint: 'give the address of a node: cairn join ADDRESS; `cairn invite` prints it there'
    })
  }
  if (failure?.hint !== undefined) return failure
  const where = worthNaming(addresses.flatMap((text) => readAddress(text) ?? [])).join(', ')
  return new CairnError(failure?.code ?? 'UNREACHABLE', `no answer from ${where}${because}`, {
    cause: failure,
    hint: 'is that node running, and does it listen on an address that this machine reaches (--listen)?'
  })
}

function noMemberDialled(failure: CairnError | undefined): CairnError {
  if (failure !== undefined && failure.code !== 'UNREACHABLE') return failure
  const because = failure === undefined ? '' : ` (${failure.message})`
  return new CairnError(
    'UNREACHABLE',
    `no node of the network answered${because}, and none dialled this one`,
    {
      cause: failure,
      hint: 'if they are behind routers, restart them with --seed THIS_MACHINE:PORT, and join again'
    }
  )
}

/** The nodes that a first contact has reached, with the addresses that may be theirs. */
export function reachedContacts(
  contacts: readonly string[],
  transport: Pick<Transport, 'connectedPeers'>
): { id: PeerId; addresses: string[] }[] {
  return transport.connectedPeers().flatMap((id) => {
    const own = contacts.filter((address) => address.endsWith(`/p2p/${id}`))
    const unnamed = contacts.filter((address) => !address.includes('/p2p/'))
    const addresses = own.length > 0 ? own : unnamed.map((address) => `${address}/p2p/${id}`)
    return addresses.length === 0 ? [] : { id, addresses }
  })
}
