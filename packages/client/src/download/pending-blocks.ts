/** Pending block requests, with the failures and candidate holders of each. */
import type { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import type { Direct, Source } from './direct.ts'
import type { Timeouts } from './timeouts.ts'

export interface PendingBlock {
  readonly cid: CID
  /** Undefined if the block is not read directly from holders. */
  readonly slot: number | undefined
  readonly ref: string | undefined
  readonly resolve: (bytes: Uint8Array) => void
  readonly reject: (error: unknown) => void
  /** Aborts the request for this block. */
  readonly signal: AbortSignal | undefined
  /** The error of each node that failed to deliver it. */
  failures: ReadonlyMap<NodeAt, CairnError>
  /** Its directly reachable holders, cached by `Direct.version`, and those that failed or were late. */
  holders: { version: number; all: readonly Source[] }
  failedSources: readonly Source[]
  busy: number
  settled: boolean
  /** Called when the request settles: by a result, an error or an abort. */
  onSettled: readonly (() => void)[]
}

export interface Queue {
  readonly nodes: Nodes
  readonly direct: Direct | undefined
  readonly timeouts: Timeouts
  readonly waiting: PendingBlock[]
  /** Pending blocks by abort signal, so that a signal shared by thousands needs only one listener. */
  readonly bySignal: Map<AbortSignal, AbortGroup>
  /** The end of each busy node's backoff. */
  readonly backoffUntilMs: Map<NodeAt, number>
  /** Requests in flight: through configured nodes, and directly to holders. */
  requests: number
  directRequests: number
  /** Batch size through a configured node while discovery is in progress. */
  discoveryBatchBlocks: number
  /** Moving average of the sizes of the received blocks. */
  blockBytes: number
  scheduled: boolean
}

interface AbortGroup {
  readonly blocks: Set<PendingBlock>
  stop(): void
}

export const NO_HOLDERS = { version: -1, all: [] }
/** Shared empty defaults, to avoid allocations per block. */
const NO_FAILURES: ReadonlyMap<NodeAt, CairnError> = new Map()
const NONE: readonly never[] = []

/** Queues a request for a block. */
export function addPending(
  queue: Queue,
  pending: Pick<PendingBlock, 'cid' | 'slot' | 'ref' | 'signal' | 'resolve' | 'reject'>
): void {
  const one: PendingBlock = {
    ...pending,
    failures: NO_FAILURES,
    holders: NO_HOLDERS,
    failedSources: NONE,
    busy: 0,
    settled: false,
    onSettled: NONE
  }
  queue.waiting.push(one)
  const { signal } = pending
  if (signal === undefined) return
  const known = queue.bySignal.get(signal)
  if (known !== undefined) return void known.blocks.add(one)
  const all = new Set([one])
  const end = (): void => {
    for (const each of all) fail(queue, each, signal.reason)
  }
  signal.addEventListener('abort', end, { once: true })
  queue.bySignal.set(signal, { blocks: all, stop: () => signal.removeEventListener('abort', end) })
}

export function deliver(queue: Queue, pending: PendingBlock, bytes: Uint8Array): void {
  settle(queue, pending)
  pending.resolve(bytes)
}

export function fail(queue: Queue, pending: PendingBlock, error: unknown): void {
  settle(queue, pending)
  pending.reject(error)
}

function settle({ bySignal }: Queue, pending: PendingBlock): void {
  pending.settled = true
  const { signal, onSettled } = pending
  pending.onSettled = NONE
  for (const notify of onSettled) notify()
  const same = signal && bySignal.get(signal)
  if (signal === undefined || same === undefined) return
  same.blocks.delete(pending)
  if (same.blocks.size > 0) return
  bySignal.delete(signal)
  same.stop()
}
