/**
 * Reachability check by dial-back: peers report the address at which they see this node and try to connect to
 * it. A peer dials only the requester's observed address, so it cannot be used to probe other hosts.
 */
import type { Outlook } from '@cairn/blocks'
import { decode, encode, list, optional, type PeerId, struct, text, u16 } from '@cairn/core'
import { attempt } from '../base/errors.ts'
import type { RpcResponder } from '../net/rpc.ts'
import { mapPorts, type PortMappings } from '../net/upnp.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import type { ExternalAddresses } from '../shell/subsystems.ts'

type ReachabilityDeps = Pick<Shell, 'network' | 'core' | 'transport' | 'during' | 'log'>

const SUBJECT = 'outlook'
/** Limit on peers asked to dial back. */
const QUERIED_MAX = 5
/** Limit on ports dialled per node. */
const PORTS_MAX = 4
const ADDRESS_BYTES_MAX = 100

const request = struct({ ports: list(u16, PORTS_MAX) })
const answer = struct({ host: optional(text(ADDRESS_BYTES_MAX)), reached: list(u16, PORTS_MAX) })

/** @param opened additional ports that a router forwards to this node */
export async function outlookOf(
  { core, transport, network }: ReachabilityDeps,
  opened: readonly number[] = []
): Promise<Outlook> {
  const ports = [...new Set([...transport.ports(), ...opened])].slice(0, PORTS_MAX)
  const content = encode(request, { ports })
  const peers = transport.connectedPeers().slice(0, QUERIED_MAX)
  const answers = await Promise.all(
    peers.map(async (peer) => {
      // the peer may be offline
      const reply = await transport.ask(peer, SUBJECT, content).catch(() => undefined)
      return reply === undefined ? [] : [{ by: peer, ...decode(answer, reply) }]
    })
  )
  const seen = answers.flat().map(({ by, host, reached }) => ({
    by,
    name: core.membership.table.known.get(by)?.member.name,
    ...(host === undefined ? {} : { host }),
    reached
  }))
  return { ports, told: transport.addresses(), seen, isPublic: network.genesis !== undefined }
}

/** Delay before an unsuccessful UPnP attempt is repeated, ms. An estimate. */
const ROUTER_MS = 60 * 60_000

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
 * address and announces that if a dial-back succeeds. Otherwise it requests a port mapping by UPnP.
 */
export function createExternalAddresses(shell: () => ReachabilityDeps): ExternalAddresses {
  let isChecking = false
  let isOver = false
  let lastLogged = ''
  let door: PortMappings | undefined
  let askRouterMs = Number.NEGATIVE_INFINITY
  const close = async (): Promise<void> => {
    await door?.close()
    door = undefined
  }
  const open = async (): Promise<void> => {
    const { transport, log } = shell()
    askRouterMs = monotonicMs() + ROUTER_MS
    await close()
    door = await mapPorts(transport.ports())
    if (isOver) await close()
    if (door !== undefined) log('info', `the router now forwards port ${door.ports.join(', ')}`)
  }
  const check = async (): Promise<void> => {
    const { transport, log } = shell()
    let { seen } = await outlookOf(shell(), door?.ports)
    if (seen.length > 0 && agreedAddresses(seen).length === 0 && monotonicMs() >= askRouterMs) {
      await open()
      if (door !== undefined) ({ seen } = await outlookOf(shell(), door.ports))
    }
    if (seen.length === 0) return
    const agreed = agreedAddresses(seen)
    transport.learned(agreed)
    if (agreed.length > 0 && agreed.join() !== lastLogged)
      log('info', `others reach this node at ${agreed.join(', ')}`)
    lastLogged = agreed.join()
  }
  return {
    seek() {
      if (isChecking || isOver || !shell().transport.lacksAddress()) return
      isChecking = true
      const checked = attempt(shell(), 'cannot determine the external address of this node', check)
      void shell().during(checked.finally(() => (isChecking = false)))
    },
    async close() {
      isOver = true
      await close()
    }
  }
}

/** Serves dial-back requests, one per peer at a time. */
export function answerOutlook(shell: Pick<Shell, 'rpcHandlers' | 'transport'>): void {
  const under = new Set<PeerId>()
  const check: RpcResponder = async (from, content) => {
    const { ports } = decode(request, content)
    const host = shell.transport.hostOf(from)
    if (host === undefined || under.has(from)) return encode(answer, { host, reached: [] })
    under.add(from)
    try {
      const tries = ports.map(async (port) => ((await shell.transport.reaches(from, port)) ? [port] : []))
      return encode(answer, { host, reached: (await Promise.all(tries)).flat() })
    } finally {
      under.delete(from)
    }
  }
  shell.rpcHandlers.set(SUBJECT, check)
}
