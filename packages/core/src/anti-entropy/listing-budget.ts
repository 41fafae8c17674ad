/**
 * Flow control for key listings. A new member of a large network differs in every slot. It lists no more keys
 * than its repair queue accepts, because dropped keys would have to be listed again, and it divides the slots
 * among its peers.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { Partition } from '../placement/partition.ts'
import type { Peer } from './state.ts'

/**
 * A second listing tells repair that a block is not the last replica. It is skipped only for slots of at
 * least this many blocks below this mean size, where it costs about as much as the transfer. Estimates.
 */
const DIVIDED_BLOCKS_MIN = 8
const DIVIDED_BLOCK_BYTES_MAX = 16 * 1024

/** The keys on one page of a slot with this many blocks. */
export function keysOnPage(blocks: number): number {
  return Math.min(blocks, LIMITS.pageKeys)
}

/** The keys that the running listings expect from a peer. */
export function keysInFlight({ listing }: Peer): number {
  let keys = 0
  for (const { blocks } of listing.values()) keys += keysOnPage(blocks)
  return keys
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
