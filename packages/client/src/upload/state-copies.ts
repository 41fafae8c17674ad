/**
 * The copies of the state that a put under a name commits. Receipts cover the blocks that the put has sent or
 * claimed. The blocks that it has skipped count with the copies that a node has found, and no others count.
 */
import { CairnError, facetsOf } from '@cairn/core'
import { checkTrees } from '../names/copy-count.ts'
import type { Ref } from '../names/ref-types.ts'
import type { UploadRoot } from '../nodes/upload-blocks.ts'
import { addShort, checkCopies } from './outcome.ts'
import type { RefToPoint, StateCheck } from './set-name.ts'
import type { Upload } from './state.ts'

const SKIPPED_REASON = 'unchanged data has too few confirmed copies'

/** Call once all blocks are sent. @throws CairnError TOO_FEW_REPLICAS for a strict put */
export async function checkState(upload: Upload, ref: RefToPoint, root: UploadRoot): Promise<StateCheck> {
  const { kept, tally, nodes, signal } = upload
  const copies = kept?.copies
  const skips = skipsBlocks(kept)
  const counted = skips ? copies : undefined
  if (counted !== undefined) {
    limitToFactor(upload, ref.replicas ?? counted.wanted)
    checkCopies(upload, { ...tally, replicas: counted.replicas, short: [shortOf(root, counted.replicas)] })
  }
  /** The copies that the skipped blocks are known to have. */
  const skipped = skips ? (counted?.replicas ?? 0) : tally.wanted
  const lossToken = await upload.lossToken()
  const base = counted?.wanted === tally.wanted ? counted.base : undefined
  // A direct upload has made the name's claims on all that it carried.
  const isClaimedByUpload = upload.isDirect && upload.failovers === 0
  const mayLackClaims = (before: Ref | undefined): boolean =>
    !skips && !isClaimedByUpload && (before?.root !== undefined || ref.backup === true)

  return {
    proof(before) {
      // A put without digests leaves the name an earlier record, which it has not counted.
      const hasOtherRecord =
        !skips && root.digests === undefined && facetsOf(before?.metadata).digests !== undefined
      const isComplete = Math.min(skipped, tally.replicas) >= tally.wanted && !hasOtherRecord
      const inheritsGaps = mayLackClaims(before) && before?.root !== undefined
      if (inheritsGaps || lossToken === undefined) return undefined
      const proof = { replicas: tally.wanted, lossToken }
      if (isComplete) return proof
      return base === undefined ? undefined : { ...proof, base }
    },
    async finish(before, after) {
      // Repair may have gone on, and the blocks that lacked copies may not be part of the new state.
      const isSameState = counted?.root.equals(root.cid) === true && counted.wanted >= tally.wanted
      const isRecounted = skipped < tally.replicas && !isSameState
      const isRestored = mayLackClaims(before) || copies?.isMissing === true
      const trees = root.digests === undefined ? [root.cid] : [root.cid, root.digests]
      const request = {
        roots: isRecounted || before?.root !== undefined ? trees : [],
        replicas: tally.wanted,
        backup: isRestored ? ref.backup : undefined,
        base,
        signal
      }
      try {
        const checked = isRecounted || isRestored ? await checkTrees(nodes, after, request) : undefined
        const recounted = isRecounted ? checked : undefined
        addSkipped(upload, root, recounted?.replicas ?? skipped)
      } catch (cause) {
        if (!CairnError.is(cause)) throw cause
        const message = `${ref.name} was updated, but its copies could not be checked: ${cause.message}`
        throw new CairnError(cause.code, message, { cause, hint: 'run the same put again' })
      }
      checkCopies(upload, tally)
    }
  }
}

/** Completes the tally of a put that has pinned its root, because its name had no quorum. */
export function countSkipped(upload: Upload, root: UploadRoot): void {
  const { kept } = upload
  if (skipsBlocks(kept)) addSkipped(upload, root, kept?.copies?.replicas ?? 0)
}

function skipsBlocks(kept: Upload['kept']): boolean {
  return kept !== undefined && (kept.copies?.isMissing !== true || kept.copies.isPartial === true)
}

/** The name retains no more copies than its replication factor, however many the put has made. */
function limitToFactor({ tally }: Upload, wanted: number): void {
  tally.wanted = Math.min(tally.wanted, wanted)
  tally.replicas = Math.min(tally.replicas, wanted)
  tally.short = tally.short.filter(({ replicas }) => replicas < wanted)
}

function addSkipped({ tally }: Upload, root: UploadRoot, replicas: number): void {
  if (replicas >= tally.replicas) return
  tally.replicas = replicas
  addShort(tally, [shortOf(root, replicas)])
}

/** The root stands for the skipped blocks. */
const shortOf = ({ cid }: UploadRoot, replicas: number) => ({ cid, replicas, reason: SKIPPED_REASON })
