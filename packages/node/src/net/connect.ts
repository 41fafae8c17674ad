/**
 * A direct connection to one peer. Its addresses are raced up to the end of the Noise handshake, which proves
 * who answers. Only the winner goes on to admission.
 */
import { CairnError } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { createSemaphore, type Semaphore } from '../base/semaphore.ts'
import { isInLan, isLoopback, isOtherNode, peerOf, withoutPeer, worthNaming } from '../channels/address.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { raceAddresses } from './address-race.ts'
import { admitOutbound } from './admission.ts'
import type { Role } from './handshake.ts'
import { DIAL_MS, type LinkState, notPublicError } from './peers.ts'

/** Timeout for one address, ms. Connecting takes 30 ms, or seconds under load. */
const ADDRESS_MS = 5_000
/** Races in progress, and those that wait for one of them to end. */
const PARALLEL_DIALS_MAX = 32
const DIALS_QUEUED_MAX = 512

const overloaded = () => new CairnError('UNREACHABLE', 'this node is dialling too many others at once')

export function createDialPermits(): Semaphore {
  return createSemaphore(PARALLEL_DIALS_MAX, { waitingMax: DIALS_QUEUED_MAX, refusal: overloaded })
}

/**
 * @param known the addresses of one peer, the most promising first
 * @throws CairnError UNREACHABLE, FORBIDDEN, or the refusal of the handshake
 */
export async function connectTo(
  state: LinkState,
  known: readonly Multiaddr[],
  role: Role,
  signal = state.closing
): Promise<Connection> {
  const { timeoutFactor, dialPermits } = state
  const addresses = candidatesOf(state, known)
  const release = await dialPermits
    .acquire(1, AbortSignal.timeout(timeoutFactor * DIAL_MS))
    .catch(() => Promise.reject(overloaded()))
  const connection = await raceAddresses(addresses, (address, until) => dialAddress(state, address, until), {
    timeoutFactor,
    limitMs: timeoutFactor * ADDRESS_MS,
    signal,
    discard: (loser) => loser.abort(new Error('another address has answered first'))
  }).finally(release)
  return admitOutbound(state, connection, role)
}

/**
 * Another node at the public address of a member may be its replacement, which cannot dial a node behind NAT.
 * It is therefore dialled like a seed, and the handshake decides.
 */
function dialAddress(state: LinkState, address: Multiaddr, signal: AbortSignal): Promise<Connection> {
  return state.dial(address, signal).catch((cause) => {
    const needsRelay = state.privateAdmission !== undefined && state.isBehindNat?.() === true
    if (needsRelay && isOtherNode(cause) && isPublicAddress(address))
      connectTo(state, [multiaddr(withoutPeer(address))], 'control').catch(() => undefined)
    throw cause
  })
}

/**
 * The addresses at which the peer can be. Many machines have the same port on loopback, on a container bridge
 * and even in their LAN, so a peer's address may lead to this node. @throws CairnError if none is left
 */
function candidatesOf({ gate, self, peers, bound }: LinkState, known: readonly Multiaddr[]): Multiaddr[] {
  const allowed = known.filter((address) => gate.mayDial(address))
  if (allowed.length === 0) throw notPublicError(worthNaming(known))
  const own = bound().map(withoutPeer)
  const others = allowed.filter((address) => peerOf(address) !== self && !own.includes(withoutPeer(address)))
  const id = peerOf(allowed[0] as Multiaddr)
  const isRemote = id !== undefined && peers.get(id)?.isRemote === true
  // The LAN comes first, because a router that loops its outside address back would carry every byte.
  const orderOf = (address: Multiaddr) => (isLoopback(address) ? 2 : Number(!isInLan(address)))
  const candidates = others
    .filter((address) => !(isRemote && isLoopback(address)))
    .sort((a, b) => orderOf(a) - orderOf(b))
  if (candidates.length > 0) return candidates
  if (isRemote) throw new CairnError('UNREACHABLE', `${id} has no address that this machine can dial`)
  const where = worthNaming(allowed).map(withoutPeer).join(', ')
  throw new CairnError('UNREACHABLE', `${where}: that is this node itself`, {
    hint: 'give the address of another node'
  })
}
