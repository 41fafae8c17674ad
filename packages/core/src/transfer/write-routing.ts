/**
 * Routing of copies over scarce bandwidth. A block leaves the writer once, for the holder that will have it
 * soonest. That holder becomes its forwarder: the others fetch the bytes from there, and each answers the
 * writer itself, so a forwarder can cost time but never a receipt. Copies wait here until their route is
 * about to run dry, so that every choice uses current measurements.
 */
import type { PeerId } from '../base/block.ts'
import { hasUnusedBandwidth } from '../uplink/scheduler.ts'
import {
  distanceAllowanceMs,
  isConstrained,
  nearestRoundTripMs,
  pathBytesPerMs,
  SMALL_REQUEST_BYTES,
  uplinkBytesPerMs
} from '../uplink/uplink.ts'
import type { BlockWrite } from './write-quorum.ts'
import {
  dropTransfer,
  type Put,
  queueCopy,
  type Route,
  startTransfer,
  type Transfer,
  unansweredBlocks,
  unqueueCopy,
  type WriteAction,
  type Writes
} from './write-state.ts'
import { isBypassed } from './write-timeouts.ts'

/** A recipient gets more once its unsent bytes last less than this, ms: three progress reports. */
const LOOKAHEAD_MS = 300
/** Recipients at full speed that share the uplink, so that it stays busy while one pauses or connects. */
const PARALLEL_RECIPIENTS = 2.5
/** Small blocks share transfers, because each costs a sync. A full one is no small request, bytes. */
const TRANSFER_BYTES_MIN = SMALL_REQUEST_BYTES + 1
/** A smaller block is sent directly, because a request to fetch it is not much smaller, bytes. */
const FORWARDED_BYTES_MIN = 512
/** A put of this size is never forwarded, and a small one only behind a backlog that takes longer. */
const DIRECT = { bytes: 16 * 1024, backlogMs: 200 }
/** Forwarding adds this many round trips to a put, so a shorter backlog does not justify it either. */
const FORWARDING_ROUND_TRIPS = 2
/** The work that one forwarder or recipient may have outstanding, and its limits: 2 to 8 chunks. */
const FORWARD_WINDOW = { ms: 1_000, bytesMin: 2 * 1024 * 1024, bytesMax: 8 * 1024 * 1024 }
/** A forwarder is slow once it has taken this many times as long as the writer would, plus a margin. */
const OVERDUE = { factor: 3, marginMs: 1_000 }
/**
 * How long a slow or failed forwarder is avoided, ms. The first time is short, because the recipient may have
 * been at fault, or the forwarder may only have paused.
 */
const AVOID_MS = { first: 2_000, repeated: 120_000 }
/** A put may be overtaken by smaller ones of this many times its size in all, so none starves. */
const OVERTAKING_FACTOR = 64
/** A pass visits every queued block, so passes are spaced to this rate: a few percent of a core. */
const ROUTED_BLOCKS_PER_MS = 12

/** The bytes that a peer is still to be sent, to fetch from forwarders, and to forward. */
interface Load {
  sending: number
  fetching: number
  forwarding: number
  /** The part of `sending` that the current pass has added. */
  added: number
}

interface Pass {
  writes: Writes
  loads: Map<PeerId, Load>
  nowMs: number
}

/** Places a new put in the queue. A small one skips it, unless its further copies would delay other puts. */
export function admitPut(writes: Writes, bytes: number): Pick<Put, 'bytes' | 'isDirect' | 'rank'> {
  writes.admittedBytes += bytes
  const isDirect = bytes <= DIRECT.bytes || (bytes <= SMALL_REQUEST_BYTES && !isBacklogged(writes, bytes))
  return { bytes, isDirect, rank: writes.admittedBytes + OVERTAKING_FACTOR * bytes }
}

function isBacklogged({ puts, lines: { uplink } }: Writes, addedBytes: number): boolean {
  if (!uplink.bottleneck.isMeasured && !Number.isFinite(uplink.limitBytesPerSecond)) return false
  let bytes = addedBytes
  for (const put of puts.values()) if (!put.settled) bytes += put.bytes
  const backlogMs = bytes / uplinkBytesPerMs(uplink)
  return backlogMs > DIRECT.backlogMs && backlogMs > FORWARDING_ROUND_TRIPS * nearestRoundTripMs(uplink)
}

export function mustQueue(writes: Writes, put: Put, { size }: BlockWrite, to: PeerId): boolean {
  return !put.isDirect && size > 0 && isScarce(writes, to)
}

/** However fast a relay is, it should receive a block only once. */
function isScarce({ lines, self }: Writes, to: PeerId): boolean {
  return isConstrained(lines.uplink, to) || (lines.uplink.reporting.has(to) && lines.needsRelay(self, to))
}

/** Takes a copy away from its forwarder, to be sent directly. */
export function reroute(
  writes: Writes,
  put: Put,
  block: BlockWrite,
  transfer: Transfer,
  nowMs: number
): void {
  avoidForwarder(writes, transfer, nowMs)
  block.failedRoute = transfer
  queueCopy(writes, put, block, transfer.to)
}

/**
 * Call when a recipient is silent or unreachable. If a forwarder has failed to deliver to it, that was not
 * the forwarder's fault. The next recipient may be fetching the block, and a direct copy would double it.
 */
export function excuseForwarders({ avoided }: Writes, blocks: readonly BlockWrite[], to: PeerId): void {
  for (const block of blocks) {
    const { failedRoute } = block
    if (failedRoute?.to !== to || failedRoute.forwarder === undefined) continue
    avoided.delete(failedRoute.forwarder)
    block.failedRoute = undefined
  }
}

function avoidForwarder({ avoided }: Writes, { forwarder, startedMs }: Transfer, nowMs: number): void {
  if (forwarder === undefined) return
  const untilMs = avoided.get(forwarder) ?? Number.NEGATIVE_INFINITY
  const isRepeated = startedMs >= untilMs && startedMs < untilMs + AVOID_MS.repeated
  avoided.set(forwarder, Math.max(untilMs, nowMs + (isRepeated ? AVOID_MS.repeated : AVOID_MS.first)))
}

/** Starts the queued copies whose routes have capacity. */
export function routeCopies(writes: Writes, nowMs: number): WriteAction[] {
  if (nowMs < routingDueMs(writes)) return []
  const pass: Pass = { writes, loads: new Map(), nowMs }
  for (const transfer of writes.transfers.values()) {
    if (transfer.hasFallback || transfer.to === writes.self) continue
    charge(pass, transfer, transfer.bytes - (transfer.forwarder === undefined ? transfer.writtenBytes : 0))
  }
  const actions = waitingPuts(writes).flatMap((put) => routePut(pass, put, false))
  if (isUplinkIdle(pass)) {
    rerouteOverdue(pass)
    for (const put of waitingPuts(writes)) if (!put.settled) actions.push(...routePut(pass, put, true))
  }
  const queuedBlocks = waitingPuts(writes).reduce((sum, { queued }) => sum + queued.size, 0)
  writes.routeAtMs = nowMs + Math.floor(queuedBlocks / ROUTED_BLOCKS_PER_MS)
  writes.needsRouting = false
  return actions
}

export function routingDueMs({ needsRouting, puts, routeAtMs }: Writes): number {
  return needsRouting && puts.size > 0 ? routeAtMs : Number.POSITIVE_INFINITY
}

function waitingPuts({ puts }: Writes): Put[] {
  const waiting = [...puts.values()].filter(({ queued }) => queued.size > 0)
  return waiting.sort((a, b) => Number(a.settled) - Number(b.settled) || a.rank - b.rank)
}

/** @param isIdle the uplink has nothing else to do, so it also sends what waits for a busy forwarder */
function routePut(pass: Pass, put: Put, isIdle: boolean): WriteAction[] {
  const batches = new Map<string, Route & { blocks: BlockWrite[] }>()
  for (const [block, recipients] of put.queued) {
    while (recipients.size > 0) {
      const route =
        (isIdle ? routeAroundSlow(pass, block, recipients) : undefined) ??
        nextRoute(pass, block, recipients, {
          isIdle,
          isSmall: !put.settled && put.bytes <= SMALL_REQUEST_BYTES
        })
      if (route === undefined) break
      unqueueCopy(put, block, route.to)
      charge(pass, route, block.size)
      if (route.forwarder === undefined) loadOf(pass, route.to).added += block.size
      const id = `${route.to} ${route.forwarder}`
      const batch = batches.getOrInsert(id, { ...route, blocks: [] })
      batch.blocks.push(block)
    }
  }
  if (batches.size > 0) put.progressMs = Math.max(put.progressMs, pass.writes.progressMs)
  return [...batches.values()].map((batch) => startTransfer(pass.writes, put, batch, pass.nowMs))
}

function nextRoute(
  pass: Pass,
  block: BlockWrite,
  recipients: ReadonlySet<PeerId>,
  { isIdle, isSmall }: { isIdle: boolean; isSmall: boolean }
): Route | undefined {
  const waiting = [...recipients]
  const directTo = (to: PeerId | undefined) =>
    to !== undefined && (isSmall || maySend(pass, to)) ? { to } : undefined
  const fast = waiting.find((to) => !isScarce(pass.writes, to))
  if (fast !== undefined) return { to: fast }
  if (block.failedRoute !== undefined || block.size < FORWARDED_BYTES_MIN)
    return directTo(waiting.find((to) => isSmall || maySend(pass, to)))
  const usable = [...block.attempts.keys()].filter((peer) => !recipients.has(peer) && mayForward(pass, peer))
  const holders = usable.filter((peer) => block.attempts.get(peer) === 'held')
  const pending = usable.filter((peer) => block.attempts.get(peer) === 'pending')
  const { lines, self, timeouts } = pass.writes
  const withoutRelay = (peers: readonly PeerId[], to: PeerId) =>
    peers.filter((peer) => !lines.needsRelay(peer, to))
  if (holders.length === 0) {
    if (pending.length > 0) return undefined
    const first = preferring(
      waiting,
      (to) => !lines.needsRelay(self, to) && !isBypassed(timeouts, to, pass.nowMs)
    )
    const bestRate = Math.max(...first.map((to) => pathBytesPerMs(lines.uplink, to)))
    return directTo(leastBy(first, (to) => finishMs(pass, block, to, bestRate)))
  }
  const next = preferring(waiting, (to) => withoutRelay(holders, to).length > 0)
  const to = next.find((peer) => loadOf(pass, peer).fetching < forwardWindowOf(pass, peer))
  if (to === undefined) return undefined
  const near = withoutRelay(holders, to)
  if (near.length === 0 && !lines.needsRelay(self, to)) return directTo(to)
  if (near.length === 0 && withoutRelay(pending, to).length > 0) return undefined
  const forwarder = leastBy(
    near.length > 0 ? near : holders,
    (peer) => loadOf(pass, peer).forwarding
  ) as PeerId
  if (loadOf(pass, forwarder).forwarding < forwardWindowOf(pass, forwarder)) return { to, forwarder }
  return isIdle && isUplinkIdle(pass) && lines.relayTo(to) !== forwarder ? directTo(to) : undefined
}

/** The peers that pass the test, or all if none does. */
function preferring(peers: readonly PeerId[], isPreferred: (peer: PeerId) => boolean): readonly PeerId[] {
  const preferred = peers.filter(isPreferred)
  return preferred.length > 0 ? preferred : peers
}

/**
 * When a block that is first sent to `to` will have arrived there and been passed on, from now. A slow line
 * is also charged for what it still has to fetch. Otherwise that backlog would count only against its fast
 * forwarder, and drive the next blocks to the slow line.
 * @param bestRate that of the fastest candidate, bytes per ms
 */
function finishMs(pass: Pass, { size }: BlockWrite, to: PeerId, bestRate: number): number {
  const { lines, timeouts } = pass.writes
  if (isBypassed(timeouts, to, pass.nowMs)) return Number.POSITIVE_INFINITY
  const { sending, fetching, forwarding } = loadOf(pass, to)
  const rate = pathBytesPerMs(lines.uplink, to)
  const backlogMs = fetching / rate - fetching / bestRate
  const onwardBytes = mayForward(pass, to) ? forwarding : FORWARD_WINDOW.bytesMax
  return (sending + size) / rate + backlogMs + onwardBytes / uplinkBytesPerMs(lines.uplink)
}

/** A block does not wait for its first copy if that went to a peer whose line has turned out to be slow. */
function routeAroundSlow(pass: Pass, block: BlockWrite, recipients: ReadonlySet<PeerId>): Route | undefined {
  const { lines, self } = pass.writes
  const rateOf = (peer: PeerId) => pathBytesPerMs(lines.uplink, peer)
  const to = leastBy([...recipients], (peer) => -rateOf(peer)) as PeerId
  const started = [...block.attempts].filter(([peer]) => peer !== self && !recipients.has(peer))
  const isSlow = (peer: PeerId) =>
    OVERDUE.factor * rateOf(peer) < rateOf(to) && loadOf(pass, peer).sending > OVERDUE.marginMs * rateOf(peer)
  const isHeldUp = started.length > 0 && started.every(([peer, state]) => state === 'pending' && isSlow(peer))
  return isHeldUp && maySend(pass, to) ? { to } : undefined
}

function mayForward({ writes: { self, avoided, timeouts }, nowMs }: Pass, peer: PeerId): boolean {
  return peer !== self && nowMs >= (avoided.get(peer) ?? nowMs) && !isBypassed(timeouts, peer, nowMs)
}

function maySend(pass: Pass, to: PeerId): boolean {
  const { sending, added } = loadOf(pass, to)
  if (added > 0 && added < TRANSFER_BYTES_MIN) return true
  const lookaheadBytes = LOOKAHEAD_MS * pathBytesPerMs(pass.writes.lines.uplink, to)
  return sending < lookaheadBytes && uplinkDemand(pass) < PARALLEL_RECIPIENTS
}

/** What the started transfers could send within the lookahead, as a multiple of what the uplink can. */
function uplinkDemand({ loads, writes }: Pass): number {
  const { uplink } = writes.lines
  let bytesPerMs = 0
  for (const [to, { sending }] of loads)
    if (sending > 0) bytesPerMs += Math.min(sending / LOOKAHEAD_MS, pathBytesPerMs(uplink, to))
  return bytesPerMs / uplinkBytesPerMs(uplink)
}

function isUplinkIdle(pass: Pass): boolean {
  return uplinkDemand(pass) < 1 / 2 && hasUnusedBandwidth(pass.writes.lines.uplink)
}

function forwardWindowOf({ writes: { lines } }: Pass, peer: PeerId): number {
  const { ms, bytesMin, bytesMax } = FORWARD_WINDOW
  const bytes = pathBytesPerMs(lines.uplink, peer) * (ms + distanceAllowanceMs(lines, peer))
  return Math.min(bytesMax, bytesMin + bytes)
}

/** The recipient drops its fetch from the slow forwarder when the direct copy arrives. */
function rerouteOverdue(pass: Pass): void {
  const { writes, nowMs } = pass
  for (const [id, transfer] of writes.transfers) {
    const { to, forwarder, startedMs } = transfer
    const put = writes.puts.get(transfer.put) as Put
    if (forwarder === undefined || put.settled || transfer.hasFallback) continue
    const bytes = Math.max(loadOf(pass, to).fetching, loadOf(pass, forwarder).forwarding)
    const directMs = bytes / pathBytesPerMs(writes.lines.uplink, to)
    const sinceMs = Math.max(startedMs, writes.forwardedMs.get(forwarder) ?? startedMs)
    const marginMs = OVERDUE.marginMs + distanceAllowanceMs(writes.lines, to)
    if (nowMs < sinceMs + OVERDUE.factor * directMs + marginMs) continue
    dropTransfer(writes, put, id)
    for (const block of unansweredBlocks(put, transfer)) reroute(writes, put, block, transfer, nowMs)
  }
}

function charge(pass: Pass, { to, forwarder }: Route, bytes: number): void {
  if (forwarder === undefined) loadOf(pass, to).sending += Math.max(0, bytes)
  else {
    loadOf(pass, to).fetching += bytes
    loadOf(pass, forwarder).forwarding += bytes
  }
}

function loadOf({ loads }: Pass, peer: PeerId): Load {
  const load = loads.getOrInsert(peer, { sending: 0, fetching: 0, forwarding: 0, added: 0 })
  return load
}

function leastBy(peers: readonly PeerId[], costOf: (peer: PeerId) => number): PeerId | undefined {
  let least: PeerId | undefined
  for (const peer of peers) if (least === undefined || costOf(peer) < costOf(least)) least = peer
  return least
}
