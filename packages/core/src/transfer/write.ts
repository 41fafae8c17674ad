/**
 * Write coordinator with a sloppy quorum. Each block goes to all its holders, directly or through a forwarder
 * (`write-routing.ts`). If one is down, full or silent (`write-timeouts.ts`), the next member in the
 * preference list stands in and later hands the block off. Success is counted in receipts, never in bytes
 * sent, and a put fails only when it stops making progress.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { type Holders, isWriteTarget } from '../placement/holders.ts'
import { BYTES_PER_MS_MIN, isConstrained, pathBytesPerMs } from '../uplink/uplink.ts'
import {
  type Ack,
  type BlockWrite,
  countOf,
  failureOf,
  isAbsent,
  neededFor,
  needsBytes,
  shortfallReason,
  verdict,
  writeTargets
} from './write-quorum.ts'
import { admitPut, excuseForwarders, mustQueue, reroute, routeCopies, routingDueMs } from './write-routing.ts'
import {
  dropTransfer,
  type Put,
  queueCopy,
  startTransfer,
  type Transfer,
  unansweredBlocks,
  unqueueCopy,
  type WriteAction,
  type Writes
} from './write-state.ts'
import { flagBypassed, forgetWriteTimeouts, isBypassed, recordReply, silentAtMs } from './write-timeouts.ts'

export { createWrites, type SettledBlock, type WriteAction, type Writes } from './write-state.ts'

/** A member's reply for one block. */
export type SendOutcome = 'held' | 'absent' | 'full' | 'refused' | 'failed'

/** Grace period of a graceful put, ms. */
const GRACE_MS = 1_000
/** A copy is not awaited if it takes longer than this, or its peer's backlog a round trip more, ms. */
const PROMPT_MS = 50
/** A slower transfer makes no progress, or a hostile holder could delay a put for ever. */
const TRICKLE_BYTES_PER_MS = BYTES_PER_MS_MIN / 32

/** Time for a user to repeat an interrupted put before repair takes its blocks, and their limit. */
const REPEAT = { ms: 30_000, blocksMax: 65_536 }

export interface PutRequest {
  put: number
  ack: Ack
  /** The receipts that a block needs however few members can take it. One by default. */
  minimum?: number
  /** The put writes tombstones, which need no free space, so full holders receive it too. */
  ends?: boolean
  /** Once `ack` is met, wait up to `GRACE_MS` for the remaining replicas, then leave them to repair. */
  graceful?: boolean
  /** The blocks lead to free space, so full holders receive them too. */
  reserve?: boolean
  /** `bytes`: the bytes are sent to each holder. Without them members can only claim what they have. */
  entries: readonly { key: BlockKey; replicas: number; bytes?: boolean; size?: number }[]
}

export function startPut(
  writes: Writes,
  holders: Holders,
  request: PutRequest,
  nowMs: number
): WriteAction[] {
  const blocks = new Map<BlockKey, BlockWrite>()
  let totalBytes = 0
  for (const { key, replicas, bytes = false, size = 0 } of request.entries) {
    if (bytes) writes.interrupted.delete(key)
    totalBytes += size
    const wanted = Math.max(replicas, blocks.get(key)?.wanted ?? 1)
    const none = { attempts: new Map(), failures: [], absences: 0, targets: [], targetsVersion: -1 }
    blocks.set(key, { key, wanted, bytes, size, ...none })
  }
  const put: Put = {
    id: request.put,
    ack: request.ack,
    minimum: request.minimum ?? 1,
    ends: request.ends === true,
    reserve: request.reserve === true,
    graceful: request.graceful === true,
    graceUntilMs: Number.POSITIVE_INFINITY,
    blocks,
    unacknowledged: new Set(blocks.keys()),
    transfers: new Set(),
    settled: false,
    queued: new Map(),
    ...admitPut(writes, totalBytes),
    progressMs: nowMs,
    resends: 0,
    resendAtMs: Number.POSITIVE_INFINITY,
    viewVersion: holders.version
  }
  writes.puts.set(put.id, put)
  return advance(writes, holders, put, [...blocks.values()], nowMs)
}

/** Handles a report that a transfer is moving, or is only waiting for this node's uplink. */
export function onSendProgress(
  writes: Writes,
  progress: { transfer: number; writtenBytes: number },
  nowMs: number
): void {
  const transfer = writes.transfers.get(progress.transfer)
  if (transfer === undefined) return
  if (progress.writtenBytes === 0 && transfer.forwarder === undefined) transfer.startedMs = nowMs
  if (nowMs > transfer.startedMs + writes.config.putTimeoutMs + transfer.bytes / TRICKLE_BYTES_PER_MS) return
  transfer.writtenBytes = progress.writtenBytes
  recordProgress(writes, transfer, nowMs)
}

function recordProgress(writes: Writes, transfer: Transfer, nowMs: number): void {
  for (const one of [transfer, writes.puts.get(transfer.put) as Put, writes]) one.progressMs = nowMs
  writes.needsRouting = true
}

/** Handles a member's replies for some blocks of a transfer. */
export function onAnswered(
  writes: Writes,
  holders: Holders,
  answer: { transfer: number; items: readonly { key: BlockKey; outcome: SendOutcome; reason?: string }[] },
  nowMs: number
): WriteAction[] {
  const transfer = writes.transfers.get(answer.transfer)
  const put = transfer && writes.puts.get(transfer.put)
  if (transfer === undefined || put === undefined) return []
  recordReply(writes.timeouts, transfer, transfer.to === writes.self, nowMs)
  recordProgress(writes, transfer, nowMs)
  if (nowMs < put.graceUntilMs) writes.lagging.delete(transfer.to)
  if (transfer.forwarder !== undefined) writes.forwardedMs.set(transfer.forwarder, nowMs)
  const touched: BlockWrite[] = []
  for (const { key, outcome, reason } of answer.items) {
    const block = put.blocks.get(key)
    if (block === undefined || !transfer.keys.delete(key)) continue
    if (transfer.forwarder !== undefined && outcome === 'absent') {
      reroute(writes, put, block, transfer, nowMs)
      continue
    }
    block.attempts.set(transfer.to, outcome === 'held' || outcome === 'full' ? outcome : 'failed')
    if (outcome === 'absent' && !block.bytes) block.absences++
    else if (outcome !== 'held') block.failures.push(failureOf(transfer.to, reason ?? outcome))
    touched.push(block)
  }
  if (transfer.keys.size === 0) dropTransfer(writes, put, answer.transfer)
  return advance(writes, holders, put, touched, nowMs)
}

/** Handles the end of a transfer: sends its unanswered blocks to other members. */
export function onSendEnd(
  writes: Writes,
  holders: Holders,
  result: { transfer: number; reason: string },
  nowMs: number
): WriteAction[] {
  const transfer = writes.transfers.get(result.transfer)
  const put = transfer && writes.puts.get(transfer.put)
  if (transfer === undefined || put === undefined) return []
  const unanswered = unansweredBlocks(put, transfer)
  for (const block of unanswered) {
    block.attempts.set(transfer.to, 'broken')
    block.failures.push(failureOf(transfer.to, result.reason))
  }
  excuseForwarders(writes, unanswered, transfer.to)
  dropTransfer(writes, put, result.transfer)
  return advance(writes, holders, put, unanswered, nowMs)
}

/** Redirects a dead member's transfers to other members at once. */
export function writesForget(writes: Writes, holders: Holders, peer: PeerId, nowMs: number): WriteAction[] {
  const dead = [...writes.transfers].filter(([, { to }]) => to === peer).map(([transfer]) => transfer)
  forgetWriteTimeouts(writes.timeouts, peer)
  for (const byPeer of [writes.lagging, writes.avoided, writes.forwardedMs]) byPeer.delete(peer)
  const actions = dead.flatMap((transfer) => onSendEnd(writes, holders, { transfer, reason: 'died' }, nowMs))
  return [...actions, ...retargetQueued(writes, holders, peer, nowMs)]
}

/** Chooses the recipients again for the copies that are queued for a dead or silent member. */
function retargetQueued(writes: Writes, holders: Holders, peer: PeerId, nowMs: number): WriteAction[] {
  writes.needsRouting = true
  return [...writes.puts.values()].flatMap((put) => {
    const blocks = [...put.queued.keys()].filter((block) => unqueueCopy(put, block, peer))
    for (const { attempts } of blocks) attempts.delete(peer)
    return blocks.length === 0 ? [] : advance(writes, holders, put, blocks, nowMs)
  })
}

/** Cancels a put. No further member is asked, and its bytes can be released. */
export function cancelPut(writes: Writes, id: number, nowMs: number): WriteAction[] {
  const put = writes.puts.get(id)
  if (put === undefined) return []
  for (const key of put.settled ? [] : put.unacknowledged) {
    if (put.blocks.get(key)?.bytes && writes.interrupted.size < REPEAT.blocksMax)
      writes.interrupted.set(key, nowMs + REPEAT.ms)
  }
  const late = [...put.transfers]
  for (const transfer of late) dropTransfer(writes, put, transfer)
  writes.puts.delete(id)
  return [{ type: 'put-finished', put: id, late }]
}

/** Starts fallbacks for silent members, retries broken transfers, expires puts and starts queued copies. */
export function writesTick(writes: Writes, holders: Holders, nowMs: number): WriteAction[] {
  for (const [key, untilMs] of writes.interrupted) {
    if (nowMs < untilMs) break
    writes.interrupted.delete(key)
  }
  const wasLast = oneIsAwaited(writes)
  const actions = startFallbacks(writes, holders, wasLast, nowMs)
  // After that, a single remaining member may be silent under the shorter timeout for the last one.
  if (!wasLast && oneIsAwaited(writes)) actions.push(...startFallbacks(writes, holders, true, nowMs))
  for (const put of [...writes.puts.values()]) {
    if (nowMs >= expiresAtMs(writes, put)) actions.push(...expire(writes, holders, put))
    else if (!put.settled && nowMs >= put.graceUntilMs) actions.push(...endGrace(writes, holders, put))
    else if (!put.settled) actions.push(...reevaluatePut(writes, holders, put, nowMs))
  }
  return [...actions, ...routeCopies(writes, nowMs)]
}

/** A put that is queued behind others lives as long as they make progress. */
function expiresAtMs(writes: Writes, { progressMs, queued }: Put): number {
  return Math.max(progressMs, queued.size > 0 ? writes.progressMs : progressMs) + writes.config.putTimeoutMs
}

function startFallbacks(writes: Writes, holders: Holders, isLast: boolean, nowMs: number): WriteAction[] {
  const actions: WriteAction[] = []
  for (const transfer of [...writes.transfers.values()]) {
    const put = writes.puts.get(transfer.put)
    if (put === undefined || transfer.hasFallback || nowMs < silentAtMs(writes.timeouts, transfer, isLast))
      continue
    transfer.hasFallback = true
    flagBypassed(writes.timeouts, transfer.to, nowMs)
    const unanswered = unansweredBlocks(put, transfer)
    excuseForwarders(writes, unanswered, transfer.to)
    actions.push(...advance(writes, holders, put, unanswered, nowMs))
    actions.push(...retargetQueued(writes, holders, transfer.to, nowMs))
  }
  return actions
}

/** Re-evaluates a waiting put after a placement change or when a retry is due. */
function reevaluatePut(writes: Writes, holders: Holders, put: Put, nowMs: number): WriteAction[] {
  const isDue = nowMs >= put.resendAtMs
  if (!isDue && put.viewVersion === holders.version) return []
  put.viewVersion = holders.version
  const unacknowledged = [...put.unacknowledged].map((key) => put.blocks.get(key) as BlockWrite)
  if (isDue) {
    put.resends++
    put.resendAtMs = Number.POSITIVE_INFINITY
    for (const { attempts } of unacknowledged) {
      for (const [peer, state] of attempts) if (state === 'broken') attempts.delete(peer)
    }
  }
  return advance(writes, holders, put, unacknowledged, nowMs)
}

/** The members whose receipts are expected soon enough to wait for them in a grace period. */
function awaitedPeers({ transfers, lagging, lines }: Writes, put: Put): PeerId[] {
  const isPrompt = ({ to, forwarder, bytes }: Transfer): boolean => {
    if (!isConstrained(lines.uplink, to)) return true
    const bytesPerMs = pathBytesPerMs(lines.uplink, to)
    if (forwarder !== undefined || bytes > PROMPT_MS * bytesPerMs) return false
    let leftBytes = bytesPerMs * (PROMPT_MS + lines.roundTripMs(to))
    for (const other of transfers.values()) {
      if (other.to === to) leftBytes -= other.bytes
      if (leftBytes < 0) return false
    }
    return true
  }
  const running = [...put.transfers].map((id) => transfers.get(id) as Transfer)
  return running.filter((transfer) => !lagging.has(transfer.to) && isPrompt(transfer)).map(({ to }) => to)
}

function endGrace(writes: Writes, holders: Holders, put: Put): WriteAction[] {
  for (const peer of awaitedPeers(writes, put)) if (peer !== writes.self) writes.lagging.add(peer)
  return settle(writes, holders, put, [], true)
}

function expire(writes: Writes, holders: Holders, put: Put): WriteAction[] {
  const late = [...put.transfers]
  for (const id of late) dropTransfer(writes, put, id)
  put.queued.clear()
  for (const block of put.blocks.values()) {
    for (const [peer, state] of block.attempts) {
      if (state !== 'pending') continue
      block.attempts.set(peer, 'failed')
      block.failures.push(`${peer}: no answer`)
    }
  }
  return settle(writes, holders, put, late, true)
}

export function writesDeadline(writes: Writes): number {
  let next = Number.POSITIVE_INFINITY
  const isLast = oneIsAwaited(writes)
  for (const transfer of writes.transfers.values()) {
    if (!transfer.hasFallback) next = Math.min(next, silentAtMs(writes.timeouts, transfer, isLast))
  }
  for (const put of writes.puts.values()) {
    next = Math.min(next, expiresAtMs(writes, put))
    if (put.queued.size > 0) next = Math.min(next, routingDueMs(writes))
    if (!put.settled) next = Math.min(next, put.resendAtMs, put.graceUntilMs)
  }
  return next
}

/** Whether at most one remote member is awaited. If so, its silence is not this node's fault. */
function oneIsAwaited({ self, transfers }: Writes): boolean {
  let awaited: PeerId | undefined
  for (const { to, hasFallback } of transfers.values()) {
    if (hasFallback || to === self || to === awaited) continue
    if (awaited !== undefined) return false
    awaited = to
  }
  return true
}

/** Sends the blocks to as many more members as they need, then settles the put if it is done. */
function advance(
  writes: Writes,
  holders: Holders,
  put: Put,
  blocks: readonly BlockWrite[],
  nowMs: number
): WriteAction[] {
  const byPeer = new Map<PeerId, BlockWrite[]>()
  for (const block of blocks) {
    for (const peer of nextTargets(writes, holders, { put, block, nowMs })) {
      block.attempts.set(peer, 'pending')
      const batch = byPeer.get(peer)
      if (mustQueue(writes, put, block, peer)) queueCopy(writes, put, block, peer)
      else if (batch === undefined) byPeer.set(peer, [block])
      else batch.push(block)
    }
  }
  const actions = [...byPeer].map(([to, batch]) => startTransfer(writes, put, { to, blocks: batch }, nowMs))
  for (const block of put.settled ? [] : blocks) {
    const next = verdict(holders, put, block)
    if (next === 'done') put.unacknowledged.delete(block.key)
    if (next !== 'resend' || put.resendAtMs !== Number.POSITIVE_INFINITY) continue
    put.resendAtMs = nowMs + writes.config.resendAfterMs * 2 ** put.resends
  }
  if (put.graceful && !put.settled && put.unacknowledged.size === 0) {
    put.graceUntilMs = Math.min(put.graceUntilMs, nowMs + GRACE_MS)
    if (awaitedPeers(writes, put).length > 0) return actions
  }
  return [...actions, ...settle(writes, holders, put, [], false)]
}

function nextTargets(
  writes: Writes,
  holders: Holders,
  { put, block, nowMs }: { put: Put; block: BlockWrite; nowMs: number }
): PeerId[] {
  if (needsBytes(holders, put, block)) return []
  // Until some member has the block, it is probably new.
  if (block.absences > 0 && !put.ends && countOf(block, 'held') === 0) return []
  let expected = 0
  for (const [peer, state] of block.attempts) {
    if (state === 'held' || (state === 'pending' && !isSilent(writes, put, peer, block.key))) expected++
  }
  const targets: PeerId[] = []
  if (expected >= block.wanted) return targets
  const isPassedOver = (peer: PeerId) => isBypassed(writes.timeouts, peer, nowMs)
  const candidates = [...writeTargets(holders, put, block)]
  // Fall back to the local store if no other member is reachable. Not for tombstones: it has no claim to end.
  if (!put.ends && !candidates.includes(writes.self) && isWriteTarget(holders, writes.self))
    candidates.push(writes.self)
  const order = candidates.filter((peer) => !block.attempts.has(peer))
  for (const peer of order) if (!isPassedOver(peer) && expected++ < block.wanted) targets.push(peer)
  if (expected < block.wanted) targets.push(...order.filter(isPassedOver)) // last resort: bypassed members
  return targets
}

function isSilent(writes: Writes, put: Put, peer: PeerId, key: BlockKey): boolean {
  for (const id of put.transfers) {
    const transfer = writes.transfers.get(id) as Transfer
    if (transfer.to === peer && transfer.keys.has(key)) return transfer.hasFallback
  }
  return false
}

function settle(writes: Writes, holders: Holders, put: Put, late: number[], expired: boolean): WriteAction[] {
  const actions: WriteAction[] = []
  if (!put.settled && (put.unacknowledged.size === 0 || expired)) {
    put.settled = true
    const blocks = [...put.blocks.values()].map((block) => ({
      key: block.key,
      receipts: [...block.attempts.keys()].filter((peer) => block.attempts.get(peer) === 'held'),
      wanted: block.wanted,
      needed: neededFor(holders, put, block),
      absent: isAbsent(holders, put, block),
      reason: countOf(block, 'held') >= block.wanted ? undefined : shortfallReason(holders, block)
    }))
    actions.push({ type: 'put-settled', put: put.id, blocks })
  }
  if (put.settled && put.transfers.size === 0 && put.queued.size === 0) {
    writes.puts.delete(put.id)
    actions.push({ type: 'put-finished', put: put.id, late })
  }
  return actions
}
