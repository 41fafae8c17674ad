/**
 * Direct reads: computes a block's holders from the member list, with the same placement as the nodes. A
 * holder's advertised API address is only a hint: it must confirm its identity first, is never sent a token,
 * and its blocks are verified.
 */
import { keyOf } from '@cairn/blocks'
import {
  CairnError,
  createHedge,
  createPlacement,
  type Hedge,
  offersSpace,
  type PeerId,
  type Placement,
  recordFirstReply,
  slotOf
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { compressionFor } from '#compression'
import { toNodeInfo, toPeers } from '../nodes/json.ts'
import { isLoopback } from '../nodes/loopback.ts'
import { AVOID_MS, type NodeAt, type Nodes } from '../nodes/nodes.ts'
import { placementMembers } from '../nodes/placement.ts'

/** Blocks requested before holder discovery is worth its cost. */
const DISCOVERY_AFTER_BLOCKS = 16
/** Refresh interval of the member list, ms. */
const REFRESH_MS = 60_000
/** How long blocks wait for the first discovery, ms. */
const DISCOVERY_WAIT_MS = 200
/** Timeout for the member list and for identity checks, ms. */
const LOOKUP_TIMEOUT_MS = 5_000
const CHECK_MS = 1_000
/** Concurrent identity checks. */
const CHECKS_MAX = 8
/** Minimum cached length of a slot's preference list. A higher replication factor raises it. */
const DEPTH = 4

/** A holder is late after this multiple of the usual latency, but not before the minimum, ms. */
const LATE_FACTOR = 4
const LATE_MS = 500

/** Initial backoff for a failed holder, ms. It doubles up to AVOID_MS. */
export const BACKOFF_MS = 1_000

/** A holder with a confirmed identity, and its statistics. */
export interface Source {
  readonly node: NodeAt
  /** Requests in flight, and their undelivered blocks. */
  requests: number
  blocks: number
  /** Moving average of the time per block, ms. Undefined until the first block. */
  msPerBlock: number | undefined
  /** End of the current backoff, and the length of the next one, ms. */
  restUntilMs: number
  restMs: number
}

export interface Direct {
  /** Incremented whenever the result of `holdersOf` may change. */
  readonly version: number
  /** The slot's directly reachable holders, best first, including those in backoff. */
  holdersOf(slot: number): readonly Source[]
  /** Called for each requested block. Periodically refreshes the member list. */
  onBlockRequested(): void
  readonly size: number
  /** Whether the first discovery is in progress. */
  readonly isDiscovering: boolean
  /** Stall timeout for a holder, ms. */
  readonly lateMs: number
  /** Records the longest gap in a successful response. */
  recordGap(ms: number): void
  /** Latency statistics and budget for hedged requests. */
  readonly hedge: Hedge
}

interface View {
  /** The node that supplied this view. */
  readonly node: NodeAt
  readonly self: PeerId
  readonly api: number
  readonly copies: number
  readonly placement: Placement
  /** The advertised API addresses that may be tried. */
  readonly urls: Map<PeerId, string>
}

/** @param onChange called when the set of sources changes, or discovery ends */
export function createDirect(nodes: Nodes, onChange: () => void): Direct {
  const sources = new Map<PeerId, Source>()
  /** Nodes with a pending or failed identity check, and when to retry. */
  const unconfirmed = new Map<PeerId, number>()
  let view: View | undefined
  let requestedBlocks = 0
  let pollAtMs = Number.NEGATIVE_INFINITY
  let isRefreshing = false
  let discoveryUntilMs = Number.NEGATIVE_INFINITY
  let discoveryTimer: ReturnType<typeof setTimeout> | undefined
  let checks = 0
  let gapMs = 0
  const hedge = createHedge()
  let version = 0

  const refresh = async (): Promise<void> => {
    if (view === undefined) {
      discoveryUntilMs = performance.now() + DISCOVERY_WAIT_MS
      discoveryTimer = setTimeout(onChange, DISCOVERY_WAIT_MS)
    }
    isRefreshing = true
    view = (await viewOf(nodes.ranked()[0] as NodeAt, nodes)) ?? view
    for (const [id, { node }] of sources) {
      const url = view?.self === id ? view.node.url : view?.urls.get(id)
      if (url !== node.url) sources.delete(id) // it has left or moved
    }
    if (view !== undefined && !sources.has(view.self)) sources.set(view.self, newSource(view.node))
    isRefreshing = false
    version++
    if (view === undefined || view.urls.size === 0) clearTimeout(discoveryTimer)
    onChange()
    for (const id of unconfirmed.keys()) if (view?.urls.has(id) !== true) unconfirmed.delete(id)
  }
  const check = async (id: PeerId, url: string, { api }: View): Promise<void> => {
    unconfirmed.set(id, Number.POSITIVE_INFINITY)
    checks++
    const node = nodes.all.find((known) => known.url === url) ?? {
      url,
      token: undefined,
      avoidUntilMs: 0,
      hasAnswered: false,
      compression: compressionFor(url)
    }
    const signal = AbortSignal.timeout(CHECK_MS)
    const reply = await nodes
      .json(node, { path: '/v1/node', signal, unwatched: true })
      .then(toNodeInfo)
      .catch(() => undefined) // its blocks are then read from other nodes
    checks--
    if (reply?.id === id && reply.api === api) {
      unconfirmed.delete(id)
      sources.set(id, newSource(node))
      version++
    } else unconfirmed.set(id, performance.now() + AVOID_MS)
    if (checks === 0) clearTimeout(discoveryTimer)
    onChange()
  }
  const sourceOf = (id: PeerId, now: number): Source | undefined => {
    const known = sources.get(id)
    if (known !== undefined || view === undefined) return known
    const url = view.urls.get(id)
    const mayCheck = checks < CHECKS_MAX && (unconfirmed.get(id) ?? 0) < now
    if (url !== undefined && mayCheck) void check(id, url, view)
    return undefined
  }
  return {
    get size() {
      return sources.size
    },
    get isDiscovering() {
      return (isRefreshing || checks > 0) && performance.now() < discoveryUntilMs
    },
    get lateMs() {
      return Math.max(LATE_MS, LATE_FACTOR * gapMs)
    },
    hedge,
    recordGap(ms) {
      recordFirstReply(hedge, ms)
      gapMs += (ms - gapMs) / 8
    },
    onBlockRequested() {
      const now = performance.now()
      if (++requestedBlocks < DISCOVERY_AFTER_BLOCKS || now < pollAtMs + REFRESH_MS) return
      pollAtMs = now
      void refresh()
    },
    get version() {
      return version
    },
    holdersOf(slot) {
      if (view === undefined) return []
      const now = performance.now()
      const holders = view.placement.order(slot, view.copies).map((id) => sourceOf(id, now))
      return holders.filter((source) => source !== undefined)
    }
  }
}

function newSource(node: NodeAt): Source {
  return { node, requests: 0, blocks: 0, msPerBlock: undefined, restUntilMs: 0, restMs: BACKOFF_MS }
}

/** Undefined on failure; blocks then come through the configured nodes. */
async function viewOf(node: NodeAt, nodes: Nodes): Promise<View | undefined> {
  try {
    const signal = AbortSignal.timeout(LOOKUP_TIMEOUT_MS)
    const [info, peers] = await Promise.all([
      nodes.json(node, { path: '/v1/node', signal, unwatched: true }).then(toNodeInfo),
      nodes.json(node, { path: '/v1/peers', signal, unwatched: true }).then(toPeers)
    ])
    const copies = info.network.replicas
    const placement = createPlacement({ depth: Math.max(DEPTH, copies) })
    const urls = new Map<PeerId, string>()
    const isLocal = isLoopback(new URL(node.url))
    for (const member of placementMembers(peers.filter(offersSpace))) placement.add(member)
    for (const { id, http } of peers) {
      const url = placement.has(id) ? urlOf(http, isLocal) : undefined
      if (url !== undefined) urls.set(id, url)
    }
    return { node, self: info.id, api: info.api, copies, placement, urls }
  } catch {
    return undefined
  }
}

/** Accepts a loopback address only if the reporting node is on loopback too. */
function urlOf(http: string | null | undefined, isLocal: boolean): string | undefined {
  const url = URL.parse(http ?? '')
  if (url === null || !/^https?:$/.test(url.protocol) || url.pathname !== '/') return undefined
  return isLoopback(url) && !isLocal ? undefined : url.origin
}

/** Undefined for an unsupported hash. The node then reports the error. */
export function slotFor(cid: CID): number | undefined {
  try {
    return slotOf(keyOf(cid))
  } catch (error) {
    if (CairnError.is(error, 'BAD_CID')) return undefined
    throw error
  }
}
