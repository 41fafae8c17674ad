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
  slotOf,
  type TombstonedCopy
} from '@cairn/core'
import type { SimulatedDisk } from './disk.ts'

/** Records the creation time of these tombstones, keeping any earlier record. */
export function date(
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

export function dated(disk: SimulatedDisk, copies: readonly Copy[], nowMs: number): TombstonedCopy[] {
  return copies.map((copy) => {
    const since = date(disk, copy.key, copy.claims, nowMs)
    return { ...copy, forMs: nowMs - Math.max(...since.values()) }
  })
}

/** Lists old tombstones of blocks that also have live claims, however few. A real store waits for a batch. */
export function listSpent(disk: SimulatedDisk, nowMs: number, afterMs: number): TombstonedCopy[] {
  const spent: TombstonedCopy[] = []
  for (const [key, block] of disk.blocks) {
    const claims = sharedClaims(block.claims)
    if (claims.every(({ live }) => live) || !claims.some(({ live }) => live)) continue
    const since = date(disk, key, claims, nowMs)
    const forMs = ({ claimant }: Register): number => nowMs - (since.get(claimant) ?? nowMs)
    const old = claims.filter((claim) => !claim.live && forMs(claim) >= afterMs)
    if (old.length === 0) continue
    spent.push({ key, replicas: replicasOf(claims), claims: old, forMs: Math.min(...old.map(forMs)) })
  }
  return spent
}

export function forgetClaims(disk: SimulatedDisk, copies: readonly Copy[]): void {
  for (const { key, claims } of copies) {
    const gone = disk.collected.get(key)
    if (gone !== undefined && isUnchanged(gone, claims)) {
      disk.collected.delete(key)
      disk.tombstonedMs.delete(key)
      disk.version++
    }
    const block = disk.blocks.get(key)
    const going = block?.claims.filter((one) => claims.some(({ claimant }) => claimant === one.claimant))
    if (block === undefined || going === undefined || !isUnchanged(going, claims)) continue
    block.claims = block.claims.filter((one) => isMirrorClaim(one) || !going.includes(one))
    disk.version++
    disk.changed.add(slotOf(key))
  }
}
