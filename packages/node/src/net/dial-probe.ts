/** Reachability probe: tests whether a peer can be dialled, without using or creating a connection. */
import { CairnError } from '@cairn/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import { peerOf } from '../channels/address.ts'
import { raceAddresses } from './address-race.ts'
import { probeIdentity } from './identity-probe.ts'

const PROBE_MS = 5_000

/**
 * An IP address at which the expected peer answers.
 * @param timeoutFactor timeout multiplier
 * @throws if it answers at none
 */
export function firstReachable(addresses: readonly Multiaddr[], timeoutFactor: number): Promise<Multiaddr> {
  return raceAddresses(addresses, (address) => probe(address, timeoutFactor), { timeoutFactor })
}

async function probe(address: Multiaddr, timeoutFactor: number): Promise<Multiaddr> {
  const peer = await probeIdentity(address, timeoutFactor * PROBE_MS)
  if (peer === peerOf(address)) return address
  throw new CairnError('UNREACHABLE', `${address}: another node answers there`)
}

/** Like `firstReachable`, but an accepted TCP connection is enough, because a busy peer may answer late. */
export function acceptsConnections(addresses: readonly Multiaddr[], timeoutFactor: number): Promise<boolean> {
  const attempt = (address: Multiaddr) =>
    probe(address, timeoutFactor).catch((cause) => {
      if (!CairnError.is(cause, 'TIMEOUT')) throw cause
    })
  return raceAddresses(addresses, attempt, { timeoutFactor }).then(
    () => true,
    () => false
  )
}
