/**
 * Commits outside a batch: creating a bucket, deleting it, and installing a tree that a client built. Each is
 * a session of its own in the deduplication table, which outlives the bucket. So a commit that another node
 * completed is recognized, and a delayed copy is not applied again.
 */
import { CairnError } from '../base/errors.ts'
import type { Runtime, Task } from '../base/task.ts'
import { isGuardedBucket, writtenByNodesOnly } from '../refs/rules/bucket-guard.ts'
import { facetsOf } from '../refs/rules/meaning.ts'
import { encodeField, withFields } from '../refs/rules/metadata.ts'
import { fromRefName } from '../refs/rules/name.ts'
import { METADATA_VALUE_BYTES_MAX } from '../refs/rules/record.ts'
import { noSuchBucket, outcomeUnknown } from './batch.ts'
import { compareAndSwap } from './compare-and-swap.ts'
import { batchStatus, type RefVersion, readDedup, recordBatch, writeDedup } from './dedup.ts'
import type { BucketMetadata, BucketProposal, BucketRecord, BucketRegister, LiveBucket } from './ports.ts'

/** The version of a name that has never existed. */
export const NO_VERSION: RefVersion = { epoch: 0, sequence: 0 }

export interface SingleCommitPorts<Ref, Update> {
  readonly runtime: Runtime
  readonly register: BucketRegister<Ref, Update>
}

/** A proposal, or a final answer that needs none. */
type Plan<Update> = Pick<BucketProposal<unknown, Update>, 'to' | 'metadata'> | 'done' | CairnError

interface SingleCommit<Ref, Update> {
  readonly name: string
  readonly id: string
  /** The version on which another node may have proposed this commit. */
  readonly inFlight?: RefVersion | undefined
  readonly freesSpace: boolean
  plan(ref: Ref | undefined): Task<Plan<Update>>
}

/** Returns the plan's refusal only if the commit was not applied and never will be. */
function* commitOnce<Ref extends BucketRecord, Update>(
  { runtime, register }: SingleCommitPorts<Ref, Update>,
  { name, id, inFlight, freesSpace, plan }: SingleCommit<Ref, Update>
): Task<'done' | CairnError> {
  /** The base of the latest proposal. Earlier ones are proven to have lost. */
  let base = inFlight
  try {
    return yield* compareAndSwap<Ref | undefined, 'done' | CairnError>(runtime, {
      read: () => register.read(name),
      isIdempotent: true,
      freesSpace: () => freesSpace,
      *attempt({ ref, full }) {
        const table = readDedup(facetsOf(ref?.metadata).bucket?.dedup, ref ?? NO_VERSION)
        const stamp = { session: id, serial: 0, base: base ?? table.version }
        const { type } = batchStatus(table, stamp)
        if (type === 'committed' || facetsOf(ref?.metadata).bucket?.commitIds?.includes(id)) return 'done'
        if (type === 'expired' && base !== undefined) return outcomeUnknown(name)
        const planned = yield* plan(ref)
        if (planned === 'done' || CairnError.is(planned)) return planned
        const dedup = writeDedup(recordBatch(table, stamp, 0n))
        const metadata = withFields(planned.metadata, { dedup })
        try {
          yield* register.swap(name, { from: ref, to: planned.to, metadata, reserve: full !== undefined })
          return 'done'
        } catch (error) {
          if (!CairnError.is(error, 'FULL')) base = table.version
          throw error
        }
      }
    })
  } catch (error) {
    throw base !== undefined && CairnError.is(error) ? outcomeUnknown(name, error) : error
  }
}

/** Returns false if the bucket exists. @param empty builds its first tree, after the name's last record */
export function* commitCreation<Ref extends BucketRecord, Update>(
  ports: SingleCommitPorts<Ref, Update>,
  name: string,
  { empty, metadata }: { empty(former: Ref | undefined): Task<Update>; metadata: BucketMetadata }
): Task<boolean> {
  let exists = false
  const result = yield* commitOnce(ports, {
    name,
    id: ports.runtime.newId(),
    freesSpace: false,
    *plan(ref) {
      exists = ref?.root !== undefined
      return exists ? 'done' : { to: yield* empty(ref), metadata }
    }
  })
  if (result !== 'done') throw result
  return !exists
}

/** @param refusal why this version may not be deleted, if so @throws NOT_FOUND, or that refusal */
export function* commitRemoval<Ref extends BucketRecord, Update>(
  ports: SingleCommitPorts<Ref, Update>,
  name: string,
  refusal: (ref: LiveBucket<Ref>) => Task<CairnError | undefined>
): Task<void> {
  const result = yield* commitOnce(ports, {
    name,
    id: ports.runtime.newId(),
    freesSpace: true,
    *plan(ref) {
      if (ref?.root === undefined) return noSuchBucket(name, ref)
      return (yield* refusal(ref as LiveBucket<Ref>)) ?? { to: 'removed', metadata: ref.metadata }
    }
  })
  if (result !== 'done') throw result
}

export interface ClientTree<Ref, Update> {
  readonly id: string
  /** The only version to which it applies. Without it, the root decides. */
  readonly base: RefVersion | undefined
  /** An earlier attempt to send it failed, and may have been applied. */
  readonly resent: boolean
  readonly freesSpace: boolean
  /** Used if the commit creates the bucket. */
  readonly metadata: BucketMetadata
  /** True if the version has the root from which the client built the tree. */
  isBuiltOn(ref: Ref | undefined): boolean
  update(): Task<Update>
}

/** @throws REF_STALE only if the tree was not installed and never will be: the client may rebuild it */
export function* commitClientTree<Ref extends BucketRecord, Update>(
  ports: SingleCommitPorts<Ref, Update>,
  name: string,
  tree: ClientTree<Ref, Update>
): Task<void> {
  const { id, base } = tree
  const result = yield* commitOnce(ports, {
    name,
    id,
    inFlight: tree.resent ? base : undefined,
    freesSpace: tree.freesSpace,
    *plan(ref) {
      if (ref?.root !== undefined && isGuardedBucket(ref.metadata)) return writtenByNodesOnly(name)
      // The root alone is not enough: later writes can restore it.
      const { epoch, sequence } = ref ?? NO_VERSION
      const isAtBase = base === undefined || (base.epoch === epoch && base.sequence === sequence)
      if (!isAtBase || !tree.isBuiltOn(ref)) {
        return new CairnError('REF_STALE', `${fromRefName(name)} was changed by another writer`, {
          hint: 'read it again and retry'
        })
      }
      const metadata = ref?.root === undefined ? tree.metadata : ref.metadata
      const commitIds = [id, ...(facetsOf(metadata).bucket?.commitIds ?? [])]
      while (encodeField('commitIds', commitIds).length > METADATA_VALUE_BYTES_MAX) commitIds.pop()
      return { to: yield* tree.update(), metadata: withFields(metadata, { commitIds }) }
    }
  })
  if (result !== 'done') throw result
}
