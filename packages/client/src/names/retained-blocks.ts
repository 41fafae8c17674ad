/** Blocks that a ref already retains. An update skips them if their copies are known. */
import { type GetBlock, recordCids } from '@cairn/blocks'
import { metadataEntries, treesOfRecord } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { UploadBlock, UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import type { Ref } from './ref-types.ts'

export interface Kept {
  /** The ref's sequence when it was read, or 0 for the content of a pin. */
  readonly sequence: number
  has(cid: CID): boolean
  /** For an encrypted root: its files, keyed by their unencrypted CIDs. */
  readonly encrypted?: ReadonlyMap<string, CID> | undefined
  /** The copies of the ref's current state. Without them, a put has its whole new state counted. */
  readonly copies?: KeptCopies | undefined
  /** Set if the tree was declared `unchanged`. A put then ignores its entries, and commits this root. */
  readonly unchangedRoot?: UploadRoot | undefined
}

export interface KeptCopies {
  readonly root: CID
  /** The fewest copies that any of its blocks has on online and sleeping nodes, up to `wanted`. */
  readonly replicas: number
  /** The ref's replication factor. */
  readonly wanted: number
  /** Whether a block is on none of them. Then `has` is always false, unless `isPartial` is set. */
  readonly isMissing: boolean
  /** With `isMissing`: `has` and `replicas` cover only the content that has all its copies. */
  readonly isPartial?: boolean
  /** The network's loss token from before the count. Undefined if the count proves nothing to a later put. */
  readonly lossToken: string | undefined
  /** The latest root that had all its copies at that token: this one, or an earlier one. */
  readonly base?: string | undefined
}

export interface KeptLimit {
  /** The most files and directories to track, or blocks of an encrypted tree. Default: 2,500,000. */
  entriesMax?: number | undefined
  /** Called if the tree has more. An update then reuses nothing, and claims every block again. */
  onTooLarge?: (() => void) | undefined
}

type RetentionFields = Pick<Ref, 'root' | 'history' | 'keep' | 'metadata'>

/** The trees that a ref retains, by the description that the nodes use too. */
export function treesOfRef({ root, history, keep, metadata }: RetentionFields) {
  const record = {
    root: root?.bytes,
    history: history.map((one) => ({ sequence: one.sequence, root: one.root?.bytes })),
    keep,
    metadata: metadataEntries(metadata)
  }
  const trees = treesOfRecord(record, { parseCid: (text) => recordCids([text])[0]?.bytes })
  return trees.map((tree) => ({ ...tree, root: CID.decode(tree.root) }))
}

/** A ref's current root and its retained earlier roots, newest first. */
export function rootsKept({ root, history, keep }: Omit<RetentionFields, 'metadata'>): CID[] {
  return treesOfRef({ root, history, keep, metadata: {} }).map((tree) => tree.root)
}

/** The digest records of a ref's retained roots, newest first. */
export function retainedRecords({ root, keep, metadata }: Omit<RetentionFields, 'history'>): CID[] {
  const trees = treesOfRef({ root, history: [], keep, metadata })
  return trees.filter(({ content }) => content === 'digests').map((tree) => tree.root)
}

/** The only block of a put whose tree is retained as a whole. It gives the put its receipts. */
export async function* rootAlone(root: UploadRoot, getBlock: GetBlock): UploadBlocks {
  yield { cid: root.cid, bytes: await getBlock(root.cid), beside: true }
  return root
}

/**
 * Filters out the blocks that the ref already retains. If none is left, yields the last one, so that the
 * put has receipts. A single known file comes without any block, so its root is fetched for that.
 */
export async function* withoutRetained(blocks: UploadBlocks, kept: Kept, getBlock: GetBlock): UploadBlocks {
  try {
    let isNew = false
    let last: UploadBlock | undefined
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      last = next.value
      if (kept.has(last.cid)) continue
      isNew = true
      yield last
    }
    const { cid } = next.value
    if (!isNew) yield { ...(last ?? { cid, bytes: await getBlock(cid) }), beside: true }
    return next.value
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}
