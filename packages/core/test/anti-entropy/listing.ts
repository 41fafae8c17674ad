import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keyDigest } from '../../src/anti-entropy/key-digests.ts'
import { serveList } from '../../src/anti-entropy/list-server.ts'
import {
  createListings,
  forgetListings,
  listingDeadline,
  onListed,
  onListFailed,
  onListing,
  onLookupResult,
  queueList,
  requestListings,
  wasListed
} from '../../src/anti-entropy/listing.ts'
import type { MessageOf, Page } from '../../src/anti-entropy/messages.ts'
import { createLocalSummaries, createPeer, type Peer } from '../../src/anti-entropy/state.ts'
import type { BlockKey } from '../../src/base/block.ts'
import { toHex } from '../../src/base/bytes.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { keyIn, peer, sha256 } from '../support/data.ts'

const OFFSET = 3 * 65_536 + 9
const PRINT = 'ab'.repeat(16)
const CLAIMS = '00'.repeat(8)
const NOW = { canRepair: true, nowMs: 0 }

const entry = (i: number, slot = 9) => ({ key: keyIn(slot, i), size: 1, claims: CLAIMS })

/** A node's state with these listings. */
function contextOf(listings = createListings(), others: readonly Peer[] = []) {
  const peers = new Map(others.map((other) => [other.id, other]))
  return { ...createLocalSummaries(), listings, peers }
}

function page(statement: Partial<Page> = {}): Page {
  const none = { after: undefined, next: undefined, entries: [entry(1), entry(2)] }
  return { slot: 9, replicas: 3, fingerprint: PRINT, ...none, ...statement }
}

/** A node that has requested the first page of slot 9. */
function asking(offered = false) {
  const listings = createListings()
  const other = createPeer(peer(1))
  queueList(other, { partition: OFFSET, blocks: 2 }, offered)
  requestListings(contextOf(listings), other, NOW)
  const peerOf = () => other
  return {
    listings,
    other,
    receive: (statement: Page, nowMs = 0) =>
      onListing(listings, other, { type: 'listing', pages: [statement] }, nowMs),
    lookedUp: (found: [BlockKey, string][], nowMs = 0) => {
      const [token] = listings.lookups.keys()
      const known = new Map(found.map(([key, claims]) => [key, { claims }]))
      return onLookupResult(listings, peerOf, { token: token ?? -1, found: known }, nowMs)
    }
  }
}

const listing = suite('listing')

listing('reports absent blocks as missing, and blocks with other claims as differing', () => {
  const one = asking()
  one.receive(page({ entries: [entry(1), entry(2), entry(3)] }))
  const [missing, differing] = one.lookedUp([
    [keyIn(9, 1), CLAIMS],
    [keyIn(9, 3), 'ff'.repeat(8)]
  ])
  assert.ok(missing?.type === 'missing')
  assert.equal(
    missing.entries.map(({ key }) => key),
    [keyIn(9, 2)]
  )
  assert.ok(differing?.type === 'differing')
  assert.equal(differing.blocks, [{ key: keyIn(9, 3), claims: CLAIMS }])
  assert.is(one.other.listing.size, 0)
})

listing('does not list a slot again while its blocks are fetched, unless it changed', () => {
  const one = asking()
  one.receive(page())
  one.lookedUp([], 100)
  const isListed = (fingerprint: string, nowMs: number) => wasListed(one.other, OFFSET, fingerprint, nowMs)
  assert.ok(isListed(PRINT, 5_099))
  assert.not.ok(isListed(PRINT, 5_100), 'blocks that repair dropped are found again')
  assert.not.ok(isListed('cd'.repeat(16), 200))
  const full = asking()
  full.receive(page())
  full.lookedUp([1, 2].map((i) => [keyIn(9, i), CLAIMS]))
  assert.not.ok(wasListed(full.other, OFFSET, PRINT, 0), 'no fetch is in progress')
})

listing('requests pages in order, each once', () => {
  const one = asking()
  assert.is(one.receive(page({ next: keyIn(9, 2) })).length, 1)
  assert.equal(one.receive(page({ next: keyIn(9, 2) })), [], 'the same page again')
  const [, next] = one.lookedUp([])
  assert.ok(next?.type === 'send' && next.message.type === 'list')
  assert.equal(next.message.slots, [{ slot: 9, replicas: 3, after: keyIn(9, 2), have: undefined }])
  assert.equal(one.receive(page()), [], 'the first page again')
  assert.is(one.receive(page({ after: keyIn(9, 2), entries: [entry(3)] })).length, 1)
  one.lookedUp([])
  assert.is(one.other.listing.size, 0)
})

listing('ignores a page that is unsorted, unsolicited or has an invalid cursor', () => {
  const bad = [
    page({ entries: [entry(2), entry(1)] }),
    page({ entries: [entry(1), entry(1)] }),
    page({ entries: [entry(1, 10)] }),
    page({ next: keyIn(9, 1) }),
    page({ next: keyIn(10, 9) }),
    page({ replicas: 2 }),
    page({ after: keyIn(9, 0) })
  ]
  for (const [i, statement] of bad.entries()) assert.equal(asking().receive(statement), [], `page ${i}`)
})

listing('a page of some ranges does not answer a request for the complete slot', () => {
  const { listings, other } = asking(true)
  assert.equal(onListing(listings, other, { type: 'range-listing', pages: [page()] }, 0), [])
})

listing('stops a listing at the page limit', () => {
  const one = asking()
  let after: BlockKey | undefined
  let pages = 0
  for (; one.other.listing.size > 0; pages++) {
    const next = keyIn(9, pages + 1)
    assert.is(one.receive(page({ after, next, entries: [] })).length, 1)
    one.lookedUp([])
    after = next
    assert.ok(pages <= DATA_LIMITS.pagesPerListing)
  }
  assert.is(pages, DATA_LIMITS.pagesPerListing)
  assert.is(one.other.covered.size, 0, 'a truncated listing does not count as covered')
})

listing('confirms an offer only if all pages had one fingerprint and nothing was missing', () => {
  const all: [BlockKey, string][] = [1, 2, 3].map((i) => [keyIn(9, i), CLAIMS])
  const good = asking(true)
  good.receive(page())
  const [settled] = good.lookedUp(all)
  assert.ok(settled?.type === 'send' && settled.message.type === 'settled')
  assert.is(good.other.covered.get(OFFSET), PRINT)
  const lacking = asking(true)
  lacking.receive(page())
  assert.not.ok(lacking.lookedUp(all.slice(1)).some(({ type }) => type === 'send'))
  const mixed = asking(true)
  mixed.receive(page({ next: keyIn(9, 2) }))
  mixed.lookedUp(all)
  mixed.receive(page({ after: keyIn(9, 2), entries: [entry(3)], fingerprint: 'cd'.repeat(16) }))
  assert.equal(mixed.lookedUp(all), [])
  assert.is(mixed.other.covered.size, 0)
})

listing('confirms an offer that arrives during a listing of the slot', () => {
  const one = asking(false)
  assert.not.ok(queueList(one.other, { partition: OFFSET, blocks: 2 }, true))
  one.receive(page())
  const answers = one.lookedUp([1, 2].map((i) => [keyIn(9, i), CLAIMS]))
  assert.ok(answers.some((action) => action.type === 'send' && action.message.type === 'settled'))
})

listing('expires a listing together with its lookup', () => {
  const one = asking()
  one.receive(page(), 100)
  assert.is(listingDeadline(one.other), 5_100)
  requestListings(contextOf(one.listings), one.other, { canRepair: true, nowMs: 5_100 })
  assert.is(one.other.listing.size, 0)
  assert.is(listingDeadline(one.other), Number.POSITIVE_INFINITY)
  assert.equal(one.lookedUp([]), [], 'a late reply from the store is ignored')
})

listing('discards the lookups of a dead member', () => {
  const one = asking()
  one.receive(page())
  forgetListings(one.listings, one.other)
  assert.is(one.listings.lookups.size, 0)
})

listing('bounds queued and running listings, and starts none while the repair queue is full', () => {
  const other = createPeer(peer(1))
  for (let slot = 0; slot < 2 * DATA_LIMITS.listQueue; slot++) {
    queueList(other, { partition: 3 * 65_536 + slot, blocks: 1 }, false)
  }
  assert.is(other.toList.size, DATA_LIMITS.listQueue)
  assert.equal(requestListings(contextOf(), other, { canRepair: false, nowMs: 0 }), [])
  const requested = slotsOf(requestListings(contextOf(), other, NOW))
  assert.equal(requested, [DATA_LIMITS.slotsListed, DATA_LIMITS.slotsListed])
  assert.is(other.listing.size, DATA_LIMITS.listsPerMember)
  assert.equal(requestListings(contextOf(), other, NOW), [])
})

listing('a slot with many keys counts as one page', () => {
  const other = createPeer(peer(1))
  for (let i = 0; i < 20; i++) queueList(other, { partition: OFFSET + i, blocks: 1e9 }, true)
  assert.equal(slotsOf(requestListings(contextOf(), other, NOW)), [
    DATA_LIMITS.keysExpected / DATA_LIMITS.pageKeys
  ])
})

function slotsOf(actions: ReturnType<typeof requestListings>): number[] {
  return actions.map((action) => {
    assert.ok(action.type === 'send' && action.message.type === 'list')
    return action.message.slots.length
  })
}

const ask = (slot: number): MessageOf<'list'> => {
  return { type: 'list', nonce: 0, slots: [{ slot, replicas: 3, after: undefined, have: undefined }] }
}

listing('bounds served list requests, in total and per member', () => {
  const listings = createListings()
  const held = createLocalSummaries()
  const from = (n: number) => serveList(listings, held, peer(n), ask(1))
  for (let i = 0; i < 100; i++) from(1)
  assert.is(listings.served.size, DATA_LIMITS.listsServedPerMember)
  assert.is(from(2).length, 1, 'one member does not use up the others')
  for (let n = 3; n < 100; n++) for (let i = 0; i < 100; i++) from(n)
  assert.is(listings.served.size, DATA_LIMITS.listsServed)
  for (const token of [...listings.served.keys()]) onListFailed(listings, token)
  assert.is(listings.served.size, 0)
})

function pagesOf(actions: ReturnType<typeof onListed>): Page[][] {
  return actions.map((action) => {
    assert.ok(action.type === 'send' && action.message.type === 'listing')
    return action.message.pages
  })
}

listing('a page lists only the requested N, but its cursor covers every N', () => {
  const listings = createListings()
  const held = createLocalSummaries()
  const value = { slot: 9, replicas: 3, fingerprint: PRINT, blocks: 300, bytes: 300 }
  held.mine.set(OFFSET, value)
  serveList(listings, held, peer(1), ask(9))
  held.mine.set(OFFSET, { ...value, fingerprint: 'cd'.repeat(16) })
  const entries = Array.from({ length: DATA_LIMITS.pageKeys }, (_, i) => ({
    ...entry(i),
    replicas: 2 + (i % 2)
  }))
  const [[sent] = []] = pagesOf(onListed({ ...contextOf(listings), ...held }, { token: 1, lists: [entries] }))
  assert.is(sent?.entries.length, DATA_LIMITS.pageKeys / 2)
  assert.is(sent?.next, entries.at(-1)?.key)
  assert.is(sent?.fingerprint, PRINT, 'the fingerprint is from before the read, which may miss later blocks')
})

listing('packs pages into messages and omits those beyond the key limit', () => {
  const listings = createListings()
  const slots = Array.from({ length: 256 }, (_, slot) => ({
    slot,
    replicas: 3,
    after: undefined,
    have: undefined
  }))
  serveList(listings, createLocalSummaries(), peer(1), { type: 'list', nonce: 0, slots })
  const lists = slots.map(({ slot }) => [{ ...entry(1, slot), replicas: 3 }])
  const sent = pagesOf(onListed(contextOf(listings), { token: 1, lists }))
  assert.equal(
    sent.map((pages) => pages.length),
    [DATA_LIMITS.pagesPerMessage, DATA_LIMITS.pagesPerMessage]
  )
  serveList(listings, createLocalSummaries(), peer(1), { type: 'list', nonce: 0, slots })
  const many = slots.map(({ slot }) =>
    Array.from({ length: 200 }, (_, i) => ({ ...entry(i, slot), replicas: 3 }))
  )
  const cut = pagesOf(onListed(contextOf(listings), { token: 2, lists: many }))
  assert.is(cut.flat().length, Math.floor(DATA_LIMITS.keysTold / 200))
  assert.ok(cut.every((pages) => pages.length === 2))
})

listing('sends no page if the store lists nothing for a non-empty slot', () => {
  const listings = createListings()
  const held = createLocalSummaries()
  held.mine.set(OFFSET, { slot: 9, replicas: 3, fingerprint: PRINT, blocks: 1, bytes: 1 })
  serveList(listings, held, peer(1), ask(9))
  assert.equal(onListed({ ...contextOf(listings), ...held }, { token: 1, lists: [[]] }), [])
  assert.equal(
    onListed({ ...contextOf(listings), ...held }, { token: 1, lists: [[]] }),
    [],
    'an unknown token is ignored'
  )
})

listing('a member with most of a slot sends key digests and receives only the other keys', () => {
  const [one, other] = [createPeer(peer(0)), createPeer(peer(1))]
  const asker = contextOf(createListings(), [other])
  const value = { slot: 9, replicas: 3, fingerprint: PRINT, blocks: 5, bytes: 5 }
  asker.mine.set(OFFSET, value)
  queueList(other, { partition: OFFSET, blocks: 6 }, false)
  const [read] = requestListings(asker, other, NOW)
  assert.ok(read?.type === 'list-slots')
  const all = Array.from({ length: 6 }, (_, i) => {
    const key = `12200009${toHex(sha256(Uint8Array.of(i))).slice(4)}` as BlockKey
    return { key, size: 1, claims: CLAIMS, replicas: 3 }
  })
  const own = all.filter((_, i) => i !== 2).sort((a, b) => (a.key < b.key ? -1 : 1))
  const [requested] = onListed(asker, { token: read.token, lists: [own] })
  assert.ok(requested?.type === 'send' && requested.message.type === 'list')
  assert.is(requested.message.slots[0]?.have?.length, 40)
  const answerer = contextOf(createListings(), [one])
  one.differing.set(OFFSET, value)
  queueList(one, { partition: OFFSET, blocks: 5 }, false)
  serveList(answerer.listings, answerer, peer(0), requested.message)
  const [[page] = []] = pagesOf(onListed(answerer, { token: 1, lists: [all] }))
  assert.equal(
    page?.entries.map(({ key }) => key),
    [all[2]?.key]
  )
  assert.equal(
    [one.covered.get(OFFSET), one.toList.size],
    [PRINT, 0],
    'the requester has no keys that the responder lacks'
  )
})

listing('digests depend on claims, and another nonce resolves a collision', () => {
  const one = { key: `1220${'ab'.repeat(32)}` as BlockKey, claims: CLAIMS }
  const like = { key: `1220${'ab'.repeat(31)}cd` as BlockKey, claims: CLAIMS }
  const same = (nonce: number, other: typeof one) =>
    toHex(keyDigest(one, nonce)) === toHex(keyDigest(other, nonce))
  assert.ok(same(0, like) && !same(22, like))
  for (let nonce = 0; nonce < 50; nonce++) {
    assert.is(keyDigest(one, nonce).length, 8)
    assert.not.ok(same(nonce, { ...one, claims: '01'.repeat(8) }))
  }
})

/** A member with 100 differing slots of 150 blocks, all queued for listing. */
function withFullSlots(id: number, blockBytes: number): Peer {
  const other = createPeer(peer(id))
  for (let slot = 0; slot < 100; slot++) {
    const partition = 3 * 65_536 + slot
    other.differing.set(partition, {
      slot,
      replicas: 3,
      blocks: 150,
      bytes: 150 * blockBytes,
      fingerprint: PRINT
    })
    queueList(other, { partition, blocks: 150 }, false)
  }
  return other
}

listing('expects no more keys from a member than the repair queue has space for', () => {
  const [context, other] = [contextOf(), withFullSlots(1, 16)]
  requestListings(context, other, NOW)
  assert.equal(requestListings(context, other, NOW), [])
  assert.is(other.listing.size, Math.floor(DATA_LIMITS.keysExpected / 150))
})

listing('lists a slot of small blocks from one member only, unless it still differs afterwards', () => {
  for (const blockBytes of [16, 2 ** 20]) {
    const [one, two] = [withFullSlots(1, blockBytes), withFullSlots(2, blockBytes)]
    const context = contextOf(createListings(), [one, two])
    for (const other of [one, two]) requestListings(context, other, NOW)
    assert.is(two.listing.size, one.listing.size)
    assert.is(two.listing.has(OFFSET), blockBytes > 16)
    two.listing.clear()
    two.toList.clear()
    queueList(two, { partition: OFFSET, blocks: 150 }, false)
    requestListings(context, two, NOW)
    assert.equal([one.listing.has(OFFSET), two.listing.has(OFFSET)], [true, true])
  }
})

listing.run()
