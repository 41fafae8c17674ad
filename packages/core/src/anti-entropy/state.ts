/** Anti-entropy state: local slot summaries and per-peer progress. */

import type { BlockKey, PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import type { Tokens } from '../base/store-requests.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { type Place, placeOf } from '../placement/place.ts'
import { type Asked, GROUP_DIGEST_BYTES, GROUPS, groupOf, type Page, type Span } from './messages.ts'

/** Local slot summaries, by place and by group in slot order. */
export interface Held {
  readonly mine: Map<Place, SlotSummary>
  readonly byGroup: readonly SlotSummary[][]
  /** How many places comparing has read since the last round began. */
  placesRead: number
}

export interface Peer {
  readonly id: PeerId
  /** Whether the peer shares any slot with us, in its view or ours. */
  shares: boolean
  /** Shared places that differ, and what the other has there; undefined if that is nothing, or unknown. */
  readonly differing: Map<Place, SlotSummary | undefined>
  /** Places that changed here since we last compared them with this member, and our version then. */
  readonly changed: Map<Place, number>
  readonly digests: Uint8Array
  /** Groups whose digest must be computed again. While `digested` is false, that is every group. */
  readonly outdated: Set<number>
  digested: boolean
  root: string | undefined
  /** The round that we began. */
  round: Round | undefined
  /** The round that the other began: its root, what we wait for, and what changed here since. */
  answering: { round: number; root: string; awaits: 'parts' | 'slots'; touched: Set<Place> } | undefined
  /** The peer's root when it last reported all differences, and when that knowledge expires. */
  known: { root: string; untilMs: number } | undefined
  /** A look through all differences while both roots stay the same: its start, and how often it wrapped. */
  sweep: { mine: string; theirs: string; from: number; wraps: number } | undefined
  comparedMs: number
  /** The peer is a new holder of a slot whose only replica may be ours, and no round has run since. */
  isLastHope: boolean
  /** The version of our data at the last agreement. */
  agreedVersion: number
  /** Where the next round begins to look for differences, so that none waits for ever behind others. */
  cursor: number
  /** Whether this look through all differences led to a listing, and how many before it led to none. */
  foundSome: boolean
  fruitless: number
  /** Places that this sweep has offered, when the next offer is due, and how many in a row were of no use. */
  readonly offered: Set<Place>
  offerDueMs: number
  unheeded: number
  /** Places whose keys are to be listed, and those being listed. The one that waits longest is first. */
  readonly toList: Map<Place, { offered: boolean; blocks: number }>
  readonly listing: Map<Place, Listing>
  /** Places of which we hold all that the member had, and its fingerprint then. */
  readonly covered: Map<Place, string>
  /** Places whose missing blocks are being fetched, and until when they are not listed again. */
  readonly listed: Map<Place, { fingerprint: string; untilMs: number }>
  /** Blocks that we both have under different claims: the digest of its claims, and whether we took them. */
  readonly claims: Map<BlockKey, { digest: string; taken: boolean }>
}

/** One round: it looks at as many differences as one message holds. */
export interface Round {
  id: number
  /** Our version when it began. */
  version: number
  awaits: 'groups' | 'marks' | 'slots'
  /** The spans that it looks into, and whether these are all that differ. */
  wanted: { spans: Span[]; round: boolean }
  /** Whether every difference has been told once it is over. */
  whole: boolean
  /** Places that changed here since it began, so that what it says of them is outdated. */
  touched: Set<Place>
  untilMs: number
}

export interface Listing {
  /** The member offered this place, and wants to hear when we have all of it. */
  offered: boolean
  missing: boolean
  /** The peer lacks claims that we have. */
  behind: boolean
  /** The slot's fingerprint on the first page. Undefined if a later page had another one. */
  fingerprint: string | undefined
  after: BlockKey | undefined
  pages: number
  /** The question to the store. Undefined while we wait for a page. */
  token: number | undefined
  untilMs: number
}

export function createHeld(): Held {
  return { mine: new Map(), byGroup: Array.from({ length: GROUPS }, () => []), placesRead: 0 }
}

/** Notes what is held at a place now. */
export function hold({ mine, byGroup }: Held, value: SlotSummary): void {
  const place = placeOf(value)
  const group = byGroup[groupOf(value.slot)] as SlotSummary[]
  const at = positionOf(group, value)
  const isKnown = mine.has(place)
  if (value.blocks > 0) {
    mine.set(place, value)
    group.splice(at, isKnown ? 1 : 0, value)
  } else if (mine.delete(place)) group.splice(at, 1)
}

/** Where a place is in its group, or belongs. */
function positionOf(group: readonly SlotSummary[], { slot, replicas }: SlotSummary): number {
  let [from, to] = [0, group.length]
  while (from < to) {
    const middle = (from + to) >> 1
    const one = group[middle] as SlotSummary
    if (one.slot < slot || (one.slot === slot && one.replicas < replicas)) from = middle + 1
    else to = middle
  }
  return from
}

export function createPeer(id: PeerId): Peer {
  const maps = { differing: new Map(), changed: new Map(), toList: new Map(), listing: new Map() }
  const rounds = { root: undefined, round: undefined, answering: undefined, agreedVersion: -1, cursor: 0 }
  const sweeps = { known: undefined, sweep: undefined }
  const offers = { offered: new Set<Place>(), offerDueMs: Number.NEGATIVE_INFINITY, unheeded: 0 }
  return {
    id,
    shares: false,
    ...maps,
    ...{ covered: new Map(), listed: new Map(), claims: new Map() },
    digests: new Uint8Array(GROUPS * GROUP_DIGEST_BYTES),
    ...{ outdated: new Set(), digested: false },
    ...rounds,
    ...sweeps,
    comparedMs: Number.NEGATIVE_INFINITY,
    ...{ isLastHope: false, foundSome: false, fruitless: 0 },
    ...offers
  }
}

export interface Reconciler extends Held {
  readonly self: PeerId
  readonly config: DataConfig
  readonly sha256: Crypto['sha256']
  readonly peers: Map<PeerId, Peer>
  readonly listings: Listings
  /** Places with surplus replicas here. */
  readonly strays: Map<Place, SurplusPlace>
  /** In-sync places with recent writes, oldest first. */
  readonly fresh: Map<Place, Fresh>
  /** When a member last died or left. */
  lostMs: number
  /** Places that lost blocks here lately, and when. */
  readonly fewer: Map<Place, number>
  /** The acting holders of each of our places when we last looked. They show whom a change has added. */
  readonly knownActing: Map<Place, readonly PeerId[]>
  /** Rises with each change of our blocks, or of who holds what. */
  version: number
  viewVersion: number
  nextRound: number
  lastTurnMs: number
  nextTurnMs: number
}

interface Fresh {
  /** When the first blocks came, how many the place had with them, and the version of the view then. */
  readonly sinceMs: number
  readonly blocks: number
  readonly view: number
  /** When the last ones came. */
  lastMs: number
}

export function peerOf(state: Reconciler, id: PeerId): Peer {
  let peer = state.peers.get(id)
  if (peer === undefined) {
    peer = createPeer(id)
    state.peers.set(id, peer)
  }
  return peer
}

export interface Listings {
  /** Pages that the store is reading for other members. */
  readonly served: Map<number, { to: PeerId; nonce: number; asked: (Asked & { fingerprint: string })[] }>
  /** Slots whose own keys the store is reading, so that we can ask for all but those. */
  readonly own: Map<number, { to: PeerId; slots: Asked[] }>
  /** Pages of other members whose keys the store is looking up. */
  readonly lookups: Map<number, { from: PeerId; pages: Page[] }>
  readonly tokens: Tokens
}

export interface SurplusPlace {
  fingerprint: string
  /** Members that said that they hold all of it, and when. */
  settled: Map<PeerId, number>
}
