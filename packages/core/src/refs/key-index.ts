/** Index of the refs in memory by their listing keys. It follows the table's changes when it is read. */
import type { PeerId } from '../base/block.ts'
import { listingKeysOf } from './rules/listing-keys.ts'
import type { RefRecord } from './rules/record.ts'
import { changedSince, type RefTable, storedIds } from './table.ts'

export interface KeyIndex {
  /** The version of the table that it reflects. */
  version: number
  /** The indexed record of each ref. */
  readonly records: Map<string, RefRecord>
  /** The sorted ids of each key. */
  readonly ids: Map<string, string[]>
}

export function createKeyIndex(): KeyIndex {
  return { version: 0, records: new Map(), ids: new Map() }
}

/** The sorted ids after a cursor, of the refs that have any of the keys. Valid until the table changes. */
export function* idsWithKeys(
  index: KeyIndex,
  table: RefTable,
  {
    owner,
    keys,
    after = ''
  }: { owner: PeerId | undefined; keys: readonly string[]; after?: string | undefined }
): Generator<string> {
  update(index, table)
  const lists = keys.map((key) => index.ids.get(key) ?? [])
  for (let last = after; ;) {
    const [id] = lists.flatMap((ids) => ids[positionAfter(ids, last)] ?? []).sort()
    if (id === undefined) return
    if (owner === undefined || index.records.get(id)?.owner === owner) yield id
    last = id
  }
}

/** The position of the first of the sorted ids that follows a cursor, found by bisection. */
export function positionAfter(ids: readonly string[], after: string): number {
  let low = 0
  for (let high = ids.length; low < high;) {
    const middle = (low + high) >> 1
    if ((ids[middle] as string) > after) high = middle
    else low = middle + 1
  }
  return low
}

function update(index: KeyIndex, table: RefTable): void {
  const { records } = index
  // In sorted order, the first build only appends.
  for (const id of changedSince(table, index.version) ?? [...records.keys(), ...storedIds(table)]) {
    const [before, now] = [records.get(id), table.stored.get(id)?.entry.best?.record]
    if (before === now) continue
    const [oldKeys, newKeys] = [before ? listingKeysOf(before) : [], now ? listingKeysOf(now) : []]
    for (const key of oldKeys) if (!newKeys.includes(key)) remove(index, key, id)
    for (const key of newKeys) if (!oldKeys.includes(key)) add(index, key, id)
    if (now === undefined) records.delete(id)
    else records.set(id, now)
  }
  index.version = table.version
}

function add(index: KeyIndex, key: string, id: string): void {
  const ids = index.ids.get(key)
  if (ids === undefined) index.ids.set(key, [id])
  else ids.splice(positionAfter(ids, id), 0, id)
}

function remove(index: KeyIndex, key: string, id: string): void {
  const ids = index.ids.get(key) as string[]
  if (ids.length === 1) index.ids.delete(key)
  else ids.splice(positionAfter(ids, id) - 1, 1)
}
