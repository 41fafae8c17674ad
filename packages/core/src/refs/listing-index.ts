/**
 * Index of the refs in memory by owner, with the removed names apart. It follows the table's changes, and so
 * a listing of the current names reads no removal.
 */
import type { PeerId } from '../base/block.ts'
import { isListed } from './rules/directory.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import { changedSince, type RefTable } from './table.ts'

/** The refs of one owner, or of all. */
interface Scope {
  /** The refs that have a root, a fork or a pending creation. */
  readonly current: Set<string>
  readonly removed: Set<string>
  /** Sorted ids, until the next change. */
  sorted: { current?: readonly string[]; all?: readonly string[] }
}

export interface ListingIndex {
  /** The version of the table that it reflects. */
  version: number
  readonly owners: Map<string, PeerId>
  readonly scopes: Map<PeerId | undefined, Scope>
}

export function createListingIndex(): ListingIndex {
  return { version: 0, owners: new Map(), scopes: new Map() }
}

/** A rival that would create or remove the name. Its voters may have committed it. */
export function pendingOf({ best, rivals }: RefEntry): KnownRef | undefined {
  const isRemoved = best?.record.root === undefined
  return rivals.find(({ record }) => isListed(record) && (record.root === undefined) !== isRemoved)
}

/** The sorted ids of an owner's refs, or of all. */
export function idsOf(
  index: ListingIndex,
  table: RefTable,
  owner: PeerId | undefined,
  kind: 'current' | 'all'
): readonly string[] {
  const { current, removed, sorted } = scopeOf(index, table, owner)
  sorted[kind] ??= (kind === 'all' ? [...current, ...removed] : [...current]).sort()
  return sorted[kind]
}

export function isMostlyRemoved(index: ListingIndex, table: RefTable, owner: PeerId | undefined): boolean {
  const { current, removed } = scopeOf(index, table, owner)
  return removed.size > current.size
}

const emptyScope = (): Scope => ({ current: new Set(), removed: new Set(), sorted: {} })

function scopeOf(index: ListingIndex, table: RefTable, owner: PeerId | undefined): Scope {
  const changed = changedSince(table, index.version)
  for (const id of changed ?? new Set([...index.owners.keys(), ...table.stored.keys()])) {
    const entry = table.stored.get(id)?.entry
    // Most changes are updates, which leave the sorted ids as they are.
    if (entry !== undefined && isCurrent(entry) && index.scopes.get(undefined)?.current.has(id)) continue
    remove(index, id)
    if (entry !== undefined) add(index, entry)
  }
  index.version = table.version
  return index.scopes.get(owner) ?? emptyScope()
}

function isCurrent(entry: RefEntry): boolean {
  return entry.best?.record.root !== undefined || entry.forks.length > 0 || pendingOf(entry) !== undefined
}

function add({ owners, scopes }: ListingIndex, entry: RefEntry): void {
  const { id, best, rivals } = entry
  const owner = (best ?? rivals[0])?.record.owner
  if (owner === undefined) return
  owners.set(id, owner)
  for (const key of [owner, undefined]) {
    const scope = scopes.get(key) ?? emptyScope()
    scopes.set(key, scope)
    scope[isCurrent(entry) ? 'current' : 'removed'].add(id)
    scope.sorted = {}
  }
}

function remove({ owners, scopes }: ListingIndex, id: string): void {
  const owner = owners.get(id)
  if (owner === undefined) return
  owners.delete(id)
  for (const key of [owner, undefined]) {
    const scope = scopes.get(key) as Scope
    scope.current.delete(id)
    scope.removed.delete(id)
    scope.sorted = {}
    if (scope.current.size + scope.removed.size === 0) scopes.delete(key)
  }
}
