/**
 * Adoption: the state transfer to new registrars. Each copies all names from a majority of the old ones. A
 * source makes the new directory record durable before it lists its names, so a registration either is in
 * that list, or learns of the new registrars from the source and starts again.
 */
import type { PeerId } from '../base/block.ts'
import { onlineMembers } from '../placement/holders.ts'
import type { ArchivePage } from './archive.ts'
import { scanArchive } from './archive-scans.ts'
import { type DirectoryMessage, NAMES_PAGE, WANTED_MAX } from './directory-messages.ts'
import type { Adoption, NameDirectory, Pull } from './directory-state.ts'
import { directoryRecord } from './learners.ts'
import type { LocalRef } from './local-ref.ts'
import { directoryBytes, NO_ENTRY } from './registration.ts'
import { hasMajorities, isListedEntry, isOpening, needsAdoption, unanimous } from './rules/directory.ts'
import { ENTRY_BYTES_MAX, type RefEntryBytes, writeEntry } from './rules/entry.ts'
import { LISTING_KEYS } from './rules/listing-keys.ts'
import type { RefRecord } from './rules/record.ts'
import {
  type LoopbackContext,
  mergePeerEntry,
  persist,
  persistDue,
  persistSoon,
  type RefAction,
  type RefContext,
  type Refs
} from './state.ts'
import { ensureRef, knownRef, storedIds, storedRef, verifyEntry } from './table.ts'

/** Delay before a request or an announcement is repeated, ms. */
const RETRY_MS = 1_000

type Received<T> = { from: PeerId; message: DirectoryMessage & { type: T } }

/** Whether a majority of the record's electorate stores all names, so that it may have a successor. */
export function isAdopted({ adoption }: NameDirectory, record: RefRecord): boolean {
  if (!needsAdoption(record)) return true
  if (adoption?.hash !== record.hash) return false
  return hasMajorities([record.electorate], (peer) => adoption.adoptedBy.has(peer))
}

function adoptionOf(directory: NameDirectory, { hash }: RefRecord): Adoption {
  if (directory.adoption?.hash !== hash) {
    const none = { pulls: new Map(), pulled: new Set<PeerId>(), adoptedBy: new Set<PeerId>() }
    directory.adoption = { hash, phase: 'pulling', announceAtMs: 0, ...none }
  }
  return directory.adoption
}

/** The groups of which a majority must be copied. Before the directory, any node may have had a name. */
function sourcesOf({ roster }: Refs, { holders }: RefContext, record: RefRecord) {
  if (!isOpening(record)) return record.voters
  return unanimous(record.epoch === 0 ? (roster?.nodes.keys() ?? []) : onlineMembers(holders))
}

/** Sends the requests and announcements that are due, and syncs once enough sources are copied. */
export function advanceAdoption(refs: Refs, context: RefContext, directory: NameDirectory): RefAction[] {
  const { table } = refs
  const { nowMs, holders } = context
  const record = directoryRecord(table)
  if (record === undefined || !needsAdoption(record) || !record.electorate.includes(table.self)) return []
  const adoption = adoptionOf(directory, record)
  const isReachablePeer = (peer: PeerId) =>
    peer !== table.self && holders.standing.get(peer)?.online !== false
  if (adoption.phase === 'syncing' || refs.voter.isBehind) return []
  if (adoption.phase === 'done') {
    if (nowMs < adoption.announceAtMs) return []
    adoption.announceAtMs = nowMs + RETRY_MS
    const message = { type: 'ref-adopted', directory: directoryBytes(refs, directory) } as const
    return record.electorate.filter(isReachablePeer).map((to) => ({ type: 'send', to, message }))
  }
  const sources = sourcesOf(refs, context, record)
  const isPulled = (peer: PeerId) => peer === table.self || adoption.pulled.has(peer)
  const knowsSources = !isOpening(record) || (directory.hasRoster && !context.isIsolated)
  if (knowsSources && hasMajorities(sources, isPulled)) {
    adoption.phase = 'syncing'
    const written = persistDue(refs, Number.POSITIVE_INFINITY)
    return [
      ...written,
      ...persist(refs, ensureRef(table, directory.id, true), { type: 'adopted', hash: record.hash })
    ]
  }
  const awaited = [...new Set(sources.flat())].filter((peer) => !isPulled(peer) && isReachablePeer(peer))
  return awaited.flatMap((to) => {
    const pull: Pull = adoption.pulls.get(to) ?? {
      token: refs.nextToken++,
      after: undefined,
      missing: [],
      isFullyListed: false,
      retryAtMs: nowMs
    }
    adoption.pulls.set(to, pull)
    if (nowMs < pull.retryAtMs) return []
    pull.retryAtMs = nowMs + RETRY_MS
    const { token, after, missing } = pull
    const request = {
      token,
      after,
      wanted: missing.slice(0, WANTED_MAX),
      directory: directoryBytes(refs, directory)
    }
    return { type: 'send', to, message: { type: 'ref-names', ...request } }
  })
}

/** Answers as a source. */
export function onNames(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory,
  { from, message: { token, after, wanted, ...message } }: Received<'ref-names'>
): RefAction[] {
  const merged = mergePeerEntry(refs, context, directory.id, message.directory)
  const local = refs.table.stored.get(directory.id)
  if (local?.entry.best === undefined) return merged
  if (wanted.length > 0) {
    const entries = entriesOf(refs, wanted)
    return [...merged, { type: 'send', to: from, message: { type: 'ref-named', token, ids: [], entries } }]
  }
  const query = { keys: [LISTING_KEYS.removedNames], owner: undefined, after, limit: NAMES_PAGE }
  const answered = scanArchive(refs, context, query, (removed) => {
    if ('failure' in removed) return [] // the request is repeated
    const reply = {
      type: 'ref-named',
      token,
      ids: namesAfter(refs, after, removed),
      entries: []
    } satisfies DirectoryMessage
    return persist(refs, local, { type: 'reply', to: from, message: reply })
  })
  return [...merged, ...answered]
}

/** A page of the names in memory and in the archive. Only the last page is short. */
function namesAfter({ table }: Refs, after: string | undefined, removed: ArchivePage): string[] {
  const isListed = (id: string) =>
    id !== table.directoryId && isListedEntry((table.stored.get(id) as LocalRef).entry)
  const inMemory = storedIds(table).filter((id) => id > (after ?? '') && isListed(id))
  return [...new Set([...inMemory, ...removed.refs.map(({ id }) => id)])].sort().slice(0, NAMES_PAGE)
}

/** The first entries that fit one message. */
function entriesOf({ table }: Refs, ids: readonly string[]): RefEntryBytes[] {
  const entries: RefEntryBytes[] = []
  let size = 0
  for (const id of ids) {
    const entry = storedRef(table, id)?.entry
    const written = entry === undefined ? NO_ENTRY : writeEntry(entry)
    for (const { record, receipts } of written.records) {
      size += receipts.reduce((sum, { length }) => sum + length + 2, record.length + 8)
    }
    if (size > ENTRY_BYTES_MAX && entries.length > 0) break
    entries.push(written)
  }
  return entries
}

export function onNamed(
  refs: Refs,
  context: RefContext,
  directory: NameDirectory,
  { from, message: { token, ids, entries } }: Received<'ref-named'>
): RefAction[] {
  const { table } = refs
  const { adoption } = directory
  const pull = adoption?.pulls.get(from)
  if (adoption?.phase !== 'pulling' || pull?.token !== token) return []
  const storeRef = (id: string): void => {
    if (storedRef(table, id) === undefined) persistSoon(refs, context, ensureRef(table, id, true))
  }
  const actions: RefAction[] = []
  if (pull.missing.length === 0) {
    pull.missing = ids
    pull.after = ids.at(-1)
    pull.isFullyListed = ids.length < NAMES_PAGE
  }
  for (const [index, entry] of entries.entries()) {
    const id = pull.missing[index]
    if (id === undefined || entry.records.length === 0) continue
    actions.push(...mergePeerEntry(refs, context, id, entry))
    storeRef(id)
  }
  // Any committed record proves that a name exists. Of other names every source may know another rival.
  const isCommitted = (id: string) => knownRef(table, id)?.entry.best !== undefined
  const rest = pull.missing.slice(entries.length)
  for (const id of rest.filter(isCommitted)) storeRef(id)
  pull.missing = rest.filter((id) => !isCommitted(id))
  pull.token = refs.nextToken++
  pull.retryAtMs = context.nowMs
  if (pull.isFullyListed && pull.missing.length === 0) adoption.pulled.add(from)
  return [...actions, ...advanceAdoption(refs, context, directory)]
}

/** The names that were copied are durable, or could not be written. */
export function onAdoptionPersisted({ directory, table }: Refs, hash: string, isDurable: boolean): void {
  const adoption = directory?.adoption
  if (directory === undefined || adoption?.hash !== hash) return
  adoption.phase = isDurable ? 'done' : 'pulling'
  if (!isDurable) return
  adoption.adoptedBy.add(table.self)
  directory.checkAtMs = 0
}

export function onAdopted(
  refs: Refs,
  context: RefContext,
  directory: NameDirectory,
  { from, message }: Received<'ref-adopted'>
): RefAction[] {
  const merged = mergePeerEntry(refs, context, directory.id, message.directory)
  const record = directoryRecord(refs.table)
  if (record === undefined) return merged
  if (record.hash === verifyEntry(refs.table, message.directory)[0]?.record.hash) {
    adoptionOf(directory, record).adoptedBy.add(from)
    directory.checkAtMs = 0
    return merged
  }
  const push = { type: 'ref-push', token: undefined, entry: directoryBytes(refs, directory) } as const
  return [...merged, { type: 'send', to: from, message: push }]
}
