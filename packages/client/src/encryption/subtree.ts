/**
 * Reuse of an encrypted subtree in another tree, without reading or re-encrypting its leaves. A page is
 * reused only with its directory: a packed file by itself gets a new block, which reveals no neighbour.
 */
import { accessTo, CODECS, cidOfLink, isPacked, readNode, type Sealer, spanOf } from '@cairn/blocks'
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
    const access = accessTo(cid) as Uint8Array
    if (isPacked(access)) yield* sealer.seal({ cid, bytes: await reader.fetchBlock(cid, { signal }) })
    else yield* sealer.keep({ cid, access, start, bytes })
    return bytes
  }
  const block = await reader.fetchBlock(cid, { signal })
  const node = readNode(cid, block)
  const links = node.type === 'symlink' ? [] : node.links
  let size = 0
  const packed: { cid: Uint8Array; access: Uint8Array }[] = []
  for (const [i, link] of links.entries()) {
    const child = cidOfLink(link)
    const access = accessTo(child) as Uint8Array
    if (node.type !== 'file' && isPacked(access)) {
      packed.push({ cid: link.cid, access })
      size += spanOf(access).length
      continue
    }
    const part =
      node.type === 'file'
        ? { start: start + size, bytes: node.sizes[i] as number }
        : { start: 0, bytes: link.size }
    size += yield* reuseSubtree(context, { cid: child, ...part })
  }
  for (const file of packed) sealer.addPacked(file.cid, file.access)
  yield* sealer.seal({ cid, bytes: block })
  return size
}
