/** The pages with which a node answers the listing of another (`listing.ts`). */
import { idsWithKeys, type KeyIndex, positionAfter } from './key-index.ts'
import { idsOf, isMostlyRemoved, type ListingIndex, pendingOf } from './listing-index.ts'
import {
  ACCEPTS_KNOWN,
  CURRENT_ONLY,
  hasFlag,
  type ListRequest,
  REF_LIST_BYTES_MAX,
  REMOVALS_OMITTED,
  type RefMessage,
  shortHashOf
} from './messages.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import type { RefTable } from './table.ts'

/** Maximum records per page of a listing. */
const LISTED_MAX = 512

type Page = RefMessage & { type: 'ref-listed' }

export function listPage(
  { index, keyIndex }: { index: ListingIndex; keyIndex: KeyIndex },
  table: RefTable,
  { isExpired }: { isExpired(known: KnownRef): boolean },
  request: ListRequest
): Page {
  const bestOf = ({ best }: RefEntry): KnownRef[] => (best === undefined || isExpired(best) ? [] : [best])
  if (request.type === 'ref-list-removals') {
    // A record with a root is new since the first phase, and may follow a removal that was left out.
    const page = fillPage(table, request.token, request.ids, bestOf)
    return { ...page, next: page.next ?? request.ids.at(-1) }
  }
  const { token, owner, after = '' } = request
  const hashes = new Map(
    request.type === 'ref-list' ? [] : request.known.map(({ id, digest }) => [id, digest])
  )
  const isNew = ({ record }: KnownRef) => hashes.get(record.id) !== shortHashOf(record)
  const listedOf = (entry: RefEntry): KnownRef[] =>
    [...bestOf(entry).filter(isNew), pendingOf(entry)].filter((known) => known !== undefined)
  // Up to as many removals as names cost at most twice the bytes, and save a round trip. A requester that
  // names its records seldom needs that.
  const isByKey = request.type === 'ref-list-keys'
  const omits =
    isByKey || (hasFlag(token, CURRENT_ONLY) && (hashes.size > 0 || isMostlyRemoved(index, table, owner)))
  const own = isByKey
    ? idsWithKeys(keyIndex, table, request)
    : idsAfter(idsOf(index, table, owner, omits ? 'current' : 'all'), after)
  const ids = merged(own, [...hashes.keys()].filter((id) => id > after).sort())
  const flags = (omits ? REMOVALS_OMITTED : 0) + (hasFlag(token, CURRENT_ONLY) ? ACCEPTS_KNOWN : 0)
  return fillPage(table, token + flags, ids, listedOf)
}

/** The union of two sorted sequences. */
function* merged(first: Iterable<string>, second: readonly string[]): Generator<string> {
  let at = 0
  for (const id of first) {
    for (; at < second.length && (second[at] as string) <= id; at++)
      if (second[at] !== id) yield second[at] as string
    yield id
  }
  yield* second.slice(at)
}

function* idsAfter(ids: readonly string[], after: string): Generator<string> {
  for (let at = positionAfter(ids, after); at < ids.length; at++) yield ids[at] as string
}

/** `next` is the last id that the page covers, if others remain. */
function fillPage(
  table: RefTable,
  token: number,
  ids: Iterable<string>,
  select: (entry: RefEntry) => KnownRef[]
): Page {
  const records: { record: Uint8Array; receipts: Uint8Array[] }[] = []
  let size = 0
  let lastId: string | undefined
  for (const id of ids) {
    const entry = table.stored.get(id)?.entry
    const batch = (entry === undefined ? [] : select(entry)).map(({ record, receipts }) => ({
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
