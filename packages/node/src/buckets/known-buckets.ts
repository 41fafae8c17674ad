/**
 * Plain buckets as this node last knew them, so that a write needs no read before its commit. The commit
 * checks everything again, and claims the blocks again if the horizon has passed an outdated sequence.
 */
import { CairnError, createLru, facetsOf, toRefName } from '@cairn/core'
import type { KnownBucket } from '../api/buckets.ts'
import type { UploadTarget } from '../api/files.ts'
import { inlineLimit } from '../files/inline.ts'
import type { Shell } from '../shell/shell.ts'
import type { BucketRefs } from './bucket-refs.ts'
import { type FileClaimsDeps, uploadTargetOf } from './file-claims.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

/** Buckets whose last quorum read is remembered. */
const BUCKETS_MAX = 1_000
/** A node that is no learner of the ref is sent no updates, so it trusts a read only this long, ms. */
const TRUSTED_MS = 1_000

export interface KnownBuckets {
  find(typed: string): Promise<KnownBucket | undefined>
  /** The target of an upload that has made a quorum read. Later uploads may go without. */
  confirmedTarget(latest: BucketRef): UploadTarget | undefined
}

export function createKnownBuckets(
  shell: FileClaimsDeps & Pick<Shell, 'network'>,
  refs: Pick<BucketRefs, 'local'>,
  trees: Pick<BucketTrees, 'secretOf'>
): KnownBuckets {
  const readAtMs = createLru<string, number>({ max: BUCKETS_MAX })
  /** The first upload after a start reads, because the bucket may have been re-created as encrypted. */
  const trustedTarget = (ref: BucketRef): UploadTarget | undefined => {
    const [target, atMs] = [uploadTargetOf(shell, ref), readAtMs.get(ref.name)]
    if (target === undefined || atMs === undefined) return undefined
    const isLearner = shell.core.refs.table.stored.has(target.id)
    return isLearner || performance.now() - atMs < TRUSTED_MS ? target : undefined
  }
  return {
    async find(typed) {
      try {
        const ref = shell.claimer.shared ? refs.local(toRefName(typed)) : undefined
        const { bucket } = facetsOf(ref?.metadata)
        if (ref === undefined || bucket?.defaultEncryption !== undefined) return undefined
        // Only plain buckets have a log. Reading the root could cost a round trip after each checkpoint.
        if (!bucket?.log && (await trees.secretOf(ref)) !== undefined) return undefined
        return {
          replicas: ref.replicas,
          hasLifecycle: bucket?.hasLifecycle === true,
          hasLog: Boolean(bucket?.log),
          mayHaveQuota: bucket?.rules !== undefined,
          inlinedBytesMax: inlineLimit(shell),
          uploadTarget: () => trustedTarget(ref)
        }
      } catch (error) {
        if (CairnError.is(error)) return undefined // the quorum read that follows reports it
        throw error
      }
    },
    confirmedTarget(latest) {
      readAtMs.set(latest.name, performance.now())
      return uploadTargetOf(shell, latest)
    }
  }
}
