/** Reading of the encrypted block behind an access, in any form. */
import type { CID } from 'multiformats/cid'
import { CODECS, cidOfDigest } from '../dag/cid.ts'
import { HASH_BYTES, isPacked } from './access.ts'
import { accessesIn, decryptBlock, FORMS } from './block.ts'
import { decompressLeaf } from './compressed-leaf.ts'
import { decompressNode } from './compressed-node.ts'
import { createPageReader } from './page.ts'

export interface Memory {
  take(length: number): Uint8Array
  /** Returns a buffer that is no longer used. */
  give(bytes: Uint8Array): void
  /** Whether the caller owns this pooled buffer, so that it can be decrypted in place. */
  has(bytes: Uint8Array): boolean
}

/** Returns the plain block, and for a node the accesses of its links. @throws CairnError BAD_DAG */
export type BlockReader<Options> = (
  cid: CID,
  access: Uint8Array,
  options?: Options
) => Promise<{ bytes: Uint8Array; children?: Uint8Array[] }>

/** @param fetch must return verified blocks */
export function createBlockReader<Options>(
  fetch: (cid: CID, options?: Options) => Promise<Uint8Array>,
  memory: Memory
): BlockReader<Options> {
  const readPacked = createPageReader(fetch, memory.give)
  return async (cid, access, options) => {
    const isLeaf = cid.code === CODECS.raw
    if (isLeaf && isPacked(access)) return { bytes: await readPacked(cid, access, options) }
    const ciphertext = await fetch(cidOfDigest(access.slice(0, HASH_BYTES), CODECS.raw), options)
    const isInBuffer = isLeaf && memory.has(ciphertext)
    const { length } = ciphertext
    // A node needs an unpooled buffer, because its accesses are looked up by buffer identity.
    const into = isInBuffer ? ciphertext : isLeaf ? memory.take(length) : new Uint8Array(length)
    const text = await decryptBlock(access, ciphertext, into)
    if (!isInBuffer) memory.give(ciphertext)
    if (!isLeaf && text.form === FORMS.compressedNode) return await decompressNode(cid, text)
    if (!isLeaf) return { bytes: text.bytes, children: accessesIn(text) }
    if (text.form !== FORMS.compressed) return { bytes: text.bytes }
    return { bytes: await decompressLeaf(cid, text.bytes, text.count).finally(() => memory.give(into)) }
  }
}
