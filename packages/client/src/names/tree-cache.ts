/** Use of a caller's cache of interior blocks, so that an update of a name does not read its whole tree. */
import { type Block, CODECS } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'

/** Holds blocks as the nodes store them, so those of an encrypted tree are encrypted. */
export interface TreeCache {
  /** The bytes are trusted, and are not modified. */
  get(cid: CID): Uint8Array | undefined
  /** The bytes are valid only during the call. */
  add(block: Block): void
}

export function withCache(fetchBlock: FetchBlock, cache: TreeCache | undefined): FetchBlock {
  if (cache === undefined) return fetchBlock
  return async (cid, options) => {
    const cached = cache.get(cid)
    if (cached !== undefined) return cached
    const bytes = await fetchBlock(cid, options)
    cache.add({ cid, bytes })
    return bytes
  }
}

/** Passes the blocks through, and adds the interior ones to the cache. */
export async function* fillingCache(blocks: UploadBlocks, cache: TreeCache): UploadBlocks {
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      if (next.value.cid.code !== CODECS.raw || next.value.isInterior === true) cache.add(next.value)
      yield next.value
    }
    return next.value
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}
