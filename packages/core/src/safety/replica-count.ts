/**
 * Replica counts of the network. Each node tallies the partitions that it reports, so the nodes' tallies add
 * up. A tally is a pessimistic estimate, unless a recount supplies a sample of the stores.
 */

import { roundWaitMs } from '../anti-entropy/scheduler.ts'
import type { Reconciler } from '../anti-entropy/state.ts'
import { type PeerId, SLOTS } from '../base/block.ts'
import { type Codec, list, struct, u8, varint } from '../base/codec.ts'
import type { Config } from '../base/config.ts'
import { CairnError } from '../base/errors.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import {
  type Holders,
  isWriteTarget,
  onlineMembers,
  onlineStoringMembers,
  vacantInMs
} from '../placement/holders.ts'
import type { Partition } from '../placement/partition.ts'
import type { Fetches } from '../transfer/fetch.ts'
import { arrivingBytesPerMs, isLineBound } from '../transfer/fetch-progress.ts'
import { rateOf } from '../transfer/throughput.ts'
import { isForwarded } from '../transfer/want-list.ts'
import { countWithout, estimateReplicas, type PartitionReport } from './partition-reports.ts'
import { etaOf } from './repair-eta.ts'

export interface Count {
  blocks: number
  bytes: number
}

/** Blocks with the same replica count. */
export interface ShortCount extends Count {
  copies: number
}

export interface Tally extends Count {
  /** Under-replicated blocks, lowest replica count first. */
  short: ShortCount[]
  /** Fully replicated blocks, by replication factor. */
  enough: ShortCount[]
  /** Fully replicated blocks in slots that changed since the last anti-entropy round. */
  unconfirmed: Count
  /** Blocks that this node has queued to fetch and store. */
  wanted: number
  /** Recent repair throughput of this node, bytes per second. */
  rate: number
  /** Time until the last known dead node is replaced, ms. */
  waitMs: number
}

/** The core state from which a tally is computed. */
export interface TallyContext {
  reconciler: Reconciler
  holders: Holders
  fetches: Fetches
}

/** A block, and the nodes whose stores have it. */
export interface SampledBlock {
  readonly size: number
  readonly holders: Set<PeerId>
}

/** The result of a recount. */
export interface Sample {
  /** For each partition that was read, the claimed blocks that this node reports. */
  readonly partitions: ReadonlyMap<Partition, readonly SampledBlock[]>
  /** The fewest replicas to assume for the other suspect partitions. Infinite if they are sound. */
  readonly copiesMin: number
}

export interface TallyOptions {
  nowMs: number
  /** Nodes to treat as lost. */
  without?: ReadonlySet<PeerId> | undefined
  sample?: Sample | undefined
}

const NO_NODES: ReadonlySet<PeerId> = new Set()

/** One entry for each number of copies below the largest N, and one for each N. */
const COUNTS_MAX = 2 * REPLICAS_MAX + 1
/** Offset that marks entries of `enough`, which follow `short` on the wire. Greater than any N. */
const ENOUGH_OFFSET = 128

const count = { blocks: varint, bytes: varint }
const wireCodec = struct({
  ...count,
  short: list(struct({ copies: u8, ...count }), COUNTS_MAX),
  unconfirmed: struct(count),
  wanted: varint,
  rate: varint,
  waitMs: varint
})

export const tallyCodec: Codec<Tally> = {
  write(out, { enough, ...report }) {
    const sufficient = enough.map((one) => ({ ...one, copies: ENOUGH_OFFSET + one.copies }))
    wireCodec.write(out, { ...report, short: [...report.short, ...sufficient] })
  },
  read(from) {
    const report = wireCodec.read(from)
    const sufficient = report.short.filter(({ copies }) => copies >= ENOUGH_OFFSET)
    if (
      report.short.slice(report.short.length - sufficient.length).some(({ copies }) => copies < ENOUGH_OFFSET)
    ) {
      throw new CairnError('BAD_MESSAGE', 'malformed message: replica counts are out of order')
    }
    const enough = sufficient.map((one) => ({ ...one, copies: one.copies - ENOUGH_OFFSET }))
    return { ...report, short: report.short.filter(({ copies }) => copies < ENOUGH_OFFSET), enough }
  }
}

/** This node's share of the network's tally. */
export function tally(context: TallyContext, { nowMs, without = NO_NODES, sample }: TallyOptions): Tally {
  const { holders, fetches } = context
  const total = emptyTally()
  const { byKey, reads } = fetches.wants
  total.wanted = byKey.size - [...reads].filter((want) => !want.repair && !isForwarded(want)).length
  // On a slow line few blocks are completed, and many come by forwarding instead of repair.
  const arriving = total.wanted > 0 && isLineBound(fetches, nowMs) ? arrivingBytesPerMs(fetches, nowMs) : 0
  total.rate = Math.round(1_000 * arriving) || rateOf(fetches.repaired, nowMs)
  total.waitMs = vacantInMs(holders, nowMs)
  for (const report of estimateReplicas(context, without, nowMs)) {
    const { value, isSuspect, role } = report
    const short = isSuspect && sample !== undefined ? recounted(report, sample, without) : estimated(report)
    if (isSuspect && short.length === 0) add(total.unconfirmed, value)
    if (role !== 'reporter' && short.length === 0) continue
    // The store may have more blocks than its last summary.
    const lacking = { blocks: 0, bytes: 0 }
    for (const one of short) {
      addShort(total.short, one.copies, one)
      add(lacking, one)
    }
    if (role === 'observer') continue
    const rest = remainder(value, lacking)
    add(total, lacking)
    add(total, rest)
    if (rest.blocks > 0) addShort(total.enough, value.replicas, rest)
  }
  total.short.sort((a, b) => a.copies - b.copies)
  return total
}

function estimated({ value, below, copies }: PartitionReport): ShortCount[] {
  return below === 0 ? [] : [{ copies, ...portion(value, below) }]
}

/** The under-replicated blocks of a suspect partition, according to a sample. */
function recounted(report: PartitionReport, sample: Sample, without: ReadonlySet<PeerId>): ShortCount[] {
  const { partition, value, acting, below } = report
  const left = countWithout(acting, without)
  const blocks = sample.partitions.get(partition)
  const short: ShortCount[] = []
  const counted = { blocks: 0, bytes: 0 }
  const count = (copies: number, amount: Count): void => {
    if (copies < value.replicas && amount.blocks > 0) addShort(short, copies, amount)
    add(counted, amount)
  }
  if (blocks === undefined) {
    const assumed = Math.min(left, sample.copiesMin - (acting.length - left))
    count(Math.max(report.copies, assumed), portion(value, below))
  }
  for (const { size, holders } of blocks ?? [])
    count(countWithout([...holders], without), { blocks: 1, bytes: size })
  if (report.role !== 'observer') count(left, remainder(value, counted))
  return short
}

function remainder(all: Count, part: Count): Count {
  const blocks = Math.max(0, all.blocks - part.blocks)
  return { blocks, bytes: blocks === 0 ? 0 : Math.max(0, all.bytes - part.bytes) }
}

/**
 * Sorted partitions in which some blocks would have no holder left. Surplus replicas and mirrors are
 * not counted; the caller looks them up by key.
 */
export function atRiskPartitions(context: TallyContext, without: ReadonlySet<PeerId>): Partition[] {
  const lost = [...estimateReplicas(context, without)].filter(
    ({ below, copies }) => below > 0 && copies === 0
  )
  return lost.map(({ partition }) => partition).sort((a, b) => a - b)
}

function emptyTally(): Tally {
  return {
    blocks: 0,
    bytes: 0,
    short: [],
    enough: [],
    unconfirmed: { blocks: 0, bytes: 0 },
    wanted: 0,
    rate: 0,
    waitMs: 0
  }
}

function portion({ blocks, bytes }: Count, below: number): Count {
  return { blocks: below, bytes: blocks === 0 ? 0 : Math.round((bytes * below) / blocks) }
}

export function add(to: Count, { blocks, bytes }: Count): void {
  to.blocks += blocks
  to.bytes += bytes
}

export function addShort(short: ShortCount[], copies: number, amount: Count): void {
  let entry = short.find((one) => one.copies === copies)
  if (entry === undefined) {
    entry = { copies, blocks: 0, bytes: 0 }
    short.push(entry)
  }
  add(entry, amount)
}

/** Sums the tallies of several nodes. */
export function addTallies(tallies: readonly Tally[]): Tally {
  const total = emptyTally()
  for (const one of tallies) {
    add(total, one)
    add(total.unconfirmed, one.unconfirmed)
    total.wanted += one.wanted
    total.rate += one.rate
    total.waitMs = Math.max(total.waitMs, one.waitMs)
    for (const { copies, ...amount } of one.short) addShort(total.short, copies, amount)
    for (const { copies, ...amount } of one.enough) addShort(total.enough, copies, amount)
  }
  total.short.sort((a, b) => a.copies - b.copies)
  return total
}

/** Online nodes that accept new blocks. */
export function takersIn(holders: Holders): PeerId[] {
  return onlineMembers(holders).filter((id) => isWriteTarget(holders, id))
}

/** Repair ETA in ms. Undefined if too few nodes accept blocks. */
export function safeInMs(
  holders: Holders,
  config: Pick<Config, 'replicas' | 'settleMs' | 'compareChangedMs' | 'compareIntervalMs'>,
  { short, rate, waitMs }: Tally
): number | undefined {
  const writableNodes = takersIn(holders).length
  const backlog = { blocks: 0, bytes: 0 }
  for (const { copies, blocks, bytes } of short) {
    const lacking = Math.max(1, config.replicas - copies)
    add(backlog, { blocks: blocks * lacking, bytes: bytes * lacking })
  }
  if (backlog.blocks > 0 && writableNodes < config.replicas) return undefined
  const online = onlineStoringMembers(holders).length
  if (short.some(({ copies }) => copies >= online)) return undefined
  // Each node holds SLOTS * N / nodes slots, and shares each with N - 1 peers.
  const sharing = (SLOTS * config.replicas * (config.replicas - 1)) / Math.max(1, online)
  const compareMs = config.settleMs + 2 * roundWaitMs(config, Math.min(online - 1, sharing))
  return etaOf({ ...backlog, rate, writableNodes, waitMs, compareMs })
}
