/** Simulated searches for a better path, and the closing of connections that have gone silent. */
import type { Core, CoreAction, PeerId } from '@cairn/core'
import { observersOf } from '@cairn/core'
import { canDial, canPunch, closePath, isSevered, pairOf, relayBetween } from '../engine/nat.ts'
import { disconnect, isConnected, reaches } from '../engine/network.ts'
import { feed, nodeOf, peerOf } from '../engine/simulation.ts'
import { type Cluster, later } from './state.ts'

/** A punch takes about this many round trips, and a connection counts as silent after this time, ms. */
const PUNCH_ROUND_TRIPS = 15
const SILENCE_MS = 10_000

export function improvePath(
  cluster: Cluster,
  node: number,
  { peer, routes }: CoreAction & { type: 'improve-path' }
): void {
  const { network, cores } = cluster
  const { nat } = network
  const other = nodeOf(peer)
  const hasObserver = (end: number) => observersOf((cores[end] as Core).membership).length > 0
  const isPunchable = () =>
    routes.some(({ type }) => type === 'punch') &&
    canPunch(nat, node, other) &&
    [node, other].every(hasObserver)
  later(cluster, node, 2 * PUNCH_ROUND_TRIPS * network.link.delayMsMax, () => {
    const isIndirect = relayBetween(nat, node, other) !== undefined || nat.punched.has(pairOf(node, other))
    if (!isIndirect || !isConnected(network, node, other)) return
    const type = canDial(nat, node, other) ? 'direct' : isPunchable() ? 'punched' : undefined
    if (type === undefined || !reaches(network, node, other)) {
      const reasons = Object.fromEntries(routes.map((route) => [route.type, 'no answer']))
      return feed(cluster, node, { type: 'path-failed', peer, reasons })
    }
    closePath(nat, node, other)
    if (type === 'punched') nat.punched.add(pairOf(node, other))
    feed(cluster, node, { type: 'path', peer, path: { type } })
    feed(cluster, other, { type: 'path', peer: peerOf(node), path: { type } })
  })
}

export function checkPath(cluster: Cluster, node: number, { peer }: { peer: PeerId }): void {
  if (isSevered(cluster.network.nat, node, nodeOf(peer)))
    later(cluster, node, SILENCE_MS, () => closeIfSevered(cluster, node, peer))
}

/** A real node closes its connections to a dead member. Only for severed ones does that make a difference. */
export function closeIfSevered(cluster: Cluster, node: number, peer: PeerId): void {
  const { network } = cluster
  const other = nodeOf(peer)
  if (!isConnected(network, node, other) || !isSevered(network.nat, node, other)) return
  disconnect(network, node, other)
  later(cluster, node, 0, () => feed(cluster, node, { type: 'disconnected', peer }))
  later(cluster, other, 0, () => feed(cluster, other, { type: 'disconnected', peer: peerOf(node) }))
}
