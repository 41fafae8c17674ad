/**
 * Claims on the files that a bucket commit adds. It leaves out the files that a direct upload has claimed
 * above the collection horizon, and the parts of a file that the bucket retains already.
 */
import { type Applied, keptAs, keyOf, type Transaction } from '@cairn/blocks'
import { facetsOf, isAboveHorizon, refId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DirectUpload, UploadTarget } from '../api/files.ts'
import { targetOf } from '../claims/upload-targets.ts'
import type { Shell } from '../shell/shell.ts'
import type { ClaimedChange, Request } from './batch.ts'
import { type BucketRefsDeps, blocksOf, type NewRoot } from './bucket-refs.ts'
import type { BucketRef, BucketTree } from './trees.ts'

export type FileClaimsDeps = BucketRefsDeps & Pick<Shell, 'core' | 'crypto' | 'claims'>

export interface FileClaims extends Pick<NewRoot, 'files' | 'claimedAt'> {
  /** Whether the commit adds a direct upload, whether or not it relies on its claims. */
  readonly hasUploads: boolean
}

type Write = (name: string, changes: Request) => Promise<Applied>

/** Undefined if uploads to this bucket need claims of their own. @param latest see `directClaimSequence` */
export function uploadTargetOf(shell: FileClaimsDeps, latest: BucketRef): UploadTarget | undefined {
  return targetOf(shell, latest, latest)
}

/**
 * Passes the sequences of direct uploads to the leader, and reports their commit.
 * @param find looks up the upload of a file that a client has sent
 */
export function withDirectUploads(
  write: Write,
  find: (name: string, cid: CID) => DirectUpload | undefined
): Write {
  const uploadOf = (name: string, { object, bytes, upload }: ClaimedChange) => {
    if (object === undefined || bytes !== undefined) return undefined
    if (upload === undefined) return find(name, object.cid)
    return upload.target.name === name && upload.cid.equals(object.cid) ? upload : undefined
  }
  return async (name, changes) => {
    const uploads = changes.map((change) => uploadOf(name, change))
    const applied = await write(
      name,
      changes.map((change, i) => (uploads[i] ? { ...change, claimedAt: uploads[i].target.sequence } : change))
    )
    for (const upload of uploads) upload?.onCommitted()
    return applied
  }
}

interface Commit {
  readonly ref: BucketRef
  readonly tree: BucketTree
  /** The requests that the rules accepted. */
  readonly accepted: readonly Request[]
  /** Their files that are in the new root. */
  readonly added: Transaction['added']
}

export async function claimsOfFiles(shell: FileClaimsDeps, commit: Commit): Promise<FileClaims> {
  const { ref, accepted, added } = commit
  const stored = added.flatMap(({ object, bytes }) => (object ? { cid: keptAs(object.cid), bytes } : []))
  const uploads = accepted
    .flat()
    .flatMap(({ object, claimedAt }) => (object && claimedAt ? { cid: keptAs(object.cid), claimedAt } : []))
  const relied: typeof uploads = []
  for (const upload of uploads) {
    const { cid, claimedAt: sequence } = upload
    if (stored.some((file) => file.cid.equals(cid))) {
      if (isAboveHorizon(ref, sequence) && shell.claimer.shared) relied.push(upload)
      continue
    }
    // A later request has replaced it. Its uploader sees a success, and no root leads the collector to it.
    await abandonClaims(shell, ref.name, [{ cid, sequence }])
  }
  const unclaimed = stored.filter((file) => !relied.some(({ cid }) => cid.equals(file.cid)))
  return {
    files: await blocksOf(shell, unclaimed, await consumedFiles(commit)),
    claimedAt: relied.length === 0 ? undefined : Math.min(...relied.map(({ claimedAt }) => claimedAt)),
    hasUploads: uploads.length > 0 && shell.claimer.shared
  }
}

/** Hands files that no root may contain to the collector, which ends the claims that are not needed. */
export async function abandonClaims(
  shell: FileClaimsDeps,
  name: string,
  files: readonly { cid: CID; sequence: number }[]
): Promise<void> {
  const keys = (await blocksOf(shell, files)).map(({ cid }) => keyOf(cid))
  const id = refId({ owner: shell.claimer.id, name }, shell.crypto.sha256)
  await shell.claims.uploads.abandon(
    { id, sequence: Math.max(...files.map(({ sequence }) => sequence)) },
    keys
  )
}

/**
 * The files of the keys that a request deletes while it adds another, such as the parts of a multipart
 * upload. The bucket retains them, so their claims are live, unless they were lost with their blocks.
 */
async function consumedFiles({ ref, tree, accepted }: Commit): Promise<CID[]> {
  if (facetsOf(ref.metadata).isDamaged) return []
  const { find = tree.get } = tree.lost ?? {}
  const files: CID[] = []
  for (const request of accepted.filter((one) => one.some(({ object, bytes }) => object && !bytes))) {
    for (const { key } of request.filter(({ object }) => object === undefined)) {
      const found = await find(key)
      if (found !== undefined) files.push(keptAs(found.cid))
    }
  }
  return files
}
