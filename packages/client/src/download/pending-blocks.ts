/** Pending block requests, with the failures and candidate holders of each. */
import type { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import type { Direct, Source } from './direct.ts'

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
  passed: readonly Source[]
  busy: number
  settled: boolean
  /** Called when the request settles: by a result, an error or an abort. */
  onSettled: readonly (() => void)[]
}

export interface Queue {
  readonly nodes: Nodes
  readonly direct: Direct | undefined
  readonly stallMs: number
  readonly waiting: PendingBlock[]
  /** Pending blocks by abort signal, so that a signal shared by thousands needs only one listener. */
  readonly ending: Map<AbortSignal, Ending>
  /** The end of each busy node's backoff. */
  readonly restUntilMs: Map<NodeAt, number>
  /** Requests in flight: through configured nodes, and directly to holders. */
  requests: number
  straight: number
  /** Batch size through a configured node while discovery is in progress. */
  soonBlocks: number
  scheduled: boolean
}

interface Ending {
  readonly wanted: Set<PendingBlock>
  stop(): void
}

export const NOBODY = { version: -1, all: [] }
/** Shared empty defaults, to avoid allocations per block. */
const NO_FAILURES: ReadonlyMap<NodeAt, CairnError> = new Map()
const NONE: readonly never[] = []

/** Queues a request for a block. */
export function addPending(
  queue: Queue,
  wanted: Pick<PendingBlock, 'cid' | 'slot' | 'ref' | 'signal' | 'resolve' | 'reject'>
): void {
  const one: PendingBlock = {
    ...wanted,
    failures: NO_FAILURES,
    holders: NOBODY,
    passed: NONE,
    busy: 0,
    settled: false,
    onSettled: NONE
  }
  queue.waiting.push(one)
  const { signal } = wanted
  if (signal === undefined) return
  const known = queue.ending.get(signal)
  if (known !== undefined) return void known.wanted.add(one)
  const all = new Set([one])
  const end = (): void => {
    for (const each of all) fail(queue, each, signal.reason)
  }
  signal.addEventListener('abort', end, { once: true })
  queue.ending.set(signal, { wanted: all, stop: () => signal.removeEventListener('abort', end) })
}

export function give(queue: Queue, wanted: PendingBlock, bytes: Uint8Array): void {
  settle(queue, wanted)
  wanted.resolve(bytes)
}

export function fail(queue: Queue, wanted: PendingBlock, error: unknown): void {
  settle(queue, wanted)
  wanted.reject(error)
}

function settle({ ending }: Queue, wanted: PendingBlock): void {
  wanted.settled = true
  const { signal, onSettled } = wanted
  wanted.onSettled = NONE
  for (const notify of onSettled) notify()
  const same = signal && ending.get(signal)
  if (signal === undefined || same === undefined) return
  same.wanted.delete(wanted)
  if (same.wanted.size > 0) return
  ending.delete(signal)
  same.stop()
}
