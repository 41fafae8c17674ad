/** Simulated reservations on relays, witnesses' observations, and restarts of routers. */
import type { PeerId } from '@cairn/core'
import { canDial, observedHost, pairOf } from '../engine/nat.ts'
import { disconnect, reaches } from '../engine/network.ts'
import { dial, feed, nodeOf, peerOf } from '../engine/simulation.ts'
import { type Cluster, later } from './state.ts'

export function reserve(cluster: Cluster, node: number, { relay }: { relay: PeerId }): void {
  const { network, nowMs } = cluster
  const to = nodeOf(relay)
  const readyMs = canDial(network.nat, node, to) ? dial(cluster, node, to) : undefined
  later(cluster, node, (readyMs ?? nowMs) - nowMs + 2 * network.link.delayMsMax, () => {
    const isGranted = readyMs !== undefined && cluster.nodes[to]?.up === true && reaches(network, node, to)
    feed(cluster, node, { type: 'reserved', relay, isGranted })
  })
}

/** A dialable node's address in a public network, each in its own address range. */
export function addressOf(node: number): string {
  return `/ip4/10.${node >> 8}.${node & 255}.1/tcp/1`
}

export function reach(cluster: Cluster, node: number, { peer }: { peer: PeerId }): void {
  const { nat } = cluster.network
  const other = nodeOf(peer)
  later(cluster, node, 2 * cluster.options.link.delayMsMax, () => {
    const address = nat.routers.has(other) ? observedHost(nat, node, other) : addressOf(other)
    feed(cluster, node, { type: 'reached', peer, address: cluster.nodes[other]?.up ? address : undefined })
  })
}

/**
 * Breaks all connections of the nodes behind a router, which then has the address of the router `next`.
 * Nobody notices the end of a punched one.
 */
export function restartRouter(cluster: Cluster, router: number, next = router): void {
  const { network } = cluster
  for (const [node, own] of network.nat.routers) {
    if (own !== router) continue
    network.nat.routers.set(node, next)
    for (const peer of [...(network.links[node] ?? [])]) {
      if (network.nat.punched.delete(pairOf(node, peer))) continue
      disconnect(network, node, peer)
      later(cluster, node, 0, () => feed(cluster, node, { type: 'disconnected', peer: peerOf(peer) }))
      later(cluster, peer, 0, () => feed(cluster, peer, { type: 'disconnected', peer: peerOf(node) }))
    }
  }
}
