/**
 * Network model: latency, loss, duplication, reordering, one-way cuts, partitions, bandwidth and connections.
 */

import { pick, type Random } from '@cairn/core'
import { closePath, createNat, isSevered, type Nat, relayBetween } from './nat.ts'

export interface Link {
  delayMsMin: number
  delayMsMax: number
  /** Message loss rate, 0 … 1. Connections still succeed, because TCP retransmits the handshake. */
  loss: number
  /** The fraction of delivered messages that are duplicated, 0 … 1. */
  duplication: number
}

export const LAN: Link = { delayMsMin: 1, delayMsMax: 1, loss: 0, duplication: 0 }
/** A poor residential link. */
export const LOSSY: Link = { delayMsMin: 1, delayMsMax: 50, loss: 0.1, duplication: 0.01 }

export interface Network {
  readonly random: Random
  link: Link
  /** The nodes that each node is connected to. */
  readonly links: Set<number>[]
  readonly nat: Nat
  /** Cut directions, as `from * nodes + to`. Messages in such a direction are lost. */
  readonly cuts: Set<number>
  /** The side of the partition on which each node is. */
  readonly sides: number[]
  /** Each node's bandwidth, bytes per millisecond in each direction, unless `downRates` has another. */
  readonly rates: number[]
  readonly downRates: (number | undefined)[]
  /** The longest wait in each node's router, ms. Messages queue there behind blocks. */
  readonly queueMs: number[]
  /** The bytes of blocks that each node has sent and received over slow lines. */
  readonly sentBytes: number[]
  readonly receivedBytes: number[]
  /** The time until which each node's link is busy, up and down. */
  readonly upMs: number[]
  readonly downMs: number[]
}

/** The default bandwidth, bytes per millisecond: 100 MB/s. */
export const FAST = 100_000

export function createNetwork(nodes: number, link: Link, random: Random): Network {
  const links = Array.from({ length: nodes }, () => new Set<number>())
  const each = (value: number) => new Array<number>(nodes).fill(value)
  const bandwidth = { rates: each(FAST), upMs: each(0), downMs: each(0) }
  const lines = { downRates: [], queueMs: each(0), sentBytes: each(0), receivedBytes: each(0) }
  return { random, link, links, nat: createNat(), cuts: new Set(), sides: each(0), ...bandwidth, ...lines }
}

/** A node's connection to the internet. Rates are in bytes per millisecond. */
export interface Line {
  up: number
  down?: number | undefined
  queueMs?: number | undefined
}

export function setLine(network: Network, node: number, { up, down, queueMs = 0 }: Line): void {
  network.rates[node] = up
  network.downRates[node] = down
  network.queueMs[node] = queueMs
}

/** Whether both nodes have the default bandwidth. They then behave like nodes on one machine. */
export function isFastPair({ rates }: Network, a: number, b: number): boolean {
  return (rates[a] ?? FAST) >= FAST && (rates[b] ?? FAST) >= FAST
}

/** Queues bytes on a node's uplink, and returns when the last one has left. */
export function occupyUplink(network: Network, node: number, bytes: number, nowMs: number): number {
  const { rates, upMs, sentBytes } = network
  sentBytes[node] = (sentBytes[node] ?? 0) + bytes
  upMs[node] = Math.max(nowMs, upMs[node] ?? 0) + bytes / (rates[node] ?? FAST)
  return Math.ceil(upMs[node])
}

export function occupyDownlink(network: Network, node: number, bytes: number, nowMs: number): number {
  const { rates, downRates, downMs, receivedBytes } = network
  receivedBytes[node] = (receivedBytes[node] ?? 0) + bytes
  downMs[node] = Math.max(nowMs, downMs[node] ?? 0) + bytes / (downRates[node] ?? rates[node] ?? FAST)
  return Math.ceil(downMs[node])
}

/** How long a small message waits behind blocks in the routers of both nodes. */
export function queueingMs(
  { queueMs, upMs, downMs }: Network,
  from: number,
  to: number,
  nowMs: number
): number {
  const up = Math.min(queueMs[from] ?? 0, (upMs[from] ?? 0) - nowMs)
  const down = Math.min(queueMs[to] ?? 0, (downMs[to] ?? 0) - nowMs)
  return Math.ceil(Math.max(0, up) + Math.max(0, down))
}

/** Queues a control message on the lines that have a router. */
export function occupyRouters(
  { queueMs, rates, downRates, upMs, downMs }: Network,
  { from, to, bytes }: { from: number; to: number; bytes: number },
  nowMs: number
): void {
  if (queueMs[from]) upMs[from] = Math.max(nowMs, upMs[from] ?? 0) + bytes / (rates[from] ?? FAST)
  if (queueMs[to])
    downMs[to] = Math.max(nowMs, downMs[to] ?? 0) + bytes / (downRates[to] ?? rates[to] ?? FAST)
}

/**
 * Queues bytes on the sender's uplink and the receiver's downlink, and returns when the last byte arrives. A
 * busy receiver does not block the sender's transfers to other nodes.
 */
export function occupy(
  network: Network,
  { from, to, bytes }: { from: number; to: number; bytes: number },
  nowMs: number
): number {
  const { rates, upMs, downMs } = network
  const startMs = Math.max(nowMs, upMs[from] ?? 0)
  const sentMs = startMs + bytes / (rates[from] ?? FAST)
  const readMs = Math.max(startMs, downMs[to] ?? 0) + bytes / (rates[to] ?? FAST)
  const endMs = Math.max(sentMs, readMs)
  upMs[from] = sentMs
  downMs[to] = endMs
  return Math.ceil(endMs)
}

export function reaches(network: Network, from: number, to: number): boolean {
  if (isSevered(network.nat, from, to)) return false
  const relay = relayBetween(network.nat, from, to)
  if (relay === undefined) return isUncut(network, from, to)
  return isUncut(network, from, relay) && isUncut(network, relay, to)
}

function isUncut(network: Network, from: number, to: number): boolean {
  return network.sides[from] === network.sides[to] && !network.cuts.has(from * network.sides.length + to)
}

/** Cuts one direction; `heal` undoes all cuts. */
export function cut(network: Network, from: number, to: number): void {
  network.cuts.add(from * network.sides.length + to)
}

/** Splits the network into groups. Nodes that are in none form a group of their own. */
export function partition(network: Network, groups: readonly (readonly number[])[]): void {
  network.sides.fill(0)
  groups.forEach((group, i) => {
    for (const node of group) network.sides[node] = i + 1
  })
}

/** Splits the network into two sides, both of which only the node `via` can reach. */
export function bridge(network: Network, via: number, side: readonly number[]): void {
  const isOnSide = new Set(side)
  for (let a = 0; a < network.sides.length; a++) {
    for (let b = 0; b < network.sides.length; b++) {
      if (a !== via && b !== via && isOnSide.has(a) !== isOnSide.has(b)) cut(network, a, b)
    }
  }
}

export function heal(network: Network): void {
  network.cuts.clear()
  network.sides.fill(0)
}

export function delayMs(network: Network): number {
  const { delayMsMin, delayMsMax } = network.link
  return delayMsMin + pick(network.random, delayMsMax - delayMsMin + 1)
}

/** The delay of each copy of one message. Empty when the message is lost. */
export function copies(network: Network, from: number, to: number): number[] {
  const { random, link } = network
  if (!reaches(network, from, to) || random() < link.loss) return []
  const legs = relayBetween(network.nat, from, to) === undefined ? 1 : 2
  const draw = () => legs * delayMs(network)
  return random() < link.duplication ? [draw(), draw()] : [draw()]
}

export function isConnected(network: Network, a: number, b: number): boolean {
  return network.links[a]?.has(b) === true
}

export function connect(network: Network, a: number, b: number): void {
  network.links[a]?.add(b)
  network.links[b]?.add(a)
}

export function disconnect(network: Network, a: number, b: number): void {
  network.links[a]?.delete(b)
  network.links[b]?.delete(a)
  closePath(network.nat, a, b)
}

/** Closes all connections of a node and returns its former peers. */
export function disconnectAll(network: Network, node: number): number[] {
  const peers = [...(network.links[node] ?? [])]
  for (const peer of peers) disconnect(network, node, peer)
  return peers
}
