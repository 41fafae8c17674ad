/** Evacuation: copies the live data of a sealed segment to the end of the log. */
import { createCompressor, unpooled } from '@cairn/blocks/node'
import type { BlockKey } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { SegmentRow } from '../catalog/catalog.ts'
import { isSigned, partsOf, type Row, type RowPart } from '../catalog/row.ts'
import { DELETION_WEIGHT_BYTES } from '../catalog/space-accounting.ts'
import type { Extent } from '../segments/extent.ts'
import { ALIGN_BYTES, LARGE_BLOCK_BYTES } from '../segments/format.ts'
import type { FreeSpace } from '../segments/free-space.ts'
import type { GroupRecord, Position } from '../segments/record.ts'
import { type ScannedGroup, scanSegment } from '../segments/scan.ts'
import type { RateLimiter } from './rate-limiter.ts'
import type { ScrubContext } from './scrub.ts'

/**
 * Bytes and operations per write. Each write costs a spinning disk three seeks: to the end of the log, for
 * the sync, and back. A small store has little space to spare, and moves half a segment at most.
 */
const MOVE_BYTES_MAX = 8 * 1024 * 1024
const MOVE_OPS_MAX = 1024
/**
 * The rows of consecutive groups are read together, up to these limits. A lookup reopens every table of a
 * large index, so at three million rows a key costs 28 µs among 1,024, and 10 µs among 16,384.
 */
const WINDOW_KEYS = 16_384
const WINDOW_BYTES = 8 * 1024 * 1024

export interface CompactContext extends ScrubContext {
  freeSpace: FreeSpace
  /** Limits the rate at which bytes are relocated. */
  limiter: RateLimiter
}

/** Selects the parts of a row that must leave the segment. */
type Moves = (part: RowPart) => boolean

interface EvacuateOptions {
  isThrottled: boolean
  /** Relocate only the signed claims. */
  claimsOnly?: boolean
  /** Compress the blocks that are stored uncompressed. */
  compresses?: boolean
  /** Asked after each write. */
  shouldStop?(): boolean
}

interface Evacuation extends EvacuateOptions {
  readonly context: CompactContext
  readonly moves: Moves
  /** The operations of the next write, and their size. */
  readonly ops: Op[]
  bytes: number
}

/** Returns false if some live data remains, after a stop or a failure. */
export async function evacuate(
  context: CompactContext,
  victim: number,
  options: EvacuateOptions
): Promise<boolean> {
  const moves: Moves = (part) => part.segment === victim && (!options.claimsOnly || isSigned(part))
  const job: Evacuation = { ...options, context, moves, ops: [], bytes: 0 }
  let covered = ALIGN_BYTES
  for await (const groups of windowsOf(context, victim)) {
    if (!(await evacuateGroups(job, groups))) return false
    for (const { record } of groups) covered += record.length
  }
  if (!(await write(job))) return false
  const { size, live, deletions = 0 } = context.segments.get(victim) as SegmentRow
  if (covered !== size) return evacuateByIndex(context, moves)
  // The index updater counts the live bytes independently. If only markers are left, no row needs a check.
  return live === deletions * DELETION_WEIGHT_BYTES || !(await hasRowsToMove(context, victim, moves))
}

async function* windowsOf(context: CompactContext, segment: number): AsyncGenerator<ScannedGroup[]> {
  const { files, nonce, segments } = context
  const { size } = segments.get(segment) as SegmentRow
  let window = { groups: [] as ScannedGroup[], keys: 0, bytes: 0 }
  for await (const group of scanSegment({ files, nonce, segment, from: ALIGN_BYTES, size })) {
    window.groups.push(group)
    window.keys += group.record.keys.length
    window.bytes += group.record.length
    if (window.keys < WINDOW_KEYS && window.bytes < WINDOW_BYTES) continue
    yield window.groups
    window = { groups: [], keys: 0, bytes: 0 }
  }
  yield window.groups
}

async function evacuateGroups(job: Evacuation, groups: readonly ScannedGroup[]): Promise<boolean> {
  const { context, moves, claimsOnly, ops } = job
  const { segments, reader, limiter, freeSpace } = context
  const bytesMax = Math.min(MOVE_BYTES_MAX, freeSpace.segmentBytesMax / 2)
  const queued = new Set(ops.filter(({ type }) => type !== 'bury').map(({ key }) => key))
  const keys = groups.flatMap(({ record }) => record.keys.filter((key) => !queued.has(key)))
  // A row may change before its turn. The writer skips the parts that are no longer where they were.
  const pending = await rowsToMove(context, keys, moves)
  for (const group of groups) {
    const { record } = group
    if (limiter.stopped) return false
    if (!claimsOnly) for (const op of markersOf(record, segments)) ops.push(op)
    const rows = record.keys.map((key) => pending.get(key))
    const extents = await readExtents(context, group, claimsOnly ? [] : rows)
    for (const key of record.keys) {
      const row = pending.get(key)
      pending.delete(key) // one operation moves all its parts
      const op = row && (await reader.moveOp(key, row, moves, extents))
      if (op !== undefined) {
        ops.push(op)
        job.bytes += bytesOf(op)
      }
      if ((job.bytes >= bytesMax || ops.length >= MOVE_OPS_MAX) && !(await write(job))) return false
    }
  }
  return true
}

/** Returns false after a stop. */
async function write(job: Evacuation): Promise<boolean> {
  const { writer, limiter } = job.context
  const ops = job.ops.splice(0)
  if (ops.length > 0) await writer.submit(job.compresses ? await withFrames(ops) : ops, true)
  if (job.isThrottled) await limiter.spend(job.bytes)
  job.bytes = 0
  return !limiter.stopped && job.shouldStop?.() !== true
}

async function withFrames(ops: readonly Op[]): Promise<Op[]> {
  const frames = await createCompressor()(
    ops.map((op) => (op.type === 'move' && op.uncompressedSize === undefined ? op.bytes : undefined))
  )
  return ops.map((op, i) => (frames[i] ? { ...op, ...unpooled(frames[i]) } : op))
}

/** Also true if a record cannot be read this time, because its rows are then unknown. */
async function hasRowsToMove(context: CompactContext, victim: number, moves: Moves): Promise<boolean> {
  let covered = ALIGN_BYTES
  for await (const groups of windowsOf(context, victim)) {
    const keys = groups.flatMap(({ record }) => record.keys)
    if ((await rowsToMove(context, keys, moves)).size > 0) return true
    for (const { record } of groups) covered += record.length
  }
  return covered !== context.segments.get(victim)?.size
}

async function rowsToMove(
  { catalog }: CompactContext,
  keys: readonly BlockKey[],
  moves: Moves
): Promise<Map<BlockKey, Row>> {
  const rows = await catalog.rows(keys)
  return new Map(rows.flatMap((row, i) => (isIn(moves, row) ? [[keys[i] as BlockKey, row]] : [])))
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

function isIn(moves: Moves, row: Row | undefined): row is Row {
  return row !== undefined && partsOf(row).some(moves)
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
