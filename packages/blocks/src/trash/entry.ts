/**
 * Trash entry: what undoes one deletion or move. It is a hidden ref whose root is a bucket of the affected
 * objects alone, so nodes of every version retain it like any other name.
 */
import { isTrashName, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'

const FORMAT = '1'

export interface TrashEntry {
  id: string
  /** The owner of the ref that stores the entry. */
  owner?: PeerId
  /** The name whose files were deleted or moved. */
  name: string
  /** The tree of a move has no content: each object names its new key in the metadata `to`. */
  action: 'delete' | 'move'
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

export function encodeTrashEntry({ root: _, owner: __, ...fields }: TrashEntry): Record<string, string> {
  const pairs = Object.entries(fields).map(([key, value]) => [key, `${value}`])
  return { trash: FORMAT, ...Object.fromEntries(pairs) }
}

/** Undefined for other refs, and for an entry that was purged or has an unknown format. */
export function trashEntryOf(ref: {
  owner: PeerId
  name: string
  root?: CID | undefined
  metadata: Readonly<Record<string, string>>
}): TrashEntry | undefined {
  const { owner, root, metadata } = ref
  if (root === undefined || !isTrashName(ref.name) || metadata.trash !== FORMAT) return undefined
  const { id = '', name = '', label = '' } = metadata
  return {
    id,
    owner,
    name,
    action: metadata.action === 'move' ? 'move' : 'delete',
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
