/**
 * Listing of garbage collection candidates and tombstones, from the index alone. Held blocks are found
 * through per-slot counts. Collected blocks are found by a paged scan, which also finds live blocks with many
 * expired tombstones.
 */
import { type BlockKey, isMirrorClaim, isMirrorsOnly, isUnclaimed, SLOTS, sharedClaims } from '@cairn/core'
import { type Aged, replicasOf } from '../contract/claims.ts'
import { SPENT_LEAST, SPENT_PAGE, type UnclaimedOptions, type UnclaimedPage } from '../contract/store.ts'
import type { Catalog } from './catalog.ts'
import type { Row, RowClaim } from './row.ts'
import type { UnclaimedSlotPage } from './slot-changes.ts'

export interface TombstoneSource {
  catalog: Catalog
  /** Age of a tombstone, ms. */
  tombstoneAgeMs: (claim: Aged) => number
}

/** The unclaimed blocks held in these slots, in one index scan. */
export async function unclaimedPage(
  where: TombstoneSource,
  { slots, read, unread, next, version }: UnclaimedSlotPage
): Promise<UnclaimedPage> {
  const blocks: UnclaimedPage['blocks'] = read.map(({ key, replicas, size, claims }) => {
    return { key, replicas, size, claims, forMs: ageOf(where, claims) }
  })
  await where.catalog.slots(unread, (_slot, key, row) => {
    if (row.block !== undefined) blocks.push(...tombstonedCopy(where, key, row))
    return true
  })
  return { blocks, spent: [], next, slots, version }
}

/** Collected blocks, and expired tombstones of live blocks, slot by slot until the page is full. */
export async function collectedPage(
  where: TombstoneSource,
  options: UnclaimedOptions
): Promise<UnclaimedPage> {
  const { fromSlot, limit, spentAfterMs = Number.POSITIVE_INFINITY } = options
  const { slots, end } = await where.catalog.run(fromSlot)
  const page: UnclaimedPage = { blocks: [], spent: [], next: undefined }
  const take = (key: BlockKey, row: Row): void => {
    if (row.block === undefined) page.blocks.push(...tombstonedCopy(where, key, row))
    page.spent.push(...spentCopy(where, key, row, spentAfterMs))
  }
  for (const [slot, rows] of slots) {
    if (page.blocks.length >= limit || page.spent.length >= SPENT_PAGE) return { ...page, next: slot }
    if (rows !== undefined) for (const [key, row] of rows) take(key, row)
    // a slot with too many rows to read ahead
    else for await (const [key, row] of where.catalog.slot(slot)) take(key, row)
  }
  return { ...page, next: end < SLOTS ? end : undefined }
}

/** Age of the youngest of these tombstones, ms. */
function ageOf({ tombstoneAgeMs }: TombstoneSource, claims: readonly Aged[]): number {
  return claims.reduce((min, claim) => Math.min(min, tombstoneAgeMs(claim)), Number.POSITIVE_INFINITY)
}

/** Omits the tombstones of mirrors, which the mirrors remove themselves. */
function tombstonedCopy(
  where: TombstoneSource,
  key: BlockKey,
  { block, claims: all }: Row
): UnclaimedPage['blocks'] {
  if (!isUnclaimed(all) || isMirrorsOnly(all)) return []
  const claims = sharedClaims(all) as readonly RowClaim[]
  const forMs = ageOf(where, claims)
  return [{ key, replicas: replicasOf(claims), size: block?.size ?? 0, claims, forMs }]
}

function spentCopy(
  { tombstoneAgeMs }: TombstoneSource,
  key: BlockKey,
  { block, claims: all }: Row,
  spentAfterMs: number
): UnclaimedPage['spent'] {
  if (all.length <= SPENT_LEAST || isUnclaimed(all)) return []
  const shared = sharedClaims(all) as readonly RowClaim[]
  const old = all.filter(
    (claim) => !claim.live && !isMirrorClaim(claim) && tombstoneAgeMs(claim) >= spentAfterMs
  )
  if (old.length < SPENT_LEAST || !shared.some(({ live }) => live)) return []
  const forMs = Math.min(...old.map(tombstoneAgeMs))
  return [{ key, replicas: replicasOf(shared), size: block?.size ?? 0, claims: old, forMs }]
}
