/**
 * Reads and durable updates of a bucket's ref. An update stores and claims its blocks first, and is
 * acknowledged only once they and its record are durable on a quorum.
 */
import { type Block, isInlined, linksOf, type Transaction } from '@cairn/blocks'
import { CairnError, type Edit, facetsOf, isUnreadable, noSuchBucket } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView, RefRequest, RefView } from '../api/refs.ts'
import { coalesce } from '../base/batcher.ts'
import { cidSet } from '../base/cid-set.ts'
import { blocksBelow } from '../claims/trees.ts'
import { removedIfExpired } from '../names/expiry.ts'
import type { RefUpdateOptions } from '../shell/names.ts'
import type { Shell } from '../shell/shell.ts'
import type { Pending, WriteMode } from '../shell/uploads.ts'
import type { BucketRef } from './trees.ts'

export type BucketRefsDeps = Pick<Shell, 'claimer' | 'reads' | 'refs'>

/** Attempts of a quorum read. Each takes up to a second, and busy or just-failed voters need longer. */
const READ_ATTEMPTS_MAX = 5
/** No attempt starts after this long, ms: one that has waited for online voters has waited enough. */
const READ_RETRIES_MS = 10_000

export interface NewRoot {
  readonly root: CID
  readonly before: CID
  readonly nodes: readonly Block[]
  /** Blocks of files. Inlined ones include their bytes. */
  readonly files?: readonly Pending[] | undefined
  /** The lowest sequence of the direct uploads that `files` leaves out. */
  readonly claimedAt?: number | undefined
  /** The update frees space, so full nodes accept its blocks. */
  readonly reserve?: boolean
  readonly minCopies?: WriteMode['minCopies']
  readonly foldsLog?: RefUpdateOptions['foldsLog']
}

export interface Update extends Omit<NewRoot, 'before' | 'reserve' | 'foldsLog'> {
  readonly isOverBase?: boolean
  readonly hasUploads?: boolean
  /** Undefined for background work. */
  readonly edit?: Edit | undefined
  /** Changes to the ref's metadata. */
  readonly fields?: Transaction['fields']
}

/** The result of a read. An expired bucket has no root, like a deleted one. */
type BucketRead = RefRecordView & Pick<RefView, 'expired'>

export interface BucketRefs {
  /** Quorum read of the ref, which may name an open log. @throws TOO_FEW_REPLICAS */
  readRecord(name: string): Promise<BucketRead | undefined>
  /** Like `readRecord`, but the root has all entries of the log. */
  readLatest(name: string): Promise<BucketRead | undefined>
  /** Quorum read of a bucket that must exist. @throws NOT_FOUND, TOO_FEW_REPLICAS */
  latest(name: string): Promise<BucketRef>
  /** The last known version, from this node or else from a learner of the ref. @throws NOT_FOUND */
  known(name: string): Promise<BucketRef>
  /** The last version of a bucket whose lifetime is over. @throws NOT_FOUND once its root is collected */
  expired(name: string): Promise<BucketRef>
  /** The version in this node's memory, if the bucket exists there. It may be arbitrarily old. */
  local(name: string): BucketRef | undefined
  /** Stores and claims the new blocks, then updates the ref to the new root. */
  point(name: string, to: NewRoot, request: Omit<RefRequest, 'root'>): Promise<RefRecordView>
}

export function createBucketRefs({ refs, reads, claimer }: BucketRefsDeps): BucketRefs {
  const read = async (name: string, { latest }: { latest: boolean }) =>
    await removedIfExpired({ refs }, await refs.get({ owner: claimer.id, name }, { latest, leavesLog: true }))
  const latest = coalesce((name: string) => read(name, { latest: true }))

  const bucketRefs: BucketRefs = {
    async readLatest(name) {
      const found = await bucketRefs.readRecord(name)
      if (found === undefined || facetsOf(found.metadata).bucket?.hasLog !== true) return found
      return await refs.get({ owner: claimer.id, name }, { latest: true })
    },
    async readRecord(name) {
      const untilMs = performance.now() + READ_RETRIES_MS
      for (let attempts = 1; ; attempts++) {
        try {
          return await latest(name)
        } catch (error) {
          const isLast = attempts >= READ_ATTEMPTS_MAX || performance.now() > untilMs
          if (isLast || !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
        }
      }
    },
    latest: async (name) => requireBucket(name, await bucketRefs.readLatest(name)),
    known: async (name) => requireBucket(name, await read(name, { latest: false })),
    async expired(name) {
      const ref = requireBucket(name, await refs.get({ owner: claimer.id, name }))
      await reads.get(ref.root).catch((error: unknown) => {
        throw isUnreadable(error) ? noSuchBucket(name) : error
      })
      return ref
    },
    local(name) {
      const found = refs.local({ owner: claimer.id, name })
      return found?.root && { ...found, root: found.root }
    },
    point: (name, { nodes, files = [], foldsLog = false, ...roots }, request) => {
      const created = nodes.map((block) => ({ ...block, verified: true as const }))
      const added = {
        ...roots,
        blocks: [...created, ...files],
        ack: 'quorum' as const,
        graceful: files.some(({ bytes }) => bytes !== undefined)
      }
      // A lifetime would end the bucket's versions and locks with it.
      const lifetime = facetsOf(request.metadata).bucket?.rules !== undefined ? { lifetimeMs: 0 } : {}
      const update = { ...request, ...lifetime, root: roots.root, settle: true }
      return refs.set(name, update, claimer, { added, bucket: true, foldsLog })
    }
  }
  return bucketRefs
}

export function requireBucket<T extends BucketRead>(name: string, found: T | undefined): T & BucketRef {
  if (found?.root !== undefined) return { ...found, root: found.root }
  throw noSuchBucket(name, found)
}

/** All blocks of these files, except those of the files `claimed`. Inlined bytes must be verified. */
export async function blocksOf(
  shell: BucketRefsDeps,
  stored: readonly { cid: CID; bytes?: Uint8Array | undefined }[],
  claimed: readonly CID[] = []
): Promise<Pending[]> {
  const found = cidSet({ byCodec: true })
  for (const cid of claimed) found.add(cid)
  const files: Pending[] = []
  // Content inside a CID has no block.
  const roots = stored.flatMap((file): typeof stored =>
    isInlined(file.cid) ? linksOf(file.cid, file.cid.multihash.digest).map(({ cid }) => ({ cid })) : [file]
  )
  for (const { cid: root, bytes } of roots) {
    if (bytes !== undefined) {
      // An inlined file is a single block.
      if (!found.has(root)) files.push({ cid: root, bytes, verified: true })
      found.add(root)
      continue
    }
    for await (const cid of blocksBelow(shell, root, found)) {
      files.push({ cid })
      found.add(cid)
    }
  }
  return files
}
