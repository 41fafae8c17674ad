/**
 * Pooled buffers of one file read. A read that ends early returns its read-ahead to the pool, because V8 does
 * not count that memory and would leave it uncollected for a long time.
 */
import { blockBuffers } from '@cairn/store'
import type { CID } from 'multiformats/cid'

/** The codec of leaves. Other blocks stay in use, since the CIDs below them are views of their bytes. */
const RAW = 0x55

export function borrowLeaves(getBlock: (cid: CID) => Promise<Uint8Array>) {
  const borrowed: Uint8Array[] = []
  let isClosed = false
  return {
    async getBlock(cid: CID): Promise<Uint8Array> {
      const bytes = await getBlock(cid)
      if (cid.code !== RAW) return bytes
      if (isClosed) blockBuffers.give(bytes)
      else borrowed.push(bytes)
      return bytes
    },
    done(piece: Uint8Array): void {
      const at = borrowed.findIndex(({ buffer }) => buffer === piece.buffer)
      if (at >= 0) borrowed.splice(at, 1)
      blockBuffers.give(piece)
    },
    close(): void {
      isClosed = true
      for (const bytes of borrowed.splice(0)) blockBuffers.give(bytes)
    }
  }
}
