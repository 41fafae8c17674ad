/**
 * Listing of refs for callers: every online node reports the refs that it stores, page by page, and the
 * highest committed record of each wins. `quorum-list.ts` decides whether the result is complete.
 *
 * Removed names accumulate for good, so a node may leave them out of a listing of the current names. In a
 * second phase it is then asked for its removals among the names that the others have listed. A node that has
 * missed a removal therefore cannot bring the name back, and the cost follows the current names.
 *
 * An owner has its own records, and a backup lists them a dozen times. So a request names those that the
 * requester has, and the answers repeat none of them.
 *
 * A *selection* lists only the refs with certain keys, or one page of them. Pages are ranges of ids, so each
 * node is asked for no more than its part of the range.
 */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { DATA_LIMITS } from '../base/limits.ts'
import { evictOldest } from '../base/lru.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import {
  type ArchivePage,
  type ArchiveQuery,
  EMPTY_PAGE,
  type ScanAction,
  type ScanResult
} from './archive.ts'
import { idsWithKeys, type KeyIndex } from './key-index.ts'
import { idsOf, type ListingIndex, pendingOf } from './listing-index.ts'
import { archivedKeys, idsAfter, mergedIds } from './listing-pages.ts'
import {
  CURRENT_ONLY,
  hasFlag,
  isAbstention,
  REF_PAGE,
  REMOVALS_OMITTED,
  type RefMessage,
  shortHashOf,
  WITHOUT_PINS
} from './messages.ts'
import { type KnownRef, knownAcknowledged, type RefEntryBytes, readEntry } from './rules/entry.ts'
import { claimedRefId, type RefRecord } from './rules/record.ts'
import { isVoid } from './rules/void-pins.ts'
import { type RefTable, storedRef } from './table.ts'
import type { Eligibility } from './voter-state.ts'

/** Concurrent listings, and the timeout per page, ms. */
const LISTS_MAX = 64
const LIST_MS = 2_000
/** Archived refs that one step decodes: about 20 ms. */
const LOCAL_PAGE = 256
/**
 * Time after which no further page is requested where peers are not trusted, ms. One that never stops would
 * otherwise hold up every listing. An honest node sends 100,000 names in less.
 */
const UNTRUSTED_LISTING_MS_MAX = 300_000
/** Pages per second from a node that drops excess requests. Two such bursts may fall into one second. */
const BURST_PAGES_MAX = DATA_LIMITS.questionsPerSecond / 4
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

interface Listing {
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

/** Reads this node's refs, of one owner or of all, and then asks every online node for its own. */
export function startListing(
  state: Listings,
  table: RefTable,
  context: ListContext,
  wanted: ListRequest
): ListAction[] {
  const { request, owner, currentOnly = false, selection } = wanted
  const listing: Listing = {
    request,
    startedMs: context.nowMs,
    owner,
    currentOnly,
    selection,
    lastId: undefined,
    localEnd: undefined,
    records: new Map(),
    known: new Map(),
    waiting: new Map(),
    bursts: new Map(),
    self: table.self,
    responders: [table.self],
    silent: [],
    abstained: new Set(context.eligibility() === 'abstains' ? [table.self] : []),
    pending: new Map(),
    seen: new Map(),
    omitting: new Map(),
    toCheck: undefined
  }
  const readAfter = (after: string | undefined, now: ListContext): ListAction[] => {
    const resume = (result: ScanResult, later: ListContext): ListAction[] => {
      if ('failure' in result) return [{ type: 'refs-unlisted', request, failure: result.failure }]
      addLocalPage(state, table, later, listing, { after, archived: result })
      const isComplete = listing.localEnd !== undefined || result.next === undefined
      return isComplete ? askOthers(state, later, listing, wanted) : readAfter(result.next, later)
    }
    const limit = Math.min(selection?.limit ?? LOCAL_PAGE, LOCAL_PAGE)
    const query = { keys: selection?.keys ?? archivedKeys(wanted), owner, after, limit, needsStates: true }
    return now.scan?.(query, resume) ?? resume(EMPTY_PAGE, now)
  }
  return readAfter(selection?.after, context)
}

/** Adds the refs of a page of the archive, and those in memory that lie in the same range. */
function addLocalPage(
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

function askOthers(
  state: Listings,
  context: ListContext,
  listing: Listing,
  wanted: ListRequest
): ListAction[] {
  const { self, currentOnly, selection, records } = listing
  const others = wanted.isLocal === true ? [] : onlineMembers(context.holders).filter((peer) => peer !== self)
  if (state.listings.size >= LISTS_MAX) listing.silent.push(...others)
  if (listing.silent.length === others.length) {
    cutToPage(listing)
    return [listingResult(listing, context)]
  }
  if ((currentOnly || selection !== undefined) && records.size <= REF_PAGE)
    for (const [id, { record }] of records) listing.known.set(id, shortHashOf(record as RefRecord))
  const token = state.nextToken++ + (wanted.withoutPins === true ? WITHOUT_PINS : 0)
  state.listings.set(token, listing)
  return others.map((to) => requestPage(listing, context, to, { token, after: selection?.after }))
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
function isPageFull({ records, selection }: Listing, throughId: string): boolean {
  const limit = selection?.limit
  return limit !== undefined && [...records.keys()].filter((id) => id <= throughId).length >= limit
}

/** Every node has reported its refs up to the last id that remains, unless it is silent. */
function cutToPage(listing: Listing): void {
  const { records, selection } = listing
  if (selection?.limit === undefined) return
  const ids = [...records.keys()].sort()
  listing.lastId = ids[selection.limit - 1]
  for (const id of ids.slice(selection.limit)) records.delete(id)
}

function listingResult(listing: Listing, context: ListContext): ListAction {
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

function requestPage(
  { owner, currentOnly, selection, known, waiting, toCheck, localEnd: through }: Listing,
  { nowMs, slackMs = 0, hasArchive }: ListContext,
  to: PeerId,
  { token, after }: { token: number; after: string | undefined }
): ListAction {
  waiting.set(to, nowMs + LIST_MS + slackMs)
  const ids = toCheck?.get(to)?.slice(0, REF_PAGE)
  if (ids !== undefined) return { type: 'send', to, message: { type: 'ref-list-removals', token, ids } }
  const request = { token: currentOnly ? token + CURRENT_ONLY : token, owner, after }
  const items = [...known].flatMap(([id, digest]) => (id > (after ?? '') ? { id, digest } : []))
  if (selection !== undefined && hasArchive?.(to) === true) {
    const keys = [...selection.keys]
    return { type: 'send', to, message: { type: 'ref-list-keys', ...request, known: items, keys, through } }
  }
  if (known.size === 0) return { type: 'send', to, message: { type: 'ref-list', ...request } }
  return { type: 'send', to, message: { type: 'ref-list-others', ...request, known: items } }
}

/** Call once a second. Resumes throttled listings, and goes on without the nodes that have timed out. */
export function listingsTick(state: Listings, table: RefTable, context: ListContext): ListAction[] {
  const { nowMs } = context
  const actions: ListAction[] = []
  for (const [token, listing] of [...state.listings]) {
    for (const [peer, { after }] of listing.bursts)
      if (after !== undefined) actions.push(requestPage(listing, context, peer, { token, after }))
    listing.bursts.clear()
    if ([...listing.waiting.values()].some((untilMs) => untilMs > nowMs)) continue
    listing.silent.push(...listing.waiting.keys())
    listing.waiting.clear()
    actions.push(...endPhase(state, table, context, token))
  }
  return actions
}

/** Ends the listing, unless the nodes that have omitted their removals must still be asked for some. */
function endPhase(state: Listings, table: RefTable, context: ListContext, token: number): ListAction[] {
  const listing = state.listings.get(token) as Listing
  state.listings.delete(token)
  if (listing.toCheck !== undefined) return [listingResult(listing, context)]
  cutToPage(listing)
  listing.toCheck = new Map()
  const omitting = [...listing.omitting].filter(([peer]) => !listing.silent.includes(peer))
  const current = omitting.length === 0 ? [] : idsToCheck(state, table, listing)
  for (const [peer, listed] of omitting) {
    const ids = current.filter((id) => !listed.has(id) && !listing.known.has(id))
    if (ids.length > 0) listing.toCheck.set(peer, ids)
    else listing.responders.push(peer)
  }
  if (listing.toCheck.size === 0) return [listingResult(listing, context)]
  const next = state.nextToken++ // so that a repeated page of the first phase is not taken for an answer
  state.listings.set(next, listing)
  return [...listing.toCheck.keys()].map((to) =>
    requestPage(listing, context, to, { token: next, after: undefined })
  )
}

/** The names that seem current. Those with a local fork need a record even if the local one has expired. */
function idsToCheck({ index }: Listings, table: RefTable, { owner, records, selection }: Listing): string[] {
  const ids = [...records].flatMap(([id, { isRemoval }]) => (isRemoval ? [] : id))
  if (selection !== undefined) return ids.sort()
  const forked = idsOf(index, table, owner, 'current').filter(
    (id) => !records.has(id) && table.stored.get(id)?.entry.forks.length
  )
  return [...ids, ...forked].sort()
}

export function onListed(
  state: Listings,
  table: RefTable,
  context: ListContext,
  from: PeerId,
  page: RefMessage & { type: 'ref-listed' }
): ListAction[] {
  const token = page.token % CURRENT_ONLY
  const listing = state.listings.get(token)
  if (listing === undefined || !listing.waiting.has(from)) return []
  if (isAbstention(page.token)) listing.abstained.add(from)
  if (hasFlag(page.token, REMOVALS_OMITTED) && !listing.omitting.has(from))
    listing.omitting.set(from, new Set())
  for (const known of page.records) {
    const id = addReported(state, table, context, listing, known)
    if (id !== undefined) listing.omitting.get(from)?.add(id)
  }
  const next = advance(listing, from, page.next)
  if (next !== undefined) {
    // The node then counts as silent, once its last request has timed out.
    if (context.limitsPages === true && context.nowMs - listing.startedMs > UNTRUSTED_LISTING_MS_MAX)
      return []
    const pages = (listing.bursts.get(from)?.pages ?? 0) + 1
    const mustWait = pages >= BURST_PAGES_MAX && context.limitsPages === true
    listing.bursts.set(from, { pages, after: mustWait ? next : undefined })
    return mustWait ? [] : [requestPage(listing, context, from, { token, after: next })]
  }
  listing.waiting.delete(from)
  listing.bursts.delete(from)
  if (listing.toCheck !== undefined || !listing.omitting.has(from)) listing.responders.push(from)
  return listing.waiting.size > 0 ? [] : endPhase(state, table, context, token)
}

/** The cursor of a node's next page. Undefined after its last. */
function advance(listing: Listing, from: PeerId, next: string | undefined): string | undefined {
  const { toCheck } = listing
  if (next === undefined) return undefined
  if (toCheck === undefined) return isPageFull(listing, next) ? undefined : next
  const left = (toCheck.get(from) ?? []).filter((id) => id > next)
  toCheck.set(from, left)
  return left.length === 0 ? undefined : next
}

/** Returns the id of the ref, if the record is committed. @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
function addReported(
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
