/**
 * The scrub: rereads segments, least recently verified first, bypassing the page cache where possible, and
 * verifies every hash. A corrupt copy is deleted and reported for repair. The intact data of a group with a
 * corrupt record is rewritten.
 */
import fs from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import type { BlockKey } from '@cairn/core'
import type { Reader } from '../blocks/reader.ts'
import type { Writer } from '../blocks/writer.ts'
import type { Catalog, SegmentRow } from '../catalog/catalog.ts'
import { partsOf } from '../catalog/row.ts'
import { isErrno, storeError } from '../segments/disk-errors.ts'
import { type Files, readAround } from '../segments/files.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { type GroupRecord, type Position, readRecord, recordSectionBytes } from '../segments/record.ts'
import { scanSegment } from '../segments/scan.ts'
import { matchesInWorker } from '../segments/verify.ts'
import type { RateLimiter } from './rate-limiter.ts'

/** Checkpoint interval. After a restart, at most this many bytes are read twice. */
const PROGRESS_BYTES = 32 * 1024 * 1024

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

/** All segments, least recently verified or created first. */
export function scrubOrder(segments: ReadonlyMap<number, SegmentRow>): number[] {
  const knownMs = ({ scrubbedAtMs, madeAtMs = 0 }: SegmentRow): number => Math.max(scrubbedAtMs, madeAtMs)
  return [...segments]
    .filter(([, { doomed }]) => !doomed)
    .sort(([a, x], [b, y]) => knownMs(x) - knownMs(y) || a - b)
    .map(([segment]) => segment)
}

/** The time of a segment's last scrub. A time in the future, from a wrong clock, counts as never. */
export function readAtMs({ scrubbedAtMs }: SegmentRow, nowMs: number): number {
  return scrubbedAtMs > nowMs ? 0 : scrubbedAtMs
}

/** The first non-empty segment that has not been scrubbed for `everyMs`. */
export function scrubNext(
  segments: ReadonlyMap<number, SegmentRow>,
  everyMs: number,
  nowMs: number
): number | undefined {
  return scrubOrder(segments).find((segment) => {
    const row = segments.get(segment) as SegmentRow
    return row.size > ALIGN_BYTES && readAtMs(row, nowMs) <= nowMs - everyMs
  })
}

export interface ScrubAim {
  report: ScrubReport
  pace: RateLimiter
  nowMs: () => number
  /** Called after each group. */
  onGroup?: () => void
}

/** Scrubs a segment from an offset. Ends early if the limiter stops or compaction removes the segment. */
export async function scrubSegment(context: ScrubContext, from: Position, aim: ScrubAim): Promise<void> {
  const { files, segments, writer } = context
  const { segment } = from
  const startMs = aim.nowMs()
  const direct = await openDirect(files.path(segment))
  if (direct === undefined) return
  try {
    const gaps = await readGroups(context, from, direct, aim)
    if (aim.pace.stopped) return
    if (gaps.length > 0) await rescue(context, segment, gaps, aim.report)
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
  direct: Direct,
  { report, pace, onGroup }: ScrubAim
): Promise<Span[]> {
  const { files, nonce, segments, catalog } = context
  const { size, sealed } = segments.get(segment) ?? { size: from, sealed: true }
  const gaps: Span[] = []
  let covered = from
  let saved = from
  for await (const { record } of scanSegment({ files, nonce, segment, from, size })) {
    if (pace.stopped) return gaps
    const end = record.offset + record.length
    if (record.offset > covered) gaps.push([covered, record.offset])
    covered = end
    const bytes = await direct.read(record.offset, record.length)
    if (!(await scrubGroup(context, { record, bytes, report }))) gaps.push([record.offset, end])
    if (sealed && end - saved >= PROGRESS_BYTES) {
      await catalog.setScrubbed({ segment, offset: end })
      saved = end
    }
    onGroup?.()
    await pace.spend(record.length)
  }
  if (covered < size) gaps.push([covered, size])
  return gaps
}

/** Verifies the live blocks of one group. Returns false if its record is corrupt. */
async function scrubGroup(
  { catalog, reader, nonce }: ScrubContext,
  { record, bytes, report }: { record: GroupRecord; bytes: Buffer; report: ScrubReport }
): Promise<boolean> {
  const rows = await catalog.rows(record.keys)
  for (const { key: index, size, offset } of record.blocks) {
    const [key, row] = [record.keys[index] as BlockKey, rows[index]]
    if (row?.block?.segment !== record.segment || row.block.offset !== record.offset + offset) continue
    report.blocks++
    report.bytes += size
    if (await matchesInWorker(key, bytes.subarray(offset, offset + size))) continue
    await reader.lose(key, row.block)
    report.lost.push(key)
  }
  const length = recordSectionBytes(bytes.subarray(0, ALIGN_BYTES))
  const section = length !== undefined && length <= bytes.length ? bytes.subarray(0, length) : undefined
  return section !== undefined && readRecord(section, nonce, record) !== undefined
}

/** Rewrites the intact data of groups with a corrupt record. The rest is lost. */
async function rescue(
  { catalog, reader, writer }: ScrubContext,
  segment: number,
  gaps: readonly Span[],
  report: ScrubReport
): Promise<void> {
  const lies = (at: Position): boolean =>
    at.segment === segment && gaps.some(([from, to]) => at.offset >= from && at.offset < to)
  report.records += gaps.length
  for await (const [key, row] of catalog.all()) {
    if (!partsOf(row).some(lies)) continue
    const op = await reader.moved(key, row, lies)
    if (op !== undefined) await writer.submit([op], true)
    else if ((await catalog.row(key))?.block === undefined) report.lost.push(key)
  }
}

interface Direct {
  read(offset: number, length: number): Promise<Buffer>
  close(): Promise<void>
}

const WASM_PAGE_BYTES = 65_536

/**
 * Opens a file with O_DIRECT if possible, because an intact cached page would hide corruption on disk. Each
 * read reuses the buffer of the previous one. Undefined if the file does not exist.
 */
async function openDirect(path: string): Promise<Direct | undefined> {
  const file = await openFirst(path, [
    fs.constants.O_RDONLY | (fs.constants.O_DIRECT ?? 0),
    fs.constants.O_RDONLY
  ])
  if (file === undefined) return undefined
  // O_DIRECT needs page-aligned memory. WebAssembly memory is aligned; a Buffer is not.
  let memory = new WebAssembly.Memory({ initial: 48 })
  return {
    async read(offset, length) {
      if (memory.buffer.byteLength < length) {
        memory = new WebAssembly.Memory({ initial: Math.ceil(length / WASM_PAGE_BYTES) })
      }
      const bytes = Buffer.from(memory.buffer, 0, length)
      return readAround(bytes, offset, async (part, at) => {
        const { bytesRead } = await file.read(part, 0, part.length, at)
        return part.subarray(0, bytesRead)
      })
    },
    close: () => file.close()
  }
}

async function openFirst(path: string, flags: readonly number[]): Promise<FileHandle | undefined> {
  for (const flag of flags) {
    try {
      return await open(path, flag)
    } catch (cause) {
      if (isErrno(cause, 'ENOENT')) return undefined
      if (!isErrno(cause, 'EINVAL')) throw storeError(cause, `cannot read ${path}`)
    }
  }
  return undefined
}
