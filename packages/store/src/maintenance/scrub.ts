/**
 * The scrub: rereads a segment from start to end, bypassing the page cache where possible, and
 * verifies every hash. A corrupt copy is deleted and reported for repair. The intact data of a group with a
 * corrupt record is rewritten.
 */
import type { BlockKey } from '@cairn/core'
import type { Reader } from '../blocks/reader.ts'
import type { Writer } from '../blocks/writer.ts'
import type { Catalog, SegmentRow } from '../catalog/catalog.ts'
import { logicalSize, partsOf } from '../catalog/row.ts'
import { isErrno } from '../segments/disk-errors.ts'
import type { Files } from '../segments/files.ts'
import type { GroupRecord, Position } from '../segments/record.ts'
import { scanSegment } from '../segments/scan.ts'
import { SequentialReader } from '../segments/sequential-reader.ts'
import { matchesStored } from '../segments/verify.ts'
import type { RateLimiter } from './rate-limiter.ts'

/** Checkpoint interval. After a restart, at most this many bytes are read twice. */
const PROGRESS_BYTES = 32 * 1024 * 1024
/**
 * The least that a block counts against the rate, because each hash has a fixed cost. Tiny blocks
 * would otherwise take much of a busy node's CPU. The lowest rate still covers 40 million a day.
 */
const BLOCK_COST_BYTES = 512

/** A half-open byte range of a segment. */
type Span = readonly [from: number, to: number]

export interface ScrubContext {
  files: Files
  catalog: Catalog
  reader: Reader
  writer: Writer
  segments: ReadonlyMap<number, SegmentRow>
  nonce: Buffer
}

export interface ScrubReport {
  /** Blocks verified. */
  blocks: number
  bytes: number
  /** Blocks found corrupt or missing. They were deleted, unless they could be salvaged. */
  lost: BlockKey[]
  /** Groups with a corrupt record. Their intact data was rewritten. */
  records: number
}

export interface ScrubRun {
  report: ScrubReport
  limiter: RateLimiter
  nowMs: () => number
  /** Called after each group. */
  onGroup?: () => void
  /** Leaves intact groups out of the report, which saves an index lookup per block. */
  reportsOnlyDamage?: boolean
}

/** Scrubs a segment from an offset. Ends early if the limiter stops or compaction removes the segment. */
export async function scrubSegment(context: ScrubContext, from: Position, run: ScrubRun): Promise<void> {
  const { files, segments, writer } = context
  const { segment } = from
  const startMs = run.nowMs()
  const direct = await SequentialReader.open(files.path(segment), segments.get(segment)?.size ?? 0)
  if (direct === undefined) return
  try {
    const gaps = await readGroups(context, from, direct, run)
    if (run.limiter.stopped) return
    if (gaps.length > 0) await rewriteIntact(context, segment, gaps, run.report)
    if (!writer.fenced) await writer.setSegment(segment, { scrubbedAtMs: startMs })
  } catch (cause) {
    const row = segments.get(segment)
    const compacted = row === undefined || row.doomed === true
    if (!compacted || !isErrno(cause, 'ENOENT')) throw cause
  } finally {
    await direct.close()
  }
}

/** Verifies group by group. Returns the ranges that have no intact record. */
async function readGroups(
  context: ScrubContext,
  { segment, offset: from }: Position,
  direct: SequentialReader,
  { report, limiter, onGroup, reportsOnlyDamage = false }: ScrubRun
): Promise<Span[]> {
  const { nonce, segments, catalog } = context
  const { size, sealed } = segments.get(segment) ?? { size: from, sealed: true }
  const gaps: Span[] = []
  let covered = from
  let saved = from
  // a copy, because the scan keeps its window while the group is read
  const files = {
    read: async (_: number, at: number, length: number) => Buffer.from(await direct.read(at, length))
  }
  for await (const { record } of scanSegment({ files, nonce, segment, from, size })) {
    if (limiter.stopped) return gaps
    const end = record.offset + record.length
    if (record.offset > covered) gaps.push([covered, record.offset])
    covered = end
    const bytes = await direct.read(record.offset, record.length)
    if (!reportsOnlyDamage || !(await isIntact(record, bytes)))
      await scrubGroup(context, { record, bytes, report })
    if (sealed && end - saved >= PROGRESS_BYTES) {
      await catalog.setScrubbed({ segment, offset: end })
      saved = end
    }
    onGroup?.()
    await limiter.spend(Math.max(record.length, BLOCK_COST_BYTES * record.keys.length))
  }
  if (covered < size) gaps.push([covered, size])
  return gaps
}

/** Whether all blocks of a group match their keys, including the deleted ones. */
async function isIntact({ blocks, keys }: GroupRecord, bytes: Buffer): Promise<boolean> {
  for (const { key, size, offset, uncompressedSize } of blocks) {
    const stored = { bytes: bytes.subarray(offset, offset + size), uncompressedSize }
    if (!(await matchesStored(keys[key] as BlockKey, stored))) return false
  }
  return true
}

/** Verifies the live blocks of one group. */
async function scrubGroup(
  { catalog, reader }: ScrubContext,
  { record, bytes, report }: { record: GroupRecord; bytes: Buffer; report: ScrubReport }
): Promise<void> {
  const rows = await catalog.rows(record.keys, false)
  for (const { key: index, size, offset, uncompressedSize } of record.blocks) {
    const [key, row] = [record.keys[index] as BlockKey, rows[index]]
    if (row?.block?.segment !== record.segment || row.block.offset !== record.offset + offset) continue
    report.blocks++
    report.bytes += logicalSize(row.block)
    if (await matchesStored(key, { bytes: bytes.subarray(offset, offset + size), uncompressedSize })) continue
    await reader.lose(key, row.block)
    report.lost.push(key)
  }
}

/** Rewrites the intact data of groups with a corrupt record. The rest is lost. */
async function rewriteIntact(
  { catalog, reader, writer }: ScrubContext,
  segment: number,
  gaps: readonly Span[],
  report: ScrubReport
): Promise<void> {
  const isAffected = (at: Position): boolean =>
    at.segment === segment && gaps.some(([from, to]) => at.offset >= from && at.offset < to)
  report.records += gaps.length
  for await (const [key, row] of catalog.all()) {
    if (!partsOf(row).some(isAffected)) continue
    const op = await reader.moveOp(key, row, isAffected)
    if (op !== undefined) await writer.submit([op], true)
    else if ((await catalog.row(key))?.block === undefined) report.lost.push(key)
  }
}
