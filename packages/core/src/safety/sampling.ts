/**
 * Choice of the suspect partitions that a recount reads, and the conclusion for those that it does not read.
 */
import { unconfirmedKeys } from '../anti-entropy/recent-writes.ts'
import type { BlockKey } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { estimateReplicas, type PartitionReport } from './partition-reports.ts'
import type { TallyContext } from './replica-count.ts'

/** Blocks per recount: four inquiries to each holder. */
export const SAMPLE_BLOCKS_MAX = 4 * LIMITS.inquiryKeys

export interface Suspect extends PartitionReport {
  /** The only keys that need to be read. Undefined for all. */
  keys: readonly BlockKey[] | undefined
}

export interface Selection {
  suspects: Suspect[]
  /** More unread partitions differ than the recent writes can explain, as during a repair. */
  isUnexplained: boolean
}

/**
 * Half of the sample goes to the partitions that did not change recently, fewest replicas first. A real
 * shortage is among them once its writes have aged, however many new writes there are. The rest is spread
 * evenly.
 */
export function selectSuspects(context: TallyContext, nowMs: number): Selection {
  const scatter = ({ partition }: PartitionReport): number => Math.imul(partition ^ nowMs, 0x9e3779b1) >>> 0
  const all = [...estimateReplicas(context, new Set(), nowMs)].flatMap((report): Suspect[] => {
    const { partition, acting, changedMs, isSuspect } = report
    if (!isSuspect) return []
    const isShared = changedMs !== undefined && acting.includes(context.reconciler.self)
    const keys = isShared ? unconfirmedKeys(context.reconciler, partition, acting) : undefined
    return [Object.assign(report, { keys })]
  })
  all.sort((a, b) => scatter(a) - scatter(b))
  const old = all.filter(({ changedMs }) => changedMs === undefined).sort((a, b) => a.copies - b.copies)
  const chosen = new Set<Suspect>()
  let blocks = 0
  const choose = (suspects: readonly Suspect[], blocksMax: number): void => {
    for (const one of suspects) {
      const cost = one.keys?.length ?? one.value.blocks
      if (chosen.has(one) || blocks + cost > blocksMax) continue
      chosen.add(one)
      blocks += cost
    }
  }
  choose(old, SAMPLE_BLOCKS_MAX / 2)
  choose(all, SAMPLE_BLOCKS_MAX)
  // A partition also differs while a peer has summarised a change and this node has not.
  const unread = old.filter((one) => !chosen.has(one)).length
  return { suspects: [...chosen], isUnexplained: unread > context.reconciler.recent.size }
}

/**
 * The fewest replicas to assume for the suspects that were not read.
 * @param shortages for each partition of the sample that lacks replicas, the lowest count
 * @param isMoving former holders have blocks of the sample, as after a join
 */
export function copiesAssumed(
  { suspects, isUnexplained }: Selection,
  shortages: readonly number[],
  isMoving: boolean
): number {
  if (2 * shortages.length > suspects.length) return Math.min(...shortages)
  if (!isUnexplained) return Number.POSITIVE_INFINITY
  if (suspects.length === 0) return 0
  // A move explains the differences too, so it takes a block of the sample to report a single copy.
  const floor = isMoving ? 2 : 0
  return Math.min(...suspects.map(({ value }) => Math.max(floor, value.replicas - 1)), ...shortages)
}
