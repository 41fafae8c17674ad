/**
 * The race among the addresses of one peer, which dials and probes share. A peer is reached if any of its
 * addresses answers. A DNS name stands for all its IP addresses.
 */
import { errorsOf } from '@cairn/core'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { dialError, dnsNameOf } from '../channels/address.ts'
import { resolveNames } from '../channels/resolve.ts'
import { type Attempt, type RaceOptions, race } from './race.ts'

/** Head start of an address over the next, ms: the recommendation of RFC 8305. */
const ADDRESS_STAGGER_MS = 250

export interface AddressRaceOptions<Result> extends Omit<RaceOptions<Result>, 'staggerMs'> {
  /** Multiplier of the head start. */
  timeoutFactor: number
}

/**
 * @param attempt gets only IP addresses
 * @throws CairnError UNREACHABLE, which names the addresses and why each has failed
 */
export async function raceAddresses<Result>(
  addresses: readonly Multiaddr[],
  attempt: Attempt<Multiaddr, Result>,
  { timeoutFactor, ...shared }: AddressRaceOptions<Result>
): Promise<Result> {
  const options = { ...shared, staggerMs: timeoutFactor * ADDRESS_STAGGER_MS }
  const attemptAny: Attempt<Multiaddr, Result> = async (address, signal) => {
    if (dnsNameOf(`${address}`) === undefined) return attempt(address, signal)
    const found = (await resolveNames([`${address}`])).map((one) => multiaddr(one))
    if (found.length === 0) throw Object.assign(new Error('no address'), { code: 'ENOTFOUND' })
    return race(found, attempt, { ...options, signal })
  }
  return race(addresses, attemptAny, options).catch((cause) => {
    throw dialError(addresses, errorsOf(cause))
  })
}
