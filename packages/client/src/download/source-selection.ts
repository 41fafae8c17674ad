/**
 * Source selection for block requests: the holder expected to answer first if direct reads are possible,
 * otherwise a configured node.
 */
import { allFailed, type NodeAt } from '../nodes/nodes.ts'
import type { Source } from './direct.ts'
import { fail, NOBODY, type PendingBlock, type Queue } from './pending-blocks.ts'

/** Blocks per request. Small blocks must be batched, since a request costs a millisecond at both ends. */
const BATCH_BLOCKS = 64
/** The limit for a holder known to be fast, which implies small blocks. `BATCH_MS` bounds the others. */
const QUICK_BLOCKS = 256
/** Concurrent requests per client: through configured nodes, and directly to holders. */
const REQUESTS_MAX = 4
const DIRECT_MAX = 16
/** Minimum concurrent requests per holder, for pipelining. */
const OF_A_HOLDER = 2
/** Target duration of one request to a holder, ms. It bounds head-of-line blocking. */
const BATCH_MS = 50
/**
 * Initial batch size for an unmeasured holder, and through a node during discovery, where it doubles. Small,
 * so that a slow source cannot stall a sequential reader.
 */
export const FIRST_BLOCKS = 1
/** Work shorter than this is not split across requests, ms, because each costs both ends a few ms. */
const SPLIT_MS = 25

/** A source: a configured node, or a holder read directly. */
export interface Choice {
  readonly node: NodeAt
  readonly source: Source | undefined
}

export interface Batch extends Choice {
  readonly wanted: PendingBlock[]
  /** No other node is left for some of it. */
  readonly last: boolean
  /** This is a hedged request. The first holder stays responsible for undelivered blocks. */
  readonly second?: true
}

/** The holders that may serve it directly, whether or not they are at their request limit. */
export function sourcesFor({ direct }: Queue, wanted: PendingBlock, now: number): readonly Source[] {
  const { slot, passed, holders } = wanted
  if (direct === undefined || slot === undefined) return NOBODY.all
  if (holders.version !== direct.version)
    wanted.holders = { version: direct.version, all: direct.holdersOf(slot) }
  const { all } = wanted.holders
  const may = (source: Source): boolean => source.restUntilMs <= now && !passed.includes(source)
  return all.every(may) ? all : all.filter(may)
}

/** Takes the next batch for one source, dividing the queue among the available request slots. */
export function takeBatch(queue: Queue): Batch | undefined {
  drop(queue)
  const { waiting } = queue
  const ranked = queue.nodes.ranked()
  const now = performance.now()
  const { each, free } = requestSlots(queue)
  const rests = (node: NodeAt): boolean => (queue.restUntilMs.get(node) ?? 0) > now
  const nodeFor = (wanted: PendingBlock): NodeAt | undefined =>
    ranked.find((node) => !wanted.failures.has(node) && !rests(node))
  const choose = (wanted: PendingBlock): Choice | undefined => {
    const sources = sourcesFor(queue, wanted, now)
    if (sources.length > 0) return free > 0 ? soonest(sources, each) : undefined
    // during discovery, only one request goes through a configured node; the rest waits
    const most = wanted.slot !== undefined && queue.direct?.soon ? 1 : REQUESTS_MAX
    const node = queue.requests < most ? nodeFor(wanted) : undefined
    return node === undefined ? undefined : { node, source: undefined }
  }
  let chosen: Choice | undefined
  const at = waiting.findIndex((wanted) => {
    chosen = choose(wanted)
    return chosen !== undefined
  })
  if (chosen === undefined) return undefined
  const { node, source } = chosen
  const goesToo = (wanted: PendingBlock): boolean => {
    const sources = sourcesFor(queue, wanted, now)
    return source === undefined ? sources.length === 0 && nodeFor(wanted) === node : sources.includes(source)
  }
  const first = waiting[at] as PendingBlock
  const requests = source === undefined ? REQUESTS_MAX - queue.requests : free
  const { least, most } = source === undefined ? ofNode(queue, first) : ofHolder(source)
  const size = Math.min(most, Math.max(least, Math.ceil(waiting.length / requests)))
  const { ref } = first
  const wanted = [first]
  let end = at
  for (let i = at + 1; i < waiting.length; i++) {
    const next = waiting[i] as PendingBlock
    if (wanted.length < size && next.ref === ref && goesToo(next)) wanted.push(next)
    else waiting[end++] = next
  }
  waiting.length = end
  const last = wanted.some(({ failures }) => failures.size === queue.nodes.all.length - 1)
  return { node, source, wanted, last }
}

/** Batch size limits for a configured node. */
function ofNode(queue: Queue, { slot }: PendingBlock): { least: number; most: number } {
  if (slot === undefined || !queue.direct?.soon) return { least: 1, most: BATCH_BLOCKS }
  const most = queue.soonBlocks
  queue.soonBlocks = Math.min(BATCH_BLOCKS, 2 * most)
  return { least: 1, most }
}

/** Batch size limits for a holder. */
function ofHolder({ msPerBlock }: Source): { least: number; most: number } {
  if (msPerBlock === undefined) return { least: 1, most: FIRST_BLOCKS }
  const within = (ms: number): number => Math.min(QUICK_BLOCKS, Math.max(1, Math.floor(ms / msPerBlock)))
  return { least: within(SPLIT_MS), most: within(BATCH_MS) }
}

/** The request limit per holder, and the number of free request slots. */
function requestSlots({ direct, straight }: Queue): { each: number; free: number } {
  if (direct === undefined || direct.size === 0) return { each: 0, free: 0 }
  const each = Math.max(OF_A_HOLDER, Math.ceil(REQUESTS_MAX / direct.size))
  return { each, free: Math.min(DIRECT_MAX, each * direct.size) - straight }
}

/** The holder expected to deliver first, by its queue and recent speed. */
export function soonest(sources: readonly Source[], each: number): Choice | undefined {
  const dueMs = ({ blocks, msPerBlock = 1 }: Source): number => (blocks + 1) * msPerBlock
  let best: Source | undefined
  for (const source of sources) {
    if (source.requests < each && (best === undefined || dueMs(source) < dueMs(best))) best = source
  }
  return best === undefined ? undefined : { node: best.node, source: best }
}

/** Removes the blocks that were abandoned, or that every node has failed to deliver. */
function drop(queue: Queue): void {
  const { waiting } = queue
  let end = 0
  for (let i = 0; i < waiting.length; i++) {
    const wanted = waiting[i] as PendingBlock
    const hopeless = wanted.failures.size === queue.nodes.all.length
    if (hopeless && !wanted.settled) {
      const failures = [...wanted.failures].map(([node, error]) => ({ node, error }))
      fail(queue, wanted, allFailed(failures, `no node could serve the block ${wanted.cid}`))
    }
    if (!wanted.settled) waiting[end++] = wanted
  }
  waiting.length = end
}
