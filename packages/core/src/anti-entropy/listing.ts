/**
 * Key listing, the last phase of anti-entropy. The keys of differing slots arrive in bounded pages, many
 * slots per message; the store looks them up, and missing blocks go to repair. Each slot has at most one page
 * in flight. Unsolicited or unsorted pages are ignored.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { createTokens } from '../base/store-requests.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { requestDelta } from './key-digests.ts'
import { sendPages } from './list-server.ts'
import { isListedElsewhere, keysInFlight, keysOnPage, rangeSumsFor, recordListing } from './listing-budget.ts'
import {
  type Claimed,
  type CompareAction,
  claimNotices,
  type Lists,
  type MessageOf,
  type Page,
  type RangeRequest,
  type SlotRequest
} from './messages.ts'
import { type ListContext, type Listing, type Listings, type Peer, rememberClaims } from './state.ts'

/** Timeout of a page, ms. The same as that of a round. */
const LISTING_TIMEOUT_MS = 5_000
/**
 * Minimum interval before an unchanged slot is listed again while its missing blocks are fetched, ms. Long
 * enough to fetch thousands of blocks, and short enough to recover one that repair dropped. An estimate.
 */
const LISTED_MS = 5_000
/**
 * The same after a listing by range has shown only that the peer lacks blocks, ms. Its repair will change the
 * fingerprint; otherwise a full listing follows. An estimate of a long repair.
 */
const AHEAD_MS = 600_000
/** A member sends digests of its keys only if the peer has at least this many and it lacks at most half. */
const DELTA_MIN_KEYS = 4
export function createListings(tokens = createTokens()): Listings {
  return { served: new Map(), own: new Map(), lookups: new Map(), tokens }
}

/**
 * Queues a listing of a slot. Returns false if one is in progress or the queue is full.
 * @param blocks the block count that the peer reported
 */
export function queueList(
  peer: Peer,
  { partition, blocks }: { partition: Partition; blocks: number },
  offered: boolean
): boolean {
  const running = peer.listing.get(partition)
  if (running !== undefined) {
    running.offered ||= offered
    return false
  }
  if (peer.toList.size >= LIMITS.listQueue) return false
  peer.toList.set(partition, { blocks, offered: offered || peer.toList.get(partition)?.offered === true })
  return true
}

/** Whether a slot was listed so recently that its missing blocks are still being fetched. */
export function wasListed(
  { listed }: Peer,
  partition: Partition,
  fingerprint: string,
  nowMs: number
): boolean {
  const last = listed.get(partition)
  return last?.fingerprint === fingerprint && nowMs < last.untilMs
}

/** Requests as many listings as the limits allow. `canRepair`: the repair queue has space for the results. */
export function requestListings(
  context: ListContext,
  peer: Peer,
  { canRepair, nowMs }: { canRepair: boolean; nowMs: number }
): CompareAction[] {
  const { listings, mine, peers } = context
  for (const [partition, { untilMs }] of peer.listing) {
    if (untilMs > nowMs) break // ordered by deadline
    peer.listing.delete(partition)
  }
  if (!canRepair || peer.toList.size === 0) return []
  let keys = keysInFlight(peer)
  if (keys > LIMITS.keysExpected / 2) return [] // avoids one request per slot
  const actions: CompareAction[] = []
  for (;;) {
    const slots: SlotRequest[] = []
    const withDigests: SlotRequest[] = []
    const ranged: RangeRequest[] = []
    let count = 0
    for (const [partition, { offered, blocks }] of peer.toList) {
      if (peer.listing.size >= LIMITS.listsPerMember || count === LIMITS.slotsListed) break
      const sums = offered ? undefined : rangeSumsFor(context, peer, partition)
      const byRange = sums !== undefined
      if (keys + keysOnPage(blocks, byRange) > LIMITS.keysExpected) break
      peer.toList.delete(partition)
      if (!offered && isListedElsewhere({ peers, peer, nowMs }, partition, blocks)) continue
      keys += keysOnPage(blocks, byRange)
      count++
      recordListing(peer, partition, byRange)
      const none = { fingerprint: undefined, after: undefined, token: undefined, pages: 0 }
      const progress = { missing: false, behind: false, untilMs: nowMs + LISTING_TIMEOUT_MS }
      const own = mine.get(partition)?.blocks ?? 0
      peer.listing.set(partition, { offered, blocks, byRange, isAhead: own > blocks, ...none, ...progress })
      const sendsDigests = own > 0 && own < LIMITS.pageKeys && blocks >= DELTA_MIN_KEYS && 2 * own >= blocks
      const requests = sendsDigests ? withDigests : slots
      if (byRange) ranged.push({ ...fromPartition(partition), sums })
      else requests.push({ ...fromPartition(partition), after: undefined, have: undefined })
    }
    if (count === 0) return actions
    if (ranged.length > 0) {
      actions.push({ type: 'send', to: peer.id, message: { type: 'list-ranges', slots: ranged } })
    }
    if (slots.length > 0) {
      actions.push({ type: 'send', to: peer.id, message: { type: 'list', nonce: 0, slots } })
    }
    if (withDigests.length === 0) continue
    const token = listings.tokens.next++
    listings.own.set(token, { to: peer.id, slots: withDigests })
    actions.push({ type: 'list-slots', token, slots: withDigests, limit: LIMITS.pageKeys })
  }
}

/** The deadline of the oldest pending page. */
export function listingDeadline({ listing }: Peer): number {
  for (const { untilMs } of listing.values()) return untilMs
  return Number.POSITIVE_INFINITY
}

/** Cancels the listings of a member that died or left. */
export function forgetListings(listings: Listings, peer: Peer): void {
  for (const [token, { from }] of listings.lookups) if (from === peer.id) listings.lookups.delete(token)
  for (const [token, { to }] of listings.own) if (to === peer.id) listings.own.delete(token)
}

/** Handles the reply to `list-slots`, which was for a request of our own or for a peer's. */
export function onListed(context: ListContext, listed: { token: number; lists: Lists }): CompareAction[] {
  const { own } = context.listings
  const request = own.get(listed.token)
  own.delete(listed.token)
  return request === undefined
    ? sendPages(context, listed)
    : requestDelta(request, listed.token, listed.lists)
}

/** Handles a failed store read. No page is sent, and the requester retries after its timeout. */
export function onListFailed({ served, own }: Listings, token: number): void {
  served.delete(token)
  own.delete(token) // our own request is retried after its timeout
}

/** Handles pages from a peer, ignoring unsolicited ones. */
export function onListing(
  listings: Listings,
  peer: Peer,
  { type, pages }: MessageOf<'listing' | 'range-listing'>,
  nowMs: number
): CompareAction[] {
  const token = listings.tokens.next++
  // A late page of some ranges must not pass for the complete slot.
  const isExpected = (page: Page): boolean =>
    peer.listing.get(partitionOf(page))?.byRange === (type === 'range-listing')
  const accepted = pages.filter((page) => isExpected(page) && acceptPage(peer, page, { token, nowMs }))
  if (accepted.length === 0) return []
  listings.lookups.set(token, { from: peer.id, pages: accepted })
  const keys = accepted.flatMap(({ entries }) => entries.map(({ key }) => key))
  return [{ type: 'look-up', token, keys }]
}

function acceptPage(peer: Peer, page: Page, { token, nowMs }: { token: number; nowMs: number }): boolean {
  const partition = partitionOf(page)
  const listing = peer.listing.get(partition)
  if (listing === undefined || listing.token !== undefined || listing.after !== page.after) return false
  if (!isInOrder(page)) return false
  listing.token = token
  listing.fingerprint =
    listing.pages === 0 || listing.fingerprint === page.fingerprint ? page.fingerprint : undefined
  listing.pages++
  extendDeadline(peer, partition, listing, nowMs)
  return true
}

/** Restarts a listing's timeout, which moves it to the end of the map. */
function extendDeadline(peer: Peer, partition: Partition, listing: Listing, nowMs: number): void {
  listing.untilMs = nowMs + LISTING_TIMEOUT_MS
  peer.listing.delete(partition)
  peer.listing.set(partition, listing)
}

/** Whether a page's keys belong to its slot, ascend from `after`, and do not pass `next`. */
function isInOrder({ slot, after, entries, next }: Page): boolean {
  let last = after
  for (const { key } of entries) {
    if (slotOf(key) !== slot || (last !== undefined && key <= last)) return false
    last = key
  }
  if (next === undefined) return true
  return slotOf(next) === slot && (last === undefined || next >= last) && next !== after
}

/** Handles the reply to `look-up`: reports missing blocks to repair and requests the next pages. */
export function onLookupResult(
  listings: Listings,
  peerOf: (id: PeerId) => Peer | undefined,
  result: { token: number; found: ReadonlyMap<BlockKey, { claims: string }> },
  nowMs: number
): CompareAction[] {
  const lookup = listings.lookups.get(result.token)
  listings.lookups.delete(result.token)
  const peer = lookup && peerOf(lookup.from)
  if (lookup === undefined || peer === undefined) return []
  const actions: CompareAction[] = []
  const slots: SlotRequest[] = []
  const settled: Settled[] = []
  const differing: Claimed[] = []
  const behind: Claimed[] = []
  for (const page of lookup.pages) {
    const partition = partitionOf(page)
    const listing = peer.listing.get(partition)
    if (listing?.token !== result.token) continue
    const found = diffPage(peer, page, result.found)
    if (found.missing.length > 0) {
      actions.push({ type: 'missing', from: peer.id, ...fromPartition(partition), entries: found.missing })
    }
    differing.push(...found.differing)
    behind.push(...found.behind)
    listing.missing ||= found.missing.length + found.differing.length > 0
    listing.behind ||= found.behind.length > 0
    listing.token = undefined
    if (listing.byRange) {
      finishRanges(peer, page, listing, nowMs)
      continue
    }
    if (page.next !== undefined && listing.pages < LIMITS.pagesPerListing) {
      listing.after = page.next
      extendDeadline(peer, partition, listing, nowMs)
      slots.push({ ...fromPartition(partition), after: page.next, have: undefined })
      continue
    }
    peer.listing.delete(partition)
    if (page.next === undefined) settled.push(...finishListing(peer, partition, listing, nowMs))
  }
  const send = (message: MessageOf<'list' | 'settled'>) =>
    actions.push({ type: 'send', to: peer.id, message })
  if (differing.length > 0) actions.push({ type: 'differing', from: peer.id, blocks: differing })
  actions.push(...claimNotices(peer.id, behind))
  if (slots.length > 0) send({ type: 'list', nonce: 0, slots })
  if (settled.length > 0) send({ type: 'settled', summaries: settled })
  return actions
}

type Settled = MessageOf<'settled'>['summaries'][number]

/** Compares a page with the store: blocks and claims that we lack, and claims that the peer lacks. */
function diffPage(peer: Peer, { entries }: Page, found: ReadonlyMap<BlockKey, { claims: string }>) {
  const missing = entries.filter(({ key }) => !found.has(key))
  const differing: Claimed[] = []
  const behind: Claimed[] = []
  for (const { key, claims } of entries) {
    const own = found.get(key)?.claims
    if (own === undefined || own === claims) continue
    if (hasUnmergedClaims(peer, { key, claims })) differing.push({ key, claims })
    else behind.push({ key, claims: own })
  }
  return { missing, differing, behind }
}

/** Whether the peer has claims on a block that we have not merged. */
function hasUnmergedClaims({ claims }: Peer, theirs: Claimed): boolean {
  const known = claims.get(theirs.key)
  if (known?.digest === theirs.claims) return !known.taken
  rememberClaims({ claims }, theirs.key, { digest: theirs.claims, taken: false })
  return true
}

/** Gives repair time before the slot is listed again with this fingerprint. */
export function postponeListing(
  { listed }: Pick<Peer, 'listed'>,
  partition: Partition,
  fingerprint: string,
  untilMs: number
): void {
  if (listed.size >= LIMITS.placesPerMember) listed.clear()
  listed.set(partition, { fingerprint, untilMs })
}

/** Completes a listing by range. If it was cut short or found nothing, the next one is a full listing. */
function finishRanges(peer: Peer, page: Page, listing: Listing, nowMs: number): void {
  const { missing, behind, isAhead, blocks, offered } = listing
  const partition = partitionOf(page)
  peer.listing.delete(partition)
  const isFruitless = page.next !== undefined || !(missing || behind)
  const history = peer.rangeListings.get(partition)
  if (isFruitless && history !== undefined) history.fruitless = page.fingerprint
  if (page.next !== undefined || offered) queueList(peer, { partition, blocks }, offered)
  else
    postponeListing(
      peer,
      partition,
      page.fingerprint,
      nowMs + (isFruitless && isAhead ? AHEAD_MS : LISTED_MS)
    )
}

/** Completes a listing after its last page. */
function finishListing(peer: Peer, partition: Partition, listing: Listing, nowMs: number): Settled[] {
  const { missing, behind, fingerprint, offered } = listing
  if (fingerprint === undefined) return []
  if (missing) {
    postponeListing(peer, partition, fingerprint, nowMs + LISTED_MS)
    return []
  }
  peer.listed.delete(partition)
  if (peer.covered.size >= LIMITS.placesPerMember) peer.covered.clear()
  // A peer that lacks claims is listed again until it has them, because the notice may be lost.
  if (!behind) peer.covered.set(partition, fingerprint)
  return offered ? [{ ...fromPartition(partition), fingerprint, blocks: 0, bytes: 0 }] : []
}
