/** How this node is connected, and the network's dependence on relays, for `status` and `doctor`. */
import type { Connectivity } from '@cairn/blocks'
import {
  isBehindNat,
  isOnline,
  type Member,
  members,
  onlineRelaysOf,
  type PeerId,
  relayTo,
  siteOf
} from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

type Ports = Pick<Shell, 'core' | 'nameOf'>

export function connectivityOf(shell: Ports): Connectivity {
  const { membership } = shell.core
  const [own, ...others] = members(membership) as [Member, ...Member[]]
  const warning = relayWarning(shell, own, others)
  const relays = onlineRelaysOf(membership, own)
  const described = (type: Connectivity['type'], message: string) => ({ type, relays, message, ...warning })
  if (relays.length > 0)
    return described(
      'relayed',
      `behind a router, reachable through ${relays.map(shell.nameOf).join(' and ')}`
    )
  if (isBehindNat(own)) return described('outbound', 'behind a router, without a relay')
  if (!membership.reach.hasResult) return described('unknown', 'not yet checked by another node')
  const paths = [...membership.paths.values()].map(({ type }) => type)
  if (paths.includes('relayed') && paths.every((type) => type === 'lan' || type === 'relayed'))
    return described('unknown', 'reachable in its LAN, and relayed to the nodes outside')
  const clients = others.filter(
    (one) => isOnline(one.state) && onlineRelaysOf(membership, one).includes(own.id)
  )
  const relaying = `, and a relay for ${clients.length} ${clients.length === 1 ? 'node' : 'nodes'}`
  return described('direct', `directly reachable${clients.length > 0 ? relaying : ''}`)
}

/** Why blocks cannot pass a relay that this node uses, if one has reached its owner's limit. */
export async function relayBlockage(shell: Ports & Pick<Shell, 'transport'>): Promise<string | undefined> {
  const { core, transport, nameOf } = shell
  const relays = new Set(transport.connectedPeers().flatMap((peer) => relayTo(core.membership, peer) ?? []))
  const reasons = Array.from(relays, async (relay) => {
    const refusal = await transport.relayRefusal(relay)
    return refusal && `the relay ${nameOf(relay)} passes no blocks (--lend): ${refusal}`
  })
  return (await Promise.all(reasons)).find((reason) => reason !== undefined)
}

const loggedTypes = new WeakMap<object, Connectivity['type']>()

/** Logs when this node first has a relay, and every later change of the type of its connection. */
export function logConnectivity(shell: Ports & Pick<Shell, 'events'>): void {
  const logged = loggedTypes.get(shell.core)
  if (logged === undefined && shell.core.membership.reservations.held.size === 0) return
  const { type, message } = connectivityOf(shell)
  if (type === logged) return
  loggedTypes.set(shell.core, type)
  const level = type === 'outbound' ? 'warn' : 'info'
  shell.events.emit({
    type: 'log',
    level,
    text: `this node is ${message}`,
    connection: type,
    atMs: Date.now()
  })
}

/** Relays matter only between two sites behind NAT. Offline nodes count: they may only lack a relay. */
function relayWarning(
  shell: Ports,
  own: Member,
  others: readonly Member[]
): Pick<Connectivity, 'warning' | 'onlyRelay'> {
  const { core, nameOf } = shell
  const hidden = [own, ...others].filter((one) => one.state !== 'left' && isBehindNat(one))
  const online = hidden.filter(({ state }) => isOnline(state))
  if (online.length === 0 || new Set(hidden.map((one) => siteOf(one) ?? one.id)).size < 2) return {}
  const [first, second] = new Set(online.flatMap((one) => onlineRelaysOf(core.membership, one)))
  if (second !== undefined) return {}
  const warning =
    first === undefined
      ? 'no relay is available, so nodes behind different routers cannot connect, and may only seem ' +
        `offline: ${remedyFor(shell, others)}`
      : `${nameOf(first)} is the only relay, and nodes behind different routers cannot connect without it: ` +
        'add a second node with an open port'
  return { warning, onlyRelay: first }
}

const isStoppedServer = (one: Member): boolean => one.state === 'dead' && !isBehindNat(one)

/** The offline relay without which this node cannot reach the other sites. They may well be running. */
export function lostRelayOf(shell: Ports): PeerId | undefined {
  const [own, ...others] = members(shell.core.membership) as [Member, ...Member[]]
  const { warning, onlyRelay } = relayWarning(shell, own, others)
  const isCutOff = isBehindNat(own) && warning !== undefined && onlyRelay === undefined
  return isCutOff ? others.find(isStoppedServer)?.id : undefined
}

function remedyFor({ nameOf }: Ports, others: readonly Member[]): string {
  const stopped = others.find(isStoppedServer)
  if (stopped !== undefined) {
    const replacing = 'If it is lost for good, do not run recover: see "Replace a lost relay" in the manual'
    return `start ${nameOf(stopped.id)}, or another node with an open port. ${replacing}`
  }
  return 'start a node with an open port'
}
