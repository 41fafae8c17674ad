/**
 * Getting into a network: what a node knows of it before its first contact, and that contact. A node that
 * knows the network in full needs none. It starts alone, and meets the others later.
 */
import { CairnError, type CoreEvent, MEMBER_LIMITS, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { type Network, parseInvite } from '../home/network.ts'
import type { Credentials } from './admission.ts'
import type { Transport } from './transport.ts'

/** The first contact is given up after this, ms. A person waits, and the error says what was tried. */
const FIRST_CONTACT_MS = 10_000
/** The same when looking on the local network, ms: three questions, one each 5 s. */
const FIRST_FOUND_MS = 16_000
/**
 * How long a node that was let in waits for what other given members say, ms. They were dialled with the
 * first.
 */
const COMPARE_MS = 1_000
/** Between rounds of trying all addresses, ms. */
const AGAIN_MS = 500

/** How often to look whether this machine has other addresses, ms. */
const MOVED_MS = 10_000

/** Errors that would come again. */
const FINAL = ['WRONG_NETWORK', 'WRONG_SECRET', 'WRONG_VERSION', 'BAD_INVITE', 'FORBIDDEN']
/** Peers found on the local network that are dialled. */
const FOUND_MAX = 64

/** Peers on the local network, until one of them lets this node in. */
export interface Found {
  readonly peers: Map<PeerId, string[]>
  add(peer: PeerId, addresses: string[]): void
}

export function foundPeers(): Found {
  const peers = new Map<PeerId, string[]>()
  return {
    peers,
    add(peer, addresses) {
      if (peers.has(peer) || peers.size < FOUND_MAX) peers.set(peer, addresses)
    }
  }
}

/** Where a node may join, and what was said of the network. */
interface Known {
  credentials: Credentials
  addresses: string[]
}

interface Expected {
  /** Which network it is is known, so that a member which has moved to another one is passed over. */
  isNamed?: boolean
  /** Members may be found on the local network, too, when none that was given lets this node in. */
  isLooking?: boolean
}

export const joinNetwork = {
  /** @throws CairnError BAD_INVITE; WRONG_NETWORK when the home or another invite is of another network */
  credentials(known: Network | undefined, join: string | readonly string[] | undefined): Known {
    const invites = (typeof join === 'string' ? [join] : (join ?? [])).map(parseInvite)
    const named = invites.filter(({ network }) => network !== undefined)
    const other = named.find(({ network }) => network !== named[0]?.network)
    if (other !== undefined) {
      throw different({ message: `one invite is for ${named[0]?.network}, another for ${other.network}` })
    }
    const { network, secret, isPublic } = named[0] ?? {}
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
      ...(isPublic === true ? { isPublic } : {})
    }
    const credentials: Credentials = known === undefined ? part : { ...known }
    return { credentials, addresses: invites.flatMap(({ addresses }) => addresses) }
  },

  /**
   * Dials members at the addresses that were given, all at once, and then those on the local network, one
   * after the other, until one admits this node.
   * @throws CairnError WRONG_NETWORK when given addresses lead to different networks, and more
   */
  async firstContact(
    transport: Pick<Transport, 'dial' | 'network'>,
    addresses: readonly string[],
    found: Found,
    { isNamed = false, isLooking = false }: Expected = {}
  ): Promise<Network> {
    const asked = addresses.length > 0
    const deadlineMs = performance.now() + (asked && !isLooking ? FIRST_CONTACT_MS : FIRST_FOUND_MS)
    let failure: CairnError | undefined
    while (performance.now() < deadlineMs) {
      failure = (asked ? await dialGiven(transport, addresses, { isNamed, isLooking }) : undefined) ?? failure
      if (transport.network() === undefined) failure = (await dialFound(transport, found)) ?? failure
      const network = transport.network()
      if (network !== undefined) return network
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS))
    }
    throw nobody(addresses, failure)
  }
}

type Dialler = Pick<Transport, 'dial' | 'network'>

/**
 * Dials each given member. One that is let in by the first waits a little for the others, to hear if they are
 * of another network.
 * @throws CairnError when they are, or when all refuse for good
 */
async function dialGiven(
  transport: Dialler,
  addresses: readonly string[],
  { isNamed, isLooking }: Expected
): Promise<CairnError | undefined> {
  const failures: CairnError[] = []
  const over = new AbortController()
  const members = membersAt(addresses)
  const dials = members.map(async (where) => {
    try {
      await transport.dial(where)
      setTimeout(() => over.abort(), COMPARE_MS).unref()
    } catch (cause) {
      failures.push(asCairnError(cause))
    }
  })
  await Promise.race([
    Promise.all(dials),
    new Promise((resolve) => over.signal.addEventListener('abort', resolve))
  ])
  const isIn = transport.network() !== undefined
  const lasting = failures.filter(({ code }) => FINAL.includes(code))
  const elsewhere = lasting.find(({ code }) => code === 'WRONG_NETWORK')
  if (isIn && !isNamed && elsewhere !== undefined) throw different(elsewhere)
  if (!isIn && !isLooking && lasting.length === members.length && lasting[0] !== undefined) throw lasting[0]
  return failures[0]
}

/** Whoever will never let this node in is not asked again. */
async function dialFound(transport: Dialler, { peers }: Found): Promise<CairnError | undefined> {
  let failure: CairnError | undefined
  for (const [peer, where] of [...peers]) {
    try {
      await transport.dial(where, peer)
    } catch (cause) {
      failure = asCairnError(cause)
      if (FINAL.includes(failure.code)) peers.delete(peer)
    }
    if (transport.network() !== undefined) return undefined
  }
  return failure
}

/** Addresses by the member that they name. */
function membersAt(addresses: readonly string[]): string[][] {
  const members = new Map<string, string[]>()
  for (const address of addresses) {
    const peer = address.slice(address.lastIndexOf('/') + 1)
    members.set(peer, [...(members.get(peer) ?? []), address])
  }
  return [...members.values()]
}

function different({ message }: { message: string }): CairnError {
  return new CairnError('WRONG_NETWORK', `the invites and addresses lead to different networks: ${message}`, {
    hint: 'choose one network, and join with only its invite'
  })
}

/** The addresses that a member tells others. */
export function advertisedAddresses(transport: Pick<Transport, 'addresses'>): string[] {
  return transport.addresses().slice(0, MEMBER_LIMITS.addresses)
}

/** Tells the others when this node's addresses change. Returns a function that ends that. */
export function announceAddressChanges(
  transport: Pick<Transport, 'addresses'>,
  dispatch: (event: CoreEvent) => void
): () => void {
  let told = advertisedAddresses(transport).join()
  const timer = setInterval(() => {
    const addresses = advertisedAddresses(transport)
    if (addresses.join() === told) return
    told = addresses.join()
    dispatch({ type: 'describe', facts: { addresses } })
  }, MOVED_MS)
  return () => clearInterval(timer)
}

function nobody(addresses: readonly string[], failure: CairnError | undefined): CairnError {
  const because = failure === undefined ? '' : `: ${failure.message}`
  if (addresses.length === 0) {
    return new CairnError('UNREACHABLE', `no open network was found on the local network${because}`, {
      cause: failure,
      hint: 'give the address of a node: cairn join ADDRESS; `cairn invite` prints it there'
    })
  }
  if (failure?.hint !== undefined) return failure
  return new CairnError(failure?.code ?? 'UNREACHABLE', `no answer from ${addresses.join(', ')}${because}`, {
    cause: failure,
    hint: 'is that node running, and does it listen on an address that this machine reaches (--listen)?'
  })
}
