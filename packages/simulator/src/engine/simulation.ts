/**
 * Deterministic discrete-event simulation of any number of cores in virtual time. A run is a function of its
 * seed, and `hash` shows whether two runs were identical. Messages are sent as bytes, which also tests their
 * encoding.
 */

import {
  type ConnectionPath,
  createQueue,
  type DialRoute,
  dequeue,
  enqueue,
  judgeRelayed,
  nextMs,
  type PeerId,
  type Queue,
  type Random,
  type RouteFailures,
  seeded
} from '@cairn/core'
import { FNV_PRIME, folded } from './hash.ts'
import { canDial, circuitsThrough, needsCircuit, observedHost, openCircuit, relayBetween } from './nat.ts'
import {
  connect,
  copies,
  createNetwork,
  delayMs,
  disconnect,
  disconnectAll,
  isConnected,
  type Link,
  type Network,
  occupyRouters,
  queueingMs,
  reaches
} from './network.ts'

/** The events that the simulator itself gives a core. */
export type NetworkEvent<Message> =
  | { type: 'tick' }
  | { type: 'message'; from: PeerId; message: Message }
  | { type: 'connected'; peer: PeerId }
  | { type: 'disconnected'; peer: PeerId }
  | { type: 'dialled-anew'; peer: PeerId; reached: boolean; host?: string | undefined }
  | { type: 'path'; peer: PeerId; path: ConnectionPath }
  | { type: 'path-failed'; peer: PeerId; reasons: RouteFailures }
  | { type: 'unreached'; peer: PeerId }

/** The actions that the simulator performs for a core. Others only go to `observe`. */
export type NetworkAction<Message> =
  | { type: 'send'; to: PeerId; message: Message }
  | { type: 'dial'; peer: PeerId | undefined; addresses: readonly string[] }
  | { type: 'dial-anew'; peer: PeerId }

export interface Core<Message, Event, Action> {
  step(event: Event | NetworkEvent<Message>, nowMs: number): readonly (Action | NetworkAction<Message>)[]
  deadline(): number
  /** Needed only to reach nodes behind a router. */
  routesTo?(peer: PeerId, addresses?: readonly string[]): DialRoute[]
}

/** Turns messages into bytes and back. */
export interface Wire<Message> {
  encode(message: Message): Uint8Array
  /** @throws CairnError BAD_MESSAGE */
  decode(bytes: Uint8Array): Message
}

export interface SimulationOptions<Message, Event, Action> {
  seed: number
  nodes: number
  link: Link
  wire: Wire<Message>
  /** The largest message that the protocol allows, bytes. */
  messageBytesMax: number
  /** Creates a node's core, initially (`boot` 0) and after each restart (`boot` 1, 2, …). */
  create(node: number, boot: number, random: Random, nowMs: number): Core<Message, Event, Action>
  observe(node: number, action: Action | NetworkAction<Message>, nowMs: number): void
}

/** A node's monotonic clock, which supplies the time to its core. */
export interface Clock {
  /** The virtual and local time when the clock was last set, and its rate relative to virtual time. */
  setMs: number
  ownMs: number
  rate: number
}

interface Node<Message, Event, Action> {
  core: Core<Message, Event, Action>
  boot: number
  up: boolean
  /** The end of a freeze. Events are queued until then. */
  frozenUntilMs: number
  queued: (Event | NetworkEvent<Message>)[]
  /** When its timer fires. */
  timerMs: number
  /** Dials in progress, and when each completes. */
  dialling: Map<number, number>
}

export interface Simulation<Message, Event, Action> {
  readonly options: SimulationOptions<Message, Event, Action>
  readonly network: Network
  readonly nodes: Node<Message, Event, Action>[]
  readonly clocks: Clock[]
  readonly queue: Queue<() => void>
  nowMs: number
  /** FNV-1a over the time, node and type of every event. */
  hash: number
  messages: number
  bytes: number
}

/** Interned node names, so that each string's hash is computed once. */
const NAMES: PeerId[] = []

/** A node's name, which is also its only address. */
export function peerOf(node: number): PeerId {
  NAMES[node] ??= `node-${node}` as PeerId
  return NAMES[node]
}

export function nodeOf(name: string): number {
  return Number(name.slice('node-'.length))
}

export function createSimulation<Message, Event, Action>(
  options: SimulationOptions<Message, Event, Action>
): Simulation<Message, Event, Action> {
  const sim = emptySimulation(options)
  startNodes(sim)
  return sim
}

/** A simulation whose nodes are not started yet. */
export function emptySimulation<Message, Event, Action>(
  options: SimulationOptions<Message, Event, Action>
): Simulation<Message, Event, Action> {
  const network = createNetwork(options.nodes, options.link, seeded(options.seed))
  const nodes: Node<Message, Event, Action>[] = []
  const queue = createQueue<() => void>()
  const clocks = Array.from({ length: options.nodes }, () => ({ setMs: 0, ownMs: 0, rate: 1 }))
  return { options, network, nodes, clocks, queue, nowMs: 0, hash: 0x811c9dc5, messages: 0, bytes: 0 }
}

export function startNodes<M, E, A>(sim: Simulation<M, E, A>): void {
  for (let node = 0; node < sim.options.nodes; node++) {
    sim.nodes.push(createNode(sim, node, 0))
    arm(sim, node)
  }
}

/** Runs until the time given. */
export function runTo<M, E, A>(sim: Simulation<M, E, A>, untilMs: number): void {
  while (nextMs(sim.queue) <= untilMs) {
    sim.nowMs = nextMs(sim.queue)
    dequeue(sim.queue)?.()
  }
  sim.nowMs = untilMs
}

/**
 * Runs until `condition` is true, checking every `stepMs`. Returns the elapsed time, or undefined after
 * `limitMs`.
 */
export function runUntil<M, E, A>(
  sim: Simulation<M, E, A>,
  limitMs: number,
  condition: () => boolean,
  stepMs = 10
): number | undefined {
  const startMs = sim.nowMs
  while (!condition()) {
    if (sim.nowMs - startMs >= limitMs) return undefined
    runTo(sim, sim.nowMs + stepMs)
  }
  return sim.nowMs - startMs
}

/** Delivers an external event to a node, as from a user, the disk or the local network. */
export function feed<M, E, A>(sim: Simulation<M, E, A>, node: number, event: E | NetworkEvent<M>): void {
  deliver(sim, node, event)
}

/** Kills a node's process. Its sockets close, which reachable peers notice. */
export function kill<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  const state = at(sim, node)
  record(sim, node, 'kill')
  state.up = false
  state.boot++
  // The sockets of the other peers stay open and silent.
  const reached = [...(sim.network.links[node] ?? [])].filter((peer) => reaches(sim.network, node, peer))
  disconnectAll(sim.network, node)
  for (const peer of reached) reportClosed(sim, peer, node)
  for (const [a, b] of circuitsThrough(sim.network.nat, node)) {
    disconnect(sim.network, a, b)
    reportClosed(sim, a, b)
    reportClosed(sim, b, a)
  }
}

function reportClosed<M, E, A>(sim: Simulation<M, E, A>, node: number, peer: number): void {
  const { boot } = at(sim, node)
  enqueue(sim.queue, sim.nowMs + delayMs(sim.network), () => {
    if (at(sim, node).boot === boot && !isConnected(sim.network, node, peer))
      deliver(sim, node, { type: 'disconnected', peer: peerOf(peer) })
  })
}

/** Starts the same node again, with a new core. */
export function restart<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  if (at(sim, node).up) kill(sim, node)
  record(sim, node, 'restart')
  sim.nodes[node] = createNode(sim, node, at(sim, node).boot)
  arm(sim, node)
}

/**
 * Stops a node for a while with its sockets open, like a stalled event loop, a suspended machine or SIGSTOP.
 */
export function stall<M, E, A>(sim: Simulation<M, E, A>, node: number, forMs: number): void {
  const state = at(sim, node)
  record(sim, node, 'stall')
  state.frozenUntilMs = sim.nowMs + forMs
  if (forMs === Number.POSITIVE_INFINITY) return
  const { boot } = state
  enqueue(sim.queue, state.frozenUntilMs, () => {
    if (at(sim, node).boot === boot) release(sim, node)
  })
}

export function freeze<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  stall(sim, node, Number.POSITIVE_INFINITY)
}

export function thaw<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  at(sim, node).frozenUntilMs = sim.nowMs
  release(sim, node)
}

/** Sets a node's clock forward, or changes its speed. */
export function setClock<M, E, A>(
  sim: Simulation<M, E, A>,
  node: number,
  { jumpMs = 0, rate }: { jumpMs?: number; rate?: number }
): void {
  const clock = sim.clocks[node] as Clock
  clock.ownMs = ownTime(sim, node) + Math.max(0, jumpMs)
  clock.setMs = sim.nowMs
  clock.rate = rate ?? clock.rate
  if (!at(sim, node).up) return
  at(sim, node).timerMs = Number.POSITIVE_INFINITY
  arm(sim, node)
}

function ownTime<M, E, A>(sim: Simulation<M, E, A>, node: number): number {
  const { setMs, ownMs, rate } = sim.clocks[node] as Clock
  return ownMs + (sim.nowMs - setMs) * rate
}

/** The virtual time at which a node's clock will show `ownMs`. */
function timeOf<M, E, A>(sim: Simulation<M, E, A>, node: number, ownMs: number): number {
  const clock = sim.clocks[node] as Clock
  return clock.setMs + (ownMs - clock.ownMs) / clock.rate
}

function at<M, E, A>(sim: Simulation<M, E, A>, node: number): Node<M, E, A> {
  const state = sim.nodes[node]
  if (state === undefined) throw new RangeError(`no node ${node}`)
  return state
}

function createNode<M, E, A>(sim: Simulation<M, E, A>, node: number, boot: number): Node<M, E, A> {
  const random = seeded((sim.options.seed * 1_000_003 + node * 8_191 + boot) | 0)
  const core = sim.options.create(node, boot, random, ownTime(sim, node))
  const timerMs = Number.POSITIVE_INFINITY
  return { core, boot, up: true, frozenUntilMs: 0, queued: [], timerMs, dialling: new Map() }
}

function release<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  const state = at(sim, node)
  const waiting = state.queued
  state.queued = []
  for (const event of waiting) deliver(sim, node, event)
}

function deliver<M, E, A>(sim: Simulation<M, E, A>, node: number, event: E | NetworkEvent<M>): void {
  const state = at(sim, node)
  if (!state.up) return
  if (sim.nowMs < state.frozenUntilMs) {
    state.queued.push(event)
    return
  }
  record(sim, node, (event as { type: string }).type)
  for (const action of state.core.step(event, ownTime(sim, node))) perform(sim, node, action)
  arm(sim, node)
}

function perform<M, E, A>(sim: Simulation<M, E, A>, node: number, action: A | NetworkAction<M>): void {
  sim.options.observe(node, action, sim.nowMs)
  const known = action as NetworkAction<M>
  if (known.type === 'send') send(sim, node, nodeOf(known.to), known.message)
  if (known.type === 'dial') dial(sim, node, nodeOf(known.peer ?? known.addresses[0] ?? ''), known.addresses)
  if (known.type === 'dial-anew') dialAnew(sim, node, known.peer)
}

function dialAnew<M, E, A>(sim: Simulation<M, E, A>, from: number, peer: PeerId): void {
  const host = observedHost(sim.network.nat, from, nodeOf(peer))
  const reached = canDial(sim.network.nat, from, nodeOf(peer)) && dial(sim, from, nodeOf(peer)) !== undefined
  const { boot } = at(sim, from)
  enqueue(sim.queue, sim.nowMs + 1, () => {
    if (at(sim, from).boot === boot) deliver(sim, from, { type: 'dialled-anew', peer, reached, host })
  })
}

/** Sets the node's timer. A timer that fires early is set again. */
function arm<M, E, A>(sim: Simulation<M, E, A>, node: number): void {
  const state = at(sim, node)
  const dueMs = Math.max(Math.ceil(timeOf(sim, node, state.core.deadline())), sim.nowMs + 1)
  if (dueMs >= state.timerMs || dueMs === Number.POSITIVE_INFINITY) return
  state.timerMs = dueMs
  enqueue(sim.queue, dueMs, () => {
    if (sim.nodes[node] !== state || state.timerMs !== dueMs) return
    state.timerMs = Number.POSITIVE_INFINITY
    if (timeOf(sim, node, state.core.deadline()) <= sim.nowMs) deliver(sim, node, { type: 'tick' })
    else arm(sim, node)
  })
}

function send<M, E, A>(sim: Simulation<M, E, A>, from: number, to: number, message: M): void {
  const bytes = sim.options.wire.encode(message)
  if (bytes.length > sim.options.messageBytesMax) throw new RangeError(`a message of ${bytes.length} bytes`)
  sim.messages++
  sim.bytes += bytes.length
  const readyMs = dial(sim, from, to)
  if (readyMs === undefined) return
  if (readyMs <= sim.nowMs) transmit(sim, from, to, bytes)
  else enqueue(sim.queue, readyMs, () => transmit(sim, from, to, bytes))
}

function transmit<M, E, A>(sim: Simulation<M, E, A>, from: number, to: number, bytes: Uint8Array): void {
  if (!isConnected(sim.network, from, to) || isRefusedByRelay(sim, from, to, bytes.length)) return
  const { boot } = at(sim, to)
  occupyRouters(sim.network, { from, to, bytes: bytes.length }, sim.nowMs)
  for (const delay of copies(sim.network, from, to)) {
    enqueue(sim.queue, sim.nowMs + delay + queueingMs(sim.network, from, to, sim.nowMs), () => {
      if (at(sim, to).boot !== boot) return
      sim.hash = folded(sim.hash, bytes)
      const message = sim.options.wire.decode(bytes)
      deliver(sim, to, { type: 'message', from: peerOf(from), message })
    })
  }
}

function isRefusedByRelay<M, E, A>(sim: Simulation<M, E, A>, from: number, to: number, bytes: number) {
  const { nat } = sim.network
  const allowance = nat.allowances.get(relayBetween(nat, from, to) ?? -1)
  return allowance !== undefined && judgeRelayed(allowance, peerOf(to), bytes, sim.nowMs) === 'refused'
}

/** Connects two nodes if necessary. Returns when the connection is ready, or undefined if unreachable. */
export function dial<M, E, A>(
  sim: Simulation<M, E, A>,
  from: number,
  to: number,
  addresses?: readonly string[]
): number | undefined {
  const { network } = sim
  const [caller, callee] = [at(sim, from), at(sim, to)]
  if (from === to || isConnected(network, from, to)) return sim.nowMs
  const pending = caller.dialling.get(to) ?? callee.dialling.get(from)
  if (pending !== undefined && pending > sim.nowMs) return pending
  if (!callee.up || callee.frozenUntilMs > sim.nowMs) return undefined
  if (!canDial(network.nat, from, to)) {
    const route = caller.core.routesTo?.(peerOf(to), addresses).find((one) => mayUse(sim, from, to, one))
    if (route === undefined) {
      const failure = { type: 'path-failed', peer: peerOf(to), reasons: { direct: 'no answer' } } as const
      enqueue(sim.queue, sim.nowMs + 1, () => isConnected(network, from, to) || deliver(sim, from, failure))
      return undefined
    }
    if (route.type !== 'relay') return requestReversal(sim, from, to)
    // Otherwise the callee replaces the circuit at once.
    if (needsCircuit(network.nat, from, to)) openCircuit(network.nat, from, to, nodeOf(route.relay))
  }
  if (!reaches(network, from, to) || !reaches(network, to, from)) return undefined
  const readyMs = sim.nowMs + delayMs(network) + delayMs(network)
  const boots = [caller.boot, callee.boot]
  caller.dialling.set(to, readyMs)
  enqueue(sim.queue, readyMs, () => {
    caller.dialling.delete(to)
    if (at(sim, from).boot !== boots[0] || at(sim, to).boot !== boots[1]) return
    const relay = relayBetween(network.nat, from, to)
    if (relay === undefined && needsCircuit(network.nat, from, to)) return
    connect(network, from, to)
    deliver(sim, from, { type: 'connected', peer: peerOf(to) })
    deliver(sim, to, { type: 'connected', peer: peerOf(from) })
    if (relay === undefined) return
    const path = { type: 'relayed', relay: peerOf(relay) } as const
    deliver(sim, from, { type: 'path', peer: peerOf(to), path })
    deliver(sim, to, { type: 'path', peer: peerOf(from), path })
  })
  return readyMs
}

/** Whether a route leads to a node that cannot be dialled. */
function mayUse<M, E, A>(sim: Simulation<M, E, A>, from: number, to: number, route: DialRoute): boolean {
  const { network } = sim
  if (route.type !== 'relay') return route.type === 'reversal' && canDial(network.nat, to, from)
  const relay = nodeOf(route.relay)
  const isLeg = (end: number) =>
    isConnected(network, relay, end) && relayBetween(network.nat, relay, end) === undefined
  return (
    isLeg(to) && (isLeg(from) || (canDial(network.nat, from, relay) && dial(sim, from, relay) !== undefined))
  )
}

/** Returns when the callee should have connected: after two messages and up to two dials. */
function requestReversal<M, E, A>(sim: Simulation<M, E, A>, from: number, to: number): number {
  enqueue(sim.queue, sim.nowMs + 1, () => deliver(sim, from, { type: 'unreached', peer: peerOf(to) }))
  return sim.nowMs + 2 + 6 * sim.network.link.delayMsMax
}

function record<M, E, A>(sim: Simulation<M, E, A>, node: number, what: string): void {
  fold(sim, sim.nowMs)
  fold(sim, node)
  let hash = sim.hash
  for (let i = 0; i < what.length; i++) hash = Math.imul(hash ^ what.charCodeAt(i), FNV_PRIME)
  sim.hash = hash >>> 0
}

function fold<M, E, A>(sim: Simulation<M, E, A>, value: number): void {
  sim.hash = Math.imul(sim.hash ^ value, FNV_PRIME) >>> 0
}
