/**
 * Trash entry: what undoes one deletion or move. It is a hidden ref whose root is a bucket of the affected
 * objects alone, so nodes of every version retain it like any other name.
 */
import { type PeerId, recordType } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** The root of format 1 is a bucket, and that of format 2 a directory. */
const FORMATS = { delete: '1', move: '1', remove: '2' } as const

export interface TrashEntry {
  id: string
  /** The owner of the ref that stores the entry. */
  owner: PeerId
  /** The name whose files were deleted or moved. */
  name: string
  /**
   * The tree of a move has no content: each object names its new key in the metadata `to`. A removal is of
   * whole names and pins, which `objects` then counts, and its root is a directory of theirs.
   */
  action: 'delete' | 'move' | 'remove'
  /** Of a removal, if the client has read it: the names and backups in it. */
  names?: readonly string[]
  /** The paths, shortened for people. Encrypted if the bucket is. */
  label: string
  encrypted: boolean
  objects: number
  /** The size of the retained files. */
  bytes: number
  createdMs: number
  lifetimeMs: number
  expiresMs: number
  root: CID
}

export function encodeTrashEntry({
  root: _,
  owner: __,
  names: ___,
  ...fields
}: TrashEntry): Record<string, string> {
  const pairs = Object.entries(fields).map(([key, value]) => [key, `${value}`])
  return { trash: FORMATS[fields.action], ...Object.fromEntries(pairs) }
}

/** Undefined for other refs, and for an entry that was purged or has an unknown format. */
export function trashEntryOf(ref: {
  owner: PeerId
  name: string
  root?: CID | undefined
  metadata: Readonly<Record<string, string>>
}): TrashEntry | undefined {
  const { owner, root, metadata } = ref
  const action = metadata.action === 'move' || metadata.action === 'remove' ? metadata.action : 'delete'
  if (root === undefined || recordType(ref) !== 'trash' || metadata.trash !== FORMATS[action])
    return undefined
  const { id = '', name = '', label = '' } = metadata
  return {
    id,
    owner,
    name,
    action,
    label,
    encrypted: metadata.encrypted === 'true',
    objects: Number(metadata.objects),
    bytes: Number(metadata.bytes),
    createdMs: Number(metadata.createdMs),
    lifetimeMs: Number(metadata.lifetimeMs),
    expiresMs: Number(metadata.expiresMs),
    root
  }
}
