/**
 * Paged folder listings. A bucket is read by key range. A directory has no order, so its names are read once
 * and searched in memory. Types and sizes are loaded only for the entries that are shown.
 */
import { type Entry as DirectoryEntry, folderOf, pageOf, readNode, stat } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import type { NameEntry } from './names.ts'

type Cid = NameEntry['root']

export interface Entry {
  name: string
  type: 'file' | 'directory' | 'symlink'
  /** Bytes of a file. Undefined for anything else. */
  size: number | undefined
  /** Known for the objects of a bucket. */
  modifiedMs?: number
}

export interface Listing {
  entries: readonly Entry[]
  /** Whether more entries match than were returned. */
  more: boolean
}

export interface ListOptions {
  prefix: string
  limit: number
  signal: AbortSignal
}

export const PAGE_ENTRIES = 500
/** Limit on the names read from one directory, at about 500 bytes each in memory. */
const NAMES_MAX = 250_000
/** Blocks per request when the types of entries are loaded. */
const STATS_AT_ONCE = 32

export const naturalOrder = new Intl.Collator(undefined, { numeric: true }).compare

let lastDirectory: { cid: string; entries: DirectoryEntry[] } | undefined

export async function listFolder(client: Client, cid: Cid, options: ListOptions): Promise<Listing> {
  const { prefix, limit, signal } = options
  const getBlock = (block: Cid): Promise<Uint8Array> => client.getBlock(block, { signal })
  const isRoot = folderOf(cid) === undefined && readNode(cid, await getBlock(cid)).type === 'bucket'
  const folder = isRoot ? { bucket: cid, prefix: '' } : folderOf(cid)
  if (folder !== undefined) {
    const page = await pageOf(folder.bucket, getBlock, {
      prefix: folder.prefix + prefix,
      delimiter: '/',
      limit
    })
    const entries = page.entries.flatMap((one): Entry[] => {
      const name = ('prefix' in one ? one.prefix.slice(0, -1) : one.key).slice(folder.prefix.length)
      if ('prefix' in one) return [{ name, type: 'directory', size: undefined }]
      return name === '' ? [] : [{ name, type: 'file', size: one.size, modifiedMs: one.modifiedMs }]
    })
    return { entries, more: page.more }
  }
  const matches = (await directoryEntries(client, cid, signal)).filter(({ name }) => name.startsWith(prefix))
  const entries: Entry[] = []
  for (let at = 0; at < Math.min(limit, matches.length); at += STATS_AT_ONCE) {
    const group = matches.slice(at, Math.min(limit, at + STATS_AT_ONCE)).map(async (one): Promise<Entry> => {
      const { type, size } = one.type ? { type: one.type, size: one.dagSize } : await stat(one.cid, getBlock)
      return { name: one.name, type, size }
    })
    entries.push(...(await Promise.all(group)))
  }
  return { entries, more: matches.length > limit }
}

async function directoryEntries(client: Client, cid: Cid, signal: AbortSignal): Promise<DirectoryEntry[]> {
  if (lastDirectory?.cid === `${cid}`) return lastDirectory.entries
  const entries: DirectoryEntry[] = []
  for await (const entry of client.ls(cid, { signal })) {
    if (entries.push(entry) > NAMES_MAX) {
      throw new Error(`This folder has over ${NAMES_MAX} entries. List it with cairn ls.`)
    }
  }
  lastDirectory = { cid: `${cid}`, entries: entries.sort((a, b) => naturalOrder(a.name, b.name)) }
  return entries
}
