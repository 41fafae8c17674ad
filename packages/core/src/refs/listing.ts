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
import { DATA_LIMITS } from '../base/limits.ts'
import { onlineMembers } from '../placement/holders.ts'
import { EMPTY_PAGE, type ScanResult } from './archive.ts'
import { idsOf } from './listing-index.ts'
import { archivedKeys } from './listing-pages.ts'
import {
  addLocalPage,
  addReported,
  cutToPage,
  isPageFull,
  type ListAction,
  type ListContext,
  type Listing,
  type Listings,
  type ListRequest,
  listingResult
} from './listing-state.ts'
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
import type { RefRecord } from './rules/record.ts'
import type { RefTable } from './table.ts'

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
