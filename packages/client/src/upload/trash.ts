/**
 * Deletions and moves that can be undone. A node runs them for a plain bucket. For an encrypted one the
 * client does, so that no node sees a path.
 */

import {
  type Edited,
  newStep,
  openLabel,
  type PathEdit,
  parseCid,
  type Restored,
  sealLabel,
  type TrashEntry,
  type TrashUpdate
} from '@cairn/blocks'
import { type EditedBucket, editPaths, isFullyRestored, restoreEntry } from '@cairn/blocks/trash'
import {
  CairnError,
  isGuardedBucket,
  isUnreadable,
  lastEdit,
  noSuchBucket,
  omitUndefined,
  toRefName
} from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import { withBlockCache } from '../download/block-cache.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import { jsonPost } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import type { BucketDependencies } from './bucket.ts'
import { createEncryptedBucket, secretAt } from './encrypted-bucket.ts'
import {
  namesIn,
  type RemovedRoots,
  restoreRoots,
  retainRoots,
  type TrashDependencies,
  trashRoots
} from './trash-roots.ts'

/** Size of the cache of tree nodes, bytes. Without it, each check of each path would cost requests. */
const CACHED_BYTES = 16 * 1024 * 1024

export interface TrashWork extends Signalled {
  /** Called with the number of files so far. */
  onProgress?: (files: number) => void
}

export interface DeleteOptions extends TrashWork {
  /** How long the files can be restored, ms. Seven days by default. */
  lifetimeMs?: number
  /** Skips the trash, so that the space is freed. */
  permanent?: boolean
}

/** A path, or that of a file with the ETag that it must have. */
export type TrashPath = string | Omit<PathEdit, 'to'>

export interface Trash {
  /**
   * Deletes files and, by paths that end in a slash, folders. Paths that do not exist are ignored. After a
   * failure, the trash has whatever was deleted.
   * @throws NOT_FOUND if there is no such bucket; PRECONDITION_FAILED if a file has another ETag
   */
  delete(name: string, paths: readonly TrashPath[], options?: DeleteOptions): Promise<Edited>
  /** Puts files into the trash but leaves them in the bucket, for the caller to overwrite. */
  retainFiles(name: string, paths: readonly TrashPath[], options?: TrashWork): Promise<Edited>
  /** The same for whole names and pins. @throws FULL, NO_PROVIDER */
  retainRoots(roots: RemovedRoots, options?: Signalled): Promise<TrashEntry>
  /**
   * Moves files and folders of a plain bucket.
   * @throws PRECONDITION_FAILED if a file would be overwritten, or a file and a folder would share a name
   */
  move(name: string, moves: readonly (PathEdit & { to: string })[], options?: TrashWork): Promise<Edited>
  /**
   * Removes whole names and pins, as `refs.list` and `pins.list` return them, in one entry. It needs no
   * key. The earlier states of a name are not retained.
   * @throws FULL, NO_PROVIDER, in which case nothing is removed
   */
  remove(roots: RemovedRoots, options?: Signalled & { lifetimeMs?: number }): Promise<TrashEntry>
  /** Newest first. */
  list(options?: Signalled): Promise<TrashEntry[]>
  /**
   * Undoes an entry, and purges it if all of it was restored. A file that exists is skipped, never
   * overwritten. `into` is a folder of the same name that receives the files.
   */
  restore(entry: TrashEntry, options?: { into?: string } & TrashWork): Promise<Restored>
  /** Deletes an entry for good. Needs the node's own token. @throws NOT_FOUND */
  purge(id: string, options?: Signalled): Promise<void>
}

/** Entries of a listing that are opened at a time. A removal has its names in a block. */
const OPENED_AT_ONCE = 16

export function createTrash(deps: TrashDependencies): Trash {
  const { secrets } = deps.encryption
  const opened = async (json: unknown): Promise<TrashEntry> => {
    const entry = json as TrashEntry
    const root = parseCid(`${entry.root}`)
    if (entry.action === 'remove') {
      // The entry must be listed even if its blocks cannot be read.
      const names = await namesIn(deps, { ...entry, root }, {}).catch((error: unknown) => {
        if (!isUnreadable(error)) throw error
        return [entry.name]
      })
      const [name = entry.name] = names
      return { ...entry, root, name, label: name, names }
    }
    let { label } = entry
    for (const secret of entry.encrypted ? secrets : []) label = await openLabel(secret, root, label)
    return { ...entry, root, label }
  }
  const editOnNode = async (name: string, edit: object, work: TrashWork): Promise<Edited> => {
    const { objects, entry } = (await post(deps, [name, 'edits'], { id: newStep(), ...edit }, work)) as Edited
    return entry === undefined ? { objects } : { objects, entry: await opened(entry) }
  }
  const purge: Trash['purge'] = async (id, { signal } = {}) => {
    const path = `/v1/trash/${encodeURIComponent(id)}`
    await deps.nodes.anyJson({ method: 'DELETE', path, signal })
  }
  const purgeIfComplete = async (id: string, restored: Restored, work: Signalled): Promise<Restored> => {
    if (!isFullyRestored(restored)) return restored
    await purge(id, work).catch((error: unknown) => {
      // With a restricted token the entry stays until it expires.
      if (!CairnError.is(error, 'FORBIDDEN') && !CairnError.is(error, 'NOT_FOUND')) throw error
    })
    return restored
  }
  const trashPaths = async (
    name: string,
    paths: readonly TrashPath[],
    { lifetimeMs, permanent, retainOnly, ...work }: DeleteOptions & { retainOnly?: true } = {}
  ): Promise<Edited> => {
    const edits = paths.map((path) => (typeof path === 'string' ? { path } : path))
    const { secret, bucket } = await openBucket(deps, name, work)
    if (secret === undefined)
      return await editOnNode(name, { edits, lifetimeMs, permanent, retainOnly }, work)
    const id = newStep()
    const retain = async ({ action: _, before, root, nodes, files, ...summary }: TrashUpdate) => {
      const tree = { root: `${root}`, nodes: nodes.map(base64url.baseEncode), files: files.map(String) }
      const body = { id, lifetimeMs, ...summary, ...tree, before: before?.toString() }
      return await opened(await post(deps, [name, 'trash'], body, omitUndefined({ signal: work.signal })))
    }
    return await editPaths(bucket(secret), edits, {
      step: id,
      retainOnly,
      retain: permanent ? undefined : retain
    })
  }
  return {
    delete: trashPaths,
    retainFiles: (name, paths, work) => trashPaths(name, paths, { ...work, retainOnly: true }),
    retainRoots: async (roots, options = {}) => await opened(await retainRoots(deps, roots, options)),
    async move(name, edits, work = {}) {
      if ((await openBucket(deps, name, work)).secret === undefined)
        return await editOnNode(name, { edits }, work)
      const hint = 'use an S3 client'
      throw new CairnError('FORBIDDEN', `${name} is encrypted, so its files cannot be moved this way`, {
        hint
      })
    },
    remove: async (roots, options = {}) => await opened(await trashRoots(deps, roots, options)),
    async list({ signal } = {}) {
      const answer = await deps.nodes.anyJson({ path: '/v1/trash', signal })
      const entries: TrashEntry[] = []
      for (const left = (answer as { entries: unknown[] }).entries; left.length > 0;)
        entries.push(...(await Promise.all(left.splice(0, OPENED_AT_ONCE).map(opened))))
      return entries
    },
    async restore(entry, { into = '', ...work } = {}) {
      const { id, name, root } = entry
      if (entry.action === 'remove') {
        if (into !== '') throw new CairnError('BAD_REQUEST', 'whole names cannot be restored into a folder')
        return await purgeIfComplete(id, await restoreRoots(deps, entry, work), work)
      }
      const onNode = async (folder: string) =>
        (await post(deps, [name, 'trash', id, 'restore'], { into: folder }, work)) as Restored
      const secret = entry.encrypted ? await secretAt({ ...deps, secrets }, root) : undefined
      if (secret === undefined) return await onNode(into)
      const { ref, encrypted, bucket } = await openBucket(deps, name, work)
      // Only a node may write a bucket with versioning or a quota.
      if (ref !== undefined && isGuardedBucket(ref.metadata))
        return await onNode(await sealLabel(secret, root, into))
      await encrypted.create(secret)
      return await purgeIfComplete(id, await restoreEntry(bucket(secret), entry, into), work)
    },
    purge
  }
}

/** The bucket's ref and key, and its adapter for edits on this client. @throws WRONG_SECRET */
async function openBucket(deps: BucketDependencies, name: string, { signal, onProgress }: TrashWork) {
  const { secrets } = deps.encryption
  const latest = () => removedIfExpired(deps.refs.get(name, { latest: true, signal }))
  const encrypted = createEncryptedBucket({ ...deps, secrets, latest }, toRefName(name))
  const ref = await latest()
  const fetchBlock = withBlockCache(deps.reader.fetchBlock, CACHED_BYTES)
  const bucket = (secret: Uint8Array): EditedBucket => ({
    async open() {
      const current = await latest()
      if (current?.root === undefined) throw noSuchBucket(toRefName(name))
      const { root } = current
      const getBlock = (cid: typeof root) => fetchBlock(cid, { signal })
      return {
        root,
        getBlock,
        secret: await secretAt({ ...deps, secrets }, root),
        lastStep: lastEdit(current).step
      }
    },
    change: (changes) => encrypted.change(changes, secret),
    onProgress(files) {
      onProgress?.(files)
      signal?.throwIfAborted()
    }
  })
  return { ref, encrypted, bucket, secret: ref?.root && (await secretAt({ ...deps, secrets }, ref.root)) }
}

/** @param path the name, and the segments after it */
function post(
  { nodes }: BucketDependencies,
  [name, ...rest]: readonly [string, ...string[]],
  body: object,
  { signal, onProgress }: TrashWork
): Promise<unknown> {
  return nodes.anyJson({
    ...jsonPost(`/v1/buckets/${[toRefName(name), ...rest].map(encodeURIComponent).join('/')}`, body, signal),
    ...(onProgress && { onProgress: ({ files }) => files === undefined || onProgress(files) })
  })
}
