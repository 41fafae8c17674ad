/** Anti-entropy state: local slot summaries and per-peer progress. */

import type { BlockKey, PeerId } from '../base/block.ts'
import { putHex } from '../base/bytes.ts'
import type { DataConfig } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { Tokens } from '../base/store-requests.ts'
import { FINGERPRINT_BYTES, type FingerprintScheme, type SlotSummary } from '../claims/fingerprint.ts'
import type { Holders } from '../placement/holders.ts'
import { type Partition, partitionOf } from '../placement/partition.ts'
import { GROUP_DIGEST_BYTES, GROUPS, groupOf, type Page, type SlotRequest, type Span } from './messages.ts'

/** Local slot summaries, by partition and by group in slot order. */
export interface LocalSummaries {
  readonly mine: Map<Partition, SlotSummary>
  readonly byGroup: readonly SlotSummary[][]
  /** Each group as it is hashed. Undefined until it is needed, and after its size has changed. */
  readonly packed: (Uint8Array | undefined)[]
  /** Partitions read since the last round began. */
  partitionsRead: number
  /** The recent changes of large partitions, oldest first, and the number of keys in all of them. */
  readonly recentKeys: Map<Partition, RecentKeys>
  recentKeyCount: number
}

export interface RecentKeys {
  /** Sorted. */
  keys: readonly BlockKey[]
  /** The fingerprint before these changes. Undefined if a peer may also lack earlier ones. */
  base: string | undefined
}

export interface Peer {
  readonly id: PeerId
  /** Whether the peer shares any slot with us, in its view or ours. */
  shares: boolean
  /**
   * Differing shared partitions, with the peer's summary; undefined if the partition is empty there or
   * unknown.
   */
  readonly differing: Map<Partition, SlotSummary | undefined>
  /** Since when each difference has been left to a put (`write-burst.ts`). */
  readonly differsSinceMs: Map<Partition, number>
  /** Partitions changed locally since the last comparison with this peer, with our version at the change. */
  readonly changed: Map<Partition, number>
  readonly digests: Uint8Array
  /** Groups whose digest is stale. While `digested` is false, all groups are stale. */
  readonly outdated: Set<number>
  digested: boolean
  root: string | undefined
  /** The round that we initiated. */
  round: Round | undefined
  /**
   * The round that the peer initiated: its root, the expected message, and partitions changed locally since.
   */
  answering: { round: number; root: string; awaits: 'parts' | 'slots'; touched: Set<Partition> } | undefined
  /** The peer's root when it last reported all differences, and when that knowledge expires. */
  known: { root: string; untilMs: number } | undefined
  /** A cycle over all differences while both roots are unchanged: its first slot and wrap-around count. */
  cycle: { mine: string; theirs: string; from: number; wraps: number } | undefined
  /** Every partition has been compared with this peer since this time (`coverage.ts`). */
  cycledMs: number
  /** The current pass over all slots, in our rounds and in those of the peer. */
  readonly passes: Record<'own' | 'answered', Pass>
  comparedMs: number
  /** Its shortest round, which is one round trip, and the pause that its last round has earned. */
  shortestRoundMs: number
  restMs: number
  /** The peer is a new holder of a slot whose only replica may be ours, and no round has run since. */
  isLastHope: boolean
  /** The version of our data at the last agreement. */
  agreedVersion: number
  /** The slot where the next round starts, so that no difference starves. */
  cursor: number
  /** Whether this cycle started a listing, and how many consecutive earlier cycles did not. */
  foundSome: boolean
  fruitless: number
  /**
   * Partitions offered in this cycle, the time of the next offer, and the count of consecutive ignored
   * offers.
   */
  readonly offered: Set<Partition>
  offerDueMs: number
  unheeded: number
  /** Queued and running listings, oldest first. */
  readonly toList: Map<Partition, { offered: boolean; blocks: number }>
  readonly listing: Map<Partition, Listing>
  /** Partitions where we hold everything that the peer had, with its fingerprint at that time. */
  readonly covered: Map<Partition, string>
  /** Partitions whose missing blocks are being fetched, and until when they are not listed again. */
  readonly listed: Map<Partition, { fingerprint: string; untilMs: number }>
  /**
   * Offers that a nearly full member waits to list, as they may be of a last replica. They are apart from
   * `listed`, which every round clears of the partitions that the peer does not hold.
   */
  readonly waitingOffers: Map<Partition, { fingerprint: string; untilMs: number }>
  /**
   * How often a partition was listed by range since it began to differ, and the peer's fingerprint at which
   * that last found nothing.
   */
  readonly rangeListings: Map<Partition, { count: number; fruitless?: string }>
  /** The peer's last round had the other fingerprint scheme. */
  hasOtherScheme: boolean
  /** Blocks whose claims differ at the peer: its claims digest, and whether we merged them. */
  readonly claims: Map<BlockKey, { digest: string; taken: boolean }>
}

/** The slot after the last one that a pass has reported, and when it began at slot 0. */
export interface Pass {
  nextSlot: number
  beganMs: number
}

/** One round, which examines as many differences as fit one message. */
export interface Round {
  id: number
  /** Our version when it began. */
  version: number
  awaits: 'groups' | 'marks' | 'slots'
  /** The spans that it examines, and whether they cover all differences. */
  wanted: { spans: Span[]; round: boolean }
  /** Whether all differences will have been reported when it ends. */
  complete: boolean
  /** Partitions changed locally since it began, for which its results are stale. */
  touched: Set<Partition>
  untilMs: number
}

export interface Listing {
  /** The peer offered this partition and expects a confirmation once we have all of it. */
  offered: boolean
  /** The block count that the peer reported. */
  blocks: number
  /** Only the differing ranges are listed. */
  byRange: boolean
  /** We have more blocks in the partition than the peer. */
  isAhead: boolean
  missing: boolean
  /** The peer lacks claims that we have. */
  behind: boolean
  /** The slot's fingerprint on the first page. Undefined if a later page had another one. */
  fingerprint: string | undefined
  after: BlockKey | undefined
  pages: number
  /** Token of the pending store lookup. Undefined while waiting for a page. */
  token: number | undefined
  untilMs: number
}

export function createLocalSummaries(): LocalSummaries {
  const byGroup = Array.from({ length: GROUPS }, () => [])
  const packed = Array.from({ length: GROUPS }, () => undefined)
  return { mine: new Map(), byGroup, packed, partitionsRead: 0, recentKeys: new Map(), recentKeyCount: 0 }
}

/** Updates the local summary of a partition. */
export function setSummary({ mine, byGroup, packed }: LocalSummaries, value: SlotSummary): void {
  const partition = partitionOf(value)
  const group = byGroup[groupOf(value.slot)] as SlotSummary[]
  const at = positionOf(group, value)
  const isKnown = mine.has(partition)
  const bytes = packed[groupOf(value.slot)]
  if (bytes !== undefined && isKnown && value.blocks > 0) packPartition(bytes, at, value)
  else packed[groupOf(value.slot)] = undefined
  if (value.blocks > 0) {
    mine.set(partition, value)
    group.splice(at, isKnown ? 1 : 0, value)
  } else if (mine.delete(partition)) group.splice(at, 1)
}

/** Bytes that a partition adds to its group's hash: slot, N and fingerprint. */
export const PARTITION_BYTES = 3 + FINGERPRINT_BYTES

function packPartition(bytes: Uint8Array, index: number, { slot, replicas, fingerprint }: SlotSummary): void {
  const at = index * PARTITION_BYTES
  bytes[at] = slot >> 8
  bytes[at + 1] = slot & 255
  bytes[at + 2] = replicas
  putHex(bytes, at + 3, fingerprint)
}

/** A group's partitions in slot order. Busy nodes hash all groups every few seconds. */
export function packedGroup({ byGroup, packed }: Pick<LocalSummaries, 'byGroup' | 'packed'>, group: number) {
  let bytes = packed[group]
  if (bytes === undefined) {
    const partitions = byGroup[group] as SlotSummary[]
    bytes = new Uint8Array(partitions.length * PARTITION_BYTES)
    for (const [i, value] of partitions.entries()) packPartition(bytes, i, value)
    packed[group] = bytes
  }
  return bytes
}

/** Binary search for the index or insertion point of a partition in its group. */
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
  const pass = (): Pass => ({ nextSlot: 0, beganMs: Number.NEGATIVE_INFINITY })
  const passes = { own: pass(), answered: pass() }
  const cycles = { known: undefined, cycle: undefined, cycledMs: Number.NEGATIVE_INFINITY, passes }
  const offers = { offered: new Set<Partition>(), offerDueMs: Number.NEGATIVE_INFINITY, unheeded: 0 }
  return {
    id,
    shares: false,
    ...maps,
    differsSinceMs: new Map(),
    covered: new Map(),
    listed: new Map(),
    waitingOffers: new Map(),
    rangeListings: new Map(),
    claims: new Map(),
    digests: new Uint8Array(GROUPS * GROUP_DIGEST_BYTES),
    outdated: new Set(),
    digested: false,
    ...rounds,
    ...cycles,
    comparedMs: Number.NEGATIVE_INFINITY,
    shortestRoundMs: Number.POSITIVE_INFINITY,
    restMs: 0,
    isLastHope: false,
    hasOtherScheme: false,
    foundSome: false,
    fruitless: 0,
    ...offers
  }
}

export function rememberClaims(
  { claims }: Pick<Peer, 'claims'>,
  key: BlockKey,
  known: { digest: string; taken: boolean }
): void {
  // Forgetting costs one more transfer of each.
  if (claims.size >= LIMITS.claimsPerMember && !claims.has(key)) claims.clear()
  claims.set(key, known)
}

export interface Reconciler extends LocalSummaries {
  /** Whether a peer is at another site. */
  isDistant(peer: PeerId): boolean
  /** Whether this member has no work (`../membership/idle.ts`). */
  isIdle(): boolean
  readonly self: PeerId
  readonly config: DataConfig
  readonly sha256: Crypto['sha256']
  readonly peers: Map<PeerId, Peer>
  readonly listings: Listings
  scheme: FingerprintScheme
  /** The online members, this one included, that cannot compare sums. */
  readonly sortedOnly: Set<PeerId>
  /** Partitions whose local fingerprint is still of the other scheme. No round runs while there are any. */
  readonly unconverted: Set<Partition>
  /** Partitions with surplus replicas here. */
  readonly surplusPartitions: Map<Partition, SurplusPartition>
  /** Whether this member has reached the space that it keeps for new data (`headroom.ts`). */
  isNearlyFull: boolean
  /** The latest estimate of whether it lacks only little (`backlog.ts`). */
  backlog: { readonly isSmall: boolean; readonly untilMs: number }
  /** Until when this member merges claims although it is leaving (`handoff.ts`). */
  refreshUntilMs: number
  /** Partitions that changed recently under the current placement, and when, oldest first. */
  readonly recent: Map<Partition, number>
  /** Slots that were written since their last summary, whose fingerprints are therefore outdated. */
  readonly unsummarized: Set<number>
  /** The latest run of writes: its size, its end unless more follow, and how long it may postpone rounds. */
  readonly burst: {
    blocks: number
    endsMs: number
    limitMs: number
    /** Whether only writes have happened since this member agreed with its peers. */
    isUndisturbed: boolean
    /** Until when a new difference is attributed to writes that are on their way. */
    explainsUntilMs: number
  }
  /** Partitions whose local block count recently fell, and when. */
  readonly shrunk: Map<Partition, number>
  /** The last known acting holders of each local partition, used to detect new holders. */
  readonly knownActing: Map<Partition, readonly PeerId[]>
  /** Incremented on each change of local blocks or of placement. */
  version: number
  viewVersion: number
  nextRound: number
  lastRoundMs: number
  nextRoundMs: number
}

export interface RoundContext {
  state: Reconciler
  holders: Holders
  peer: Peer
  nowMs: number
}

export function peerOf(state: Reconciler, id: PeerId): Peer {
  let peer = state.peers.get(id)
  if (peer === undefined) {
    peer = createPeer(id)
    state.peers.set(id, peer)
  }
  return peer
}

/** A peer's request for a page, and the slot's fingerprint when it arrived. */
export type PageRequest = SlotRequest & { fingerprint: string }

export interface Listings {
  /** Pages that the store is reading for other members. */
  readonly served: Map<number, { to: PeerId; nonce: number; byRange: boolean; requests: PageRequest[] }>
  /** Slots whose local keys the store is reading for a delta request. */
  readonly own: Map<number, { to: PeerId; slots: SlotRequest[] }>
  /** Pages of other members whose keys the store is looking up. */
  readonly lookups: Map<number, { from: PeerId; pages: Page[] }>
  readonly tokens: Tokens
}

/** Local summaries and per-peer state. */
export interface ListContext extends LocalSummaries {
  readonly listings: Listings
  readonly peers: ReadonlyMap<PeerId, Peer>
}

export interface SurplusPartition {
  fingerprint: string
  /** Members that confirmed holding all of it, and when. */
  settled: Map<PeerId, number>
}
