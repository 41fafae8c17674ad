/**
 * Source selection for block requests: the holder expected to answer first if direct reads are possible,
 * otherwise a configured node.
 */
import { allFailed } from '../nodes/failover.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Source } from './direct.ts'
import { fail, NO_HOLDERS, type PendingBlock, type Queue } from './pending-blocks.ts'

/** Blocks per request. Small blocks must be batched, since a request costs a millisecond at both ends. */
const BATCH_BLOCKS = 64
/** The limit for small blocks, which a fast holder implies. `BATCH_MS` bounds the other holders. */
const FAST_BATCH_BLOCKS = 256
/** Concurrent requests per client: through configured nodes, and directly to holders. */
const REQUESTS_MAX = 4
const DIRECT_MAX = 16
/** Minimum concurrent requests per holder, for pipelining. */
const REQUESTS_PER_HOLDER_MIN = 2
/** Target duration of one request to a holder, ms. It bounds head-of-line blocking. */
const BATCH_MS = 50
/**
 * Initial batch size for an unmeasured holder, and through a node during discovery, where it doubles. Small,
 * so that a slow source cannot stall a sequential reader.
 */
export const FIRST_BLOCKS = 1
/** Work shorter than this is not split across requests, ms, because each costs both ends a few ms. */
const SPLIT_MS = 25
/** The same through a configured node, in bytes. */
const SPLIT_BYTES = 512 * 1024

/** A source: a configured node, or a holder read directly. */
export interface Choice {
  readonly node: NodeAt
  readonly source: Source | undefined
}

export interface Batch extends Choice {
  readonly blocks: PendingBlock[]
  /** No other node is left for some of it. */
  readonly isLastNode: boolean
  /** This is a hedged request. The first holder stays responsible for undelivered blocks. */
  readonly isHedge?: true
}

/** The holders that may serve it directly, whether or not they are at their request limit. */
export function sourcesFor({ direct }: Queue, block: PendingBlock, now: number): readonly Source[] {
  const { slot, failedSources, holders } = block
  if (direct === undefined || slot === undefined) return NO_HOLDERS.all
  if (holders.version !== direct.version)
    block.holders = { version: direct.version, all: direct.holdersOf(slot) }
  const { all } = block.holders
  const isUsable = (source: Source): boolean => source.restUntilMs <= now && !failedSources.includes(source)
  return all.every(isUsable) ? all : all.filter(isUsable)
}

/** Takes the next batch for one source, dividing the queue among the available request slots. */
export function takeBatch(queue: Queue): Batch | undefined {
  const ranked = queue.nodes.ranked()
  dropSettled(queue, ranked)
  const { waiting } = queue
  const now = performance.now()
  const { perHolder, free } = requestSlots(queue)
  const isBackingOff = (node: NodeAt): boolean => (queue.backoffUntilMs.get(node) ?? 0) > now
  const nodeFor = (block: PendingBlock): NodeAt | undefined =>
    ranked.find((node) => !block.failures.has(node) && !isBackingOff(node))
  const choose = (block: PendingBlock): Choice | undefined => {
    const sources = sourcesFor(queue, block, now)
    if (sources.length > 0) return free > 0 ? fastestSource(sources, perHolder) : undefined
    // during discovery, only one request goes through a configured node; the rest waits
    const max = block.slot !== undefined && queue.direct?.isDiscovering ? 1 : REQUESTS_MAX
    const node = queue.requests < max ? nodeFor(block) : undefined
    return node === undefined ? undefined : { node, source: undefined }
  }
  let chosen: Choice | undefined
  const at = waiting.findIndex((block) => {
    chosen = choose(block)
    return chosen !== undefined
  })
  if (chosen === undefined) return undefined
  const { node, source } = chosen
  const fitsBatch = (block: PendingBlock): boolean => {
    const sources = sourcesFor(queue, block, now)
    return source === undefined ? sources.length === 0 && nodeFor(block) === node : sources.includes(source)
  }
  const first = waiting[at] as PendingBlock
  const requests = source === undefined ? REQUESTS_MAX - queue.requests : free
  const { min, max } = source === undefined ? nodeBatchLimits(queue, first) : holderBatchLimits(source)
  const size = Math.min(max, Math.max(min, Math.ceil(waiting.length / requests)))
  const { ref } = first
  const batch = [first]
  let end = at
  for (let i = at + 1; i < waiting.length; i++) {
    const next = waiting[i] as PendingBlock
    if (batch.length < size && next.ref === ref && fitsBatch(next)) batch.push(next)
    else waiting[end++] = next
  }
  waiting.length = end
  const isLastNode = batch.some(({ failures }) => ranked.every((one) => one === node || failures.has(one)))
  return { node, source, blocks: batch, isLastNode }
}

/** Batch size limits for a configured node. */
function nodeBatchLimits(queue: Queue, { slot }: PendingBlock): { min: number; max: number } {
  if (slot === undefined || !queue.direct?.isDiscovering) {
    const min = Math.min(FAST_BATCH_BLOCKS, Math.ceil(SPLIT_BYTES / queue.blockBytes))
    return { min, max: Math.max(min, BATCH_BLOCKS) }
  }
  const max = queue.discoveryBatchBlocks
  queue.discoveryBatchBlocks = Math.min(BATCH_BLOCKS, 2 * max)
  return { min: 1, max }
}

function holderBatchLimits({ msPerBlock }: Source): { min: number; max: number } {
  if (msPerBlock === undefined) return { min: 1, max: FIRST_BLOCKS }
  const blocksIn = (ms: number): number =>
    Math.min(FAST_BATCH_BLOCKS, Math.max(1, Math.floor(ms / msPerBlock)))
  return { min: blocksIn(SPLIT_MS), max: blocksIn(BATCH_MS) }
}

/** The request limit per holder, and the number of free request slots. */
function requestSlots({ direct, directRequests }: Queue): { perHolder: number; free: number } {
  if (direct === undefined || direct.size === 0) return { perHolder: 0, free: 0 }
  const perHolder = Math.max(REQUESTS_PER_HOLDER_MIN, Math.ceil(REQUESTS_MAX / direct.size))
  return { perHolder, free: Math.min(DIRECT_MAX, perHolder * direct.size) - directRequests }
}

/** The holder expected to deliver first, by its queue and recent speed. */
export function fastestSource(sources: readonly Source[], perHolder: number): Choice | undefined {
  const dueMs = ({ blocks, msPerBlock = 1 }: Source): number => (blocks + 1) * msPerBlock
  let best: Source | undefined
  for (const source of sources) {
    if (source.requests < perHolder && (best === undefined || dueMs(source) < dueMs(best))) best = source
  }
  return best === undefined ? undefined : { node: best.node, source: best }
}

/** Removes the blocks that were abandoned, or that every node has failed to deliver. */
function dropSettled(queue: Queue, ranked: readonly NodeAt[]): void {
  const { waiting } = queue
  let end = 0
  for (let i = 0; i < waiting.length; i++) {
    const block = waiting[i] as PendingBlock
    const hasFailedEverywhere = block.failures.size > 0 && ranked.every((node) => block.failures.has(node))
    if (hasFailedEverywhere && !block.settled) {
      const failures = [...block.failures].map(([node, error]) => ({ node, error }))
      fail(queue, block, allFailed(failures, `no node could serve the block ${block.cid}`))
    }
    if (!block.settled) waiting[end++] = block
  }
  waiting.length = end
}
