/**
 * Write coordinator with a sloppy quorum. Each block is sent to all its holders in parallel. If one is down,
 * full or silent (`write-timeouts.ts`), the next member in the preference list stands in and later hands the
 * block off. Success is counted in receipts, never in bytes sent.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { type Holders, isWriteTarget } from '../placement/holders.ts'
import {
  type Ack,
  type BlockWrite,
  countOf,
  failureOf,
  neededFor,
  type PutMode,
  shortfallReason,
  verdict,
  writeTargets
} from './write-quorum.ts'
import {
  type Awaited,
  createWriteTimeouts,
  forgetWriteTimeouts,
  isBypassed,
  markBypassed,
  recordReply,
  silentAtMs,
  type WriteTimeouts
} from './write-timeouts.ts'

/** A member's reply for one block. */
export type SendOutcome = 'held' | 'absent' | 'full' | 'refused' | 'failed'

export type WriteAction =
  /** Send these blocks, or only their claims if the put has no bytes for them. Reply with `answered`. */
  | { type: 'send-blocks'; transfer: number; put: number; to: PeerId; keys: BlockKey[] }
  /**
   * The put's result is final, though transfers may continue. Its bytes can be released after `put-finished`.
   */
  | { type: 'put-settled'; put: number; blocks: SettledBlock[] }
  | { type: 'put-finished'; put: number; late: number[] }

export interface SettledBlock {
  key: BlockKey
  receipts: PeerId[]
  wanted: number
  needed: number
  /** A member was sent only the claim and does not have the block. */
  absent: boolean
  /** The reason for missing receipts. Undefined if none is missing. */
  reason: string | undefined
}

/** Grace period of a graceful put, ms. */
const GRACE_MS = 1_000

interface Put extends PutMode {
  graceful: boolean
  /** End of the grace period. Infinite until `ack` is met. */
  graceUntilMs: number
  id: number
  blocks: Map<BlockKey, BlockWrite>
  /** Blocks that have fewer receipts than `ack` requires. */
  unacknowledged: Set<BlockKey>
  transfers: Set<number>
  settled: boolean
  deadlineMs: number
  /** When broken transfers are retried. */
  resendAtMs: number
  /** The placement version at which its blocks were last checked. */
  viewVersion: number
}

interface Transfer extends Awaited {
  put: number
  keys: Set<BlockKey>
  /** A fallback was asked for its remaining blocks. */
  hasFallback: boolean
}

export interface Writes {
  readonly self: PeerId
  readonly config: Pick<DataConfig, 'standInLeastMs' | 'standInAfterMs' | 'putTimeoutMs' | 'resendAfterMs'>
  readonly puts: Map<number, Put>
  readonly transfers: Map<number, Transfer>
  /** Nodes that missed a grace period and have not answered since. Graceful puts do not wait for them. */
  readonly lagging: Set<PeerId>
  readonly timeouts: WriteTimeouts
  nextTransfer: number
}

export function createWrites(self: PeerId, config: Writes['config']): Writes {
  const timeouts = createWriteTimeouts(config)
  return {
    self,
    config,
    puts: new Map(),
    transfers: new Map(),
    lagging: new Set(),
    timeouts,
    nextTransfer: 1
  }
}

export interface PutRequest {
  put: number
  ack: Ack
  /** The put writes tombstones, which need no free space, so full holders receive it too. */
  ends?: boolean
  /** Once `ack` is met, wait up to `GRACE_MS` for the remaining replicas, then leave them to repair. */
  graceful?: boolean
  /** The blocks lead to free space, so full holders receive them too. */
  reserve?: boolean
  /** `bytes`: the bytes are sent to each holder. Without them members can only claim what they have. */
  entries: readonly { key: BlockKey; replicas: number; bytes?: boolean }[]
}

export function startPut(
  writes: Writes,
  holders: Holders,
  request: PutRequest,
  nowMs: number
): WriteAction[] {
  const blocks = new Map<BlockKey, BlockWrite>()
  for (const { key, replicas, bytes = false } of request.entries) {
    const wanted = Math.max(replicas, blocks.get(key)?.wanted ?? 1)
    const none = { attempts: new Map(), failures: [], absent: false, targets: [], targetsVersion: -1 }
    blocks.set(key, { key, wanted, bytes, ...none })
  }
  const put: Put = {
    id: request.put,
    ack: request.ack,
    ends: request.ends === true,
    reserve: request.reserve === true,
    graceful: request.graceful === true,
    graceUntilMs: Number.POSITIVE_INFINITY,
    blocks,
    unacknowledged: new Set(blocks.keys()),
    transfers: new Set(),
    settled: false,
    deadlineMs: nowMs + writes.config.putTimeoutMs,
    resends: 0,
    resendAtMs: Number.POSITIVE_INFINITY,
    viewVersion: holders.version
  }
  writes.puts.set(put.id, put)
  return advance(writes, holders, put, [...blocks.values()], nowMs)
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
  writes.lagging.delete(transfer.to)
  const touched: BlockWrite[] = []
  for (const { key, outcome, reason } of answer.items) {
    const block = put.blocks.get(key)
    if (block === undefined || !transfer.keys.delete(key)) continue
    block.attempts.set(transfer.to, outcome === 'held' ? 'held' : 'failed')
    if (outcome === 'absent' && !block.bytes) block.absent = true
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
  const unanswered = [...transfer.keys].map((key) => put.blocks.get(key) as BlockWrite)
  for (const block of unanswered) {
    block.attempts.set(transfer.to, 'broken')
    block.failures.push(failureOf(transfer.to, result.reason))
  }
  dropTransfer(writes, put, result.transfer)
  return advance(writes, holders, put, unanswered, nowMs)
}

/** Redirects a dead member's transfers to other members at once. */
export function writesForget(writes: Writes, holders: Holders, peer: PeerId, nowMs: number): WriteAction[] {
  const dead = [...writes.transfers].filter(([, { to }]) => to === peer).map(([transfer]) => transfer)
  forgetWriteTimeouts(writes.timeouts, peer)
  writes.lagging.delete(peer)
  return dead.flatMap((transfer) => onSendEnd(writes, holders, { transfer, reason: 'died' }, nowMs))
}

/** Cancels a put. No further member is asked, and its bytes can be released. */
export function cancelPut(writes: Writes, id: number): WriteAction[] {
  const put = writes.puts.get(id)
  if (put === undefined) return []
  const late = [...put.transfers]
  for (const transfer of late) writes.transfers.delete(transfer)
  writes.puts.delete(id)
  return [{ type: 'put-finished', put: id, late }]
}

/** Starts fallbacks for silent members, retries broken transfers and expires puts. */
export function writesTick(writes: Writes, holders: Holders, nowMs: number): WriteAction[] {
  const wasLast = oneIsAwaited(writes)
  const actions = startFallbacks(writes, holders, wasLast, nowMs)
  // After that, a single remaining member may be silent under the shorter timeout for the last one.
  if (!wasLast && oneIsAwaited(writes)) actions.push(...startFallbacks(writes, holders, true, nowMs))
  for (const put of [...writes.puts.values()]) {
    if (nowMs >= put.deadlineMs) actions.push(...expire(writes, holders, put))
    else if (!put.settled && nowMs >= put.graceUntilMs) actions.push(...endGrace(writes, holders, put))
    else if (!put.settled) actions.push(...reevaluatePut(writes, holders, put, nowMs))
  }
  return actions
}

function startFallbacks(writes: Writes, holders: Holders, isLast: boolean, nowMs: number): WriteAction[] {
  const actions: WriteAction[] = []
  for (const transfer of [...writes.transfers.values()]) {
    const put = writes.puts.get(transfer.put)
    if (put === undefined || transfer.hasFallback || nowMs < silentAtMs(writes.timeouts, transfer, isLast))
      continue
    transfer.hasFallback = true
    markBypassed(writes.timeouts, transfer.to, nowMs)
    const unanswered = [...transfer.keys].map((key) => put.blocks.get(key) as BlockWrite)
    actions.push(...advance(writes, holders, put, unanswered, nowMs))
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

function awaitedPeers(writes: Writes, put: Put): PeerId[] {
  return [...put.transfers].map((id) => (writes.transfers.get(id) as Transfer).to)
}

function endGrace(writes: Writes, holders: Holders, put: Put): WriteAction[] {
  for (const peer of awaitedPeers(writes, put)) if (peer !== writes.self) writes.lagging.add(peer)
  return settle(writes, holders, put, [], true)
}

function expire(writes: Writes, holders: Holders, put: Put): WriteAction[] {
  const late = [...put.transfers]
  for (const id of late) writes.transfers.delete(id)
  put.transfers.clear()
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
  for (const { deadlineMs, resendAtMs, graceUntilMs, settled } of writes.puts.values()) {
    next = Math.min(next, deadlineMs, settled ? deadlineMs : Math.min(resendAtMs, graceUntilMs))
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

function dropTransfer(writes: Writes, put: Put, id: number): void {
  writes.transfers.delete(id)
  put.transfers.delete(id)
}

/** Sends the blocks to as many more members as they need, then settles the put if it is done. */
function advance(
  writes: Writes,
  holders: Holders,
  put: Put,
  blocks: readonly BlockWrite[],
  nowMs: number
): WriteAction[] {
  const byPeer = new Map<PeerId, BlockKey[]>()
  for (const block of blocks) {
    for (const peer of nextTargets(writes, holders, { put, block, nowMs })) {
      block.attempts.set(peer, 'pending')
      const keys = byPeer.get(peer)
      if (keys === undefined) byPeer.set(peer, [block.key])
      else keys.push(block.key)
    }
  }
  const actions: WriteAction[] = []
  for (const [to, keys] of byPeer) {
    const transfer = writes.nextTransfer++
    const hasFallback = isBypassed(writes.timeouts, to, nowMs)
    writes.transfers.set(transfer, { put: put.id, to, keys: new Set(keys), startedMs: nowMs, hasFallback })
    put.transfers.add(transfer)
    actions.push({ type: 'send-blocks', transfer, put: put.id, to, keys })
  }
  for (const block of put.settled ? [] : blocks) {
    const next = verdict(holders, put, block)
    if (next === 'done') put.unacknowledged.delete(block.key)
    if (next !== 'resend' || put.resendAtMs !== Number.POSITIVE_INFINITY) continue
    put.resendAtMs = nowMs + writes.config.resendAfterMs * 2 ** put.resends
  }
  if (put.graceful && !put.settled && put.unacknowledged.size === 0) {
    put.graceUntilMs = Math.min(put.graceUntilMs, nowMs + GRACE_MS)
    if (awaitedPeers(writes, put).some((peer) => !writes.lagging.has(peer))) return actions
  }
  return [...actions, ...settle(writes, holders, put, [], false)]
}

function nextTargets(
  writes: Writes,
  holders: Holders,
  { put, block, nowMs }: { put: Put; block: BlockWrite; nowMs: number }
): PeerId[] {
  if (block.absent && !put.ends) return [] // the caller must send the bytes first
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
      // An unreachable member may still have the claim that the tombstone is to end.
      absent: block.absent && !(put.ends && countOf(block, 'broken') > 0),
      reason: countOf(block, 'held') >= block.wanted ? undefined : shortfallReason(holders, block)
    }))
    actions.push({ type: 'put-settled', put: put.id, blocks })
  }
  if (put.settled && put.transfers.size === 0) {
    writes.puts.delete(put.id)
    actions.push({ type: 'put-finished', put: put.id, late })
  }
  return actions
}
