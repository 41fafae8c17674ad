/**
 * Adaptive fetch timeouts: the times at which a transfer counts as late, as silent, and as failed. They
 * follow current response times, and are computed once per pass because a busy reader has hundreds of
 * transfers.
 */
import type { DataConfig } from '../base/config.ts'
import { type Hedge, hedgeAfter } from './hedge.ts'
import type { Loads } from './peer-load.ts'
import { type RtoEstimator, rtoMs } from './rto.ts'
import type { Transfer } from './transfers.ts'

/** The fields of a transfer that timeouts depend on. */
export type TransferTiming = Pick<Transfer, 'from' | 'purpose' | 'startedMs' | 'lastReplyMs'> & {
  keys: { size: number }
}

/** The current timeouts, ms. */
export interface FetchTimeouts {
  readonly loads: Loads
  readonly hedge: Hedge
  /** The gap between replies after which a member counts as silent. */
  readonly readMs: number
  readonly repairMs: number
  /** The delay after which a repair also asks another member. */
  readonly lateMs: number
  readonly abandonMs: number
}

interface TimeoutInputs {
  readonly config: DataConfig
  readonly loads: Loads
  readonly hedge: Hedge
  /** Estimators of the gap between replies, for reads and for repairs. */
  readonly readRto: RtoEstimator
  readonly rto: RtoEstimator
}

/** Maximum timeout multiplier for a member that is busy replying to other transfers. */
const BUSY_FACTOR = 5

/** Computes the current timeouts, which change with every reply. */
export function currentTimeouts({ config, loads, hedge, readRto, rto }: TimeoutInputs): FetchTimeouts {
  const { hedgeAfterMs, readTimeoutMs, repairHedgeMs, fetchTimeoutMs } = config
  const unknown = readRto.meanMs === undefined
  return {
    loads,
    hedge,
    readMs: unknown ? hedgeAfterMs : rtoMs(readRto, hedgeAfterMs, readTimeoutMs / 4),
    repairMs: hedgeAfterMs,
    lateMs: rtoMs(rto, repairHedgeMs, fetchTimeoutMs / 2),
    abandonMs: fetchTimeoutMs
  }
}

/** Since when a member has replied to neither this transfer nor any other. */
export function quietSinceMs(loads: Loads, { from, startedMs }: TransferTiming): number {
  return Math.max(startedMs, loads.get(from)?.lastReplyMs ?? 0)
}

/** When to ask another member too. A read without any reply yet may be hedged sooner. */
export function silentAtMs(timeouts: FetchTimeouts, transfer: TransferTiming): number {
  const { purpose, lastReplyMs, keys } = transfer
  const failedMs = failedAtMs(timeouts, transfer)
  if (purpose !== 'read' || lastReplyMs !== undefined) return failedMs
  const waitMs = hedgeAfter(timeouts.hedge, keys.size)
  return waitMs === undefined ? failedMs : Math.min(failedMs, quietSinceMs(timeouts.loads, transfer) + waitMs)
}

/** When the member counts as silent. If all members are slow, as on a slow link, this is later. */
export function failedAtMs(timeouts: FetchTimeouts, transfer: TransferTiming): number {
  return waitUntilMs(timeouts, transfer, transfer.purpose === 'read' ? timeouts.readMs : timeouts.repairMs)
}

/** When a repair counts as late. Reads never do: they ask another member when the first is silent. */
export function lateAtMs(timeouts: FetchTimeouts, transfer: TransferTiming): number {
  if (transfer.purpose === 'read') return Number.POSITIVE_INFINITY
  return waitUntilMs(timeouts, transfer, timeouts.lateMs)
}

export function abandonAtMs(
  { abandonMs }: FetchTimeouts,
  { startedMs, lastReplyMs }: TransferTiming
): number {
  return (lastReplyMs ?? startedMs) + abandonMs
}

function waitUntilMs({ loads }: FetchTimeouts, transfer: TransferTiming, waitMs: number): number {
  const { startedMs, lastReplyMs } = transfer
  return Math.min(quietSinceMs(loads, transfer) + waitMs, (lastReplyMs ?? startedMs) + BUSY_FACTOR * waitMs)
}
