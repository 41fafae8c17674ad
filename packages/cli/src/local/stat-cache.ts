/**
 * Stat cache for incremental puts, like git's index: a file is not read again while its size, times and inode
 * are unchanged. Files modified too recently for their timestamps to reveal another change are not cached
 * ("racy git"). An entry is used only if the name still retains that file's blocks.
 */
import { createHash } from 'node:crypto'
import type { BigIntStats } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseCid, type Root } from '@cairn/blocks'
import type { Kept, KnownFile } from '@cairn/client'

/** The most files cached per tree, at about 400 bytes each on disk and in memory. */
const FILES_MAX = 200_000
/** The most trees cached. The least recently put is evicted first. */
const TREES_MAX = 32
/**
 * Files modified within this time are not cached, ms. It exceeds the timestamp resolution of every common
 * file system: FAT has two seconds.
 */
const TIMES_GRANULARITY_MS = 2_500
const NS_PER_MS = 1_000_000n
const VERSION = 1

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
  onRead(path: readonly string[], stats: BigIntStats, openedMs: number): void
  onFile(path: readonly string[], file: Root, digests: KnownFile['digests']): void
  /** The files that were skipped as unchanged. */
  readonly unchanged: { files: number; bytes: number }
  save(): Promise<void>
}

/** @param how the options that affect a file's blocks and digests */
export async function openStatCache(home: string, path: string, how: readonly string[]): Promise<StatCache> {
  const cacheKey = JSON.stringify([VERSION, resolve(path), ...how])
  const directory = join(home, 'cache')
  const file = join(directory, `${sha256(cacheKey).slice(0, 32)}.stats`)
  const before = await read(file, cacheKey)
  const now = new Map<string, Line>()
  const readFiles = new Map<string, string>()
  const unchanged = { files: 0, bytes: 0 }
  return {
    unchanged,
    known(parts, stats) {
      const known = before.get(parts.join('/'))
      if (known === undefined || known.stats !== statsOf(stats)) return undefined
      const { cid, size, dagSize, digests } = known
      return { cid: parseCid(cid), size, dagSize, ...(digests === undefined ? {} : { digests }) }
    },
    onRead(parts, stats, openedMs) {
      const settled = BigInt(Math.floor(openedMs) - TIMES_GRANULARITY_MS) * NS_PER_MS
      if (stats.mtimeNs < settled && stats.ctimeNs < settled) readFiles.set(parts.join('/'), statsOf(stats))
    },
    onFile(parts, { cid, size, dagSize }, digests) {
      const key = parts.join('/')
      const stats =
        readFiles.get(key) ?? (before.get(key)?.cid === `${cid}` ? before.get(key)?.stats : undefined)
      readFiles.delete(key)
      if (stats === undefined || now.size >= FILES_MAX) return
      now.set(key, { path: key, stats, cid: `${cid}`, size, dagSize, digests })
    },
    async save() {
      const body = [cacheKey, ...[...now.values()].map((line) => JSON.stringify(line))].join('\n')
      await mkdir(directory, { recursive: true, mode: 0o700 })
      const beside = `${file}.${process.pid}`
      await writeFile(beside, `${sha256(body)}\n${body}`, { mode: 0o600 })
      await rename(beside, file)
      await forget(directory)
    }
  }
}

/** Returns a lookup of cached files whose blocks the name still retains. */
export function knownIn(cache: StatCache, kept: Pick<Kept, 'has'>) {
  return (path: readonly string[], stats: BigIntStats): KnownFile | undefined => {
    const known = cache.known(path, stats)
    if (known === undefined || !kept.has(known.cid)) return undefined
    cache.unchanged.files++
    cache.unchanged.bytes += known.size
    return known
  }
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

function statsOf({ size, mtimeNs, ctimeNs, ino, dev }: BigIntStats): string {
  return [size, mtimeNs, ctimeNs, ino, dev].join(' ')
}

/** Loads the cache. Empty if the file is unreadable or fails its checksum. */
async function read(file: string, cacheKey: string): Promise<Map<string, Line>> {
  const text = await readFile(file, 'utf8').catch(() => '')
  const cut = text.indexOf('\n')
  const body = text.slice(cut + 1)
  if (cut < 0 || sha256(body) !== text.slice(0, cut)) return new Map()
  const [head, ...lines] = body.split('\n')
  if (head !== cacheKey) return new Map()
  return new Map(
    lines.map((line) => {
      const known = JSON.parse(line) as Line
      return [known.path, known]
    })
  )
}

async function forget(directory: string): Promise<void> {
  const names = await readdir(directory)
  if (names.length <= TREES_MAX) return
  const aged = await Promise.all(
    names.map(async (name) => ({ name, ms: (await stat(join(directory, name))).mtimeMs }))
  )
  aged.sort((a, b) => b.ms - a.ms)
  for (const { name } of aged.slice(TREES_MAX)) await rm(join(directory, name), { force: true })
}
