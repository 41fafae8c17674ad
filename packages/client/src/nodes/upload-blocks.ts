/** Types of the block stream that importers yield to an upload. */
import type { Block, Root } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

/**
 * A block of an upload; `beside`: it is not of what was put, but goes with it. `fileBytes`: of its bytes
 * those of files, where that is not all of a leaf.
 */
export type UploadBlock = Block & { beside?: true; fileBytes?: number }

/** What an upload is made of; `digests` is the record's CID, `loose` says that neither holds some blocks. */
export type UploadRoot = Root & { digests?: CID; loose?: boolean; encrypted?: EncryptedFacts }

/** What nodes are not told of an encrypted tree. */
export interface EncryptedFacts {
  /** Bytes of its files. */
  size: number
  /** What nodes are given in the place of a label. */
  label(label: string): Promise<string>
}

export type UploadBlocks = AsyncGenerator<UploadBlock, UploadRoot>
