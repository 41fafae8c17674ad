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
  // Offsets of records. A view for each block would double the use of the heap.
  const stored = indexRecords(body)
  /** An offset after the end of `body` is one in `added`. */
  const used = new Map<string, number>()
  let added = Buffer.alloc(0)
  let [usedBytes, addedBytes] = [0, 0]
  const recordAt = (offset: number): Buffer => {
    const [buffer, at] = offset < body.length ? [body, offset] : [added, offset - body.length]
    return buffer.subarray(at, at + HEADER_BYTES + buffer.readUInt8(at) + buffer.readUInt32BE(at + 1))
  }
  const append = (key: string, bytes: Uint8Array): number => {
    const start = addedBytes
    addedBytes += HEADER_BYTES + key.length + bytes.length
    if (addedBytes > added.length) {
      const grown = Buffer.alloc(Math.min(2 * addedBytes, max.treeBytes))
      added.copy(grown)
      added = grown
    }
    added.write(key, added.writeUInt32BE(bytes.length, added.writeUInt8(key.length, start)), 'latin1')
    added.set(bytes, addedBytes - bytes.length)
    return body.length + start
  }
  const use = (key: string, bytes: Uint8Array): void => {
    if (used.has(key)) return
    const end = usedBytes + HEADER_BYTES + key.length + bytes.length
    if (used.size >= max.treeBlocks) return void exceeded.add('treeBlocks')
    if (end > max.treeBytes) return void exceeded.add('treeBytes')
    used.set(key, stored.get(key) ?? append(key, bytes))
    stored.delete(key)
    usedBytes = end
  }
  function* usedRecords(): Generator<Uint8Array, void> {
    for (const offset of used.values()) yield recordAt(offset)
  }
  return {
    get(cid) {
      const key = keyOf(cid)
      const offset = used.get(key) ?? stored.get(key)
      if (offset === undefined) return undefined
      const { buffer, byteOffset, length } = recordAt(offset).subarray(HEADER_BYTES + key.length)
      const bytes = new Uint8Array(buffer, byteOffset, length)
      use(key, bytes)
      return bytes
    },
    add: ({ cid, bytes }) => use(keyOf(cid), bytes),
    save: () => file.write(usedRecords())
  }
}

const keyOf = ({ multihash }: Block['cid']): string => Buffer.from(multihash.bytes).toString('latin1')

function indexRecords(body: Buffer): Map<string, number> {
  const offsets = new Map<string, number>()
  for (let at = 0; at < body.length; ) {
    const start = at + HEADER_BYTES + body.readUInt8(at)
    offsets.set(body.toString('latin1', at + HEADER_BYTES, start), at)
    at = start + body.readUInt32BE(at + 1)
  }
  return offsets
}
