/**
 * The blocks that an upload has claimed, and the links between them. Links are read as the blocks arrive, so
 * a commit knows without a walk whether a tree is claimed in full, and whether any block is outside it.
 */
import { keyOf, linksOf } from '@cairn/blocks'
import { type BlockKey, CairnError, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Outcome } from '../api/node.ts'
import { cidSet } from '../base/cid-set.ts'
import { isLeaf } from '../blocks/dag.ts'
import type { ClaimedByUpload } from '../shell/direct-uploads.ts'
import type { Pending } from '../shell/uploads.ts'

/** Concurrent reads of the nodes that were claimed without their bytes. */
const READS_MAX = 64

export interface UploadedBlocks extends ClaimedByUpload {
  /** Runs `put`, which claims these blocks, and lists those that it confirms. */
  add(blocks: readonly Pending[], put: () => Promise<Outcome>): Promise<Outcome>
  /** Whether every block that may have been claimed is below one of these. */
  isBelow(roots: Iterable<CID>): boolean
  /** The nodes that have confirmed replicas. */
  readonly holders: ReadonlySet<PeerId>
  /** The number of entries in memory. */
  size(): number
}

export interface UploadedBlocksDeps {
  getBlock(cid: CID): Promise<Uint8Array>
  /** False once no more entries fit. The blocks that are not listed are then claimed again. */
  hasCapacity(): boolean
}

export function uploadedBlocks({ getBlock, hasCapacity }: UploadedBlocksDeps): UploadedBlocks {
  const claimed = cidSet({ byCodec: true })
  /** The targets of the links in the uploaded blocks. */
  const linked = cidSet({ byCodec: true })
  /** The number of blocks that are in both sets. */
  let claimedAndLinked = 0
  /** In flight, failed or absent. Some holders may have the claim. */
  const unconfirmed = new Set<BlockKey>()
  const holders = new Set<PeerId>()
  /** Some blocks or links are not listed. */
  let hasGaps = false

  const hasSpace = (): boolean => {
    const fits = hasCapacity()
    hasGaps ||= !fits
    return fits
  }
  /** The walk of the commit reports a node that is malformed or unreadable. */
  const recordGap = (error: unknown): void => {
    if (!CairnError.is(error)) throw error
    hasGaps = true
  }
  const addLinks = (cid: CID, bytes: Uint8Array): void => {
    try {
      if (isLeaf(cid) || hasGaps) return
      for (const link of linksOf(cid, bytes))
        if (linked.add(link.cid) && claimed.has(link.cid)) claimedAndLinked++
    } catch (error) {
      recordGap(error)
    }
  }
  const readLinks = async (nodes: readonly CID[]): Promise<void> => {
    for (let at = 0; at < nodes.length && hasSpace() && !hasGaps; at += READS_MAX) {
      const read = (cid: CID) => getBlock(cid).then((bytes) => addLinks(cid, bytes), recordGap)
      await Promise.all(nodes.slice(at, at + READS_MAX).map(read))
    }
  }

  return {
    async add(blocks, put) {
      if (!hasSpace()) return await put()
      // Before the put, which releases the bytes.
      for (const { cid, bytes } of blocks) {
        unconfirmed.add(keyOf(cid))
        if (bytes !== undefined) addLinks(cid, bytes)
      }
      const outcome = await put()
      const absent = new Set(outcome.absent.map(keyOf))
      const confirmed = blocks.filter(({ cid }) => absent.size === 0 || !absent.has(keyOf(cid)))
      await readLinks(confirmed.flatMap(({ cid, bytes }) => (bytes || isLeaf(cid) ? [] : cid)))
      for (const { peer } of outcome.holders) holders.add(peer)
      for (const { cid } of confirmed) {
        unconfirmed.delete(keyOf(cid))
        if (claimed.add(cid) && linked.has(cid)) claimedAndLinked++
      }
      return outcome
    },
    has: claimed.has,
    hasTree(cid) {
      const areAllLinksClaimed = !hasGaps && claimedAndLinked === linked.size
      return areAllLinksClaimed && claimed.has(cid)
    },
    isBelow(roots) {
      if (hasGaps || unconfirmed.size > 0) return false
      // Each claimed block is below one that nothing links to. So all of those must be among the roots.
      const unlinkedRoots = cidSet({ byCodec: true })
      for (const cid of roots) if (claimed.has(cid) && !linked.has(cid)) unlinkedRoots.add(cid)
      return unlinkedRoots.size === claimed.size - claimedAndLinked
    },
    holders,
    size: () => claimed.size + linked.size + unconfirmed.size
  }
}
