/** Reuse of an encrypted subtree in another tree, without reading or re-encrypting its leaves. */
import { accessTo, CODECS, cidOfLink, readNode, type Sealer } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { UploadBlock } from '../nodes/upload-blocks.ts'
import type { DecryptingReader } from './decrypting-reader.ts'

export interface EncryptContext {
  reader: DecryptingReader
  sealer: Sealer
  signal: AbortSignal | undefined
}

export interface Part {
  cid: CID
  start: number
  bytes: number
}

/**
 * Yields the new blocks for a subtree, and returns the size of its files. Interior nodes are encrypted again,
 * which yields the same blocks.
 */
export async function* reuseSubtree(
  context: EncryptContext,
  { cid, start, bytes }: Part
): AsyncGenerator<UploadBlock, number> {
  const { reader, sealer, signal } = context
  if (cid.code === CODECS.raw) {
    yield* sealer.keep({ cid, access: accessTo(cid) as Uint8Array, start, bytes })
    return bytes
  }
  const block = await reader.fetchBlock(cid, { signal })
  const node = readNode(cid, block)
  const links = node.type === 'symlink' ? [] : node.links
  let size = 0
  for (const [i, link] of links.entries()) {
    const part =
      node.type === 'file'
        ? { start: start + size, bytes: node.sizes[i] as number }
        : { start: 0, bytes: link.size }
    size += yield* reuseSubtree(context, { cid: cidOfLink(link), ...part })
  }
  yield* sealer.seal({ cid, bytes: block })
  return size
}
