/**
 * The refs that this node and one peer should both store, as a Merkle tree of one level: a range for each
 * first byte of an id. It has no archivable refs if both nodes compare archives. It follows the table's
 * changes, so an idle ref is neither checked nor hashed again.
 */
import type { PeerId } from '../base/block.ts'
import { toHex, toUtf8 } from '../base/bytes.ts'
import type { Holders } from '../placement/holders.ts'
import { isStoredBy } from './learners.ts'
import type { LocalRef } from './local-ref.ts'
import { REF_RANGES } from './messages.ts'
import { changedSince, digestOf, type RefTable, storedIds } from './table.ts'

interface Range {
  /** Sorted. */
  readonly ids: string[]
  digest?: string | undefined
}

export interface SharedRefs {
  readonly table: RefTable
  /** The versions of the table and of the placement that it reflects. */
  version: number
  readonly view: number
  readonly comparesArchives: boolean
  size: number
  readonly ranges: Map<number, Range>
  digests: { list?: string; tree?: string }
  /** Where the next list of ranges begins, so that those which always differ hide no others. */
  nextRange: number
}

const EMPTY_DIGEST = '0'.repeat(16)

const rangeOf = (id: string): number => Number.parseInt(id.slice(0, 2), 16)

/** Brings the peer's entry in the cache up to date. */
export function sharedWith(
  cache: Map<PeerId, SharedRefs>,
  table: RefTable,
  holders: Holders,
  peer: PeerId,
  comparesArchives = false
): SharedRefs {
  let shared = cache.get(peer)
  if (shared?.view !== holders.version || shared.comparesArchives !== comparesArchives) shared = undefined
  let changed = shared && changedSince(table, shared.version)
  if (shared === undefined || changed === undefined) {
    shared = {
      table,
      version: 0,
      view: holders.version,
      comparesArchives,
      size: 0,
      ranges: new Map(),
      digests: {},
      nextRange: 0
    }
    changed = storedIds(table)
    cache.set(peer, shared)
  }
  const nodes = [peer, table.self]
  const isCompared = (id: string) => table.stored.has(id) && !(comparesArchives && table.archivable.has(id))
  for (const id of changed)
    update(shared, id, isCompared(id) && nodes.every((node) => isStoredBy(table, holders, id, node)))
  shared.version = table.version
  return shared
}

function update(shared: SharedRefs, id: string, isShared: boolean): void {
  const range: Range = shared.ranges.get(rangeOf(id)) ?? { ids: [] }
  const at = range.ids.findLastIndex((other) => other < id) + 1
  const wasShared = range.ids[at] === id
  if (!isShared && !wasShared) return
  if (!isShared) range.ids.splice(at, 1)
  else if (!wasShared) range.ids.splice(at, 0, id)
  shared.size += Number(isShared) - Number(wasShared)
  shared.ranges.set(rangeOf(id), range)
  range.digest = undefined
  shared.digests = {}
}

export const idsIn = ({ ranges }: SharedRefs, range: number): readonly string[] =>
  ranges.get(range)?.ids ?? []

/** The ids after `after`, in order, until either bound is reached. */
export function idsAfter(
  shared: SharedRefs,
  after = '00',
  { upTo, count = shared.size }: { upTo?: string | undefined; count?: number } = {}
): string[] {
  const ids: string[] = []
  for (let range = rangeOf(after); range < REF_RANGES; range++)
    for (const id of idsIn(shared, range)) {
      if (id > (upTo ?? id) || ids.length === count) return ids
      if (id > after) ids.push(id)
    }
  return ids
}

export function itemsOf({ table }: SharedRefs, ids: readonly string[]): { id: string; digest: string }[] {
  return ids.map((id) => ({ id, digest: digestOf(table, table.stored.get(id) as LocalRef) }))
}

export function rangeDigests(shared: SharedRefs): string[] {
  return Array.from({ length: REF_RANGES }, (_, i) => {
    const range = shared.ranges.get(i)
    if (range === undefined || range.ids.length === 0) return EMPTY_DIGEST
    range.digest ??= hashRefs(shared, range.ids)
    return range.digest
  })
}

/** The digest of all refs, hashed as one list or by their ranges. */
export function totalDigest(shared: SharedRefs, form: 'list' | 'tree'): string {
  shared.digests[form] ??=
    form === 'list' ? hashRefs(shared, idsAfter(shared)) : hashLines(shared, rangeDigests(shared))
  return shared.digests[form]
}

function hashRefs(shared: SharedRefs, ids: readonly string[]): string {
  const lines = itemsOf(shared, ids).map(({ id, digest }) => `${id} ${digest}`)
  return hashLines(shared, lines)
}

function hashLines({ table }: SharedRefs, lines: readonly string[]): string {
  return toHex(table.crypto.sha256(toUtf8(lines.join('\n'))).subarray(0, 8))
}
