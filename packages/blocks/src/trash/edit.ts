/**
 * Undoable deletion and move of files and folders. Invariant: an object is durable in the trash entry before
 * the commit that deletes it, so an edit that is interrupted at any point can be undone.
 */
import { CairnError, toUtf8 } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { applyChanges, emptyBucket } from '../bucket/change.ts'
import { checkKey, HIDDEN } from '../bucket/keys.ts'
import { getObject } from '../bucket/lookup.ts'
import { checkNotLost, EMPTY_FILE, type StoredObject } from '../bucket/object.ts'
import type { Block, GetBlock } from '../dag/cid.ts'
import { sealBucket } from '../encryption/bucket.ts'
import { keptAs, linked } from '../encryption/decrypt-tree.ts'
import { sealLabel } from '../encryption/label.ts'
import {
  batchLimit,
  type ConditionalChange,
  clashAt,
  commitBatch,
  deleteOf,
  type EditedBucket,
  type OpenTree,
  objectsAfter,
  putAt
} from './batches.ts'
import type { TrashEntry } from './entry.ts'

/** Size limit of a label, bytes. Encrypted, it must fit into a metadata value of 512. */
const LABEL_BYTES_MAX = 240

/** A file, or with a final slash a folder. With `to` it is moved, and otherwise deleted. */
export interface PathEdit {
  readonly path: string
  readonly to?: string
  /** The path is then the key of one object, which must have this ETag if it exists. */
  readonly ifMatch?: string
}

/** The next state of a trash entry. */
export interface TrashUpdate extends Pick<TrashEntry, 'action' | 'label' | 'objects' | 'bytes' | 'root'> {
  /** The entry's root so far. */
  readonly before: CID | undefined
  /** The new nodes of its tree. */
  readonly nodes: readonly Uint8Array[]
  /** The new files, by the CIDs of their stored form. */
  readonly files: readonly CID[]
}

export interface EditOptions {
  readonly step: string
  /** Makes the update durable. Without it, the edit cannot be undone. */
  readonly retain: ((update: TrashUpdate) => Promise<TrashEntry>) | undefined
  /** The entry of an earlier attempt at this step, which is continued. */
  readonly entry?: TrashEntry | undefined
  /** The files only enter the trash, and stay in the bucket for the caller to overwrite. */
  readonly retainOnly?: boolean | undefined
}

export interface Edited {
  /** The number of objects that were deleted or moved. */
  objects: number
  /** Absent if the deletion was permanent, or no path existed. */
  entry?: TrashEntry
}

interface Cursor {
  readonly index: number
  readonly after?: string | undefined
}

interface Selected {
  readonly object: StoredObject
  readonly to: string | undefined
}

/** Paths that do not exist are ignored. @throws BAD_REQUEST, BAD_NAME, PRECONDITION_FAILED, BUSY */
export async function editPaths(
  bucket: EditedBucket,
  edits: readonly PathEdit[],
  { step, retain, entry: earlier, retainOnly }: EditOptions
): Promise<Edited> {
  checkEdits(edits)
  const label = labelOf(edits) + (retainOnly ? ' (overwritten)' : '')
  let [entry, objects] = [earlier, 0]
  for (let cursor: Cursor = { index: 0 }; cursor.index < edits.length;) {
    const batch = await commitBatch(bucket, step, async (tree, isRetry) => {
      const { selected, next } = await select(tree, edits, cursor)
      await checkTargets(tree, selected)
      // A lost object has nothing to restore.
      const retained = selected.filter(({ object }) => !object.lost)
      if (retain !== undefined && retained.length > 0) {
        const mayRepeat = isRetry || objects === 0
        entry = await retain(await updateOf(tree, { label, selected: retained, entry, mayRepeat }))
      }
      const changes = selected.flatMap(({ object, to }) =>
        to === undefined ? deleteOf(object) : [movedPut(to, object), deleteOf(object)]
      )
      return { changes: retainOnly ? [] : changes, next, objects: selected.length }
    })
    cursor = batch.next
    objects += batch.objects
    bucket.onProgress(objects)
  }
  return entry === undefined ? { objects } : { objects: entry.objects, entry }
}

/** The empty object that stands for a folder. */
const isMarker = ({ key, size }: StoredObject): boolean => key.endsWith('/') && size === 0

/** Two folders that merge may both have a marker. */
function movedPut(to: string, object: StoredObject): ConditionalChange {
  const { ifNoneMatch: _, ...unconditional } = putAt(to, object)
  return isMarker(object) ? unconditional : putAt(to, checkNotLost(object))
}

function checkEdits(edits: readonly PathEdit[]): void {
  const sources = new Set(edits.map(({ path }) => path))
  const refuse = (why: string): never => {
    throw new CairnError('BAD_REQUEST', why)
  }
  for (const { path, to } of edits) {
    for (const key of [path, to ?? path]) {
      checkKey(key)
      if (key.startsWith(HIDDEN)) refuse('a path must not begin with U+0000')
    }
    if ((to === undefined) !== (edits[0]?.to === undefined)) refuse('one step cannot both delete and move')
    if (to === undefined) continue
    if (path.endsWith('/') !== to.endsWith('/')) refuse('both paths of a folder must end in a slash')
    // The moved objects would be found, and moved, again.
    const folders = [...to.matchAll(/\//g)].map(({ index }) => to.slice(0, index + 1))
    const source = [to, ...folders].find((one) => sources.has(one))
    if (source !== undefined) refuse(`"${source.replace(/\/$/, '')}" cannot be moved into itself.`)
    if (to.endsWith('/') && path.startsWith(to)) refuse(`"${path}" cannot replace a folder that contains it.`)
  }
}

/** The next batch of objects, each once even if the paths overlap. */
async function select(
  tree: OpenTree,
  edits: readonly PathEdit[],
  from: Cursor
): Promise<{ selected: Selected[]; next: Cursor }> {
  const found = new Map<string, Selected>()
  const isFull = batchLimit()
  for (let { index, after } = from; index < edits.length; index++, after = undefined) {
    const { path, to: target, ifMatch } = edits[index] as PathEdit
    const isFolder = path.endsWith('/') && ifMatch === undefined
    const objects = isFolder
      ? await objectsAfter(tree, path, after)
      : [(await getObject(tree.root, path, tree.getBlock)) ?? []].flat()
    for (const object of objects) {
      if (ifMatch !== undefined && object.etag !== ifMatch)
        throw new CairnError('PRECONDITION_FAILED', `"${path}" has changed.`, {
          hint: 'read it again and retry'
        })
      const to = target && target + object.key.slice(path.length)
      found.set(object.key, { object, to })
      if (!isFull(object, to)) continue
      return {
        selected: [...found.values()],
        next: isFolder ? { index, after: object.key } : { index: index + 1 }
      }
    }
  }
  return { selected: [...found.values()], next: { index: edits.length } }
}

/** A moved folder merges with an existing one, but no file is overwritten, and no file or folder hidden. */
async function checkTargets(tree: OpenTree, selected: readonly Selected[]): Promise<void> {
  for (const { object, to } of selected) {
    if (to === undefined) continue
    const hint = 'choose another name'
    const existing = await getObject(tree.root, to, tree.getBlock)
    if (existing !== undefined && !(isMarker(existing) && isMarker(object)))
      throw new CairnError('PRECONDITION_FAILED', `"${to}" exists already.`, { hint })
    const clash = await clashAt(tree, to)
    if (clash !== undefined)
      throw new CairnError('PRECONDITION_FAILED', `"${to}" cannot be created, because ${clash}.`, { hint })
  }
}

interface Addition {
  readonly label: string
  readonly selected: readonly Selected[]
  readonly entry: TrashEntry | undefined
  /** The entry may have some of these keys already, which must not be counted twice. */
  readonly mayRepeat: boolean
}

async function updateOf(
  { getBlock, secret }: OpenTree,
  { label, selected, entry, mayRepeat }: Addition
): Promise<TrashUpdate> {
  const empty = emptyBucket()
  const get: GetBlock = async (cid) => (cid.equals(empty.cid) ? empty.bytes : await getBlock(cid))
  const added = selected.map(({ object, to }): StoredObject => {
    const { key, etag, modifiedMs } = object
    return to === undefined ? object : { key, etag, modifiedMs, cid: EMPTY_FILE, size: 0, metadata: { to } }
  })
  let { objects = 0, bytes = 0 } = entry ?? {}
  for (const { key, size } of added) {
    const known = entry && mayRepeat ? await getObject(entry.root, key, get) : undefined
    objects += known === undefined ? 1 : 0
    bytes += size - (known?.size ?? 0)
  }
  const changes = added.map((object) => linked({ key: object.key, object }))
  const changed = await applyChanges(entry?.root ?? empty.cid, changes, get)
  const { root, blocks }: { root: CID; blocks: readonly Block[] } =
    secret === undefined ? changed : await sealBucket(secret, changed)
  return {
    action: selected[0]?.to === undefined ? 'delete' : 'move',
    label: secret === undefined ? label : await sealLabel(secret, root, label),
    objects,
    bytes,
    before: entry?.root,
    root,
    nodes: blocks.map((block) => block.bytes),
    files: added.map(({ cid }) => keptAs(cid))
  }
}

function labelOf(edits: readonly PathEdit[]): string {
  const [{ path, to }] = edits as [PathEdit]
  const more = edits.length > 1 ? ` and ${edits.length - 1} more` : ''
  const text = to === undefined ? path : `${path} → ${to}`
  const bytes = toUtf8(text)
  if (bytes.length <= LABEL_BYTES_MAX) return text + more
  // In streaming mode the decoder holds back a character that is cut in two.
  return `${new TextDecoder().decode(bytes.subarray(0, LABEL_BYTES_MAX), { stream: true })}…${more}`
}
