/**
 * Local copy of the interior blocks of a name's last put, like restic's cache of trees. The next put learns
 * from them what its name retains, without reading the whole tree from the nodes.
 */
import type { Block } from '@cairn/blocks'
import type { TreeCache } from '@cairn/client'
import { openCacheFile } from './cache-file.ts'
import { type LimitTracker, trackLimits } from './incremental-limits.ts'

const VERSION = 1
/** A record has the lengths of the multihash (1 byte) and of the block (4), and then both. */
const HEADER_BYTES = 5

const fileOf = (home: string, name: string, limits: LimitTracker) =>
  openCacheFile(home, { key: JSON.stringify([VERSION, name]), extension: 'trees' }, limits)

export const touchTreeCache = (home: string, name: string, limits: LimitTracker): Promise<void> =>
  fileOf(home, name, limits).touch()

/** `save` stores the blocks that were read or added since the cache was opened. */
export async function openTreeCache(
  home: string,
  name: string,
  limits = trackLimits()
): Promise<TreeCache & { save(): Promise<void> }> {
  const file = fileOf(home, name, limits)
  const { max, exceeded } = limits
  const body = await file.read()
  // Offsets of records in `body` and in `next`. A view for each block would double the use of the heap.
  const stored = indexRecords(body)
  const used = new Map<string, number>()
  let next = Buffer.alloc(0)
  let usedBytes = 0
  const use = (key: string, bytes: Uint8Array): void => {
    if (used.has(key)) return
    const end = usedBytes + HEADER_BYTES + key.length + bytes.length
    if (used.size >= max.treeBlocks) return void exceeded.add('treeBlocks')
    if (end > max.treeBytes) return void exceeded.add('treeBytes')
    if (end > next.length) {
      const grown = Buffer.alloc(Math.min(2 * Math.max(end, body.length), max.treeBytes))
      next.copy(grown)
      next = grown
    }
    next.write(key, next.writeUInt32BE(bytes.length, next.writeUInt8(key.length, usedBytes)), 'latin1')
    next.set(bytes, end - bytes.length)
    stored.delete(key)
    used.set(key, usedBytes)
    usedBytes = end
  }
  return {
    get(cid) {
      const key = keyOf(cid)
      const bytes = blockAt(next, used.get(key)) ?? blockAt(body, stored.get(key))
      if (bytes !== undefined) use(key, bytes)
      return bytes
    },
    add: ({ cid, bytes }) => use(keyOf(cid), bytes),
    save: () => file.write([next.subarray(0, usedBytes)])
  }
}

const keyOf = ({ multihash }: Block['cid']): string => Buffer.from(multihash.bytes).toString('latin1')

function blockAt(body: Buffer, at: number | undefined): Uint8Array | undefined {
  if (at === undefined) return undefined
  const start = at + HEADER_BYTES + body.readUInt8(at)
  return new Uint8Array(body.buffer, body.byteOffset + start, body.readUInt32BE(at + 1))
}

function indexRecords(body: Buffer): Map<string, number> {
  const offsets = new Map<string, number>()
  for (let at = 0; at < body.length; ) {
    const start = at + HEADER_BYTES + body.readUInt8(at)
    offsets.set(body.toString('latin1', at + HEADER_BYTES, start), at)
    at = start + body.readUInt32BE(at + 1)
  }
  return offsets
}
