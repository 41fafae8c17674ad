/**
 * Makes room. Of a sealed segment with little in use, what is in use is written again at the end, and the
 * file is removed. Normally that is done if less than half is in use, so that a freed byte costs at most one
 * that is written. Once room runs out, it is done with up to nine tenths in use. Reads are never held up, and
 * a crash may happen after any step.
 */
import type { BlockKey } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { SegmentRow } from '../catalog/catalog.ts'
import { partsOf, type Row } from '../catalog/row.ts'
import { DELETION_WEIGHT_BYTES } from '../catalog/space-accounting.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import type { Position } from '../segments/record.ts'
import type { Room } from '../segments/room.ts'
import { type ScannedGroup, scanSegment } from '../segments/scan.ts'
import type { RateLimiter } from './rate-limiter.ts'
import type { ScrubContext } from './scrub.ts'

/** How much of a segment may be in use for it to be compacted: a freed byte costs at most one written. */
const IN_USE_MAX = 0.5
/** The same when room runs out: each freed byte may cost up to nine. */
const IN_USE_MAX_SCARCE = 0.9
/** Room is scarce below this part of the capacity. */
const SCARCE = 1 / 16
/** Short sealed segments, from crashes, that are left alone: less than a quarter of the usual size. */
const SHORT_MAX = 8
/**
 * The part of the capacity that deletions may take. A deletion is kept while any older segment exists. Beyond
 * this limit the oldest segments are written again, one after the other, however much of them is in use. 32
 * GiB of a TiB are 700 million deletions.
 */
const DELETIONS_MAX = 1 / 32
/** Bytes that are moved in one write. */
const MOVE_BYTES_MAX = 2 * 1024 * 1024
const MOVE_OPS_MAX = 256

export interface CompactContext extends ScrubContext {
  room: Room
  /** Waits if more bytes were moved than the budget allows. */
  pace: RateLimiter
}

/** Compacts the segment with the best ratio. Returns false if none is worth it. */
export async function compactOne(context: CompactContext): Promise<boolean> {
  const scarce = context.room.full || context.room.free < context.room.capacity * SCARCE
  const victim = choose(context, scarce)
  if (victim === undefined) return scarce && (await sealActive(context))
  const row = context.segments.get(victim) as SegmentRow
  if (!row.doomed && !(await empty(context, victim, scarce))) return false
  await dropSegment(context, victim)
  return true
}

/** Removes the file of a segment in which nothing is needed any more. */
export async function dropSegment(
  { writer, files, room, segments }: Pick<CompactContext, 'writer' | 'files' | 'room' | 'segments'>,
  segment: number
): Promise<void> {
  const { size } = segments.get(segment) as SegmentRow
  // Synced before the file goes. Otherwise a power cut could take the moves out of the index.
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
    if (doomed) return segment // removing it failed before, perhaps after its file was gone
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

/** Seals the segment that is being written, if much of it was deleted. Only then it can be compacted. */
async function sealActive({ segments, writer }: CompactContext): Promise<boolean> {
  const active = segments.get(writer.segment)
  if (active === undefined || active.size <= ALIGN_BYTES || active.live / active.size > IN_USE_MAX)
    return false
  await writer.seal()
  return true
}

/**
 * Writes everything again that is in use in the segment. Returns false if something is left, because it was
 * stopped or refused.
 */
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

/** Whether a deletion is still needed: there is a segment that may hold what it deletes. */
function isNeeded(before: Position, victim: number, segments: ReadonlyMap<number, SegmentRow>): boolean {
  for (const segment of segments.keys()) if (segment !== victim && segment <= before.segment) return true
  return false
}

/** Damaged records hide what is in the segment, so every row of the index is looked at instead. */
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
