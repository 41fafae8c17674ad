/**
 * Crash recovery at open: checks the index against the segments, makes the possibly unsynced tail of the last
 * segment durable, and replays the groups that the index lacks. Intact tail groups are rewritten rather than
 * trusted, because after a failed fsync the page cache may show bytes that never reached the disk
 * (fsyncgate). Only that tail is ever truncated.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, CairnError } from '@cairn/core'
import { Catalog, type CatalogState, type SegmentRow } from '../catalog/catalog.ts'
import { areTablesIntact } from '../catalog/index-tables.ts'
import { Replay } from '../catalog/replay.ts'
import type { Totals } from '../catalog/space-accounting.ts'
import type { Files } from '../segments/files.ts'
import { ALIGN_BYTES, isSegmentPage, nonceOfPage } from '../segments/format.ts'
import { statIfExists } from '../segments/presence.ts'
import type { Position } from '../segments/record.ts'
import { type ScannedGroup, scanSegment } from '../segments/scan.ts'
import { areSections, matchesStored } from '../segments/verify.ts'
import type { SegmentLoss } from './salvage.ts'

export interface Recovery {
  files: Files
  nonce: Buffer
  writeBufferBytes: number
  /** The local wall clock, s. */
  nowS: number
  /** Rebuild the index unconditionally. */
  rebuild: boolean
  /** The index's directory, if it is not in the store's. */
  index?: string | undefined
  onProgress?: ((progress: RecoveryProgress) => void) | undefined
}

/** Replay progress: bytes read so far, total bytes, and blocks found. */
export interface RecoveryProgress {
  bytes: number
  total: number
  blocks: number
}

export interface Recovered {
  catalog: Catalog
  segments: Map<number, SegmentRow>
  totals: Totals
  /** The end of the last segment. Undefined if there is none. */
  end: Position | undefined
  /** There may be rows with claims and no block. */
  orphans: boolean
  /** Segments that are missing or shorter than the index records. */
  losses: SegmentLoss[]
}

const INDEX_NAME = 'index'
const REBUILD_NAME = 'rebuild'
const IN_USE_NAME = 'in-use'

/** The nonce from the first readable segment header. */
export async function segmentNonce(
  files: Files,
  sizes: ReadonlyMap<number, number>
): Promise<Buffer | undefined> {
  for (const segment of sizes.keys()) {
    const nonce = nonceOfPage(await files.read(segment, 0, ALIGN_BYTES), segment)
    if (nonce !== undefined) return nonce
  }
  return undefined
}

export function indexDirectory(directory: string): string {
  return join(directory, INDEX_NAME)
}

/** Marker file that makes the next open rebuild the index. */
export function rebuildFlagPath(directory: string): string {
  return join(directory, REBUILD_NAME)
}

/** Marker file that exists while the index is open. Finding it at open means a crash. */
export function inUsePath(directory: string): string {
  return join(directory, IN_USE_NAME)
}

export async function recover(recovery: Recovery): Promise<Recovered> {
  const { files } = recovery
  const [rebuildFlag, inUse] = [rebuildFlagPath(files.directory), inUsePath(files.directory)]
  const [isFlagged, crashed] = await Promise.all([exists(rebuildFlag), exists(inUse)])
  const directory = recovery.index ?? indexDirectory(files.directory)
  // A corrupt index may have caused the crash: LevelDB aborts on some kinds of corruption.
  if (recovery.rebuild || isFlagged || (crashed && !(await areTablesIntact(directory)))) {
    await Catalog.destroy(directory)
  }
  await writeFile(inUse, '')
  let catalog = await openCatalog(directory, recovery)
  try {
    const sizes = await usableSegments(recovery)
    const recovered = await catchUp(recovery, catalog, sizes)
    if (recovered !== undefined) return recovered
    await catalog.close()
    await Catalog.destroy(directory)
    catalog = await openCatalog(directory, recovery)
    const rebuilt = await replayAllSegments(recovery, catalog, sizes)
    if (isFlagged) await rm(rebuildFlag)
    return rebuilt
  } catch (cause) {
    await catalog.close()
    throw cause
  }
}

/** Replays what the index lacks. Undefined if the index is corrupt or belongs to other segments. */
async function catchUp(
  recovery: Recovery,
  catalog: Catalog,
  sizes: Map<number, number>
): Promise<Recovered | undefined> {
  try {
    const [state, segments] = [await catalog.state(), await catalog.segments()]
    await finishRemovals(recovery.files, sizes, segments)
    if (state === undefined || !matchesSegments(state, segments, sizes, recovery.nonce)) return undefined
    const losses = lossesOf(segments, sizes)
    for (const { segment } of losses) sizes.delete(segment) // nothing in them is newer than the index
    return { ...(await replaySegments(recovery, catalog, sizes, { state, segments })), losses }
  } catch (cause) {
    if (CairnError.is(cause, 'STORE_DAMAGED')) return undefined
    throw cause
  }
}

async function exists(path: string): Promise<boolean> {
  return (await statIfExists(path)) !== undefined
}

async function openCatalog(directory: string, { files, writeBufferBytes }: Recovery): Promise<Catalog> {
  try {
    return await Catalog.open(directory, writeBufferBytes, files.counters)
  } catch (cause) {
    if (!CairnError.is(cause, 'STORE_DAMAGED')) throw cause
    await Catalog.destroy(directory)
    return await Catalog.open(directory, writeBufferBytes, files.counters)
  }
}

/** Lists the segments with their sizes. Removes trailing files that lack a valid first page. */
async function usableSegments({ files, nonce }: Recovery): Promise<Map<number, number>> {
  const sizes = await files.list()
  for (const segment of [...sizes.keys()].reverse()) {
    const size = sizes.get(segment) as number
    if (size > ALIGN_BYTES) break
    const page = await files.read(segment, 0, ALIGN_BYTES)
    if (isSegmentPage(page, nonce, segment)) break
    await files.remove(segment)
    sizes.delete(segment)
  }
  return sizes
}

/** Finishes the segment removals that a stop interrupted. */
async function finishRemovals(
  files: Files,
  sizes: Map<number, number>,
  segments: Map<number, SegmentRow>
): Promise<void> {
  for (const [segment, { doomed }] of [...segments]) {
    if (!doomed) continue
    if (sizes.delete(segment)) await files.remove(segment)
    segments.delete(segment)
  }
}

/** The segments that are missing or shorter than the index records. */
function lossesOf(
  segments: ReadonlyMap<number, SegmentRow>,
  sizes: ReadonlyMap<number, number>
): SegmentLoss[] {
  return [...segments].flatMap(([segment, { size }]): SegmentLoss[] => {
    const from = sizes.get(segment)
    if (from === undefined) return [{ segment, change: 'gone', from: 0 }]
    return from < size ? [{ segment, change: 'shorter', from }] : []
  })
}

/** Whether the index belongs to these segments and knows all of them. */
function matchesSegments(
  state: CatalogState,
  segments: ReadonlyMap<number, SegmentRow>,
  sizes: ReadonlyMap<number, number>,
  nonce: Buffer
): boolean {
  if (state.nonce !== nonce.toString('hex')) return false
  const { applied } = state
  for (const segment of sizes.keys()) if (segment <= applied.segment && !segments.has(segment)) return false
  return applied.segment === 0 || segments.has(applied.segment)
}

async function replayAllSegments(
  recovery: Recovery,
  catalog: Catalog,
  sizes: Map<number, number>
): Promise<Recovered> {
  const nonce = recovery.nonce.toString('hex')
  const state = { nonce, applied: { segment: 0, offset: 0 }, blocks: 0, bytes: 0 }
  return replaySegments(recovery, catalog, sizes, { state, segments: new Map() })
}

async function replaySegments(
  recovery: Recovery,
  catalog: Catalog,
  sizes: ReadonlyMap<number, number>,
  { state, segments }: { state: CatalogState; segments: Map<number, SegmentRow> }
): Promise<Recovered> {
  const { nonce, applied, ...totals } = state
  const { nowS } = recovery
  const replay = new Replay({ catalog, nonce, segments, totals, applied, nowS })
  const todo = [...sizes].filter(([segment]) => segment >= applied.segment)
  const last = todo.at(-1)?.[0]
  const progress = { bytes: 0, total: todo.reduce((sum, [, size]) => sum + size, 0), blocks: 0 }
  for (const [segment, row] of segments) row.sealed = segment !== last
  let end: Position | undefined
  for (const [segment, found] of todo) {
    const from = segment === applied.segment ? Math.max(applied.offset, ALIGN_BYTES) : ALIGN_BYTES
    const durable = await durableEnd(recovery, { segment, from, size: found })
    const size =
      segment === last ? await repairTail(recovery, { segment, from: durable, size: found }) : found
    const known = segments.getOrInsert(segment, { size, live: 0, sealed: segment !== last, scrubbedAtMs: 0 })
    for await (const group of scanSegment({ ...recovery, segment, from, size })) {
      progress.blocks += group.record.blocks.length
      recovery.onProgress?.({ ...progress, bytes: progress.bytes + group.record.offset })
      const synced = segment === last || group.record.offset + group.record.length <= durable
      await replay.apply(group, synced ? () => true : await intactBlocks(recovery.files, group))
    }
    progress.bytes += found
    known.size = size
    end = { segment, offset: size }
    replay.reached(end)
  }
  await replay.flush(true)
  return { catalog, segments, totals, end, orphans: replay.orphans, losses: [] }
}

interface Span {
  segment: number
  from: number
  size: number
}

/** The offset up to which the segment is known to be durable, from its records or from the index. */
async function durableEnd(recovery: Recovery, span: Span): Promise<number> {
  let durable = span.from
  for await (const { record } of scanSegment({ ...recovery, ...span }))
    durable = Math.max(durable, record.durable)
  return Math.min(durable, span.size)
}

/**
 * Makes the intact groups at a segment's tail durable, truncates the rest, and returns the new size. The
 * groups are rewritten in place with the same bytes, so each step is crash-safe and needs no free space.
 */
async function repairTail(recovery: Recovery, span: Span): Promise<number> {
  const { files } = recovery
  const { segment, from, size } = span
  if (from === size) return size
  let end = from
  for await (const { record } of scanSegment({ ...recovery, ...span })) {
    if (record.offset !== end) break
    const bytes = await files.read(segment, end, record.length)
    if (!areSections(bytes)) break
    await files.write(segment, end, [bytes])
    end += record.length
  }
  await files.truncate(segment, end)
  await files.sync(segment)
  return end
}

/** Verifies the blocks of a group, and returns a predicate for the intact ones. */
async function intactBlocks(files: Files, { record }: ScannedGroup): Promise<(block: number) => boolean> {
  const intact = new Set<number>()
  for (const [i, { key, size, offset, uncompressedSize }] of record.blocks.entries()) {
    const bytes = await files.read(record.segment, record.offset + offset, size)
    if (await matchesStored(record.keys[key] as BlockKey, { bytes, uncompressedSize })) intact.add(i)
  }
  return (block) => intact.has(block)
}
