/**
 * Stat cache for incremental puts, like git's index: a file is not read again while its size, times and inode
 * are unchanged. Its device and the folder's path do not count, because each snapshot has new ones.
 * Files modified too recently for their timestamps to reveal another change are not cached
 * (`settling-time.ts`). An entry is used only if the name still retains that file's blocks.
 * The body has a line of JSON for each file. It stays on the disk, and only an index of it is in memory.
 */
import type { BigIntStats } from 'node:fs'
import { resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { createHashIndex, parseCid, type Root, textOfCid } from '@cairn/blocks'
import type { Kept } from '@cairn/client'
import type { KnownFile } from '@cairn/client/internal'
import { type CacheFile, openCacheFile } from './cache-file.ts'
import { type LimitTracker, trackLimits } from './incremental-limits.ts'
import { openLines } from './lines.ts'
import { createSettling, settlingTimeMs } from './settling-time.ts'

const VERSION = 2
/** The stats of a file that was not read from the disk. They match no file. */
const NO_STATS = ''
const SEPARATOR = Buffer.from('\n')
/** Every line starts with its path. The text after it cannot occur within a JSON string. */
const BEFORE_PATH = '{"path":'
const AFTER_PATH = ',"stats":'
const AFTER_PATH_BYTES = Buffer.from(AFTER_PATH)

interface Line {
  path: string
  stats: string
  cid: string
  size: number
  dagSize: number
  digests: KnownFile['digests']
}

interface Found {
  line: Line
  offset: number
}

/** A file that this cache has returned. Its line is copied from that offset, without a second lookup. */
type CachedFile = KnownFile & { readonly lineOffset?: number }

export interface StatCache {
  known(path: readonly string[], stats: BigIntStats): KnownFile | undefined
  /** For a file that is taken from an earlier state, not from the disk. A miss caches it for the next run. */
  inherited(path: readonly string[], cid: Root['cid']): KnownFile | undefined
  shouldFlush(stats: BigIntStats, openedMs: number): boolean
  onRead(path: readonly string[], stats: BigIntStats, openedMs: number, wasFlushed?: boolean): void
  onFile(path: readonly string[], file: Root, digests: KnownFile['digests']): void
  /** The files that were skipped as unchanged. */
  readonly unchanged: { files: number; bytes: number }
  /** All files so far. Undefined if one was too recent for the cache. */
  settled(): { files: number; bytes: number } | undefined
  /**
   * @param options `retainsUnvisited`: the walk has ended early, so the files that it has not met may still
   * exist
   */
  save(options?: { retainsUnvisited: boolean }): Promise<void>
  /** Call it in any case, last. */
  close(): void
}

export interface StatCacheId {
  path: string
  name: string
  /** The options that affect a file's blocks and digests. A change of them empties the cache. */
  settings: object
  /** Compares only the size and the modification time, for file systems without stable inodes. */
  ignoreInode?: boolean | undefined
  /** The path is a single file, which has no name in the tree, and so a cache of its own. */
  isFile?: boolean
}

function filesOf(home: string, id: StatCacheId, limits: LimitTracker) {
  const { path, name, settings, ignoreInode = false, isFile = false } = id
  const fileFor = (...key: string[]) => {
    const id = { key: JSON.stringify([VERSION, ...key]), extension: 'files' }
    return openCacheFile(home, { ...id, settings: JSON.stringify(settings) }, limits)
  }
  // Without inodes, a file of another folder could pass for the same.
  const [byName, byPath] = [fileFor(name), fileFor(resolve(path), name)]
  const isByPath = ignoreInode || isFile
  return { file: isByPath ? byPath : byName, other: isByPath ? byName : byPath }
}

export const touchStatCache = (home: string, id: StatCacheId, limits: LimitTracker): Promise<void> =>
  filesOf(home, id, limits).file.touch()

export async function openStatCache(
  home: string,
  id: StatCacheId,
  limits = trackLimits()
): Promise<StatCache> {
  const { ignoreInode = false, isFile = false } = id
  const { file, other } = filesOf(home, id, limits)
  const settling = createSettling(await settlingTimeMs())
  const previous = await openIndexed(file)
  const next = file.createWriter()
  let [files, bytes] = [0, 0]
  const append = (line: Uint8Array): void => {
    if (files >= limits.max.files || bytes + line.length > limits.max.statBytes)
      return void limits.exceeded.add(files >= limits.max.files ? 'files' : 'statBytes')
    if (files++ > 0) next.append(SEPARATOR)
    bytes += line.length + 1
    next.append(line)
  }
  const readFiles = new Map<string, string>()
  const unchanged = { files: 0, bytes: 0 }
  const added = { files: 0, bytes: 0 }
  let hasRecentFiles = false
  /** The offset after the last line that the walk has met. The lines are in the order of a walk. */
  let visitedBytes = 0
  const lineOf = (parts: readonly string[]): Found | undefined => {
    const found = previous?.find(parts.join('/'))
    return found && { line: JSON.parse(found.text), offset: found.offset }
  }
  const visit = (offset: number, line: Uint8Array): void => {
    visitedBytes = Math.max(visitedBytes, offset + line.length + 1)
  }
  return {
    unchanged,
    settled: () =>
      hasRecentFiles
        ? undefined
        : { files: unchanged.files + added.files, bytes: unchanged.bytes + added.bytes },
    known(parts, stats) {
      const found = lineOf(parts)
      return found?.line.stats.startsWith(comparedStats(stats, ignoreInode)) ? fileOf(found) : undefined
    },
    inherited(parts, cid) {
      const found = lineOf(parts)
      if (found?.line.cid === textOfCid(cid.bytes)) return fileOf(found)
      readFiles.set(parts.join('/'), NO_STATS)
      return undefined
    },
    shouldFlush: settling.shouldFlush,
    onRead(parts, stats, openedMs, wasFlushed = false) {
      if (settling.hasSettled(stats, openedMs, wasFlushed)) readFiles.set(parts.join('/'), statsOf(stats))
      else hasRecentFiles = true
    },
    onFile(parts, { cid, size, dagSize, lineOffset }: CachedFile, digests) {
      const cached = lineOffset === undefined ? undefined : previous?.at(lineOffset)
      if (lineOffset !== undefined && cached !== undefined) {
        visit(lineOffset, cached)
        return append(cached)
      }
      const [key, text] = [parts.join('/'), textOfCid(cid.bytes)]
      const [stats, found] = [readFiles.get(key), previous?.find(key)]
      if (found !== undefined) visit(found.offset, found.bytes)
      if (stats !== undefined) {
        readFiles.delete(key)
        added.files++
        added.bytes += size
        const line = JSON.stringify({ path: key, stats, cid: text, size, dagSize, digests } satisfies Line)
        append(Buffer.from(line))
      } else if (found?.text.includes(`"cid":"${text}"`) === true) append(found.bytes)
    },
    async save({ retainsUnvisited } = { retainsUnvisited: false }) {
      for (
        let line = retainsUnvisited && previous?.at(visitedBytes);
        line;
        line = previous?.at(visitedBytes)
      ) {
        append(line)
        visitedBytes += line.length + 1
      }
      previous?.close()
      if (!isFile) await other.write([])
      await next.commit()
    },
    close() {
      previous?.close()
      next.close()
    }
  }
}

/** A cached file, if the name still retains its blocks. */
export function retainedFile(
  cache: StatCache,
  retained: Pick<Kept, 'has'>,
  path: readonly string[],
  stats: BigIntStats
): KnownFile | undefined {
  const file = cache.known(path, stats)
  return file !== undefined && retained.has(file.cid) ? file : undefined
}

/** Returns a lookup of such files, which counts them as unchanged. */
export function knownIn(cache: StatCache, retained: Pick<Kept, 'has'>) {
  return (path: readonly string[], stats: BigIntStats): KnownFile | undefined => {
    const known = retainedFile(cache, retained, path, stats)
    if (known === undefined) return undefined
    cache.unchanged.files++
    cache.unchanged.bytes += known.size
    return known
  }
}

function fileOf({ line: { cid, size, dagSize, digests }, offset: lineOffset }: Found): CachedFile {
  const file: CachedFile = { cid: parseCid(cid), size, dagSize, lineOffset }
  if (digests !== undefined) file.digests = digests
  return file
}

function statsOf({ size, mtimeNs, ctimeNs, ino, dev }: BigIntStats): string {
  return `${size} ${mtimeNs} ${ctimeNs} ${ino} ${dev}`
}

/** The start of `statsOf` that must be equal. */
export function comparedStats({ size, mtimeNs, ctimeNs, ino }: BigIntStats, ignoreInode: boolean): string {
  return ignoreInode ? `${size} ${mtimeNs} ` : `${size} ${mtimeNs} ${ctimeNs} ${ino} `
}

/** The lines of a cache file, also by their paths. */
async function openIndexed(file: CacheFile) {
  const index = createHashIndex()
  const lines = await openLines(file, (line, offset) =>
    index.add(crc32(line.subarray(BEFORE_PATH.length, line.indexOf(AFTER_PATH_BYTES))), offset)
  )
  if (lines === undefined) return undefined
  const find = (path: string) => {
    const json = JSON.stringify(path)
    return index.find(crc32(json), (offset) => {
      const bytes = lines.at(offset)
      const text = bytes?.toString() ?? ''
      return bytes && text.startsWith(json + AFTER_PATH, BEFORE_PATH.length)
        ? { offset, bytes, text }
        : undefined
    })
  }
  return { ...lines, find }
}
