/**
 * Flow control for key listings. A new member of a large network differs in every slot. It lists no more keys
 * than its repair queue accepts, because dropped keys would have to be listed again, and it divides the slots
 * among its peers.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { TRACKED_BLOCKS_MIN, TRACKED_SLOT_KEYS_MAX } from '../claims/fingerprint.ts'
import type { Partition } from '../placement/partition.ts'
import type { ListContext, Peer } from './state.ts'

/**
 * A second listing tells repair that a block is not the last replica. It is skipped only for slots of at
 * least this many blocks below this mean size, where it costs about as much as the transfer. Estimates.
 */
const DIVIDED_BLOCKS_MIN = 8
const DIVIDED_BLOCK_BYTES_MAX = 16 * 1024

/** Listings of recent keys after which a partition that never stopped differing is listed in full. */
const RECENT_LISTINGS_MAX = 8

/** The keys expected on one page of a slot with this many blocks. */
export function keysOnPage(blocks: number, isRecent: boolean): number {
  return Math.min(blocks, isRecent ? TRACKED_SLOT_KEYS_MAX / 2 : LIMITS.pageKeys)
}

/** The keys that the running listings expect from a peer. */
export function keysInFlight({ listing }: Peer): number {
  let keys = 0
  for (const { blocks, recentKeysMin } of listing.values())
    keys += keysOnPage(blocks, recentKeysMin !== undefined)
  return keys
}

/**
 * Decides whether to list only the peer's recent keys of a partition, which explain most differences at a
 * cost that does not grow with the partition. That is tried once per fingerprint of the peer.
 * @returns the fewest keys that can explain the difference, or undefined to list the partition in full
 */
export function recentKeysNeeded(context: ListContext, peer: Peer, partition: Partition): number | undefined {
  const [own, theirs] = [context.mine.get(partition)?.blocks ?? 0, peer.differing.get(partition)]
  if (context.scheme !== 'sum' || theirs === undefined) return undefined
  if (Math.min(own, theirs.blocks) < TRACKED_BLOCKS_MIN) return undefined
  const { fingerprint, count = 0 } = peer.recentListings.get(partition) ?? {}
  if (fingerprint === theirs.fingerprint || count >= RECENT_LISTINGS_MAX) return undefined
  // Our own recent changes may be deletes that the peer has not seen.
  const needed = theirs.blocks - own - (context.recentKeys.get(partition)?.keys.length ?? 0)
  return needed > TRACKED_SLOT_KEYS_MAX ? undefined : needed
}

/** Records that a partition is listed: only its recent keys, or in full, which starts the count again. */
export function recordListing(
  { differing, recentListings }: Peer,
  partition: Partition,
  isRecent: boolean
): void {
  const [fingerprint, before] = [differing.get(partition)?.fingerprint, recentListings.get(partition)]
  if (fingerprint === undefined || (!isRecent && before === undefined)) return
  if (recentListings.size >= LIMITS.placesPerMember) recentListings.clear()
  recentListings.set(partition, { fingerprint, count: isRecent ? (before?.count ?? 0) + 1 : 0 })
}

/**
 * Whether a queued listing can be skipped: the slot was repaired while it waited, or another peer with the
 * same fingerprint lists it. The latter holds only once per fingerprint, so a peer that lists a slot but
 * never delivers it cannot prevent its repair.
 */
export function isListedElsewhere(
  { peers, peer, nowMs }: { peers: ReadonlyMap<PeerId, Peer>; peer: Peer; nowMs: number },
  partition: Partition,
  blocks: number
): boolean {
  if (blocks < DIVIDED_BLOCKS_MIN) return false
  const theirs = peer.differing.get(partition)
  if (theirs === undefined) return !peer.differing.has(partition)
  const { fingerprint, bytes } = theirs
  if (bytes > blocks * DIVIDED_BLOCK_BYTES_MAX || peer.listed.get(partition)?.fingerprint === fingerprint)
    return false
  for (const { listing, listed, differing } of peers.values()) {
    const known = listing.has(partition) ? differing.get(partition) : listed.get(partition)
    if (known?.fingerprint !== fingerprint) continue
    if (peer.listed.size >= LIMITS.placesPerMember) peer.listed.clear()
    peer.listed.set(partition, {
      fingerprint,
      untilMs: Math.max(nowMs, listed.get(partition)?.untilMs ?? nowMs)
    })
    return true
  }
  return false
}
