/**
 * The search for a path to a peer: a race of the routes that the core has chosen. It serves the first
 * connection and every better one. Any change of the path ends it, whichever end has dialled (`paths.ts`).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { RouteFailures } from '@cairn/core'
import { CairnError, type DialRoute, errorsOf, type PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { asCairnError } from '../base/errors.ts'
import { groupByPeer } from '../channels/address.ts'
import { rankOf } from '../channels/path-rank.ts'
import { admitOutbound } from './admission.ts'
import { connectTo } from './connect.ts'
import type { Role } from './handshake.ts'
import {
  bestConnection,
  connectionLost,
  directConnection,
  ensurePeer,
  type LinkState,
  type Search
} from './peers.ts'
import { punch } from './punch.ts'
import { race } from './race.ts'

/** Time for a peer behind NAT to receive a dial-back request and connect, ms. It takes five round trips. */
const DIAL_BACK_MS = 3_000
/** Head start of a route over the next, ms. A relayed connection takes about eight round trips. */
const ROUTE_STAGGER_MS = 2_000
/** Delay after a failed dial, ms: one SWIM probe period. */
const REDIAL_MS = 1_000

/** The best control connection to a peer. If there is none, searches for one. */
export async function controlConnection(state: LinkState, id: PeerId): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const open = bestConnection(peer, 'control')
  if (open !== undefined) return open
  const refusal = state.refusals.get(id)
  if (refusal !== undefined) throw refusal
  if (peer.addresses.length === 0 && !peer.isHidden) throw noAddress(id)
  if (performance.now() < peer.notBeforeMs)
    throw new CairnError('UNREACHABLE', `${id} did not answer a moment ago`)
  return findPath(state, id).catch((cause) => {
    const nowMs = performance.now()
    if (nowMs < peer.notBeforeMs) throw cause // another caller has waited for the same search
    peer.notBeforeMs = nowMs + REDIAL_MS
    if (!peer.isHidden) state.on.unreached?.(id)
    throw cause
  })
}

/**
 * Searches for a first connection.
 * @param addresses replace the peer's known ones
 */
export function findPath(state: LinkState, id: PeerId, addresses?: readonly string[]): Promise<Connection> {
  const routes = state.routesTo?.(id, addresses) ?? [{ type: 'direct' }]
  const withAddresses = (route: DialRoute) =>
    route.type === 'direct' && addresses !== undefined ? { ...route, addresses } : route
  return search(state, id, `first ${addresses}`, routes.map(withAddresses))
}

/** Searches for a better connection. The core learns the result from `path` or `pathFailed`. */
export function improvePath(state: LinkState, id: PeerId, routes: readonly DialRoute[]): void {
  if (bestConnection(state.peers.get(id), 'control') === undefined) return
  search(state, id, JSON.stringify(routes), routes).catch(() => undefined)
}

/** Joins the search with this key if one is running: the core may ask again before a busy peer answers. */
function search(
  state: LinkState,
  id: PeerId,
  key: string,
  routes: readonly DialRoute[]
): Promise<Connection> {
  const { searches, closing } = state
  if (closing.aborted) return Promise.reject(closing.reason)
  const running = searches.get(id) ?? new Set()
  for (const one of running) if (one.key === key) return one.result
  const { promise, resolve, reject } = Promise.withResolvers<Connection>()
  const stop = new AbortController()
  /** Returns false if the search was already over. */
  const finish = (): boolean => {
    if (!running.delete(own)) return false
    if (running.size === 0) searches.delete(id)
    closing.removeEventListener('abort', onClosing)
    stop.abort()
    return true
  }
  const onClosing = (): void => void (finish() && reject(closing.reason))
  const own: Search = {
    key,
    rank: rankOf(bestConnection(state.peers.get(id), 'control')),
    result: promise,
    end: (best) => void (finish() && (best === undefined ? reject(connectionLost(id)) : resolve(best)))
  }
  const onFailure = (cause: unknown): void => {
    if (!finish()) return
    const errors = errorsOf(cause)
    state.on.pathFailed?.(id, reasonsOf(routes, errors))
    reject(errors[0]) // the first route is the most promising, so its failure explains the most
  }
  closing.addEventListener('abort', onClosing)
  searches.set(id, running.add(own))
  const options = { staggerMs: state.timeoutFactor * ROUTE_STAGGER_MS, signal: stop.signal }
  race(routes, (route, signal) => attempt(state, id, route, routes, signal), options).then(own.end, onFailure)
  return promise
}

function reasonsOf(routes: readonly DialRoute[], errors: readonly unknown[]): RouteFailures {
  const reasons: RouteFailures = {}
  for (const [i, { type }] of routes.entries()) reasons[type] ??= asCairnError(errors[i]).message
  return reasons
}

async function attempt(
  state: LinkState,
  id: PeerId,
  route: DialRoute,
  all: readonly DialRoute[],
  signal: AbortSignal
): Promise<Connection> {
  switch (route.type) {
    case 'direct':
      return dialDirect(state, id, route.addresses ?? ensurePeer(state, id).addresses, 'control', signal)
    case 'reversal':
      state.on.unreached?.(id)
      // The peer's connection ends the search, so this only reports its absence.
      await sleep(state.timeoutFactor * DIAL_BACK_MS, undefined, { signal, ref: false })
      throw new CairnError('UNREACHABLE', `${id} is behind a router, and did not call back`)
    case 'punch':
      return punch(state, id, signal)
    case 'relay': {
      const hasOtherRelay = all.some((other) => other !== route && other.type === 'relay')
      const circuit = await openCircuit(state, id, route.relay, hasOtherRelay, signal).catch((cause) => {
        throw new CairnError('UNREACHABLE', `${id} does not answer through its relay ${route.relay}`, {
          cause
        })
      })
      return admitOutbound(state, circuit, 'control')
    }
  }
}

async function openCircuit(
  state: LinkState,
  id: PeerId,
  relay: PeerId,
  hasOtherRelay: boolean,
  signal: AbortSignal
): Promise<Connection> {
  const hop = await connectToRelay(state, relay)
  // A relay that passes no blocks lets the other one start and finish first.
  if (hasOtherRelay && (await state.relayRefusal(relay)) !== undefined)
    await sleep(2 * state.timeoutFactor * ROUTE_STAGGER_MS, undefined, { signal, ref: false })
  return state.relayClient.dial(hop, id)
}

export async function connectToRelay(state: LinkState, relay: PeerId): Promise<Connection> {
  // Two peers that name each other as their relay would otherwise wait for each other.
  if (state.peers.get(relay)?.isHidden !== true) await controlConnection(state, relay)
  const connection = directConnection(state, relay)
  if (connection === undefined) throw new CairnError('UNREACHABLE', `no direct connection to ${relay}`)
  return connection
}

export async function dialDirect(
  state: LinkState,
  id: PeerId,
  texts: readonly string[],
  role: Role,
  signal?: AbortSignal
): Promise<Connection> {
  const addresses = groupByPeer(texts, id).flatMap((group) => group.addresses)
  if (addresses.length === 0) throw noAddress(id)
  return connectTo(state, addresses, role, signal)
}

const noAddress = (id: PeerId) => new CairnError('UNREACHABLE', `no address of ${id} is known`)
