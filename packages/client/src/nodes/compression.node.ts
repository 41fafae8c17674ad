/**
 * Compression of the blocks between a client and a node, on Node. It costs one more decompression of each
 * block, so it is not used with a node on the same machine.
 */
import { networkInterfaces } from 'node:os'
import { zstd } from '@cairn/blocks/hashing'
import { createCompressor, unpooled } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { isLoopback } from './loopback.ts'
import type { Compression } from './nodes.ts'

const ZSTD: Compression = {
  createCompressor() {
    const compressor = createCompressor()
    return async (blocks) => {
      const frames = await compressor(blocks.map(({ bytes }) => bytes))
      return blocks.map((block, i) => (frames[i] ? { cid: block.cid, ...unpooled(frames[i]) } : block))
    }
  },
  decompress(cid, frame, size) {
    const bytes = new Uint8Array(size)
    if (zstd.decompress(frame, bytes)) return bytes
    throw new CairnError('BLOCK_CORRUPT', `the frame of ${cid} does not decompress to ${size} bytes`)
  }
}

/** Undefined if the blocks of the node at this URL travel uncompressed. */
export function compressionFor(url: string): Compression | undefined {
  return isOnThisMachine(new URL(url)) ? undefined : ZSTD
}

function isOnThisMachine(url: URL): boolean {
  if (isLoopback(url)) return true
  try {
    const addresses = Object.values(networkInterfaces()).flatMap((ofInterface = []) => ofInterface)
    return addresses.some(({ address }) => url.hostname === address || url.hostname === `[${address}]`)
  } catch {
    return false // a sandbox may hide the interfaces
  }
}
