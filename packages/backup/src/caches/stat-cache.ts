/**
 * Stat cache for incremental puts, like git's index: a file is not read again while its size, times and inode
 * are unchanged. Its device and the folder's path do not count, because each snapshot has new ones.
 * Files modified too recently for their timestamps to reveal another change are not cached
 * (`settling-time.ts`). An entry is used only if the name still retains that file's blocks.
 * The body has a line of JSON for each file. It stays in buffers, because it can exceed V8's longest string.
 */
import type { BigIntStats } from 'node:fs'
import { resolve } from 'node:path'
import { parseCid, type Root, textOfCid } from '@cairn/blocks'
import type { Kept, KnownFile } from '@cairn/client'
import { openCacheFile } from './cache-file.ts'
import { type LimitTracker, trackLimits } from './incremental-limits.ts'
import { createSettling, settlingTimeMs } from './settling-time.ts'

const VERSION = 2
/** New lines move from the heap to a buffer in batches of about 500 kB. */
const BATCH_LINES = 1_024
/** The stats of a file that was not read from the disk. They match no file. */
const NO_STATS = ''
const NEWLINE = 0x0a
/** Every line starts with its path. The text after it cannot occur within a JSON string. */
const BEFORE_PATH = '{"path":'
const AFTER_PATH = Buffer.from(',"stats":')

interface Line {
  path: string
  stats: string
  cid: string
  size: number
  dagSize: number
  digests: KnownFile['digests']
}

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
  return { file: isByPath ? byPath : byName, other: isByPath ? byName : byPath, isByPath }
}

export const touchStatCache = (home: string, id: StatCacheId, limits: LimitTracker): Promise<void> =>
  filesOf(home, id, limits).file.touch()

export async function openStatCache(
  home: string,
  id: StatCacheId,
  limits = trackLimits()
): Promise<StatCache> {
  const { ignoreInode = false, isFile = false } = id
  const { file, other, isByPath } = filesOf(home, id, limits)
  const own = await file.read()
  // Version 0.5.1 always included the path.
  const body = own.length > 0 || isByPath ? own : await other.read()
  const settling = createSettling(await settlingTimeMs())
  const offsets = indexLines(body)
  const next = createBodyWriter(body)
  let [files, bytes] = [0, 0]
  const reserve = (lineBytes: number): boolean => {
    if (files >= limits.max.files || bytes + lineBytes > limits.max.statBytes) {
      limits.exceeded.add(files >= limits.max.files ? 'files' : 'statBytes')
      return false
    }
    files++
    bytes += lineBytes + 1
    return true
  }
  const readFiles = new Map<string, string>()
  const unchanged = { files: 0, bytes: 0 }
  const added = { files: 0, bytes: 0 }
  let hasRecentFiles = false
  /** The offset of the last line that the walk has met. The lines are in the order of a walk. */
  let visitedUpTo = -1
  const lineOf = (parts: readonly string[]): Line | undefined => {
    const start = offsets.get(JSON.stringify(parts.join('/')))
    return start === undefined ? undefined : JSON.parse(body.toString('utf8', start, lineEnd(body, start)))
  }
  return {
    unchanged,
    settled: () =>
      hasRecentFiles
        ? undefined
        : { files: unchanged.files + added.files, bytes: unchanged.bytes + added.bytes },
    known(parts, stats) {
      const line = lineOf(parts)
      return line?.stats.startsWith(comparedStats(stats, ignoreInode)) ? fileOf(line) : undefined
    },
    inherited(parts, cid) {
      const line = lineOf(parts)
      if (line?.cid === textOfCid(cid.bytes)) return fileOf(line)
      readFiles.set(parts.join('/'), NO_STATS)
      return undefined
    },
    shouldFlush: settling.shouldFlush,
    onRead(parts, stats, openedMs, wasFlushed = false) {
      if (settling.hasSettled(stats, openedMs, wasFlushed)) readFiles.set(parts.join('/'), statsOf(stats))
      else hasRecentFiles = true
    },
    onFile(parts, { cid, size, dagSize }, digests) {
      const [key, text] = [parts.join('/'), textOfCid(cid.bytes)]
      const [stats, start] = [readFiles.get(key), offsets.get(JSON.stringify(key))]
      if (start !== undefined) visitedUpTo = Math.max(visitedUpTo, start)
      if (stats !== undefined) {
        readFiles.delete(key)
        added.files++
        added.bytes += size
        const line = JSON.stringify({ path: key, stats, cid: text, size, dagSize, digests } satisfies Line)
        if (reserve(Buffer.byteLength(line))) next.add(line)
        return
      }
      if (start === undefined) return
      const end = lineEnd(body, start)
      const isUnchanged = body.toString('latin1', start, end).includes(`"cid":"${text}"`)
      if (isUnchanged && reserve(end - start)) next.reuse(start, end)
    },
    async save({ retainsUnvisited } = { retainsUnvisited: false }) {
      const rest = visitedUpTo === -1 ? 0 : lineEnd(body, visitedUpTo) + 1
      for (let at = rest; retainsUnvisited && at < body.length; at = lineEnd(body, at) + 1)
        if (reserve(lineEnd(body, at) - at)) next.reuse(at, lineEnd(body, at))
      if (!isFile) await other.write([])
      await file.write(next.parts())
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

function fileOf({ cid, size, dagSize, digests }: Line): KnownFile {
  return { cid: parseCid(cid), size, dagSize, ...(digests === undefined ? {} : { digests }) }
}

function statsOf({ size, mtimeNs, ctimeNs, ino, dev }: BigIntStats): string {
  return `${size} ${mtimeNs} ${ctimeNs} ${ino} ${dev}`
}

/** The start of `statsOf` that must be equal. */
export function comparedStats({ size, mtimeNs, ctimeNs, ino }: BigIntStats, ignoreInode: boolean): string {
  return ignoreInode ? `${size} ${mtimeNs} ` : `${size} ${mtimeNs} ${ctimeNs} ${ino} `
}

function lineEnd(body: Buffer, start: number): number {
  const end = body.indexOf(NEWLINE, start)
  return end === -1 ? body.length : end
}

/** The offset of each line, by the JSON text of its path. */
function indexLines(body: Buffer): Map<string, number> {
  const offsets = new Map<string, number>()
  for (let at = 0; at < body.length; at = lineEnd(body, at) + 1)
    offsets.set(body.toString('utf8', at + BEFORE_PATH.length, body.indexOf(AFTER_PATH, at)), at)
  return offsets
}

/** Collects lines in order. Adjacent lines of the previous body become one view of it, without a copy. */
function createBodyWriter(previous: Buffer) {
  const parts: Uint8Array[] = []
  const separator = Uint8Array.of(NEWLINE)
  const lines: string[] = []
  let range: { start: number; end: number } | undefined
  const flush = (): void => {
    if (range !== undefined) parts.push(separator, previous.subarray(range.start, range.end))
    if (lines.length > 0) parts.push(separator, Buffer.from(lines.splice(0).join('\n')))
    range = undefined
  }
  return {
    add(line: string): void {
      if (lines.push(line) === BATCH_LINES) flush()
    },
    reuse(start: number, end: number): void {
      if (lines.length > 0 || range?.end !== start - 1) flush()
      range = { start: range?.start ?? start, end }
    },
    parts(): Uint8Array[] {
      flush()
      return parts.slice(1)
    }
  }
}
