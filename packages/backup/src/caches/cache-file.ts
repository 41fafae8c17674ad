/** Files in HOME/cache. Each has a line with its SHA-256, a line with its key, and a body. */
import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rm, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, replaceFile } from '@cairn/blocks/internal/node'
import type { LimitTracker } from './incremental-limits.ts'

export interface CacheFile {
  /** Empty if the file is unreadable or fails its checksum. */
  read(): Promise<Buffer>
  write(body: readonly Uint8Array[]): Promise<void>
  /** Counts as a write for the eviction. */
  touch(): Promise<void>
}

interface CacheFileId {
  /** Selects the file. */
  key: string
  extension: string
  /** Follows the key in its line. A file that was written with other settings counts as empty. */
  settings?: string
}

/** The stat caches of releases up to 0.5.0, which may have missed writes through a memory mapping. */
const OBSOLETE_EXTENSION = '.stats'

export function openCacheFile(
  home: string,
  { key, extension, settings = '' }: CacheFileId,
  limits: LimitTracker
): CacheFile {
  const directory = join(home, 'cache')
  const path = join(directory, `${sha256(key).slice(0, 32)}.${extension}`)
  const keyLine = `${key}${settings}\n`
  const headerOf = (body: readonly Uint8Array[]) => Buffer.from(`${sha256(keyLine, body)}\n${keyLine}`)
  return {
    async read() {
      const bytes = await readFile(path).catch(() => Buffer.alloc(0))
      const start = bytes.indexOf('\n', bytes.indexOf('\n') + 1) + 1
      const body = bytes.subarray(start)
      return headerOf([body]).equals(bytes.subarray(0, start)) ? body : Buffer.alloc(0)
    },
    async write(body) {
      if (body.every((part) => part.length === 0)) return await rm(path, { force: true })
      await mkdir(directory, { recursive: true, mode: 0o700 })
      // Flushed, or a power cut after a backup would make the next one read every file.
      await replaceFile(path, [headerOf(body), ...body], { flush: true })
      await evict(directory, extension, limits)
    },
    touch: () => ifExists(utimes(path, new Date(), new Date()))
  }
}

function sha256(text: string, parts: readonly Uint8Array[] = []): string {
  return parts.reduce((hash, part) => hash.update(part), createHash('sha256').update(text)).digest('hex')
}

async function evict(directory: string, extension: string, { max, exceeded }: LimitTracker): Promise<void> {
  const names: string[] = []
  for (const name of await readdir(directory)) {
    if (name.endsWith(OBSOLETE_EXTENSION)) await rm(join(directory, name), { force: true })
    else if (name.includes(`.${extension}`)) names.push(name)
  }
  if (names.length <= max.folders) return
  exceeded.add('folders')
  const aged = await Promise.all(
    names.map(async (name) => ({ name, ms: (await stat(join(directory, name))).mtimeMs }))
  )
  aged.sort((a, b) => b.ms - a.ms)
  for (const { name } of aged.slice(max.folders)) await rm(join(directory, name), { force: true })
}
