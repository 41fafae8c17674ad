/** Bit flips on a node's disk, to simulate corruption. */
import { hash } from 'node:crypto'
import { open, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import type { BlockKey, Random } from '@cairn/core'
import { pick } from '@cairn/core'

async function flipBit(path: string, at: number, bit: number): Promise<void> {
  const file = await open(path, 'r+')
  try {
    const { buffer } = await file.read(Buffer.alloc(1), 0, 1, at)
    await file.write(Uint8Array.of((buffer[0] as number) ^ (1 << bit)), 0, 1, at)
    await file.sync()
  } finally {
    await file.close()
  }
}

async function segmentsOf(home: string): Promise<string[]> {
  const directory = join(home, 'store')
  const names = await readdir(directory)
  return names.filter((name) => name.endsWith('.car')).map((name) => join(directory, name))
}

const ZSTD_MAGIC = Buffer.from('28b52ffd', 'hex')
const CID_BYTES = 36

/**
 * Where the block's stored bytes begin. A search for its CID would also find the link in its parent, and a
 * compressed block is not under its own CID.
 */
function offsetOf(segment: Buffer, key: BlockKey): number | undefined {
  const cid = Buffer.from(`0155${key}`, 'hex')
  for (let at = 0; at < segment.length;) {
    let length = 0
    for (let unit = 1, byte = 0x80; byte >= 0x80; unit *= 0x80) {
      byte = segment[at++] ?? 0
      length += (byte & 0x7f) * unit
    }
    if (cid.equals(segment.subarray(at, at + cid.length))) return at + cid.length
    const data = segment.subarray(at + CID_BYTES, at + length)
    const isFrame = data.subarray(0, ZSTD_MAGIC.length).equals(ZSTD_MAGIC)
    if (isFrame && `1220${hash('sha256', zstdDecompressSync(data))}` === key) return at + CID_BYTES
    at += length
  }
  return undefined
}

/** Flips one bit of a block, whether or not the node runs. Returns false if the block is not there. */
export async function flipBlock(home: string, key: BlockKey): Promise<boolean> {
  for (const path of await segmentsOf(home)) {
    const at = offsetOf(await readFile(path), key)
    if (at === undefined) continue
    await flipBit(path, at, 4)
    return true
  }
  return false
}

/** Flips random bits in the segments and the index of a stopped node. */
export async function flipAnywhere(home: string, flips: number, random: Random): Promise<void> {
  const index = join(home, 'store', 'index')
  const names = (await readdir(index)).filter((name) => /\.(ldb|log|sst)$/.test(name))
  const paths = [...(await segmentsOf(home)), ...names.map((name) => join(index, name))]
  const sizes = await Promise.all(paths.map(async (path) => (await stat(path)).size))
  const files = paths.filter((_, i) => (sizes[i] as number) > 0)
  for (let i = 0; i < flips; i++) {
    const path = files[pick(random, files.length)] as string
    await flipBit(path, pick(random, sizes[paths.indexOf(path)] as number), pick(random, 8))
  }
}
