/**
 * Table of the refs that a node knows. Those that it stores (as a learner or voter) are on disk; those that
 * it only read for callers are cached.
 * Idle pins and removed names are only in the archive, from which they are read when they are needed.
 */

import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { DEFAULTS } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { createLru, evictOldest, type Lru } from '../base/lru.ts'
import type { Persons } from '../seats/persons.ts'
import type { RefArchive } from './archive.ts'
import { hasRecords, joinStates, type LocalRef, pruneRef, type Reading, readState } from './local-ref.ts'
import { newBallot } from './rules/ballot.ts'
import {
  emptyEntry,
  entryDigest,
  type KnownRef,
  mergeEntry,
  type RefEntryBytes,
  readEntry
} from './rules/entry.ts'
import type { GoneSet } from './rules/gone-set.ts'
import { recordType } from './rules/meaning.ts'
import { isArchivable } from './rules/partitions.ts'
import { claimedRefId, type RefRecord } from './rules/record.ts'
import { internalRefKind, TRASH_ENTRIES_MAX } from './rules/system-names.ts'
import { isVoid } from './rules/void-pins.ts'

/**
 * Current names that one node stores, at about 2 KiB of memory each. As many pins and removed names may be in
 * memory beside them, which happens only if they cannot be archived.
 */
export const REFS_MAX = 100_000
const WARNING_PERCENT = 80
const TRASH_HINT = 'remove with --permanent or a shorter --lifetime, or run cairn trash purge --all'
const NAMES_HINT = 'remove some names, or store new data under existing names or as objects of a bucket'
/** Archived refs that stay decoded after they were read: a page of a listing. */
const COLD_REFS_MAX = 1_024
/** Cached refs that were read for callers and are not carried. */
const CACHED_REFS_MAX = 1_024

/** Recent record hashes mapped to ref ids. Each record is soon received again. */
const RECENT_MAX = 4_096

/** Changes that the table remembers: those of many seconds on a busy node. */
const CHANGES_MAX = 4_096

export interface RefTable {
  readonly self: PeerId
  readonly network: string
  readonly crypto: Crypto
  /** The network's replication factor, which places refs that are not known yet. */
  readonly replicas: number
  /** The id of the ref that names the directory's registrars. Undefined if there can be no directory. */
  readonly directoryId?: string | undefined
  /** The nodes that are proven to be siblings. They store each other's refs. */
  readonly persons: Persons
  /** Counts the changes of `persons`. */
  personsVersion: number
  /** The time after which a removed pin is dropped, and an expired one removed, ms. */
  readonly dropRemovedPinsMs: number
  /** Without one, all refs stay in memory. */
  readonly archive?: RefArchive | undefined
  /** The stored refs that are in memory: all current names, and the other refs while they are in use. */
  readonly stored: Map<string, LocalRef>
  /**
   * Those of them that belong in the archive, in the order of their last changes. The value is the time at
   * which the eviction has first seen that change.
   */
  readonly archivable: Map<string, number | undefined>
  readonly cold: Lru<string, LocalRef>
  readonly read: Map<string, LocalRef>
  /** The puts of dropped pins. Only bits that are durable on this node. */
  readonly gone: GoneSet
  /** The refs whose stored states were found to be void, and are still to be deleted. */
  readonly voided: Set<string>
  /** Ref ids by the hashes of recent records. */
  readonly recent: Map<string, string>
  /** Incremented on each change of a carried ref. */
  version: number
  /** A ring buffer with the id that has changed in each recent version. */
  readonly changes: string[]
  /** The ids of all carried refs, sorted. Undefined after one was added or dropped. */
  order: readonly string[] | undefined
}

export function createRefTable(
  options: Pick<RefTable, 'self' | 'network' | 'crypto' | 'replicas' | 'directoryId' | 'archive'> & {
    dropRemovedPinsMs?: number
  }
): RefTable {
  return {
    dropRemovedPinsMs: DEFAULTS.dropRemovedPinsMs,
    ...options,
    persons: new Map(),
    personsVersion: 0,
    stored: new Map(),
    archivable: new Map(),
    cold: createLru({ max: COLD_REFS_MAX }),
    read: new Map(),
    gone: new Map(),
    voided: new Set(),
    recent: new Map(),
    version: 0,
    changes: [],
    order: undefined
  }
}

/**
 * Loads a ref from its file. A crash may have left another state of it in the archive, which is merged.
 * @returns the ref, if the archive must learn of the result
 * @throws CairnError BAD_MESSAGE if it is damaged
 */
export function loadRef(table: RefTable, bytes: Uint8Array, isVerified = false): LocalRef | undefined {
  const filed = readState(bytes, isVerified ? trusting(table) : table)
  const archived = table.archive?.read(filed.entry.id)
  // A void removal would outrank the proposal of a later pin.
  const isValid = archived !== undefined && survivesPruning(table, readState(archived.bytes, trusting(table)))
  if (!isValid && !survivesPruning(table, filed)) return undefined
  const local = isValid
    ? readState(joinStates(bytes, archived.bytes, trusting(table)), trusting(table))
    : undefined
  if (local !== undefined) pruneRef(table.gone, table.self, local)
  addRef(table, local ?? filed)
  return local
}

/** Prunes a stored state. If nothing is left of it, it is to be deleted. */
export function survivesPruning(table: RefTable, local: LocalRef): boolean {
  if (!pruneRef(table.gone, table.self, local) || hasRecords(local)) return true
  table.voided.add(local.entry.id)
  return false
}

/** For states that were verified before they were stored, and have a checksum. */
function trusting({ network, crypto: { sha256 } }: RefTable): Reading {
  return { network, crypto: { sha256, verify: () => true } }
}

function addRef(table: RefTable, local: LocalRef): void {
  table.stored.set(local.entry.id, local)
  recordChange(table, local.entry.id)
  table.order = undefined
}

/** The cache comes last, because it may have got the ref while the archive could not be read. */
export function knownRef(table: RefTable, id: string): LocalRef | undefined {
  return storedRef(table, id) ?? table.read.get(id)
}

/** A ref that this node stores, in memory or in the archive. */
export function storedRef(table: RefTable, id: string): LocalRef | undefined {
  return table.stored.get(id) ?? coldRef(table, id)
}

function coldRef(table: RefTable, id: string): LocalRef | undefined {
  const cached = table.cold.get(id)
  const archived = cached === undefined ? table.archive?.read(id) : undefined
  if (archived === undefined) return cached
  const local = readState(archived.bytes, trusting(table))
  if (!survivesPruning(table, local)) return undefined
  local.row = { token: 0, digest: archived.digest, dueMs: archived.dueMs }
  local.isCold = true
  table.cold.set(id, local)
  return local
}

/** Puts an archived ref among those that the periodic scans see. */
export function activateRef(table: RefTable, local: LocalRef): void {
  if (local.isCold !== true) return
  local.isCold = false
  table.cold.delete(local.entry.id)
  addRef(table, local)
}

/** Takes a ref out of memory. The archive must have its state. */
export function evictRef(table: RefTable, local: LocalRef): void {
  dropRef(table, local.entry.id)
  local.isCold = true
  table.cold.set(local.entry.id, local)
}

/**
 * Verifies a peer's entry, skipping the records that are already known.
 * @throws CairnError BAD_MESSAGE, WRONG_NETWORK
 */
export function verifyEntry(table: RefTable, received: RefEntryBytes): KnownRef[] {
  const { network, crypto } = table
  const [first] = received.records
  const id = first && idOf(table, first.record)
  return readEntry(received, network, crypto, id === undefined ? undefined : knownRef(table, id)?.entry)
}

function idOf({ recent, crypto: { sha256 } }: RefTable, record: Uint8Array): string {
  return recent.get(toHex(sha256(record))) ?? claimedRefId(record, sha256)
}

const nameCount = ({ stored, archivable }: RefTable): number => stored.size - archivable.size

const isTrash = (record: RefRecord): boolean => internalRefKind(record.name) === 'trash'

/** Looks at every name, so call it only near a limit. */
function trashRecords({ stored, archivable }: RefTable): RefRecord[] {
  const records: RefRecord[] = []
  for (const [id, { entry }] of stored)
    if (entry.best !== undefined && isTrash(entry.best.record) && !archivable.has(id))
      records.push(entry.best.record)
  return records
}

/** Trash entries have their own limit, so a full table allows a removal, and the removal frees a place. */
function isFullFor(table: RefTable, record: RefRecord): boolean {
  if (nameCount(table) < REFS_MAX) return false
  const trash = trashRecords(table).length
  return isTrash(record) ? trash >= TRASH_ENTRIES_MAX : nameCount(table) - trash >= REFS_MAX
}

/** False if the archive may have a state of the ref that cannot be read. A new one would overwrite it. */
function canTellState(table: RefTable, id: string): boolean {
  storedRef(table, id) // this read may fail
  return table.archive?.isAvailable() !== false
}

/** Why this node cannot propose a record now. Undefined if it can. */
export function refusalOf(table: RefTable, record: RefRecord): CairnError | undefined {
  const { stored, archivable, archive, directoryId } = table
  const { id, root } = record
  if (!canTellState(table, id)) {
    return new CairnError('BUSY', 'nothing was changed: this node cannot read its table of pins now', {
      hint: 'try again; if it lasts, the log of the node has the cause'
    })
  }
  if (isVoid(table.gone, record))
    return new CairnError('NOT_FOUND', 'nothing was changed: the pin has been removed')
  const isArchived = archive !== undefined && (root === undefined || recordType(record) === 'pin')
  if (id === directoryId || (stored.has(id) && (isArchived || !archivable.has(id)))) return undefined
  if (!isArchived && isFullFor(table, record)) {
    return new CairnError(
      'FULL',
      `nothing was created: this node has reached its limit of ${REFS_MAX} names`,
      {
        hint: NAMES_HINT
      }
    )
  }
  // The eviction keeps up to REFS_MAX in memory for older peers, and needs some seconds for any others.
  if (isArchived && archivable.size >= 1.5 * REFS_MAX) {
    return new CairnError(
      'FULL',
      `nothing was changed: ${archivable.size} pins wait to be written to the disk`,
      {
        hint: 'cairn status shows whether the disk is full or failing'
      }
    )
  }
  return undefined
}

const isNear = (count: number, limit: number): boolean => 100 * count >= WARNING_PERCENT * limit

/** Warnings from 80 % of each limit on. @param owner the user whose trash counts */
export function tableWarnings(table: RefTable, owner: PeerId): string[] {
  if (!isNear(nameCount(table), Math.min(REFS_MAX, TRASH_ENTRIES_MAX))) return []
  const trash = trashRecords(table)
  const names = nameCount(table) - trash.length
  const entries = trash.filter((record) => record.owner === owner).length
  const warnings: string[] = []
  if (isNear(names, REFS_MAX))
    warnings.push(`this node has ${names} of at most ${REFS_MAX} names: ${NAMES_HINT}`)
  if (isNear(entries, TRASH_ENTRIES_MAX))
    warnings.push(`the trash has ${entries} of at most ${TRASH_ENTRIES_MAX} entries: ${TRASH_HINT}`)
  return warnings
}

/** Whether this node can take a ref that a peer sends. A peer's proposer has applied the tighter limits. */
export function canStoreRef(table: RefTable, id: string): boolean {
  const { stored, directoryId } = table
  return stored.has(id) || id === directoryId || (stored.size < 3 * REFS_MAX && canTellState(table, id))
}

/**
 * Returns the ref, adding it to the table if necessary. `isStored` stores it on disk.
 * @throws CairnError FULL
 */
export function ensureRef(table: RefTable, id: string, isStored: boolean): LocalRef {
  if (!isStored && id !== table.directoryId) return knownRef(table, id) ?? cacheRef(table, id)
  if (!canStoreRef(table, id)) throw new CairnError('FULL', 'the table of names is full or cannot be read')
  return storeRef(table, id)
}

function cacheRef(table: RefTable, id: string): LocalRef {
  const local = { entry: emptyEntry(id), ballot: newBallot(), stored: false }
  table.read.set(id, local)
  evictOldest(table.read, CACHED_REFS_MAX)
  return local
}

/** Like `ensureRef`, for a caller that has applied its own limit. */
export function storeRef(table: RefTable, id: string): LocalRef {
  const local = knownRef(table, id) ?? { entry: emptyEntry(id), ballot: newBallot(), stored: false }
  activateRef(table, local)
  if (local.stored) return local
  table.read.delete(id)
  local.stored = true
  addRef(table, local)
  return local
}

/** Stops carrying a ref after its handover. */
export function dropRef(table: RefTable, id: string): void {
  table.stored.delete(id)
  recordChange(table, id)
  table.order = undefined
}

export function recordChange(table: RefTable, id: string): void {
  table.changes[table.version++ % CHANGES_MAX] = id
  if (table.archive === undefined) return
  const entry = table.stored.get(id)?.entry
  table.archivable.delete(id)
  if (entry !== undefined && isArchivable(entry)) table.archivable.set(id, undefined)
}

/**
 * The ids of the refs that were added, changed or dropped since a version. Undefined if that is too old, or
 * if the directory has changed, which decides who stores all others.
 */
export function changedSince(
  { version, changes, directoryId = '' }: RefTable,
  since: number
): readonly string[] | undefined {
  if (version - since > CHANGES_MAX) return undefined
  const ids = new Set<string>()
  for (let at = since; at < version; at++) ids.add(changes[at % CHANGES_MAX] as string)
  return ids.has(directoryId) ? undefined : [...ids]
}

export function storedIds(table: RefTable): readonly string[] {
  table.order ??= [...table.stored.keys()].sort()
  return table.order
}

/** Merges records into a ref's entry. Returns whether anything changed. */
export function applyRecords(table: RefTable, local: LocalRef, records: readonly KnownRef[]): boolean {
  const changed = mergeEntry(local.entry, records, local.ballot.vote?.hash)
  if (changed) local.digest = local.learners = undefined
  if (changed) pruneRef(table.gone, table.self, local)
  for (const { record } of records) {
    table.recent.set(record.hash, record.id)
    evictOldest(table.recent, RECENT_MAX)
  }
  if (changed) activateRef(table, local)
  if (changed && local.stored) recordChange(table, local.entry.id)
  return changed
}

export function digestOf(table: Pick<Reading, 'crypto'>, local: LocalRef): string {
  local.digest ??= entryDigest(local.entry, table.crypto.sha256)
  return local.digest
}
