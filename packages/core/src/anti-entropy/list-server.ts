/** The serving side of key listing: reads the requested slots from the store, and sends them in pages. */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { NO_FINGERPRINT } from '../claims/fingerprint.ts'
import { differingRanges } from '../claims/range-sums.ts'
import { partitionOf } from '../placement/partition.ts'
import { keyDigest } from './key-digests.ts'
import {
  type CompareAction,
  claimNotices,
  KEY_DIGEST_BYTES,
  type Listed,
  type Lists,
  type MessageOf,
  type Page,
  type SlotRequest
} from './messages.ts'
import type { ListContext, Listings, LocalSummaries, PageRequest } from './state.ts'

/** Serves a peer's request for the keys of some slots. */
export function serveList(
  listings: Listings,
  { mine }: LocalSummaries,
  to: PeerId,
  message: MessageOf<'list' | 'list-ranges'>
): CompareAction[] {
  const byRange = message.type === 'list-ranges'
  const slots = byRange
    ? message.slots.map(({ slot, replicas }) => ({ slot, replicas, after: undefined, have: undefined }))
    : message.slots
  const { served } = listings
  if (slots.length === 0 || served.size >= LIMITS.listsServed) return []
  let theirs = 0
  for (const page of served.values()) if (page.to === to) theirs++
  if (theirs >= LIMITS.listsServedPerMember) return []
  const token = listings.tokens.next++
  const requests = slots.map((slot) => {
    return { ...slot, fingerprint: mine.get(partitionOf(slot))?.fingerprint ?? NO_FINGERPRINT }
  })
  served.set(token, { to, nonce: byRange ? 0 : message.nonce, byRange, requests })
  const queries = byRange
    ? message.slots.map(({ sums, ...request }) => {
        const own = mine.get(partitionOf(request))?.rangeSums ?? sums
        return { slot: request.slot, after: undefined, ranges: differingRanges(request.slot, own, sums) }
      })
    : slots
  return [{ type: 'list-slots', token, slots: queries, limit: LIMITS.pageKeys }]
}

/** Answers with the store's listing. A page contains only blocks with the requested replication factor. */
export function sendPages(context: ListContext, listed: { token: number; lists: Lists }): CompareAction[] {
  const { listings, mine } = context
  const served = listings.served.get(listed.token)
  if (served === undefined) return []
  listings.served.delete(listed.token)
  if (served.byRange) return sendRanges(served, listed.lists)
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

/**
 * A block that has left its partition, as after a delete, is on no page. The requester fetches its claims.
 */
function sendRanges({ to, requests }: { to: PeerId; requests: readonly PageRequest[] }, lists: Lists) {
  const departed: Listed[] = []
  let reported = 0
  const pages = requests.flatMap((request, i): Page[] => {
    const all = lists[i] ?? []
    if (reported + all.length > LIMITS.keysTold) return []
    reported += all.length
    departed.push(...all.filter(({ replicas }) => replicas !== request.replicas))
    const entries = all.filter(({ replicas }) => replicas === request.replicas)
    return [{ ...request, entries, next: all.length === LIMITS.pageKeys ? all.at(-1)?.key : undefined }]
  })
  const replies = packPages(pages).map((some): CompareAction => {
    return { type: 'send', to, message: { type: 'range-listing', pages: some } }
  })
  return [...replies, ...claimNotices(to, departed)]
}

/** Omits the keys that the requester has. If it has none that we lack, we need not list its slot. */
function withoutPeerKeys(
  { peers }: ListContext,
  { to, nonce }: { to: PeerId; nonce: number },
  { request, entries }: { request: SlotRequest; entries: Listed[] }
): Listed[] {
  const { have } = request
  if (have === undefined || request.after !== undefined) return entries
  const digests = new Set<string>()
  for (let at = 0; at < have.length; at += KEY_DIGEST_BYTES) {
    digests.add(toHex(have.subarray(at, at + KEY_DIGEST_BYTES)))
  }
  const rest = entries.filter((one) => !digests.has(toHex(keyDigest(one, nonce))))
  const partition = partitionOf(request)
  const peer = peers.get(to)
  const theirs = peer?.differing.get(partition)
  if (entries.length - rest.length === digests.size && theirs !== undefined) {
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
