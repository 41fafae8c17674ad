/** Files with random content, as blocks. */
import { randomBytes } from 'node:crypto'
import { type Block, CHUNK_BYTES, fileBlocks } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

export interface File {
  root: CID
  blocks: Block[]
}

/** A file of the given shared chunks, followed by `fresh` random ones. */
export async function fileOf(same: readonly Uint8Array[], fresh: number): Promise<File> {
  const chunks = [...same, ...Array.from({ length: fresh }, () => new Uint8Array(randomBytes(CHUNK_BYTES)))]
  const writing = fileBlocks(
    (async function* () {
      yield* chunks
    })()
  )
  const blocks: Block[] = []
  let next = await writing.next()
  for (; next.done !== true; next = await writing.next()) blocks.push(next.value)
  return { root: next.value.cid, blocks }
}
