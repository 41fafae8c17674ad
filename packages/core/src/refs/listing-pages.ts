/** The pages with which a node answers the listing of another (`listing.ts`). */

import { type ArchivePage, type ArchiveQuery, EMPTY_PAGE } from './archive.ts'
import { idsWithKeys, type KeyIndex, positionAfter } from './key-index.ts'
import { idsOf, isMostlyRemoved, type ListingIndex, pendingOf } from './listing-index.ts'
import {
  ACCEPTS_KNOWN,
  CURRENT_ONLY,
  hasFlag,
  type PageRequest,
  REF_LIST_BYTES_MAX,
  REF_PAGE,
  REMOVALS_OMITTED,
  type RefMessage,
  shortHashOf,
  WITHOUT_PINS
} from './messages.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import { LISTING_KEYS } from './rules/listing-keys.ts'
import { type RefTable, storedRef } from './table.ts'

/** Maximum records per page of a listing. */
const LISTED_MAX = 512

type Page = RefMessage & { type: 'ref-listed' }

/** The part of the archive that the answer to a request needs. Undefined if it needs none. */
export function archiveQueryOf(request: PageRequest): ArchiveQuery | undefined {
  if (request.type === 'ref-list-removals') return undefined
  const { token, owner, after } = request
  if (request.type === 'ref-list-keys')
    return { keys: request.keys, owner, after, through: request.through, limit: REF_PAGE }
  const kinds = { currentOnly: hasFlag(token, CURRENT_ONLY), withoutPins: hasFlag(token, WITHOUT_PINS) }
  return { keys: archivedKeys(kinds), owner, after, limit: REF_PAGE }
}

/** The listing keys of the archived refs in a listing without a selection. Undefined stands for all. */
export function archivedKeys({ currentOnly = false, withoutPins = false }): string[] | undefined {
  if (currentOnly) return withoutPins ? [] : [LISTING_KEYS.pins]
  return withoutPins ? [LISTING_KEYS.removedNames] : undefined
}

/** @param archived the result of `archiveQueryOf` */
export function listPage(
  { index, keyIndex }: { index: ListingIndex; keyIndex: KeyIndex },
  table: RefTable,
  { isExpired }: { isExpired(known: KnownRef): boolean },
  request: PageRequest,
  archived: ArchivePage = EMPTY_PAGE
): Page {
  const bestOf = (entry: RefEntry | undefined): KnownRef[] =>
    entry?.best === undefined || isExpired(entry.best) ? [] : [entry.best]
  if (request.type === 'ref-list-removals') {
    // A record with a root is new since the first phase, and may follow a removal that was left out.
    const page = fillPage(request.token, request.ids, (id) => bestOf(storedRef(table, id)?.entry))
    return { ...page, next: page.next ?? request.ids.at(-1) }
  }
  const { token, owner, after = '' } = request
  const hashes = new Map(
    request.type === 'ref-list' ? [] : request.known.map(({ id, digest }) => [id, digest])
  )
  const archivedHashes = new Map(archived.refs.map(({ id, hash }) => [id, hash]))
  const isNew = ({ record }: KnownRef) => hashes.get(record.id) !== shortHashOf(record)
  const listedOf = (id: string): KnownRef[] => {
    const isSame = hashes.has(id) && hashes.get(id) === archivedHashes.get(id)
    const entry = (isSame ? table.stored.get(id) : storedRef(table, id))?.entry
    return [...bestOf(entry).filter(isNew), entry && pendingOf(entry)].filter((known) => known !== undefined)
  }
  // Up to as many removals as names cost at most twice the bytes, and save a round trip. A requester that
  // names its records seldom needs that.
  const isByKey = request.type === 'ref-list-keys'
  const mayOmit =
    hashes.size > 0 || table.archive?.isEmpty() === false || isMostlyRemoved(index, table, owner)
  const omits = isByKey || (hasFlag(token, CURRENT_ONLY) && mayOmit)
  const inMemory = isByKey
    ? idsWithKeys(keyIndex, table, request)
    : idsAfter(idsOf(index, table, owner, omits ? 'current' : 'all'), after)
  const others = [...new Set([...hashes.keys(), ...archivedHashes.keys()])].filter((id) => id > after).sort()
  const ids = mergedIds(inMemory, others, archived.next ?? (isByKey ? request.through : undefined))
  const flags = (omits ? REMOVALS_OMITTED : 0) + (hasFlag(token, CURRENT_ONLY) ? ACCEPTS_KNOWN : 0)
  const page = fillPage(token + flags, ids, listedOf)
  return { ...page, next: page.next ?? archived.next }
}

/** The union of two sorted sequences of ids, up to and including `through`. */
export function* mergedIds(
  first: Iterable<string>,
  second: readonly string[],
  through: string | undefined
): Generator<string> {
  const isWanted = (id: string): boolean => through === undefined || id <= through
  let at = 0
  for (const id of first) {
    if (!isWanted(id)) break
    for (; at < second.length && (second[at] as string) <= id; at++)
      if (second[at] !== id) yield second[at] as string
    yield id
  }
  yield* second.slice(at).filter(isWanted)
}

export function* idsAfter(ids: readonly string[], after = ''): Generator<string> {
  for (let at = positionAfter(ids, after); at < ids.length; at++) yield ids[at] as string
}

/** `next` is the last id that the page covers, if others remain. */
function fillPage(token: number, ids: Iterable<string>, select: (id: string) => KnownRef[]): Page {
  const records: { record: Uint8Array; receipts: Uint8Array[] }[] = []
  let size = 0
  let lastId: string | undefined
  for (const id of ids) {
    const batch = select(id).map(({ record, receipts }) => ({
      record: record.bytes,
      receipts: [...receipts.values()].map(({ bytes }) => bytes)
    }))
    if (batch.length === 0) continue
    for (const { record, receipts } of batch)
      size += receipts.reduce((sum, one) => sum + one.length + 2, record.length + 8)
    if (records.length + batch.length > LISTED_MAX || (size > REF_LIST_BYTES_MAX && records.length > 0))
      return { type: 'ref-listed', token, records, next: lastId }
    records.push(...batch)
    lastId = id
  }
  return { type: 'ref-listed', token, records, next: undefined }
}
