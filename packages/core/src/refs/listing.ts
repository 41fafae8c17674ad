/**
 * Listing of refs for callers: every online node reports the refs that it stores, page by page, and the
 * highest committed record of each wins. `quorum-list.ts` decides whether the result is complete.
 */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { DATA_LIMITS } from '../base/limits.ts'
import { evictOldest } from '../base/lru.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import { ABSTAINED, isAbstention, REF_LIST_BYTES_MAX, type RefMessage } from './messages.ts'
import { isListed } from './rules/directory.ts'
import {
  type KnownRef,
  knownAcknowledged,
  type RefEntry,
  type RefEntryBytes,
  readEntry
} from './rules/entry.ts'
import type { RefRecord } from './rules/record.ts'
import { type LocalRef, type RefTable, storedIdsAfter } from './table.ts'
import type { Eligibility } from './voter-state.ts'

/** Concurrent listings, and the timeout per page, ms. */
const LISTS_MAX = 64
const LIST_MS = 2_000
/**
 * Time after which no further page is requested where peers are not trusted, ms. One that never stops would
 * otherwise hold up every listing. An honest node sends its 100,000 names in less.
 */
const UNTRUSTED_LISTING_MS_MAX = 300_000
/** Pages per second from a node that drops excess requests. Two such bursts may fall into one second. */
const BURST_PAGES_MAX = DATA_LIMITS.questionsPerSecond / 4
/** Maximum records per page of a listing. */
const LISTED_MAX = 512
/**
 * Cache of verified records that other nodes store, so that the next listing skips their signatures. About 5
 * MB.
 */
const VERIFIED_MAX = 16_384

export type ListAction =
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
    }

type Named = Pick<RefRecord, 'id' | 'owner' | 'name'>

/** A verified record, already decoded if this node stores it. */
export interface ListedRef {
  readonly bytes: Uint8Array
  readonly record?: RefRecord | undefined
}

type Listed = Pick<RefRecord, 'id' | 'owner' | 'epoch' | 'sequence'>

interface Listing {
  readonly request: number
  readonly startedMs: number
  readonly self: PeerId
  readonly owner: PeerId | undefined
  readonly records: Map<string, ListedRef & { sequence: number; epoch: number }>
  readonly waiting: Map<PeerId, number>
  /** The pages of each node since the last tick, and the cursor of a request that waits for the next. */
  readonly bursts: Map<PeerId, { pages: number; after: string | undefined }>
  readonly responders: PeerId[]
  /** Nodes whose names are listed, but which count in no quorum. */
  readonly abstained: Set<PeerId>
  readonly pending: Map<string, Named>
  /** Hashes of the records received so far. Every learner of a ref sends the same one. */
  readonly seen: Set<string>
}

export interface Listings {
  nextToken: number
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
}

/** Asks every online node for the refs of one owner, or of all owners. */
export function startListing(
  state: Listings,
  table: RefTable,
  context: ListContext,
  { request, owner }: { request: number; owner: PeerId | undefined }
): ListAction[] {
  const { holders, isExpired } = context
  const records: Listing['records'] = new Map()
  const others = onlineMembers(holders).filter((peer) => peer !== table.self)
  const silent = state.listings.size < LISTS_MAX ? [] : others
  const listing: Listing = {
    request,
    startedMs: context.nowMs,
    owner,
    records,
    waiting: new Map(),
    bursts: new Map(),
    self: table.self,
    responders: [table.self],
    abstained: new Set(context.eligibility() === 'abstains' ? [table.self] : []),
    pending: new Map(),
    seen: new Set()
  }
  for (const { entry } of table.stored.values()) {
    const rival = pendingOf(entry)
    if (rival !== undefined) addPending(listing, rival.record)
    if (entry.best === undefined || isExpired(entry.best)) continue
    listing.seen.add(entry.best.record.hash)
    const { record } = entry.best
    addListed(listing, { ...record, record })
  }
  if (silent.length === others.length) return [listingResult(listing, context, silent)]
  const token = state.nextToken++
  state.listings.set(token, listing)
  return others.map((to) => requestPage(listing, context, to, { token, after: undefined }))
}

function addListed({ owner, records }: Listing, listingResult: Listed & ListedRef): void {
  if (owner !== undefined && listingResult.owner !== owner) return
  const { id, epoch, sequence, bytes, record } = listingResult
  const known = records.get(id)
  if (known !== undefined && (epoch - known.epoch || sequence - known.sequence) <= 0) return
  records.set(id, { epoch, sequence, bytes, record })
}

/** A rival that would create or remove the name. Its voters may have committed it. */
function pendingOf({ best, rivals }: RefEntry): KnownRef | undefined {
  const isRemoved = best?.record.root === undefined
  return rivals.find(({ record }) => isListed(record) && (record.root === undefined) !== isRemoved)
}

function addPending(listing: Listing, { id, owner, name }: Named): void {
  if (listing.owner === undefined || listing.owner === owner) listing.pending.set(id, { id, owner, name })
}

function listingResult(listing: Listing, context: ListContext, silent: PeerId[]): ListAction {
  const { request, self, records, responders, abstained, pending } = listing
  if (context.eligibility() !== 'counts') abstained.add(self)
  return {
    type: 'refs-listed',
    request,
    records: [...records.values()],
    silent,
    responders: responders.filter((peer) => !abstained.has(peer)),
    pending: [...pending.values()]
  }
}

function requestPage(
  listing: Listing,
  { nowMs, slackMs = 0 }: ListContext,
  to: PeerId,
  page: { token: number; after: string | undefined }
): ListAction {
  listing.waiting.set(to, nowMs + LIST_MS + slackMs)
  return { type: 'send', to, message: { type: 'ref-list', owner: listing.owner, ...page } }
}

/** Call once a second. Resumes throttled listings, and ends those whose remaining nodes have timed out. */
export function listingsTick(state: Listings, context: ListContext): ListAction[] {
  const { nowMs } = context
  const actions: ListAction[] = []
  for (const [token, listing] of state.listings) {
    for (const [peer, { after }] of listing.bursts)
      if (after !== undefined) actions.push(requestPage(listing, context, peer, { token, after }))
    listing.bursts.clear()
    const silent = [...listing.waiting].filter(([, untilMs]) => untilMs <= nowMs).map(([peer]) => peer)
    if (silent.length < listing.waiting.size) continue
    state.listings.delete(token)
    actions.push(listingResult(listing, context, silent))
  }
  return actions
}

export function listPage(
  table: RefTable,
  { isExpired }: Pick<ListContext, 'isExpired'>,
  request: RefMessage & { type: 'ref-list' }
): RefMessage {
  const { token, owner, after } = request
  const records: { record: Uint8Array; receipts: Uint8Array[] }[] = []
  let size = 0
  let lastId: string | undefined
  for (const id of storedIdsAfter(table, after)) {
    const { entry } = table.stored.get(id) as LocalRef
    const known = [entry.best && !isExpired(entry.best) ? entry.best : undefined, pendingOf(entry)]
    const batch = known
      .filter((one) => one !== undefined)
      .filter(({ record }) => owner === undefined || record.owner === owner)
      .map(({ record, receipts }) => ({
        record: record.bytes,
        receipts: [...receipts.values()].map(({ bytes }) => bytes)
      }))
    if (batch.length === 0) continue
    for (const { record, receipts } of batch)
      size += receipts.reduce((sum, one) => sum + one.length + 2, record.length + 8)
    if (records.length + batch.length > LISTED_MAX || (size > REF_LIST_BYTES_MAX && records.length > 0)) {
      return { type: 'ref-listed', token, records, next: lastId }
    }
    records.push(...batch)
    lastId = id
  }
  return { type: 'ref-listed', token, records, next: undefined }
}

export function onListed(
  state: Listings,
  table: RefTable,
  context: ListContext,
  from: PeerId,
  { token: flaggedToken, records, next }: RefMessage & { type: 'ref-listed' }
): ListAction[] {
  const token = flaggedToken % ABSTAINED
  const listing = state.listings.get(token)
  if (listing === undefined || !listing.waiting.has(from)) return []
  if (isAbstention(flaggedToken)) listing.abstained.add(from)
  for (const { record, receipts } of records) {
    const hash = toHex(table.crypto.sha256(record))
    if (listing.seen.has(hash)) continue
    const listed =
      state.verified.get(hash) ?? verifyListed(state, table, listing, { records: [{ record, receipts }] })
    if (listed === undefined) continue
    listing.seen.add(hash)
    addListed(listing, { ...listed, bytes: record })
  }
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
  listing.responders.push(from)
  if (listing.waiting.size > 0) return []
  state.listings.delete(token)
  return [listingResult(listing, context, [])]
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
  if (known === undefined) return undefined
  if (!knownAcknowledged(known)) return void addPending(listing, known.record)
  const { id, owner, epoch, sequence, hash } = known.record
  const listed = { id, owner, epoch, sequence }
  verified.set(hash, listed)
  evictOldest(verified, VERIFIED_MAX)
  return listed
}
