/**
 * Local copy of the interior blocks of a folder's last put, like restic's cache of trees. The next put learns
 * from them what its name retains, without reading the whole tree from the nodes.
 */
import { resolve } from 'node:path'
import type { Block } from '@cairn/blocks'
import type { TreeCache } from '@cairn/client'
import { openCacheFile } from './cache-file.ts'

/** Further blocks are read from the nodes. A small file takes 100 bytes, or 500 if it is encrypted. */
const BYTES_MAX = 128 * 1024 * 1024
const VERSION = 1
/** A record has the lengths of the multihash (1 byte) and of the block (4), and then both. */
const HEADER_BYTES = 5

/** `save` stores the blocks that were read or added since the cache was opened. */
export async function openTreeCache(
  home: string,
  path: string,
  name: string
): Promise<TreeCache & { save(): Promise<void> }> {
  const file = openCacheFile(home, JSON.stringify([VERSION, resolve(path), name]), 'trees')
  const stored = decode(await file.read())
  const used = new Map<string, Uint8Array>()
  let usedBytes = 0
  const use = (key: string, bytes: Uint8Array): void => {
    if (used.has(key) || usedBytes + bytes.length > BYTES_MAX) return
    used.set(key, bytes)
    usedBytes += HEADER_BYTES + key.length + bytes.length
  }
  return {
    get(cid) {
      const key = keyOf(cid)
      const bytes = used.get(key) ?? stored.get(key)
      if (bytes !== undefined) use(key, bytes)
      return bytes
    },
    add: ({ cid, bytes }) => use(keyOf(cid), new Uint8Array(bytes)),
    save: () => file.write(encode(used, usedBytes))
  }
}

const keyOf = ({ multihash }: Block['cid']): string => Buffer.from(multihash.bytes).toString('latin1')

function encode(blocks: ReadonlyMap<string, Uint8Array>, length: number): Buffer {
  const body = Buffer.alloc(length)
  let at = 0
  for (const [key, bytes] of blocks) {
    at = body.writeUInt32BE(bytes.length, body.writeUInt8(key.length, at))
    at += body.write(key, at, 'latin1')
    body.set(bytes, at)
    at += bytes.length
  }
  return body
}

function decode(body: Buffer): Map<string, Uint8Array> {
  const blocks = new Map<string, Uint8Array>()
  for (let at = 0; at < body.length; ) {
    const start = at + HEADER_BYTES + body.readUInt8(at)
    const length = body.readUInt32BE(at + 1)
    const bytes = new Uint8Array(body.buffer, body.byteOffset + start, length)
    blocks.set(body.toString('latin1', at + HEADER_BYTES, start), bytes)
    at = start + length
  }
  return blocks
}
