/**
 * Batched block fetching with failover. Blocks requested in the same tick share a request, and each is
 * verified against its CID. A corrupt, missing, truncated or late block is retried on the next node; a
 * response's order and length are never trusted.
 */
import { type Block, COMPRESSED_CAR_TYPE, textOfCid } from '@cairn/blocks'
import { BLOCK_BYTES_MAX, CairnError, recordPrimary } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { BACKOFF_MS, createDirect, slotFor } from '#direct'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import { receiveBuffers } from '../nodes/receive-buffers.ts'
import { guardProgress } from '../nodes/stall-guard.ts'
import type { Source } from './direct.ts'
import { failureOf, recordFailure, requeue } from './failures.ts'
import { watchHeartbeats } from './heartbeats.ts'
import { hedgeWhenSlow } from './hedge.ts'
import { addPending, deliver, type PendingBlock, type Queue } from './pending-blocks.ts'
import { type Batch, FIRST_BLOCKS, fastestSource, sourcesFor, takeBatch } from './source-selection.ts'
import { createTimeouts } from './timeouts.ts'
import { deliverVerified } from './verified.ts'

const BLOCKS_PATH = '/v1/blocks'

/** Shortest stall timeout after which the next node is tried, ms. */
export const STALL_MS = 5_000
/** The blocks over which their size is averaged. */
const SIZE_SAMPLES = 8

export interface FetchOptions {
  signal?: AbortSignal | undefined
  /** `OWNER/NAME` of the enclosing ref, so that the node also tries its mirrors. */
  ref?: string | undefined
}

export type FetchBlock = (cid: CID, options?: FetchOptions) => Promise<Uint8Array>

export interface FetchBlockOptions {
  stallMs?: number | undefined
  /** Read directly from holders where possible. */
  direct: boolean
}

export function createFetchBlock(
  nodes: Nodes,
  { stallMs = STALL_MS, direct }: FetchBlockOptions
): FetchBlock {
  const queue: Queue = {
    nodes,
    direct: direct ? createDirect(nodes, () => schedule(queue)) : undefined,
    timeouts: createTimeouts(stallMs),
    waiting: [],
    blockBytes: BLOCK_BYTES_MAX,
    bySignal: new Map(),
    backoffUntilMs: new Map(),
    requests: 0,
    directRequests: 0,
    discoveryBatchBlocks: FIRST_BLOCKS,
    scheduled: false
  }
  return (cid, { signal, ref } = {}) => {
    if (signal?.aborted) return Promise.reject(signal.reason)
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    // Reads by name go through a node, which knows the mirrors and counts the reads.
    const slot = queue.direct === undefined || ref !== undefined ? undefined : slotFor(cid)
    addPending(queue, { cid, slot, ref, signal, resolve, reject })
    if (slot !== undefined) queue.direct?.onBlockRequested()
    schedule(queue)
    return promise
  }
}

/** Defers by an event loop turn where possible, since tree walks request blocks across many microtasks. */
const defer = typeof setImmediate === 'function' ? setImmediate : queueMicrotask

/** Defers sending until the end of the current turn, so that its blocks share requests. */
function schedule(queue: Queue): void {
  if (queue.scheduled) return
  queue.scheduled = true
  defer(() => {
    queue.scheduled = false
    pump(queue)
  })
}

function pump(queue: Queue): void {
  for (let batch = takeBatch(queue); batch !== undefined; batch = takeBatch(queue)) start(queue, batch)
  wakeAfterBackoff(queue, performance.now())
}

function wakeAfterBackoff(queue: Queue, now: number): void {
  // pumped again when a request ends
  if (queue.waiting.length === 0 || queue.requests + queue.directRequests > 0) return
  const next = Math.min(...[...queue.backoffUntilMs.values()].filter((until) => until > now))
  if (Number.isFinite(next)) setTimeout(() => schedule(queue), next - now)
}

function start(queue: Queue, batch: Batch): void {
  const { source, blocks, isHedge } = batch
  countRequest(queue, source, 1)
  if (source !== undefined) source.blocks += blocks.length
  if (queue.direct !== undefined && isHedge !== true) recordPrimary(queue.direct.hedge, blocks.length)
  void request(queue, batch).finally(() => {
    countRequest(queue, source, -1)
    schedule(queue)
  })
}

/** Updates the count of requests in flight. */
function countRequest(queue: Queue, source: Source | undefined, by: 1 | -1): void {
  if (source === undefined) {
    queue.requests += by
    return
  }
  queue.directRequests += by
  source.requests += by
}

function guardOf({ nodes, direct, timeouts }: Queue, { node, source, isLastNode }: Batch) {
  const limitMs = (gapMs: number): number =>
    source && direct ? timeouts.ofHolder(direct.lateMs, gapMs) : timeouts.ofNode(isLastNode)
  return guardProgress(node, limitMs, nodes.ranked().includes(node) ? timeouts.recordGap : undefined)
}

/** Runs one request to one node: delivers the blocks that arrive and requeues the rest. */
async function request(queue: Queue, batch: Batch): Promise<void> {
  const { node, source, blocks, isLastNode, isHedge } = batch
  const guard = guardOf(queue, batch)
  const heartbeats = source === undefined ? watchHeartbeats(node, queue.timeouts, isLastNode) : undefined
  let startedMs = performance.now()
  let delivered = 0
  let hasResponse = false
  // cancel the response once all remaining blocks are settled
  const onSettled = (): void => {
    let at = delivered
    while (blocks[at]?.settled === true) at++
    if (delivered < blocks.length && at === blocks.length) guard.stop()
  }
  for (const each of blocks) each.onSettled = [...each.onSettled, onSettled]
  const undelivered = () => blocks.slice(delivered).filter(({ settled }) => !settled)
  const sendHedge = (blocks: readonly PendingBlock[]) => hedgeToNextHolder(queue, batch, blocks)
  const watched = queue.direct !== undefined && source !== undefined && isHedge !== true
  const stopHedging = watched
    ? hedgeWhenSlow(queue.direct.hedge, { undelivered, idleMs: () => guard.idleMs, sendHedge })
    : undefined
  try {
    const { compression } = node
    const { pieces, lasts } = await queue.nodes.pieces(node, {
      // A holder may skip verification, since it happens here. A configured node must verify.
      path: `${BLOCKS_PATH}?${source === undefined ? 'heartbeat=1&skip=asleep' : 'verify=reader'}`,
      body: JSON.stringify({ cids: blocks.map(({ cid }) => textOfCid(cid.bytes)), ref: blocks[0]?.ref }),
      accept: compression && COMPRESSED_CAR_TYPE,
      signal: guard.signal
    })
    hasResponse = true
    startedMs = performance.now() // exclude the fixed request latency from the time per block
    await deliverVerified({ pieces: guard.watch(pieces), isStable: lasts, compression }, (block) => {
      if (!block.cid.equals(blocks[delivered]?.cid)) {
        const failure = heartbeats?.accept(block, delivered)
        if (failure === true) return guard.extend()
        if (!failure || delivered === blocks.length) throw unexpectedBlock(node, block, blocks[delivered])
        recordFailure(queue, { node, failure, undelivered: blocks.slice(delivered, ++delivered), delivered })
        schedule(queue)
        return guard.progress()
      }
      const one = blocks[delivered++] as PendingBlock
      queue.blockBytes += (block.bytes.length - queue.blockBytes) / SIZE_SAMPLES
      if (!one.settled) receiveBuffers.share(block.bytes)
      deliver(queue, one, block.bytes)
      guard.progress()
      if (source !== undefined) source.blocks--
    })
    if (delivered < blocks.length)
      throw new Error(`the response ended after ${delivered} of ${blocks.length} blocks`)
    if (source !== undefined) queue.direct?.recordGap(guard.gapMs)
  } catch (cause) {
    const undelivered = blocks.slice(delivered)
    if (undelivered.length > 0 && undelivered.every(({ settled }) => settled)) return
    const failure =
      heartbeats?.failure ?? failureOf(node, cause, { hasResponse, stalled: guard.signal.aborted })
    if (source === undefined) recordFailure(queue, { node, failure, undelivered, delivered })
    else {
      const [bad] = undelivered
      if (failure.type === 'wrong' && bad !== undefined) void triggerReadRepair(queue, node, bad)
      requeue(queue, { source, failure, undelivered: isHedge === true ? [] : undelivered })
    }
  } finally {
    stopHedging?.()
    guard.stop()
    if (source !== undefined)
      recordEnd(source, { delivered, of: blocks.length, elapsedMs: performance.now() - startedMs })
  }
}

/** Requests the block again with verification, so that the holder detects and repairs its corrupt copy. */
async function triggerReadRepair(
  { nodes, timeouts }: Queue,
  node: NodeAt,
  { cid }: PendingBlock
): Promise<void> {
  try {
    const body = JSON.stringify({ cids: [`${cid}`] })
    const signal = AbortSignal.timeout(Math.ceil(timeouts.ofNode(false)))
    const { pieces } = await nodes.pieces(node, { path: BLOCKS_PATH, body, signal })
    for await (const _ of pieces) {
      // drain the response, so that the connection can be reused
    }
  } catch {
    // Expected if the copy was corrupt. Otherwise the scrub will find it.
  }
}

/** Hedges late blocks to the next best holder. Returns the number of blocks requested. */
function hedgeToNextHolder(queue: Queue, { source: late }: Batch, blocks: readonly PendingBlock[]): number {
  const now = performance.now()
  const othersFor = (requested: PendingBlock) =>
    sourcesFor(queue, requested, now).filter((source) => source !== late)
  const other = blocks[0] && fastestSource(othersFor(blocks[0]), Number.POSITIVE_INFINITY)
  if (other?.source === undefined) return 0
  const { source, node } = other
  const wanted = blocks.filter((one) => othersFor(one).includes(source))
  start(queue, { node, source, blocks: wanted, isLastNode: false, isHedge: true })
  return wanted.length
}

function recordEnd(
  source: Source,
  { delivered, of, elapsedMs }: { delivered: number; of: number; elapsedMs: number }
): void {
  source.blocks -= of - delivered
  if (delivered === of) source.restMs = BACKOFF_MS
  if (delivered === 0) return
  const { msPerBlock = elapsedMs / delivered } = source
  source.msPerBlock = msPerBlock + (elapsedMs / delivered - msPerBlock) / 4
}

function unexpectedBlock(node: NodeAt, block: Block, requested: PendingBlock | undefined): CairnError {
  const hint = 'try another node; this node or a proxy in front of it is faulty'
  if (requested === undefined)
    return new CairnError('BAD_CAR', `${node.url} sent more blocks than requested`, { hint })
  return new CairnError('BLOCK_CORRUPT', `${node.url} sent ${block.cid} instead of ${requested.cid}`, {
    hint
  })
}
