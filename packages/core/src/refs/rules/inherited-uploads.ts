/**
 * Uploads that a node has inherited from an earlier run. A pin's commit deletes its upload's journal, but a
 * crash may come first, and a snapshot may bring the journal back. So the pins' records decide.
 *
 * Invariant: the claims of an inherited upload end only if a complete listing has no pin that relies on them.
 */
import type { PeerId } from '../../base/block.ts'
import { adoptedUploads } from './pin-claims.ts'
import { majorityOf, type RefRecord } from './record.ts'

/** The other nodes, except those that have left or were forgotten. */
export interface KnownPeers {
  readonly online: readonly PeerId[]
  readonly offline: readonly PeerId[]
  /** False in a public network, where some nodes are always absent. */
  readonly isClosed: boolean
}

/**
 * Whether the listings of these nodes include every pin. A pin is created without a quorum if need be, so any
 * single node may be the only one that has it. A public network must do with most of its online nodes.
 */
export function knowEveryPin(
  responders: readonly PeerId[],
  { online, offline, isClosed }: KnownPeers
): boolean {
  const answered = online.filter((peer) => responders.includes(peer)).length
  if (isClosed || online.length === 0) return offline.length === 0 && answered === online.length
  return answered >= majorityOf(online)
}

/** The ids of the uploads whose claims protect one of these refs. */
export function uploadsInUse(records: readonly RefRecord[], claimer: PeerId): Set<string> {
  const live = records.filter(({ root }) => root !== undefined)
  return new Set(live.flatMap((record) => adoptedUploads(record, claimer).uploads))
}
