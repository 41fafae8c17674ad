/** The life of port mappings on a router, whatever its protocol: one timer renews them all, until closed. */

export const LEASE_S = 3_600
/** A mapping survives two failed renewals. */
const RENEWALS_PER_LEASE = 4

/** One mapped TCP port. */
export interface PortLease {
  readonly externalPort: number
  /** The lifetime that the router has granted. */
  readonly lifetimeS: number
  renew(): Promise<unknown>
  release(): Promise<unknown>
}

export interface PortMappings {
  /** The router's external ports that are forwarded to this node. */
  readonly ports: readonly number[]
  close(): Promise<void>
}

/** Holds the leases that are granted. Returns undefined if none is, as on the many routers that refuse. */
export async function holdLeases(requests: readonly Promise<PortLease>[]): Promise<PortMappings | undefined> {
  const results = await Promise.allSettled(requests)
  const leases = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  if (leases.length === 0) return undefined
  const shortestS = Math.min(LEASE_S, ...leases.map(({ lifetimeS }) => lifetimeS))
  let renewing: Promise<unknown> = Promise.resolve()
  const renewAll = (): void => {
    // A failed renewal is repeated in the next round. If the lease does expire, peers report it.
    renewing = renewing.then(() => Promise.allSettled(leases.map((lease) => lease.renew())))
  }
  const timer = setInterval(renewAll, (1_000 * shortestS) / RENEWALS_PER_LEASE)
  timer.unref()
  return {
    get ports() {
      return leases.map(({ externalPort }) => externalPort)
    },
    async close() {
      clearInterval(timer)
      await renewing
      // A router that does not answer drops the mapping when its lease expires.
      await Promise.allSettled(leases.map((lease) => lease.release()))
    }
  }
}
