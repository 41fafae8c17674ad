/**
 * Segment compaction: copies the live data of a mostly dead segment to the end of the log and removes the
 * file. The threshold is 50% live, or 90% when space is scarce. It never blocks reads, and is crash-safe
 * after every step.
 */
import type { BlockKey } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { SegmentRow } from '../catalog/catalog.ts'
import { isSigned, partsOf, type Row, type RowPart } from '../catalog/row.ts'
import { DELETION_WEIGHT_BYTES } from '../catalog/space-accounting.ts'
import type { Extent } from '../segments/extent.ts'
import { ALIGN_BYTES, LARGE_BLOCK_BYTES } from '../segments/format.ts'
import { type FreeSpace, SEGMENT_KEYS_MAX } from '../segments/free-space.ts'
import type { GroupRecord, Position } from '../segments/record.ts'
import { type ScannedGroup, scanSegment } from '../segments/scan.ts'
import type { RateLimiter } from './rate-limiter.ts'
import type { ScrubContext } from './scrub.ts'

/** Maximum live fraction of a segment to compact: freeing a byte costs at most one written. */
const IN_USE_MAX = 0.5
/** The same when space is scarce: freeing a byte may cost nine. */
const IN_USE_MAX_SCARCE = 0.9
/** Space is scarce when less than this fraction of the capacity is free. */
const SCARCE = 1 / 16
/** Number of short sealed segments (under a quarter of both limits) tolerated before they are merged. */
const SHORT_MAX = 8
/**
 * Fraction of the capacity that deletion markers may use. A marker is needed while any older segment exists,
 * so above this limit the oldest segments are compacted however live they are. 32 GiB of one TiB hold 700
 * million markers.
 */
const DELETIONS_MAX = 1 / 32
/**
 * Bytes and operations per write. Each write costs a spinning disk three seeks: to the end of the log, for
 * the sync, and back. A small store has little space to spare, and moves half a segment at most.
 */
const MOVE_BYTES_MAX = 8 * 1024 * 1024
const MOVE_OPS_MAX = 1024
/** Live bytes that a purge may always rewrite: about ten seconds of a spinning disk. */
const PURGE_BYTES = 512 * 1024 * 1024
/** Further bytes that it may rewrite per byte that it frees. */
export const PURGE_AMPLIFICATION = 9

export interface CompactContext extends ScrubContext {
  freeSpace: FreeSpace
  /** Limits the rate at which bytes are relocated. */
  limiter: RateLimiter
}

export function isScarce({ full, free, capacity }: FreeSpace): boolean {
  return full || free < capacity * SCARCE
}

/** Compacts the segment with the lowest live fraction. Returns false if none is worth it. */
export async function compactOne(context: CompactContext): Promise<boolean> {
  const scarce = isScarce(context.freeSpace)
  const victim = choose(context, scarce)
  if (victim === undefined) return scarce && (await sealActive(context))
  const row = context.segments.get(victim) as SegmentRow
  if (!row.doomed && !(await evacuate(context, victim, { isThrottled: !scarce }))) return false
  await dropSegment(context, victim)
  return true
}

/**
 * The segments with deleted blocks, cheapest to free first. Their live bytes are limited, because a few
 * deletions in each segment would otherwise rewrite the whole store.
 */
export function segmentsToPurge(segments: ReadonlyMap<number, SegmentRow>): number[] {
  const candidates = [...segments]
    .flatMap(([segment, { live, dead = 0 }]) => (dead > 0 ? [{ segment, live, dead }] : []))
    .sort((a, b) => a.live / a.dead - b.live / b.dead)
  let budget = PURGE_BYTES
  const chosen: number[] = []
  for (const { segment, live, dead } of candidates) {
    budget += PURGE_AMPLIFICATION * dead - live
    if (budget < 0) break
    chosen.push(segment)
  }
  return chosen
}

/** Compacts a segment however live it is, and seals it first if it is active. */
export async function purgeSegment(context: CompactContext, segment: number): Promise<void> {
  if (segment === context.writer.segment) await context.writer.seal()
  if (context.segments.get(segment)?.doomed || (await evacuate(context, segment, { isThrottled: false })))
    await dropSegment(context, segment)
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

function choose({ segments, writer, freeSpace }: CompactContext, scarce: boolean): number | undefined {
  const limit = scarce ? IN_USE_MAX_SCARCE : IN_USE_MAX
  let best: { segment: number; inUse: number } | undefined
  let oldest: number | undefined
  let deletionBytes = 0
  const short: number[] = []
  for (const [segment, { size, live, deletions = 0, keys = 0, sealed, doomed }] of segments) {
    if (doomed) return segment // an earlier removal failed, perhaps after the unlink
    deletionBytes += deletions * DELETION_WEIGHT_BYTES
    if (!sealed || segment === writer.segment) continue
    oldest = Math.min(segment, oldest ?? segment)
    const inUse = live / size
    if (inUse <= limit && (best === undefined || inUse < best.inUse)) best = { segment, inUse }
    if (size < freeSpace.segmentBytesMax / 4 && keys < SEGMENT_KEYS_MAX / 4) short.push(segment)
  }
  if (best !== undefined) return best.segment
  if (short.length > SHORT_MAX) return short[0]
  return deletionBytes > freeSpace.capacity * DELETIONS_MAX ? oldest : undefined
}

/** Seals the active segment if it is mostly dead, so that it can be compacted. */
async function sealActive({ segments, writer }: CompactContext): Promise<boolean> {
  const active = segments.get(writer.segment)
  if (active === undefined || active.size <= ALIGN_BYTES || active.live / active.size > IN_USE_MAX)
    return false
  await writer.seal()
  return true
}

/** The operations of one write, and the keys that must have left the segment after it. */
interface Batch {
  ops: Op[]
  keys: Set<BlockKey>
  bytes: number
}

const emptyBatch = (): Batch => ({ ops: [], keys: new Set(), bytes: 0 })

/**
 * Relocates all live data of the segment, or only its signed claims, reading it from start to end. Returns
 * false if some remains, after a stop or a failure.
 */
export async function evacuate(
  context: CompactContext,
  victim: number,
  { isThrottled, claimsOnly = false }: { isThrottled: boolean; claimsOnly?: boolean }
): Promise<boolean> {
  const moves: Moves = (part) => part.segment === victim && (!claimsOnly || isSigned(part))
  const { files, catalog, nonce, segments, writer, limiter, freeSpace } = context
  const { size } = segments.get(victim) as SegmentRow
  const bytesMax = Math.min(MOVE_BYTES_MAX, freeSpace.segmentBytesMax / 2)
  let batch = emptyBatch()
  const write = async (): Promise<boolean> => {
    const { ops, keys, bytes } = batch
    batch = emptyBatch()
    if (ops.length > 0) await writer.submit(ops, true)
    if (isThrottled) await limiter.spend(bytes)
    return !limiter.stopped && !(await catalog.rows([...keys])).some((row) => isIn(moves, row))
  }
  let covered = ALIGN_BYTES
  let gaps = false
  for await (const group of scanSegment({ files, nonce, segment: victim, from: ALIGN_BYTES, size })) {
    const { record } = group
    if (limiter.stopped) return false
    gaps ||= record.offset !== covered
    covered = record.offset + record.length
    if (!claimsOnly) for (const op of markersOf(record, segments)) batch.ops.push(op)
    const rows = await catalog.rows(record.keys)
    const extents = await readExtents(context, group, claimsOnly ? [] : rows)
    for (const [i, row] of rows.entries()) {
      const key = record.keys[i] as BlockKey
      if (isIn(moves, row)) await addMove(context, batch, { key, row, moves, extents })
      if ((batch.bytes >= bytesMax || batch.ops.length >= MOVE_OPS_MAX) && !(await write())) return false
    }
  }
  if (!(await write())) return false
  return (!gaps && covered === size) || (await evacuateByIndex(context, moves))
}

/** The proofs of a group and its small live blocks, which take one read together. */
async function readExtents(
  { files }: CompactContext,
  { record, section }: ScannedGroup,
  rows: readonly (Row | undefined)[]
): Promise<Extent[]> {
  const { segment, offset: start } = record
  const proofs = { segment, offset: start, bytes: section }
  const small = record.blocks.filter(({ key, offset, size }) => {
    const block = rows[key]?.block
    return size < LARGE_BLOCK_BYTES && block?.segment === segment && block.offset === start + offset
  })
  const [first, last] = [small[0], small.at(-1)]
  if (first === undefined || last === undefined) return [proofs]
  const offset = start + first.offset
  const bytes = await files.read(segment, offset, last.offset + last.size - first.offset)
  return [proofs, { segment, offset, bytes }]
}

/** Selects the parts of a row that must leave the segment. */
type Moves = (part: RowPart) => boolean

function isIn(moves: Moves, row: Row | undefined): row is Row {
  return row !== undefined && partsOf(row).some(moves)
}

/** Adds the move of a row. One operation moves all its parts, so later groups skip the key. */
async function addMove(
  { reader }: CompactContext,
  batch: Batch,
  { key, row, moves, extents }: { key: BlockKey; row: Row; moves: Moves; extents: readonly Extent[] }
): Promise<void> {
  if (batch.keys.has(key)) return
  batch.keys.add(key)
  const op = await reader.moveOp(key, row, moves, extents)
  if (op === undefined) return
  batch.ops.push(op)
  batch.bytes += bytesOf(op)
}

/** The operations that rewrite the deletion markers of a group that are still needed. */
function markersOf(record: GroupRecord, segments: ReadonlyMap<number, SegmentRow>): Op[] {
  return record.deletions
    .filter(({ before }) => isNeeded(before, record.segment, segments))
    .map(({ key, before }) => ({ type: 'bury', key: record.keys[key] as BlockKey, before }))
}

/** Whether a deletion marker is still needed, because a segment that may hold the deleted data exists. */
function isNeeded(before: Position, victim: number, segments: ReadonlyMap<number, SegmentRow>): boolean {
  for (const segment of segments.keys()) if (segment !== victim && segment <= before.segment) return true
  return false
}

/** Fallback for a segment with corrupt records: finds its live data by scanning the whole index. */
async function evacuateByIndex({ catalog, reader, writer }: CompactContext, moves: Moves): Promise<boolean> {
  for await (const [key, row] of catalog.all()) {
    if (!isIn(moves, row)) continue
    const op = await reader.moveOp(key, row, moves)
    if (op !== undefined) await writer.submit([op], true)
    if (isIn(moves, await catalog.row(key))) return false
  }
  return true
}

function bytesOf(op: Op): number {
  if (op.type !== 'move') return 0
  return op.proofs.reduce((sum, { proof }) => sum + proof.length, op.bytes?.length ?? 0)
}
