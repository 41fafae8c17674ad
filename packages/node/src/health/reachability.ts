/**
 * Reachability check by dial-back: peers report the address at which they see this node and try to connect to
 * it. A peer dials only the requester's observed address, so it cannot be used to probe other hosts.
 */
import type { Outlook } from '@cairn/blocks'
import { CairnError, list, optional, type PeerId, struct, text, u16 } from '@cairn/core'
import { attempt } from '../base/errors.ts'
import type { PortMappings } from '../net/port-leases.ts'
import { mapPorts } from '../net/port-mapping.ts'
import type { Timing } from '../shell/loop.ts'
import { type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { ExternalAddresses } from '../shell/surroundings.ts'

type ReachabilityDeps = QueryDeps & Pick<Shell, 'network' | 'during'>

/** Limit on peers asked to dial back. */
const QUERIED_MAX = 5
/** Limit on ports dialled per node. */
const PORTS_MAX = 4
/** Time for a peer to give up its dial, ms: five seconds, or up to a minute with slow timings. */
const DIAL_BACK_MS = 60_000
const ADDRESS_BYTES_MAX = 100

const DIAL_BACK = {
  subject: 'outlook',
  request: list(u16, PORTS_MAX),
  response: struct({ host: optional(text(ADDRESS_BYTES_MAX)), reached: list(u16, PORTS_MAX) }),
  workMs: DIAL_BACK_MS
}

/** @param mappedPorts additional ports that a router forwards to this node */
export async function outlookOf(
  shell: ReachabilityDeps,
  mappedPorts: readonly number[] = []
): Promise<Outlook> {
  const { core, transport, network } = shell
  const ports = [...new Set([...transport.ports(), ...mappedPorts])].slice(0, PORTS_MAX)
  const { answers } = await queryNodes(
    shell,
    DIAL_BACK,
    ports,
    // A peer at the other end of a relay observes no address.
    transport
      .connectedPeers()
      .filter((peer) => transport.hostOf(peer) !== undefined)
      .slice(0, QUERIED_MAX)
  )
  const seen = [...answers].map(([by, { host, reached }]) => ({
    by,
    name: core.membership.table.known.get(by)?.member.name,
    ...(host === undefined ? {} : { host }),
    reached
  }))
  return { ports, told: transport.addresses(), seen, isPublic: network.genesis !== undefined }
}

/** Delay before an unsuccessful port mapping is repeated, ms. Many routers refuse for good. An estimate. */
const MAPPING_RETRY_MS_MAX = 60 * 60_000
/** The first such delay on a router whose mapping has worked, ms. It may still be starting. An estimate. */
const MAPPING_RETRY_MS_MIN = 15_000

/** The router and the clock, replaceable in tests. */
export interface MappingIo extends Pick<Timing, 'after'> {
  mapPorts: typeof mapPorts
}

const machineIo: MappingIo = {
  mapPorts,
  after(ms, run) {
    const timer = setTimeout(run, ms).unref()
    return () => clearTimeout(timer)
  }
}

/** Addresses at which a majority of the responding peers reached this node, without `/p2p`. */
export function agreedAddresses(seen: Outlook['seen']): string[] {
  const counts = new Map<string, number>()
  for (const { host, reached } of seen) {
    for (const port of reached) {
      const address = `${host}/tcp/${port}`
      counts.set(address, (counts.get(address) ?? 0) + 1)
    }
  }
  return [...counts].filter(([, count]) => 2 * count > seen.length).map(([address]) => address)
}

/**
 * External address discovery behind NAT. When peers cannot dial this node, it asks them for its observed
 * address and announces that if a dial-back succeeds. Otherwise it requests a port mapping, if it may.
 * A router forgets its mappings when it restarts, so one that stops working is requested again at once, and
 * then with exponential backoff. That repeats the discovery too, because the router's UPnP port may change.
 */
export function createExternalAddresses(
  shell: ReachabilityDeps,
  mayMapPorts: boolean,
  io = machineIo
): ExternalAddresses {
  let isChecking = false
  let isClosed = false
  let lastLogged = ''
  let mappings: PortMappings | undefined
  let retryMs = MAPPING_RETRY_MS_MAX
  /** Defined while the next mapping request must wait. */
  let cancelRetry: (() => void) | undefined
  const endBackoff = (): void => {
    cancelRetry?.()
    cancelRetry = undefined
  }
  const startBackoff = (): void => {
    cancelRetry = io.after(retryMs, () => {
      cancelRetry = undefined
      seek()
    })
    retryMs = Math.min(MAPPING_RETRY_MS_MAX, 2 * retryMs)
  }
  const close = async (): Promise<void> => {
    await mappings?.close()
    mappings = undefined
  }
  const mapOnRouter = async (): Promise<void> => {
    const { transport, log } = shell
    await close()
    mappings = await io.mapPorts(transport.ports())
    if (isClosed) await close()
    if (mappings !== undefined) log('info', `the router now forwards port ${mappings.ports.join(', ')}`)
  }
  const check = async (): Promise<void> => {
    const { transport, log } = shell
    let { seen } = await outlookOf(shell, mappings?.ports)
    const isUnreached = seen.length > 0 && agreedAddresses(seen).length === 0
    if (mayMapPorts && isUnreached && cancelRetry === undefined) {
      try {
        await mapOnRouter()
        if (mappings !== undefined) ({ seen } = await outlookOf(shell, mappings.ports))
      } finally {
        if (!isClosed) startBackoff()
      }
    }
    if (seen.length === 0) return
    const agreed = agreedAddresses(seen)
    transport.setExternal(agreed)
    if (agreed.length > 0 && mappings !== undefined) {
      retryMs = MAPPING_RETRY_MS_MIN
      endBackoff()
    }
    if (agreed.length > 0 && agreed.join() !== lastLogged)
      log('info', `others reach this node at ${agreed.join(', ')}`)
    lastLogged = agreed.join()
  }
  const seek = (): void => {
    if (isChecking || isClosed || !shell.transport.lacksAddress()) return
    isChecking = true
    const checked = attempt(shell, 'cannot determine the external address of this node', () =>
      check().catch((error: unknown) => {
        if (!CairnError.is(error, 'UNREACHABLE')) throw error // otherwise this node has stopped
      })
    )
    void shell.during(checked.finally(() => (isChecking = false)))
  }
  return {
    seek,
    async close() {
      isClosed = true
      endBackoff()
      await close()
    }
  }
}

/** Serves dial-back requests, one per peer at a time. */
export function serveReachability(shell: Pick<Shell, 'rpcHandlers' | 'transport'>): void {
  const dialling = new Set<PeerId>()
  serveQuery(shell, DIAL_BACK, async (ports, from) => {
    const host = shell.transport.hostOf(from)
    if (host === undefined || dialling.has(from)) return { host, reached: [] }
    dialling.add(from)
    try {
      const tries = ports.map(async (port) => ((await shell.transport.probePort(from, port)) ? [port] : []))
      return { host, reached: (await Promise.all(tries)).flat() }
    } finally {
      dialling.delete(from)
    }
  })
}
