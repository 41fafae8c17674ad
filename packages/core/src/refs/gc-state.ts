/** The state of the release schedule (`gc.ts`), its expiry polls and its claims on forks. */
import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import type { RefRecord } from './rules/record.ts'
import { createRefWorklist, type RefWorklist } from './worklist.ts'

/** Interval between scans for claims to end, ms. */
export const SCAN_MS = 2_000
/**
 * The node that removes a name ends its claims at once. After this delay, ms, the responsible node ends what
 * is left. Half of the grace period for removed data.
 */
export const REMOVED_MS = 300_000

export function removalWaitMs({ dropRemovedPinsMs }: { dropRemovedPinsMs: number }): number {
  return Math.min(REMOVED_MS, dropRemovedPinsMs)
}

export type RefGcAction =
  | { type: 'send'; to: PeerId; message: RefMessage }
  /** Write tombstones for everything that this record does not retain. Answer with `ref-collected`. */
  | { type: 'collect-ref'; id: string; record: RefRecord; expired: boolean }
  /** Make the claims of `forkClaimsToMake`. Answer with `forks-claimed`. */
  | { type: 'claim-forks'; best: RefRecord; forks: RefRecord[] }

interface ForkClaims {
  readonly forks: string
  /** The hash of the record that their claims outrank. Undefined after a failure. */
  above: string | undefined
  /** Infinite while the claims are being made. */
  retryAtMs: number
}

export interface Progress {
  hash: string
  /** When this node learned the record, in this run. */
  readonly sinceMs: number
  /** Progress: nothing yet, unretained roots collected (`kept`), or the current root as well (`expired`). */
  done: 'no' | 'kept' | 'expired'
  busy: boolean
  /** The share of the memory for collections that it takes while it is busy. */
  weight?: number
  /** Since when the name has waited for a collection or a poll. A later record inherits it. */
  queuedMs: number | undefined
  retryAtMs: number
  /** Whether a removal has waited, here or in the archive. */
  isDue?: boolean
}

interface ExpiryPoll {
  readonly id: string
  readonly hash: string
  readonly polled: readonly PeerId[]
  readonly agreed: Set<PeerId>
  readonly untilMs: number
}

export interface RefGc {
  /** The key that ends the claims of all refs. Without one, each owner's node ends its own. */
  readonly shared: PeerId | undefined
  readonly seen: Map<string, Progress>
  readonly worklist: RefWorklist
  readonly polls: Map<number, ExpiryPoll>
  readonly forks: Map<string, ForkClaims>
  /**
   * The wall clock, and the monotonic time at which it was read. Lifetimes run on while the node is stopped.
   */
  clock: { atMs: number; nowMs: number } | undefined
  nextToken: number
  pollAtMs: number
}

export function createRefGc(shared: PeerId | undefined, nowMs: number): RefGc {
  const pollAtMs = nowMs + SCAN_MS
  return {
    shared,
    seen: new Map(),
    worklist: createRefWorklist(),
    polls: new Map(),
    forks: new Map(),
    clock: undefined,
    nextToken: 1,
    pollAtMs
  }
}

export interface Context {
  holders: Holders
  nowMs: number
}

export function progressOf(state: RefGc, id: string, { hash }: RefRecord, nowMs: number): Progress {
  const known = state.seen.get(id)
  if (known?.hash === hash) return known
  const { busy = false, queuedMs } = known ?? {}
  const progress: Progress = { hash, sinceMs: nowMs, done: 'no', busy, queuedMs, retryAtMs: 0 }
  state.seen.set(id, progress)
  return progress
}
