/** A cache in front of a source of blocks, for the nodes of a tree that each lookup reads again. */
import { createLru } from '@cairn/core'
import type { FetchBlock } from './fetch-blocks.ts'

export function withBlockCache(fetchBlock: FetchBlock, bytesMax: number): FetchBlock {
  const blocks = createLru<string, Uint8Array>({ max: bytesMax, weigh: ({ length }) => length })
  return async (cid, options) => {
    const bytes = blocks.get(`${cid}`) ?? (await fetchBlock(cid, options))
    blocks.set(`${cid}`, bytes)
    return bytes
  }
}
