/**
 * Tombstone ages and expiry on a simulated disk. A real store records the time when it writes a tombstone;
 * this one records it at the first listing.
 */
import {
  type BlockKey,
  type Copy,
  isMirrorClaim,
  isUnchanged,
  type Register,
  replicasOf,
  sharedClaims,
  type TombstonedCopy
} from '@cairn/core'
import { flagChanged, type SimulatedDisk } from './disk.ts'

/** Records the creation time of these tombstones, keeping any earlier record. */
export function stampTombstones(
  { tombstonedMs }: SimulatedDisk,
  key: BlockKey,
  claims: readonly Register[],
  sinceMs: number
): Map<string, number> {
  const known = tombstonedMs.get(key)
  const tombstones = claims.filter(({ live }) => !live)
  const since = new Map(tombstones.map(({ claimant }) => [claimant, known?.get(claimant) ?? sinceMs]))
  tombstonedMs.set(key, since)
  return since
}

export function withAges(disk: SimulatedDisk, copies: readonly Copy[], nowMs: number): TombstonedCopy[] {
  return copies.map((copy) => {
    const since = stampTombstones(disk, copy.key, copy.claims, nowMs)
    return { ...copy, forMs: nowMs - Math.max(...since.values()) }
  })
}

/** Lists old tombstones of blocks that also have live claims, however few. A real store waits for a batch. */
export function listExpiredTombstones(disk: SimulatedDisk, nowMs: number, afterMs: number): TombstonedCopy[] {
  const expired: TombstonedCopy[] = []
  for (const [key, block] of disk.blocks) {
    const claims = sharedClaims(block.claims)
    if (claims.every(({ live }) => live) || !claims.some(({ live }) => live)) continue
    const since = stampTombstones(disk, key, claims, nowMs)
    const forMs = ({ claimant }: Register): number => nowMs - (since.get(claimant) ?? nowMs)
    const old = claims.filter((claim) => !claim.live && forMs(claim) >= afterMs)
    if (old.length === 0) continue
    expired.push({ key, replicas: replicasOf(claims), claims: old, forMs: Math.min(...old.map(forMs)) })
  }
  return expired
}

export function forgetClaims(disk: SimulatedDisk, copies: readonly Copy[]): void {
  for (const { key, claims } of copies) {
    const collectedClaims = disk.collected.get(key)
    if (collectedClaims !== undefined && isUnchanged(collectedClaims, claims)) {
      disk.collected.delete(key)
      disk.tombstonedMs.delete(key)
      disk.version++
    }
    const block = disk.blocks.get(key)
    const dropped = block?.claims.filter((one) => claims.some(({ claimant }) => claimant === one.claimant))
    if (block === undefined || dropped === undefined || !isUnchanged(dropped, claims)) continue
    block.claims = block.claims.filter((one) => isMirrorClaim(one) || !dropped.includes(one))
    disk.version++
    flagChanged(disk, key)
  }
}
