/**
 * Adaptive fetch timeouts: the times at which a transfer counts as late, as silent, and as failed. They
 * follow current response times, and are computed once per pass because a busy reader has hundreds of
 * transfers.
 */
import type { DataConfig } from '../base/config.ts'
import { distanceAllowanceMs, type Lines } from '../uplink/uplink.ts'
import { type Hedge, hedgeAfter } from './hedge.ts'
import { type Loads, slowRateOf } from './peer-load.ts'
import { type RtoEstimator, rtoMs } from './rto.ts'
import type { Transfer } from './transfers.ts'

/** The fields of a transfer that timeouts depend on. */
export type TransferTiming = Pick<
  Transfer,
  'id' | 'from' | 'purpose' | 'startedMs' | 'lastReplyMs' | 'progressMs'
> & {
  keys: { size: number }
}

/** The current timeouts, ms. */
export interface FetchTimeouts {
  readonly lines: Lines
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
  readonly lines: Lines
  readonly loads: Loads
  readonly hedge: Hedge
  /** Estimators of the gap between replies, for reads and for repairs. */
  readonly readRto: RtoEstimator
  readonly rto: RtoEstimator
}

/** Maximum timeout multiplier for a member that is busy replying to other transfers. */
const BUSY_FACTOR = 5

/** Computes the current timeouts, which change with every reply. */
export function currentTimeouts({ config, lines, loads, hedge, readRto, rto }: TimeoutInputs): FetchTimeouts {
  const { hedgeAfterMs, readTimeoutMs, repairHedgeMs, fetchTimeoutMs } = config
  const unknown = readRto.meanMs === undefined
  return {
    lines,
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

/** When to ask another member too. On a fast line, a read without any reply may be hedged sooner. */
export function silentAtMs(timeouts: FetchTimeouts, transfer: TransferTiming): number {
  const { purpose, lastReplyMs, progressMs, keys } = transfer
  const failedMs = failedAtMs(timeouts, transfer)
  if (purpose !== 'read' || (lastReplyMs ?? progressMs) !== undefined) return failedMs
  const waitMs = hedgeAfter(timeouts.hedge, keys.size)
  if (waitMs === undefined || slowRateOf(timeouts, transfer.from, transfer.startedMs) !== undefined)
    return failedMs
  const allowanceMs = distanceAllowanceMs(timeouts.lines, transfer.from)
  return Math.min(failedMs, quietSinceMs(timeouts.loads, transfer) + waitMs + allowanceMs)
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
  { abandonMs, loads }: FetchTimeouts,
  { from, startedMs, lastReplyMs = startedMs }: TransferTiming
): number {
  return Math.max(lastReplyMs, loads.get(from)?.aliveMs ?? lastReplyMs) + abandonMs
}

function waitUntilMs({ loads, lines }: FetchTimeouts, transfer: TransferTiming, waitMs: number): number {
  const { from, startedMs, lastReplyMs = startedMs, progressMs = startedMs } = transfer
  const isQueued = transfer.purpose === 'read' && transfer.id > (loads.get(from)?.answeredRead ?? 0)
  const busyUntilMs = isQueued
    ? Number.POSITIVE_INFINITY
    : Math.max(lastReplyMs, progressMs) + BUSY_FACTOR * waitMs
  return Math.min(quietSinceMs(loads, transfer) + waitMs, busyUntilMs) + distanceAllowanceMs(lines, from)
}
