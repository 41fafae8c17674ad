/**
 * The copies of a block according to the inventories. A copy counts for an owner only if its row names a
 * live claim of that owner, and no row names a tombstone that outranks that claim. So a sleeper's outdated
 * claim does not count, and an old tombstone hides no new claim.
 */
import type { PeerId } from '../base/block.ts'
import { toUtf8 } from '../base/bytes.ts'
import { type Decoded, list, struct, u32, varint } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import type { Register } from '../claims/claim.ts'
import { SLEEP_NODES_MAX } from './presence.ts'
import { type BlockId, type ListedClaim, rowCodecWith } from './row.ts'

/** The rows that the sources have for one slot. */
export const slotRowsCodec = list(rowCodecWith(struct({ source: varint, sequence: varint })), SLEEP_NODES_MAX)
export type SlotRows = Decoded<typeof slotRowsCodec>

export function ownerTagOf(owner: PeerId, sha256: Crypto['sha256']): number {
  return u32.read({ bytes: sha256(toUtf8(owner)), offset: 0 })
}

export type TaggedRegister = Pick<ListedClaim, 'claimant' | 'sequence' | 'live'>

/** The tag under which a row names all claims of an owner at once. */
export const ANY_CLAIMANT = 0

const claimantTagOf = (claimant: string): number => Number.parseInt(claimant.slice(-8), 16)

export function taggedRegister({ claimant, sequence, live }: Register): TaggedRegister {
  return { claimant: claimantTagOf(claimant), sequence, live }
}

/** The tombstone among these registers of a block that ends the claim, if any. */
export function tombstoneOf<T extends TaggedRegister>(claim: TaggedRegister, known: readonly T[]) {
  return known.find(
    ({ claimant, sequence, live }) => !live && claimant === claim.claimant && sequence >= claim.sequence
  )
}

export interface ListedCopy {
  source: number
  /** The replication factor that the source knows. */
  replicas: number
  /** Its claims that have not ended. Undefined if its row names none. */
  claims: ListedClaim[] | undefined
}

export interface ListedBlock {
  /** In ascending order of their sources. */
  copies: ListedCopy[]
  /** Whether some source has seen all its claims end. It matters only for a copy that names no claims. */
  isUnclaimed: boolean
  /** The average of its row. */
  bytes: number
}

export function listedBlocks(rows: SlotRows): Map<BlockId, ListedBlock> {
  const tombstones = byBlock(rows.flatMap(({ claims = [] }) => claims.filter(({ live }) => !live)))
  const unclaimed = new Set(rows.flatMap((row) => row.unclaimed))
  const isStillLive = (claim: ListedClaim) => !tombstoneOf(claim, tombstones.get(claim.id) ?? [])
  const blocks = new Map<BlockId, ListedBlock>()
  for (const { source, parts, claims = [] } of rows.toSorted((a, b) => a.source - b.source)) {
    const live = byBlock(claims.filter((claim) => claim.live))
    for (const { replicas, bytes, ids } of parts) {
      const averageBytes = Math.round(bytes / ids.length)
      for (const id of ids) {
        const block = blocks.get(id) ?? { copies: [], isUnclaimed: unclaimed.has(id), bytes: averageBytes }
        if (block.copies.at(-1)?.source !== source)
          block.copies.push({ source, replicas, claims: live.get(id)?.filter(isStillLive) })
        blocks.set(id, block)
      }
    }
  }
  return blocks
}

export function byBlock(claims: readonly ListedClaim[]): Map<BlockId, ListedClaim[]> {
  const blocks = new Map<BlockId, ListedClaim[]>()
  for (const claim of claims) blocks.getOrInsert(claim.id, []).push(claim)
  return blocks
}

/** A copy, reduced to the owners of its claims. */
export interface OwnedCopy {
  readonly owners: readonly number[] | undefined
}

export function ownersOf({ claims }: Pick<ListedCopy, 'claims'>): number[] | undefined {
  return claims && [...new Set(claims.map(({ owner }) => owner))]
}

/**
 * Whether a claim protects a copy. One that names no claims is taken to have those of every owner.
 * @param among the keys of one person; by default anybody's
 */
export function isClaimedCopy(
  { isUnclaimed }: Pick<ListedBlock, 'isUnclaimed'>,
  { owners }: OwnedCopy,
  among?: readonly number[]
): boolean {
  return owners === undefined ? !isUnclaimed : owners.some((owner) => among?.includes(owner) ?? true)
}

/** False only if the copy's row names its claims, and none of them is of these claimants. */
export function mayHaveClaimOf({ claims }: ListedCopy, claimants: readonly string[]): boolean {
  const tags = [ANY_CLAIMANT, ...claimants.map(claimantTagOf)]
  return claims?.some(({ claimant }) => tags.includes(claimant)) ?? true
}

/** The blocks on which a row has seen claims end. */
export function tombstonedIdsOf({ unclaimed, claims = [] }: Pick<SlotRows[number], 'unclaimed' | 'claims'>) {
  return [...unclaimed, ...claims.flatMap(({ id, live }) => (live ? [] : id))]
}
