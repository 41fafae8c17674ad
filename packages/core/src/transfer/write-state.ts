/** State of the write coordinator (`write.ts`), and the actions that it emits. */
import type { BlockKey, PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { isConstrained, type Lines, localLines } from '../uplink/uplink.ts'
import type { BlockWrite, PutMode } from './write-quorum.ts'
import { type Awaited, createWriteTimeouts, isBypassed, type WriteTimeouts } from './write-timeouts.ts'

export type WriteAction =
  /**
   * Send these blocks, or only their claims if the put has no bytes for them. Reply with `answered`.
   * With `forwarder`, send only the claims, and have the recipient fetch the bytes from that member.
   */
  | { type: 'send-blocks'; transfer: number; put: number; to: PeerId; keys: BlockKey[]; forwarder?: PeerId }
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

export interface Put extends PutMode {
  graceful: boolean
  /** End of the grace period. Infinite until `ack` is met. */
  graceUntilMs: number
  id: number
  blocks: Map<BlockKey, BlockWrite>
  /** Blocks that have fewer receipts than `ack` requires. */
  unacknowledged: Set<BlockKey>
  transfers: Set<number>
  /** Whether all its copies are sent at once and directly. */
  isDirect: boolean
  bytes: number
  /** The recipients of the copies that wait for `write-routing.ts`, and the put's rank there. */
  queued: Map<BlockWrite, Set<PeerId>>
  rank: number
  settled: boolean
  /** When it last made progress. */
  progressMs: number
  /** When broken transfers are retried. */
  resendAtMs: number
  /** The placement version at which its blocks were last checked. */
  viewVersion: number
}

export interface Route {
  to: PeerId
  forwarder?: PeerId
}

export interface Transfer extends Awaited, Route {
  put: number
  keys: Set<BlockKey>
  /** The size of its blocks, and how much of that has left this node. */
  bytes: number
  writtenBytes: number
  /** A fallback was asked for its remaining blocks. */
  hasFallback: boolean
}

export interface Writes {
  readonly self: PeerId
  readonly config: Pick<DataConfig, 'standInLeastMs' | 'standInAfterMs' | 'putTimeoutMs' | 'resendAfterMs'>
  readonly lines: Lines
  readonly puts: Map<number, Put>
  readonly transfers: Map<number, Transfer>
  /** The blocks of puts that were cancelled before their result, and until when a repeat is expected. */
  readonly interrupted: Map<BlockKey, number>
  /** Nodes that missed a grace period and have not answered in one since. Graceful puts do not await them. */
  readonly lagging: Set<PeerId>
  /** Forwarders that failed or were slow, and until when they are avoided. */
  readonly avoided: Map<PeerId, number>
  /** When each forwarder last delivered a block. */
  readonly forwardedMs: Map<PeerId, number>
  readonly timeouts: WriteTimeouts
  /** The size of all puts so far. */
  admittedBytes: number
  /** When any put last made progress. */
  progressMs: number
  /** Whether something has changed that may allow a queued copy to start. */
  needsRouting: boolean
  /** The earliest time of the next routing pass. */
  routeAtMs: number
  nextTransfer: number
}

export function createWrites(self: PeerId, config: Writes['config'], lines = localLines()): Writes {
  return {
    self,
    config,
    lines,
    puts: new Map(),
    transfers: new Map(),
    interrupted: new Map(),
    lagging: new Set(),
    avoided: new Map(),
    forwardedMs: new Map(),
    timeouts: createWriteTimeouts(config, lines),
    admittedBytes: 0,
    progressMs: 0,
    needsRouting: false,
    routeAtMs: 0,
    nextTransfer: 1
  }
}

export function startTransfer(
  writes: Writes,
  put: Put,
  { blocks, ...route }: Route & { blocks: readonly BlockWrite[] },
  nowMs: number
): WriteAction {
  const transfer = writes.nextTransfer++
  const keys = blocks.map(({ key }) => key)
  writes.transfers.set(transfer, {
    ...route,
    put: put.id,
    keys: new Set(keys),
    bytes: blocks.reduce((sum, { size }) => sum + size, 0),
    writtenBytes: 0,
    startedMs: nowMs,
    progressMs: nowMs,
    hasFallback: isBypassed(writes.timeouts, route.to, nowMs)
  })
  put.transfers.add(transfer)
  return { type: 'send-blocks', transfer, put: put.id, keys, ...route }
}

export function dropTransfer(writes: Writes, put: Put, id: number): void {
  writes.transfers.delete(id)
  put.transfers.delete(id)
  writes.needsRouting = true
}

export function unansweredBlocks({ blocks }: Put, { keys }: Transfer): BlockWrite[] {
  return [...keys].map((key) => blocks.get(key) as BlockWrite)
}

export function queueCopy(writes: Writes, { queued }: Put, block: BlockWrite, to: PeerId): void {
  queued.set(block, (queued.get(block) ?? new Set<PeerId>()).add(to))
  writes.needsRouting = true
}

/** Returns whether the copy was queued. */
export function unqueueCopy({ queued }: Put, block: BlockWrite, to: PeerId): boolean {
  const recipients = queued.get(block)
  if (recipients?.delete(to) !== true) return false
  if (recipients.size === 0) queued.delete(block)
  return true
}

/** The reason with which a writer refuses the repair of such a copy. */
export const COPY_UNDER_WAY = 'a put is about to deliver it'

/** Whether a put will bring this block to a peer, so that serving its repair would send the bytes twice. */
export function isCopyUnderWay({ puts, lines, interrupted }: Writes, to: PeerId, key: BlockKey): boolean {
  if (!isConstrained(lines.uplink, to)) return false
  if (interrupted.has(key)) return true
  for (const { blocks } of puts.values()) {
    const block = blocks.get(key)
    if (block?.bytes === true && block.attempts.get(to) === 'pending') return true
  }
  return false
}
