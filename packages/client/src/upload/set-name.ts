/** Final step of a put under a name: points the ref to the new root, with size and digest metadata. */

import { type CopiesProof, declinesRetention, encodeFields, facetsOf, withoutFields } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { digestsAfter, plainDigests } from '../names/digest-list.ts'
import { withEncryptionFlag } from '../names/name-encryption.ts'
import { putMetadataOf, writerOf } from '../names/put-metadata.ts'
import { currentRef } from '../names/read-before-update.ts'
import type { Replaced, UploadRefs } from '../names/ref-types.ts'
import type { Ref, RefSetOptions, RefWithReceipts } from '../names/refs.ts'
import type { RetentionDependencies } from '../names/replaced-pin.ts'
import { retainReplaced } from '../names/replaced-versions.ts'
import type { UploadRoot } from '../nodes/upload-blocks.ts'

export type RefToPoint = RefSetOptions & {
  name: string
  /** The root will also be pinned as a state of the backup with this name, so the upload claims for both. */
  backup?: boolean
  /** A root to which this writer may point the name meanwhile. It is not taken for that of another node. */
  pendingRoot?: CID | undefined
  /** Returns the final metadata, for values that are known only once the content is stored. */
  amend?: (metadata: Ref['metadata'], update: RefUpdate) => Promise<Ref['metadata']>
  /**
   * Called if the content is stored, but the name has no quorum. If it returns a title, the put pins its
   * root under that title, and its result has a `pin` and no `ref`. Otherwise the put fails.
   */
  fallbackTitle?: (content: Pick<RefUpdate, 'root' | 'encrypted'>) => Promise<string | undefined>
}

export interface RefUpdate {
  before: Ref | undefined
  root: CID
  encrypted: boolean
  /** The bytes that the put has sent. */
  sentBytes: number
}

export interface PointDependencies extends RetentionDependencies {
  refs: Pick<UploadRefs, 'get' | 'set' | 'owners' | 'creator' | 'sharedName'>
}

/** The steps of a commit that account for the copies of its state. */
export interface StateCheck {
  /** The proof to commit with the state. Undefined unless all its copies and claims are known. */
  proof(before: Ref | undefined): CopiesProof | undefined
  /** Call after the commit, while the upload still protects its blocks. Completes the upload's tally. */
  finish(before: Ref | undefined, after: Ref): Promise<void>
}

export interface RefSetResult {
  ref: RefWithReceipts
  replaced: Replaced | undefined
}

export async function pointRef(
  { refs, ...deps }: PointDependencies,
  { name, signal, amend, backup, pendingRoot, fallbackTitle: _, ...options }: RefToPoint,
  { root, state, sentBytes }: { root: UploadRoot; state: StateCheck; sentBytes: number }
): Promise<RefSetResult> {
  const found = await currentRef(refs, name, signal)
  // A name that was removed or has expired passes nothing on.
  const before = found?.root === undefined ? undefined : found
  const earlierDigests =
    before && root.encrypted
      ? await plainDigests(deps.reader, before, { ...options, root: root.cid, signal })
      : facetsOf(before?.metadata).digests
  const [writer] = await refs.owners(signal)
  const metadata = await metadataOf(
    before,
    { ...options, amend, writer, sentBytes, earlierDigests, proof: state.proof(before) },
    root
  )
  const isEncrypted = root.encrypted !== undefined
  const isVisible = before === undefined ? options.hide === false : before.hiddenAs === undefined
  const ref = await refs.set(name, root.cid, {
    hide: isEncrypted,
    ...options,
    signal,
    metadata: withEncryptionFlag(metadata, { isEncrypted, isVisible })
  })
  const replaced = await retainOverwritten(
    deps,
    { before, ref, overwritten: foreignState(before, ref, { writer, pendingRoot }) },
    { ...options, signal, now: root.cid, isBackup: backup === true }
  )
  await state.finish(before, ref)
  return { ref, replaced }
}

/** Pins the version that an update has replaced, unless the caller means to discard it. */
async function retainOverwritten(
  deps: RetentionDependencies,
  { before, ref, overwritten }: { before: Ref | undefined; ref: Ref; overwritten: Ref | undefined },
  { now, signal, isBackup, ...options }: RefSetOptions & { now: UploadRoot['cid']; isBackup: boolean }
): Promise<Replaced | undefined> {
  // The caller of a compare-and-swap knows which state it replaces.
  if (overwritten !== undefined && options.ifSequence === undefined && options.ifMatch === undefined)
    return await retainReplaced(deps, overwritten, { now, signal, foreign: true, isBackup })
  // Pin the replaced version only after the update succeeds. Until the next update the name still retains it,
  // and a bucket's old data is not deleted for some minutes.
  const retainsReplaced = before !== undefined && !declinesRetention(ref, options.keep)
  return retainsReplaced ? await retainReplaced(deps, before, { now, signal }) : undefined
}

/**
 * The state that an update replaced, if another node wrote it. A root that differs from the one read before
 * the update comes from a concurrent writer, as when several machines run the same cron job.
 */
function foreignState(
  before: Ref | undefined,
  after: Ref,
  { writer, pendingRoot }: { writer: string | undefined; pendingRoot: CID | undefined }
): Ref | undefined {
  const [last] = after.history
  if (last?.root === undefined || last.root.equals(after.root) || last.root.equals(pendingRoot))
    return undefined
  if (before?.root?.equals(last.root) !== true) return { ...after, ...last }
  return (writerOf(before) ?? writer) === writer ? undefined : before
}

interface MetadataSources extends Pick<RefSetOptions, 'metadata'> {
  amend: RefToPoint['amend']
  writer: string | undefined
  proof: CopiesProof | undefined
  sentBytes: number
  /** The digest records that the name goes on listing. */
  earlierDigests: readonly string[] | undefined
}

async function metadataOf(
  before: Ref | undefined,
  { metadata, amend, writer, proof, sentBytes, earlierDigests }: MetadataSources,
  root: UploadRoot
): Promise<Record<string, string>> {
  const inherited = {
    ...withoutFields(before?.metadata ?? {}, 'digests', 'lastWrite'),
    ...encodeFields({ digests: earlierDigests?.length ? earlierDigests : undefined }),
    ...metadata,
    ...encodeFields({ digests: root.digests && digestsAfter(earlierDigests, root.digests) })
  }
  const merged = { ...inherited, ...putMetadataOf(root, Object.keys(inherited), { writer, proof }) }
  return (
    (await amend?.(merged, { before, root: root.cid, encrypted: root.encrypted !== undefined, sentBytes })) ??
    merged
  )
}
