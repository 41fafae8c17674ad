/** State of the fetch scheduler, and the actions that it emits. */
import type { BlockKey, PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { type Lines, localLines } from '../uplink/uplink.ts'
import { createHedge, type Hedge } from './hedge.ts'
import { createRepairThrottle, type RepairThrottle } from './repair-throttle.ts'
import { createRtoEstimator, type RtoEstimator } from './rto.ts'
import { createMeter, type Meter } from './throughput.ts'
import { createTransfers, type FetchPurpose, type Transfers } from './transfers.ts'
import { createWants, type Tried, type Wants } from './want-list.ts'

export type FetchAction =
  /**
   * Fetch these blocks. Report each with `fetched`, and the end of the transfer with `fetch-finished`.
   * `yields`: the source may give its clients priority. `isBackground`: no reader waits for the blocks.
   * `isForwarded`: they are part of another node's large write.
   */
  | {
      type: 'fetch-blocks'
      transfer: number
      from: PeerId
      keys: BlockKey[]
      purpose: FetchPurpose
      yields: boolean
      isBackground?: boolean
      isForwarded?: boolean
    }
  | { type: 'cancel-fetch'; transfer: number }
  /** A read has ended: the reader got the bytes, or no member delivered them. */
  | { type: 'read-finished'; key: BlockKey; found: boolean; tried: Tried[] }

export interface Fetches extends Transfers {
  readonly config: DataConfig
  readonly self: PeerId
  readonly lines: Lines
  readonly wants: Wants
  /** Repair throughput. */
  readonly repaired: Meter
  readonly rto: RtoEstimator
  readonly hedge: Hedge
  /** Estimator of the gap between replies to reads. */
  readonly readRto: RtoEstimator
  /** Counts of blocks requested for reads in this run. */
  readonly requestCounts: { first: number; hedged: number; again: number }
  readonly throttle: RepairThrottle
  /** No want may start before this. */
  wakeMs: number
}

export function createFetches(self: PeerId, config: DataConfig, lines = localLines()): Fetches {
  const rates = { repaired: createMeter(), rto: createRtoEstimator(), throttle: createRepairThrottle() }
  const hedging = {
    hedge: createHedge(),
    readRto: createRtoEstimator(),
    requestCounts: { first: 0, hedged: 0, again: 0 }
  }
  const wakeMs = Number.POSITIVE_INFINITY
  return { config, self, lines, wants: createWants(), ...createTransfers(), ...rates, ...hedging, wakeMs }
}
