/** The memory table of a bucket's log: the changes that no root contains yet, as a layer above that root. */
import type { LogEntry } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { entriesOfChanges, type ObjectChange } from './change.ts'
import { compareKeys } from './keys.ts'
import { objectReader } from './lookup.ts'
import { countBefore, type NodeEntry } from './node.ts'
import { isRemoved } from './overlay.ts'
import { objectOf, pageOf } from './read.ts'
import type { BucketSnapshot } from './version-listing.ts'

type Entries = readonly LogEntry<readonly ObjectChange[]>[]

/** Immutable, so that a reader's version does not change under it. */
export interface MemoryTable {
  readonly entries: Entries
  readonly sorted: readonly NodeEntry[]
}

/** @param earlier costs only the further entries, if it is the table of the first ones */
export function memoryTableOf(entries: Entries, earlier?: MemoryTable): MemoryTable {
  const known = earlier?.entries ?? []
  const isPrefix = known[0] === entries[0] && known.at(-1) === entries[known.length - 1]
  const base = isPrefix ? earlier : undefined
  if (base?.entries.length === entries.length) return base
  const sorted = [...(base?.sorted ?? [])]
  for (const entry of entriesOfChanges(
    entries.slice(base?.entries.length).flatMap(({ changes }) => changes)
  )) {
    const at = positionOf(sorted, entry.key)
    sorted.splice(at, sorted[at]?.key === entry.key ? 1 : 0, entry)
  }
  return { entries, sorted }
}

export function snapshotWith({ sorted }: MemoryTable, root: CID, getBlock: GetBlock): BucketSnapshot {
  const folded = objectReader(root, getBlock)
  return {
    async get(key) {
      const entry = sorted[positionOf(sorted, key)]
      if (entry?.key !== key) return await folded.get(key)
      return isRemoved(entry) ? undefined : objectOf(entry)
    },
    page: (options) => pageOf(root, getBlock, options, sorted)
  }
}

function positionOf(sorted: readonly NodeEntry[], key: string): number {
  return countBefore(sorted, (other) => compareKeys(other, key) < 0)
}
