/**
 * Segment compaction: copies the live data of a mostly dead segment to the end of the log and removes the
 * file. The threshold is 50% live, or 90% when space is scarce. It never blocks reads, and is crash-safe
 * after every step.
 */
import type { BlockKey } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { SegmentRow } from '../catalog/catalog.ts'
import { partsOf, type Row } from '../catalog/row.ts'
import { DELETION_WEIGHT_BYTES } from '../catalog/space-accounting.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import type { FreeSpace } from '../segments/free-space.ts'
import type { Position } from '../segments/record.ts'
import { type ScannedGroup, scanSegment } from '../segments/scan.ts'
import type { RateLimiter } from './rate-limiter.ts'
import type { ScrubContext } from './scrub.ts'

/** Maximum live fraction of a segment to compact: freeing a byte costs at most one written. */
const IN_USE_MAX = 0.5
/** The same when space is scarce: freeing a byte may cost nine. */
const IN_USE_MAX_SCARCE = 0.9
/** Space is scarce when less than this fraction of the capacity is free. */
const SCARCE = 1 / 16
/** Number of short sealed segments (under a quarter of the usual size) tolerated before they are merged. */
const SHORT_MAX = 8
/**
 * Fraction of the capacity that deletion markers may use. A marker is needed while any older segment exists,
 * so above this limit the oldest segments are compacted however live they are. 32 GiB of one TiB hold 700
 * million markers.
 */
const DELETIONS_MAX = 1 / 32
/** Bytes relocated per write. */
const MOVE_BYTES_MAX = 2 * 1024 * 1024
const MOVE_OPS_MAX = 256

export interface CompactContext extends ScrubContext {
  room: FreeSpace
  /** Limits the rate at which bytes are relocated. */
  pace: RateLimiter
}

/** Compacts the segment with the lowest live fraction. Returns false if none is worth it. */
export async function compactOne(context: CompactContext): Promise<boolean> {
  const scarce = context.room.full || context.room.free < context.room.capacity * SCARCE
  const victim = choose(context, scarce)
  if (victim === undefined) return scarce && (await sealActive(context))
  const row = context.segments.get(victim) as SegmentRow
  if (!row.doomed && !(await empty(context, victim, scarce))) return false
  await dropSegment(context, victim)
  return true
}

/** Removes a segment that has no live data. */
export async function dropSegment(
  { writer, files, room, segments }: Pick<CompactContext, 'writer' | 'files' | 'room' | 'segments'>,
  segment: number
): Promise<void> {
  const { size } = segments.get(segment) as SegmentRow
  // Sync the index before removing the file, or a power failure could lose the new positions.
  await writer.setSegment(segment, { doomed: true })
  await files.remove(segment)
  room.segments -= size
  await writer.setSegment(segment, undefined)
}

function choose({ segments, writer, room }: CompactContext, scarce: boolean): number | undefined {
  const limit = scarce ? IN_USE_MAX_SCARCE : IN_USE_MAX
  let best: { segment: number; inUse: number } | undefined
  let oldest: number | undefined
  let deletionBytes = 0
  const short: number[] = []
  for (const [segment, { size, live, deletions = 0, sealed, doomed }] of segments) {
    if (doomed) return segment // an earlier removal failed, perhaps after the unlink
    deletionBytes += deletions * DELETION_WEIGHT_BYTES
    if (!sealed || segment === writer.segment) continue
    oldest = Math.min(segment, oldest ?? segment)
    const inUse = live / size
    if (inUse <= limit && (best === undefined || inUse < best.inUse)) best = { segment, inUse }
    if (size < room.segmentBytesMax / 4) short.push(segment)
  }
  if (best !== undefined) return best.segment
  if (short.length > SHORT_MAX) return short[0]
  return deletionBytes > room.capacity * DELETIONS_MAX ? oldest : undefined
}

/** Seals the active segment if it is mostly dead, so that it can be compacted. */
async function sealActive({ segments, writer }: CompactContext): Promise<boolean> {
  const active = segments.get(writer.segment)
  if (active === undefined || active.size <= ALIGN_BYTES || active.live / active.size > IN_USE_MAX)
    return false
  await writer.seal()
  return true
}

/** Relocates all live data of the segment. Returns false if some remains, after a stop or a failure. */
async function empty(context: CompactContext, victim: number, scarce: boolean): Promise<boolean> {
  const { files, catalog, nonce, segments, writer, pace } = context
  const { size } = segments.get(victim) as SegmentRow
  let covered = ALIGN_BYTES
  let gaps = false
  for await (const group of scanSegment({ files, nonce, segment: victim, from: ALIGN_BYTES, size })) {
    gaps ||= group.record.offset !== covered
    covered = group.record.offset + group.record.length
    for await (const ops of movesOf(context, group, victim)) {
      await writer.submit(ops, true)
      if (!scarce) await pace.spend(bytesOf(ops))
      if (pace.stopped) return false
    }
    const rows = await catalog.rows(group.record.keys)
    if (rows.some((row) => isIn(victim, row))) return false
  }
  return (!gaps && covered === size) || (await emptyByIndex(context, victim))
}

function isIn(victim: number, row: Row | undefined): boolean {
  return row !== undefined && partsOf(row).some(({ segment }) => segment === victim)
}

async function* movesOf(
  context: CompactContext,
  { record }: ScannedGroup,
  victim: number
): AsyncGenerator<Op[]> {
  const { catalog, reader, segments } = context
  const inVictim = ({ segment }: Position): boolean => segment === victim
  const rows = await catalog.rows(record.keys)
  let ops: Op[] = []
  for (const { key, before } of record.deletions) {
    if (isNeeded(before, victim, segments))
      ops.push({ type: 'bury', key: record.keys[key] as BlockKey, before })
  }
  for (const [i, row] of rows.entries()) {
    if (row === undefined || !isIn(victim, row)) continue
    const op = await reader.moved(record.keys[i] as BlockKey, row, inVictim)
    if (op !== undefined) ops.push(op)
    if (bytesOf(ops) >= MOVE_BYTES_MAX || ops.length >= MOVE_OPS_MAX) {
      yield ops
      ops = []
    }
  }
  if (ops.length > 0) yield ops
}

/** Whether a deletion marker is still needed, because a segment that may hold the deleted data exists. */
function isNeeded(before: Position, victim: number, segments: ReadonlyMap<number, SegmentRow>): boolean {
  for (const segment of segments.keys()) if (segment !== victim && segment <= before.segment) return true
  return false
}

/** Fallback for a segment with corrupt records: finds its live data by scanning the whole index. */
async function emptyByIndex({ catalog, reader, writer }: CompactContext, victim: number): Promise<boolean> {
  const inVictim = ({ segment }: Position): boolean => segment === victim
  for await (const [key, row] of catalog.all()) {
    if (!isIn(victim, row)) continue
    const op = await reader.moved(key, row, inVictim)
    if (op !== undefined) await writer.submit([op], true)
    if (isIn(victim, await catalog.row(key))) return false
  }
  return true
}

function bytesOf(ops: readonly Op[]): number {
  let bytes = 0
  for (const op of ops) {
    if (op.type !== 'move') continue
    bytes += op.bytes?.length ?? 0
    for (const { proof } of op.proofs) bytes += proof.length
  }
  return bytes
}
