/**
 * Key listing, the last phase of anti-entropy. The keys of differing slots arrive in bounded pages, many
 * slots per message; the store looks them up, and missing blocks go to repair. Each slot has at most one page
 * in flight. Unsolicited or unsorted pages are ignored.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { concat, fromHex, toHex } from '../base/bytes.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { createTokens } from '../base/store-requests.ts'
import { NO_FINGERPRINT } from '../claims/fingerprint.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { isListedElsewhere, keysInFlight, keysOnPage } from './listing-budget.ts'
import type { Claimed } from './messages.ts'
import {
  type CompareAction,
  KEY_MARK_BYTES,
  type Listed,
  type MessageOf,
  type Page,
  type SlotRequest
} from './messages.ts'
import type { Listing, Listings, LocalSummaries, Peer } from './state.ts'

/** Timeout of a page, ms. The same as that of a round. */
const LISTING_TIMEOUT_MS = 5_000
/**
 * Minimum interval before an unchanged slot is listed again while its missing blocks are fetched, ms. Long
 * enough to fetch thousands of blocks, and short enough to recover one that repair dropped. An estimate.
 */
const LISTED_MS = 5_000
/** A member sends marks of its own keys only if the peer has at least this many and it lacks at most half. */
const DELTA_MIN_KEYS = 4
/**
 * Offset of the key bytes used for marks, in hex digits: after the hash code, length and slot. Every digest
 * has at least 32 bytes.
 */
const KEY_MARK_FROM = 8
const KEY_MARK_WINDOWS = 32 - 2 - KEY_MARK_BYTES + 1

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

/** Local summaries and per-peer state. */
export interface ListContext extends LocalSummaries {
  readonly listings: Listings
  readonly peers: ReadonlyMap<PeerId, Peer>
}

/** Requests as many listings as the limits allow. `canRepair`: the repair queue has space for the results. */
export function requestListings(
  { listings, mine, peers }: ListContext,
  peer: Peer,
  { canRepair, nowMs }: { canRepair: boolean; nowMs: number }
): CompareAction[] {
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
    const held: SlotRequest[] = []
    for (const [partition, { offered, blocks }] of peer.toList) {
      const count = slots.length + held.length
      if (peer.listing.size >= LIMITS.listsPerMember || count === LIMITS.slotsListed) break
      if (keys + keysOnPage(blocks) > LIMITS.keysExpected) break
      peer.toList.delete(partition)
      if (!offered && isListedElsewhere({ peers, peer, nowMs }, partition, blocks)) continue
      keys += keysOnPage(blocks)
      const none = { fingerprint: undefined, after: undefined, token: undefined, pages: 0 }
      const untilMs = nowMs + LISTING_TIMEOUT_MS
      peer.listing.set(partition, { offered, blocks, missing: false, behind: false, ...none, untilMs })
      const own = mine.get(partition)?.blocks ?? 0
      const sendsMarks = own > 0 && own < LIMITS.pageKeys && blocks >= DELTA_MIN_KEYS && 2 * own >= blocks
      ;(sendsMarks ? held : slots).push({ ...fromPartition(partition), after: undefined, have: undefined })
    }
    if (slots.length + held.length === 0) return actions
    if (slots.length > 0) {
      actions.push({ type: 'send', to: peer.id, message: { type: 'list', nonce: 0, slots } })
    }
    if (held.length === 0) continue
    const token = listings.tokens.next++
    listings.own.set(token, { to: peer.id, slots: held })
    actions.push({ type: 'list-slots', token, slots: held, limit: LIMITS.pageKeys })
  }
}

/** Requests the keys of these slots, with marks of our own keys so that the peer omits them. */
function requestDelta(
  { to, slots }: { to: PeerId; slots: readonly SlotRequest[] },
  nonce: number,
  lists: Lists
) {
  const messages: SlotRequest[][] = []
  let bytes = Number.POSITIVE_INFINITY
  slots.forEach((slot, i) => {
    const all = lists[i] ?? []
    const own = all.filter(({ replicas }) => replicas === slot.replicas)
    const have = all.length < LIMITS.pageKeys ? concat(own.map((one) => keyMark(one, nonce))) : undefined
    bytes += have?.length ?? 0
    if (bytes > LIMITS.haveBytes) {
      messages.push([])
      bytes = have?.length ?? 0
    }
    messages.at(-1)?.push({ ...slot, have })
  })
  return messages.map((some): CompareAction => {
    return { type: 'send', to, message: { type: 'list', nonce, slots: some } }
  })
}

/**
 * An eight-byte mark of a key and its claims. The nonce selects the key bytes, so a crafted collision works
 * for one nonce only.
 */
export function keyMark({ key, claims }: Pick<Listed, 'key' | 'claims'>, nonce: number): Uint8Array {
  const at = KEY_MARK_FROM + 2 * (nonce % KEY_MARK_WINDOWS)
  const mark = fromHex(key.slice(at, at + 2 * KEY_MARK_BYTES))
  const of = fromHex(claims)
  return mark.map((byte, i) => byte ^ (of[i] ?? 0))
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

/** Serves a peer's request for the keys of some slots. */
export function serveList(
  listings: Listings,
  { mine }: LocalSummaries,
  to: PeerId,
  { nonce, slots }: MessageOf<'list'>
): CompareAction[] {
  const { served } = listings
  if (slots.length === 0 || served.size >= LIMITS.listsServed) return []
  let theirs = 0
  for (const page of served.values()) if (page.to === to) theirs++
  if (theirs >= LIMITS.listsServedPerMember) return []
  const token = listings.tokens.next++
  const requests = slots.map((slot) => {
    return { ...slot, fingerprint: mine.get(partitionOf(slot))?.fingerprint ?? NO_FINGERPRINT }
  })
  served.set(token, { to, nonce, requests })
  return [{ type: 'list-slots', token, slots, limit: LIMITS.pageKeys }]
}

type Lists = readonly (readonly (Listed & { replicas: number })[])[]

/** Handles the reply to `list-slots`. A page contains only blocks with the requested replication factor. */
export function onListed(context: ListContext, listed: { token: number; lists: Lists }): CompareAction[] {
  const { listings, mine } = context
  const own = listings.own.get(listed.token)
  if (own !== undefined) {
    listings.own.delete(listed.token)
    return requestDelta(own, listed.token, listed.lists)
  }
  const served = listings.served.get(listed.token)
  if (served === undefined) return []
  listings.served.delete(listed.token)
  const pages: Page[] = []
  let reported = 0
  served.requests.forEach((requests, i) => {
    const all = listed.lists[i] ?? []
    const next = all.length === LIMITS.pageKeys ? all.at(-1)?.key : undefined
    const entries = all.filter(({ replicas }) => replicas === requests.replicas)
    // An empty page asserts that the slot is empty. If a slot should have blocks but lists none, the listing
    // failed, so no page is sent.
    const isEmpty = requests.after === undefined && entries.length === 0 && next === undefined
    if (isEmpty && mine.has(partitionOf(requests))) return
    const rest =
      next === undefined ? withoutPeerKeys(context, served, { request: requests, entries }) : entries
    if (reported + rest.length > LIMITS.keysTold) return
    reported += rest.length
    pages.push({ ...requests, entries: rest, next })
  })
  return packPages(pages).map((some) => {
    return { type: 'send', to: served.to, message: { type: 'listing', pages: some } }
  })
}

/** Omits the keys that the requester has. If it has none that we lack, we need not list its slot. */
function withoutPeerKeys(
  { peers }: ListContext,
  { to, nonce }: { to: PeerId; nonce: number },
  { request, entries }: { request: SlotRequest; entries: Listed[] }
): Listed[] {
  const { have } = request
  if (have === undefined || request.after !== undefined) return entries
  const marks = new Set<string>()
  for (let at = 0; at < have.length; at += KEY_MARK_BYTES) {
    marks.add(toHex(have.subarray(at, at + KEY_MARK_BYTES)))
  }
  const rest = entries.filter((one) => !marks.has(toHex(keyMark(one, nonce))))
  const partition = partitionOf(request)
  const peer = peers.get(to)
  const theirs = peer?.differing.get(partition)
  if (entries.length - rest.length === marks.size && theirs !== undefined) {
    peer?.covered.set(partition, theirs.fingerprint)
    peer?.toList.delete(partition)
  }
  return rest
}

/** Packs pages into as few messages as the limits allow. */
function packPages(pages: readonly Page[]): Page[][] {
  const messages: Page[][] = []
  let keys = Number.POSITIVE_INFINITY
  for (const page of pages) {
    const last = messages.at(-1)
    keys += page.entries.length
    if (last !== undefined && keys <= LIMITS.keysPerMessage && last.length < LIMITS.pagesPerMessage) {
      last.push(page)
      continue
    }
    messages.push([page])
    keys = page.entries.length
  }
  return messages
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
  { pages }: MessageOf<'listing'>,
  nowMs: number
): CompareAction[] {
  const token = listings.tokens.next++
  const accepted = pages.filter((page) => acceptPage(peer, page, { token, nowMs }))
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
  for (let i = 0; i < behind.length; i += LIMITS.claimedTold) {
    const blocks = behind.slice(i, i + LIMITS.claimedTold)
    actions.push({ type: 'send', to: peer.id, message: { type: 'more-claims', blocks } })
  }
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
  if (claims.size >= LIMITS.claimsPerMember) claims.clear() // costs one more transfer of each
  claims.set(theirs.key, { digest: theirs.claims, taken: false })
  return true
}

/** Completes a listing after its last page. */
function finishListing(peer: Peer, partition: Partition, listing: Listing, nowMs: number): Settled[] {
  const { missing, behind, fingerprint, offered } = listing
  if (fingerprint === undefined) return []
  if (missing) {
    if (peer.listed.size >= LIMITS.placesPerMember) peer.listed.clear()
    peer.listed.set(partition, { fingerprint, untilMs: nowMs + LISTED_MS })
    return []
  }
  peer.listed.delete(partition)
  if (peer.covered.size >= LIMITS.placesPerMember) peer.covered.clear()
  // A peer that lacks claims is listed again until it has them, because the notice may be lost.
  if (!behind) peer.covered.set(partition, fingerprint)
  return offered ? [{ ...fromPartition(partition), fingerprint, blocks: 0, bytes: 0 }] : []
}
