/**
 * Segment compaction: copies the live data of a mostly dead segment to the end of the log and removes the
 * file. The threshold is 50% live, or 90% when space is scarce. It never blocks reads, and is crash-safe
 * after every step.
 */
import type { SegmentRow } from '../catalog/catalog.ts'
import { DELETION_WEIGHT_BYTES } from '../catalog/space-accounting.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { type FreeSpace, SEGMENT_KEYS_MAX } from '../segments/free-space.ts'
import { type CompactContext, evacuate } from './evacuate.ts'

/** Maximum live fraction of a segment to compact: freeing a byte costs at most one written. */
const IN_USE_MAX = 0.5
/** The same when space is scarce: freeing a byte may cost nine. */
const IN_USE_MAX_SCARCE = 0.9
/**
 * Space is scarce when less than this fraction of the capacity is free. It exceeds the headroom of a tenth,
 * or repair would wait for space that dead bytes occupy.
 */
const SCARCE = 1 / 8
/** Dead bytes from which a mostly dead active segment is sealed. A quiet store might never fill it. */
const ACTIVE_WASTE_MAX = 32 * 1024 * 1024
/** Number of short sealed segments (under a quarter of both limits) tolerated before they are merged. */
const SHORT_MAX = 8
/**
 * Fraction of the capacity that deletion markers may use. A marker is needed while any older segment exists,
 * so above this limit the oldest segments are compacted however live they are. 32 GiB of one TiB hold 700
 * million markers.
 */
const DELETIONS_MAX = 1 / 32
/** Compaction waits only if this many blocks await collection. Downloads may hold a few for long. */
const BACKLOG_BLOCKS_MIN = 1_024
/** The rewrite cost that a purge may always spend: about ten seconds of a spinning disk. */
const PURGE_BYTES = 512 * 1024 * 1024
/** What moving a key counts for, beyond its bytes. With tiny blocks, the index rows take most of the time. */
const KEY_COST_BYTES = 1024
/** Further cost that a purge may spend per byte that it frees. */
export const PURGE_AMPLIFICATION = 9

export function isScarce({ full, free, capacity }: FreeSpace, freeFraction = SCARCE): boolean {
  return full || free < capacity * freeFraction
}

/** The dead bytes of the segments that are compacted when space is scarce. */
export function reclaimableBytesOf(segments: ReadonlyMap<number, SegmentRow>): number {
  let bytes = 0
  for (const { size, live, sealed } of segments.values())
    if (sealed && live <= IN_USE_MAX_SCARCE * size) bytes += size - live
  return bytes
}

/** Compacts the segment with the lowest live fraction. Returns false if none is worth it. */
export async function compactOne(context: CompactContext): Promise<boolean> {
  const scarce = isScarce(context.freeSpace)
  const victim = choose(context, scarce)
  if (victim === undefined) return await sealActive(context, scarce)
  const row = context.segments.get(victim) as SegmentRow
  if (!row.doomed && !(await evacuate(context, victim, { isThrottled: !scarce }))) return false
  await dropSegment(context, victim)
  return true
}

/**
 * The segments with deleted blocks, cheapest to free first. Their total cost is limited, because a few
 * deletions in each segment would otherwise rewrite the whole store.
 */
export function segmentsToPurge(segments: ReadonlyMap<number, SegmentRow>): number[] {
  const candidates = [...segments]
    .flatMap(([segment, row]) => (row.dead ? [{ segment, cost: rewriteCost(row), dead: row.dead }] : []))
    .sort((a, b) => a.cost / a.dead - b.cost / b.dead)
  let budget = PURGE_BYTES
  const chosen: number[] = []
  for (const { segment, cost, dead } of candidates) {
    budget += PURGE_AMPLIFICATION * dead - cost
    if (budget < 0) break
    chosen.push(segment)
  }
  return chosen
}

function rewriteCost({ size, live, keys = 0 }: SegmentRow): number {
  return live + (KEY_COST_BYTES * keys * live) / size
}

/** Compacts the segments with deleted blocks however live they are, the active one included. */
export async function purgeSegments(context: CompactContext): Promise<void> {
  const { writer, segments, limiter } = context
  const victims = segmentsToPurge(segments)
  for (const segment of victims) {
    if (limiter.stopped || writer.readOnly || writer.stuck) return
    if (victims.includes(writer.segment)) await writer.seal() // before any move, or data would move twice
    if (segments.get(segment)?.doomed || (await evacuate(context, segment, { isThrottled: false })))
      await dropSegment(context, segment)
  }
}

/** Removes a segment that has no live data. */
export async function dropSegment(
  { writer, files, freeSpace, segments }: Pick<CompactContext, 'writer' | 'files' | 'freeSpace' | 'segments'>,
  segment: number
): Promise<void> {
  const { size } = segments.get(segment) as SegmentRow
  // Sync the index before removing the file, or a power failure could lose the new positions.
  await writer.setSegment(segment, { doomed: true })
  await files.remove(segment)
  freeSpace.segments -= size
  await writer.setSegment(segment, undefined)
}

function choose(context: CompactContext, scarce: boolean): number | undefined {
  const { segments, writer, freeSpace } = context
  const limit = scarce ? IN_USE_MAX_SCARCE : IN_USE_MAX
  let best: { segment: number; inUse: number } | undefined
  let oldest: number | undefined
  let deletionBytes = 0
  const short: number[] = []
  for (const [segment, row] of segments) {
    const { size, live, deletions = 0, keys = 0, sealed, doomed } = row
    if (doomed) return segment // an earlier removal failed, perhaps after the unlink
    deletionBytes += deletions * DELETION_WEIGHT_BYTES
    if (!sealed || segment === writer.segment) continue
    oldest = Math.min(segment, oldest ?? segment)
    if (!scarce && awaitsCollection(context, row)) continue
    const inUse = live / size
    if (inUse <= limit && (best === undefined || inUse < best.inUse)) best = { segment, inUse }
    if (size < freeSpace.segmentBytesMax / 4 && keys < SEGMENT_KEYS_MAX / 4) short.push(segment)
  }
  if (best !== undefined) return best.segment
  if (short.length > SHORT_MAX) return short[0]
  return deletionBytes > freeSpace.capacity * DELETIONS_MAX ? oldest : undefined
}

/**
 * Garbage collection deletes in key order, so all segments of a mass deletion become half dead together.
 * Compacting them then would copy blocks that are about to go.
 */
function awaitsCollection({ catalog }: CompactContext, { live, unclaimed = 0 }: SegmentRow): boolean {
  return unclaimed > live / 2 && catalog.slotIndex.unclaimed.total.blocks >= BACKLOG_BLOCKS_MIN
}

/**
 * Seals the active segment, so that it can be compacted, if it is large and mostly dead. When space is
 * scarce any size counts, and so does a tenth of deleted blocks: a full store never completes that segment,
 * and the copies that filled the store are there.
 */
async function sealActive({ segments, writer }: CompactContext, scarce: boolean): Promise<boolean> {
  const active = segments.get(writer.segment)
  if (active === undefined || active.size <= ALIGN_BYTES) return false
  const { size, live, dead = 0 } = active
  const isMostlyDead = live <= IN_USE_MAX * size
  const isWorthIt = scarce
    ? isMostlyDead || size - dead <= IN_USE_MAX_SCARCE * size
    : isMostlyDead && size - live >= ACTIVE_WASTE_MAX
  if (!isWorthIt) return false
  await writer.seal()
  return true
}
