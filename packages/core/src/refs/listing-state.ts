/**
 * The state of a listing, and the merge of local and reported records into it. The highest committed record
 * of each ref wins.
 */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { evictOldest } from '../base/lru.ts'
import type { Holders } from '../placement/holders.ts'
import type { ArchivePage, ArchiveQuery, ScanAction, ScanResult } from './archive.ts'
import { idsWithKeys, type KeyIndex } from './key-index.ts'
import { idsOf, type ListingIndex, pendingOf } from './listing-index.ts'
import { idsAfter, mergedIds } from './listing-pages.ts'
import type { RefMessage } from './messages.ts'
import { type KnownRef, knownAcknowledged, type RefEntryBytes, readEntry } from './rules/entry.ts'
import { claimedRefId, type RefRecord } from './rules/record.ts'
import { isVoid } from './rules/void-pins.ts'
import { type RefTable, storedRef } from './table.ts'
import type { Eligibility } from './voter-state.ts'

/**
 * Cache of verified records that other nodes store, so that the next listing skips their signatures. About 5
 * MB.
 */
const VERIFIED_MAX = 16_384

export type ListAction =
  | ScanAction
  /** This node cannot read its own refs. */
  | { type: 'refs-unlisted'; request: number; failure: string }
  | { type: 'send'; to: PeerId; message: RefMessage }
  /**
   * `responders` answered in full, and count. `pending`: names that an undecided proposal would create or
   * remove.
   */
  | {
      type: 'refs-listed'
      request: number
      records: ListedRef[]
      silent: PeerId[]
      responders: PeerId[]
      pending: Named[]
      /** The last id that a page covers, if more may follow. */
      next: string | undefined
    }

/** The result may also have records without the keys, and lack pending names. */
export interface RefSelection {
  /** Selects the refs that have any of these (`rules/listing-keys.ts`). */
  readonly keys: readonly string[]
  /** The `next` of the previous page. */
  readonly after?: string | undefined
  /** Maximum records of the page. */
  readonly limit?: number | undefined
}

export interface ListRequest {
  readonly request: number
  /** Undefined for all. */
  readonly owner: PeerId | undefined
  /** The result may lack the records of removed names. */
  readonly currentOnly?: boolean
  /** The result may lack pins. */
  readonly withoutPins?: boolean
  /** No other node is asked. */
  readonly isLocal?: boolean
  readonly selection?: RefSelection
}

type Named = Pick<RefRecord, 'id' | 'owner' | 'name'>

/** A verified record, already decoded if this node stores it. */
export interface ListedRef {
  readonly bytes: Uint8Array
  readonly record?: RefRecord | undefined
}

type Listed = Pick<RefRecord, 'id' | 'owner' | 'epoch' | 'sequence'> & { isRemoval: boolean }

export interface Listing {
  readonly request: number
  readonly startedMs: number
  readonly self: PeerId
  readonly owner: PeerId | undefined
  readonly currentOnly: boolean
  readonly selection: RefSelection | undefined
  /** The last id of a full page, once the first phase has ended. */
  lastId: string | undefined
  /** The id at which this node's own refs have filled the page. */
  localEnd: string | undefined
  readonly records: Map<string, ListedRef & Omit<Listed, 'id' | 'owner'>>
  /** The local records that a request names, by id. */
  readonly known: Map<string, string>
  readonly waiting: Map<PeerId, number>
  /** The pages of each node since the last tick, and the cursor of a request that waits for the next. */
  readonly bursts: Map<PeerId, { pages: number; after: string | undefined }>
  readonly responders: PeerId[]
  readonly silent: PeerId[]
  /** Nodes whose names are listed, but which count in no quorum. */
  readonly abstained: Set<PeerId>
  readonly pending: Map<string, Named>
  /** The ref ids of the records received so far, by hash. Every learner of a ref sends the same one. */
  readonly seen: Map<string, string>
  /** The nodes that have left out their removals, with the ids that they have listed. */
  readonly omitting: Map<PeerId, Set<string>>
  /** In the second phase: the sorted ids for whose removals each of those nodes has yet to answer. */
  toCheck: Map<PeerId, string[]> | undefined
}

export interface Listings {
  nextToken: number
  readonly index: ListingIndex
  readonly keyIndex: KeyIndex
  readonly listings: Map<number, Listing>
  /** Listed records that were verified as committed, by hash. The oldest is evicted first. */
  readonly verified: Map<string, Listed>
}

export interface ListContext {
  /** What to add to timeouts because the nodes are far apart. */
  slackMs?: number
  holders: Holders
  nowMs: number
  /** Whether a record has expired by this node's clock. It is still carried, but not listed. */
  isExpired(known: KnownRef): boolean
  /** Whether this node's own names count towards the quorums of a listing. */
  eligibility(): Eligibility
  /** Whether peers limit the rate of requests for pages. */
  limitsPages?: boolean
  /** A peer of `OLDEST_RELEASE` has none, and is asked for all its refs in the range of a selection. */
  hasArchive?(peer: PeerId): boolean
  /** Undefined if this node has no archive. */
  scan?(query: ArchiveQuery, resume: (result: ScanResult, context: ListContext) => ListAction[]): ListAction[]
}

/** Adds the refs of a page of the archive, and those in memory that lie in the same range. */
export function addLocalPage(
  state: Listings,
  table: RefTable,
  context: ListContext,
  listing: Listing,
  { after, archived }: { after: string | undefined; archived: ArchivePage }
): void {
  const { owner, currentOnly, selection } = listing
  const inMemory =
    selection === undefined
      ? idsAfter(idsOf(state.index, table, owner, currentOnly ? 'current' : 'all'), after)
      : idsWithKeys(state.keyIndex, table, { keys: selection.keys, owner, after })
  const archivedIds = archived.refs.map(({ id }) => id)
  for (const id of mergedIds(inMemory, archivedIds, archived.next)) {
    const entry = storedRef(table, id)?.entry
    const rival = entry && pendingOf(entry)
    if (rival !== undefined) addPending(listing, rival.record)
    addLocal(listing, context, entry?.best)
    if (listing.records.size !== selection?.limit) continue
    listing.localEnd = id
    return
  }
}

function listedOf({ id, owner, epoch, sequence, root }: RefRecord): Listed {
  return { id, owner, epoch, sequence, isRemoval: root === undefined }
}

function addLocal(listing: Listing, { isExpired }: ListContext, best: KnownRef | undefined): void {
  if (best === undefined || isExpired(best)) return
  const { record } = best
  listing.seen.set(record.hash, record.id)
  addListed(listing, { ...listedOf(record), bytes: record.bytes, record })
}

function addListed({ owner, records, selection, lastId }: Listing, listed: Listed & ListedRef): void {
  if (owner !== undefined && listed.owner !== owner) return
  const { id, epoch, sequence, isRemoval, bytes, record } = listed
  if (id <= (selection?.after ?? '') || id > (lastId ?? id)) return
  const known = records.get(id)
  if (known !== undefined && (epoch - known.epoch || sequence - known.sequence) <= 0) return
  records.set(id, { epoch, sequence, isRemoval, bytes, record })
}

function addPending(listing: Listing, { id, owner, name }: Named): void {
  if (listing.owner === undefined || listing.owner === owner) listing.pending.set(id, { id, owner, name })
}

/** Whether the records up to this id fill the page, so that no later ones are needed. */
export function isPageFull({ records, selection }: Listing, throughId: string): boolean {
  const limit = selection?.limit
  return limit !== undefined && [...records.keys()].filter((id) => id <= throughId).length >= limit
}

/** Every node has reported its refs up to the last id that remains, unless it is silent. */
export function cutToPage(listing: Listing): void {
  const { records, selection } = listing
  if (selection?.limit === undefined) return
  const ids = [...records.keys()].sort()
  listing.lastId = ids[selection.limit - 1]
  for (const id of ids.slice(selection.limit)) records.delete(id)
}

export function listingResult(listing: Listing, context: ListContext): ListAction {
  const { request, self, records, responders, silent, abstained, pending, lastId } = listing
  if (context.eligibility() !== 'counts') abstained.add(self)
  return {
    type: 'refs-listed',
    request,
    records: [...records.values()],
    silent,
    responders: responders.filter((peer) => !abstained.has(peer)),
    pending: [...pending.values()],
    next: lastId
  }
}

/** Returns the id of the ref, if the record is committed. @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
export function addReported(
  state: Listings,
  table: RefTable,
  context: ListContext,
  listing: Listing,
  known: RefEntryBytes['records'][number]
): string | undefined {
  const { sha256 } = table.crypto
  const hash = toHex(sha256(known.record))
  if (listing.seen.has(hash)) return listing.seen.get(hash)
  // This node may have a removal, or a record without the keys, that outranks the record or is the record.
  const local = storedRef(table, claimedRefId(known.record, sha256))?.entry.best
  if (local?.record.root === undefined || listing.selection !== undefined) addLocal(listing, context, local)
  if (listing.seen.has(hash)) return listing.seen.get(hash)
  const listed = state.verified.get(hash) ?? verifyListed(state, table, listing, { records: [known] })
  if (listed === undefined) return undefined
  listing.seen.set(hash, listed.id)
  addListed(listing, { ...listed, bytes: known.record })
  return listed.id
}

/**
 * Returns the record if a majority of its voters has signed it. Otherwise marks its name as pending.
 * @throws CairnError BAD_MESSAGE, WRONG_NETWORK
 */
function verifyListed(
  { verified }: Listings,
  table: RefTable,
  listing: Listing,
  reported: RefEntryBytes
): Listed | undefined {
  const [known] = readEntry(reported, table.network, table.crypto)
  if (known === undefined || isVoid(table.gone, known.record)) return undefined
  if (!knownAcknowledged(known)) return void addPending(listing, known.record)
  const listed = listedOf(known.record)
  verified.set(known.record.hash, listed)
  evictOldest(verified, VERIFIED_MAX)
  return listed
}
