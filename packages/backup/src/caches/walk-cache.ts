/**
 * The fingerprint of a backup's last walk, and the tree that resulted from it. A walk with the same
 * fingerprint gives the same tree, which therefore need not be built again. The fingerprint covers the path,
 * type and attributes of each entry, the targets of symlinks, and the stats that the stat cache compares.
 * It is a list of hashes, each of a fixed number of entries, so a comparison ends soon after a difference.
 */
import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { parseCid, type TreeEntry } from '@cairn/blocks'
import type { WalkedEntry } from '@cairn/blocks/fs'
import type { PutResult } from '@cairn/client'
import { openCacheFile } from './cache-file.ts'
import type { LimitTracker } from './incremental-limits.ts'
import { comparedStats, type StatCacheId } from './stat-cache.ts'

const VERSION = 1
/** A comparison examines at most this many entries after the first difference: a few milliseconds. */
const ENTRIES_PER_HASH = 256

export interface Fingerprint {
  /** Returns the hash that this entry completes, if any. A file on disk must have its stats. */
  add(entry: WalkedEntry): string | undefined
  /** Returns all hashes. */
  end(): string[]
}

export function createFingerprint({ ignoreInode = false }: Pick<StatCacheId, 'ignoreInode'>): Fingerprint {
  const hashes: string[] = []
  let [text, entries] = ['', 0]
  const flush = (): string => {
    const hash = createHash('sha256').update(text).digest('base64')
    hashes.push(hash)
    text = ''
    return hash
  }
  return {
    add(entry) {
      if (entry.stats !== undefined) text += comparedStats(entry.stats, ignoreInode)
      const { mode, mtime } = entry.attributes ?? {}
      const attributes = `${mode} ${mtime?.seconds} ${mtime?.nanoseconds}`
      // No path contains a NUL.
      text += `${entry.type} ${attributes} ${contentText(entry)} ${entry.path.join('/')}\0`
      return ++entries % ENTRIES_PER_HASH === 0 ? flush() : undefined
    },
    end() {
      flush()
      return hashes
    }
  }
}

/** The content that no stats stand for: a symlink's target, or what the backup itself has added. */
function contentText(entry: TreeEntry): string {
  if (entry.type === 'symlink') return Buffer.from(entry.target).toString('hex')
  const pieces = entry.type === 'file' ? entry.content : entry.description && [entry.description]
  if (!Array.isArray(pieces)) return ''
  const hash = createHash('sha256')
  for (const piece of pieces) hash.update(piece)
  return hash.digest('hex')
}

export interface LastWalk {
  hashes: readonly string[]
  tree: Pick<PutResult, 'cid' | 'digests'>
  /** Its regular files. */
  files: number
  bytes: number
}

export interface WalkCache {
  read(): Promise<LastWalk | undefined>
  /** Undefined forgets the last walk. */
  write(walk: LastWalk | undefined): Promise<void>
}

export function openWalkCache(home: string, id: StatCacheId, limits: LimitTracker): WalkCache {
  // Without inodes, the files of another folder could pass for the same.
  const settings = JSON.stringify([id.settings, id.ignoreInode === true && resolve(id.path)])
  const key = JSON.stringify([VERSION, 'walk', id.name])
  const file = openCacheFile(home, { key, extension: 'walk', settings }, limits)
  return {
    async read() {
      const body = await file.read()
      if (body.length === 0) return undefined
      const { hashes, root, digests, files, bytes } = JSON.parse(body.toString())
      return { hashes, tree: { cid: parseCid(root), digests: digests && parseCid(digests) }, files, bytes }
    },
    async write(walk) {
      if (walk === undefined) return await file.write([])
      const { hashes, tree, files, bytes } = walk
      const fields = { root: `${tree.cid}`, digests: tree.digests?.toString(), files, bytes, hashes }
      await file.write([Buffer.from(JSON.stringify(fields))])
    }
  }
}
