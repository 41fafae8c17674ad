/** Types of the block stream that importers yield to an upload. */
import type { Block, Root } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

/**
 * A block of an upload. `beside`: auxiliary data, such as the digest record. `fileBytes`: its share of file
 * content, if not the whole leaf. `isInterior`: a raw block that is an encrypted interior node or head.
 */
export type UploadBlock = Block & { beside?: true; fileBytes?: number; isInterior?: boolean }

/** The root of an upload. `digests`: the digest record. `loose`: some blocks belong to neither. */
export type UploadRoot = Root & { digests?: CID; loose?: boolean; encrypted?: EncryptedTreeInfo }

/** Client-side data of an encrypted tree that nodes never see. */
export interface EncryptedTreeInfo {
  /** Bytes of its files. */
  size: number
  /** Encrypts a label before it is sent to nodes. */
  label(label: string): Promise<string>
}

export type UploadBlocks = AsyncGenerator<UploadBlock, UploadRoot>
