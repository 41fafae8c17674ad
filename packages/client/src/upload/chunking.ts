/** Content-defined chunking of an upload, with keyed boundaries, compression and pages if it is encrypted. */

import type { PackerOptions } from '@cairn/blocks'
import {
  CHUNK_BYTES,
  cidOf,
  createCdc,
  type HashName,
  keyFor,
  type SealerOptions,
  type TreeOptions
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { parentTree } from './parent-tree.ts'

export interface ChunkingRequest {
  reader: DecryptingReader
  signal: AbortSignal | undefined
  /** The root that the upload replaces, if any. */
  parentOf(): Promise<CID | undefined>
  onParentTooLarge: (() => void) | undefined
}

export function contentDefined(
  { reader, signal, parentOf, onParentTooLarge }: ChunkingRequest,
  { secret, hash = 'sha2-256' }: { secret: Uint8Array | undefined; hash: HashName | undefined }
): Pick<TreeOptions, 'chunkerFor'> & Pick<SealerOptions, 'compresses'> & Pick<PackerOptions, 'packs'> {
  const cdc = createCdc({ key: secret && keyFor(secret, 'chunks') })
  /** Plain and encrypted trees share no blocks. */
  const reusableRoot = async (): Promise<CID | undefined> => {
    const root = await parentOf()
    const head = root && (await reader.head(root, { signal }))
    if (secret === undefined) return head === undefined ? root : undefined
    return head?.hasVersion1Leaves || head?.hasUnpackedFiles ? root : undefined
  }
  const parent = parentTree(reusableRoot, (cid) => reader.fetchBlock(cid, { signal }), onParentTooLarge)
  return {
    async chunkerFor({ path, size }) {
      const isLarge = size === undefined || size > CHUNK_BYTES
      if (!isLarge || !(await parent.hasFixedFile(path, size))) return cdc.chunker()
      return cdc.chunker((chunk) => parent.hasFixedLeaf(cidOf(chunk, { hash })))
    },
    compresses: async (leaf) => !(await parent.hasVersion1Leaf(leaf)),
    packs: async (leaf) => !(await parent.hasUnpackedLeaf(leaf))
  }
}
