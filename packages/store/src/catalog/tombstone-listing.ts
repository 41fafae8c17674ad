/**
 * Listing of garbage collection candidates and tombstones, from the index alone. Held blocks are found
 * through per-slot counts. Collected blocks are found by a paged scan, which also finds live blocks with many
 * expired tombstones.
 */
import { type BlockKey, isEnded, isMirrorClaim, isMirrorsOnly, SLOTS, sharedClaims } from '@cairn/core'
import { type Aged, replicasOf } from '../contract/claims.ts'
import { type EndedOptions, type EndedPage, SPENT_LEAST, SPENT_PAGE } from '../contract/store.ts'
import type { Catalog } from './catalog.ts'
import type { Row, RowClaim } from './row.ts'
import type { EndedSlots } from './slot-changes.ts'

export interface EndedIn {
  catalog: Catalog
  /** Age of a tombstone, ms. */
  endedForMs: (claim: Aged) => number
}

/** The unclaimed blocks held in these slots, in one index scan. */
export async function endedPage(
  where: EndedIn,
  { slots, read, unread, next, version }: EndedSlots
): Promise<EndedPage> {
  const blocks: EndedPage['blocks'] = read.map(({ key, replicas, size, claims }) => {
    return { key, replicas, size, claims, forMs: ageOf(where, claims) }
  })
  await where.catalog.slots(unread, (_slot, key, row) => {
    if (row.block !== undefined) blocks.push(...endedCopy(where, key, row))
    return true
  })
  return { blocks, spent: [], next, slots, version }
}

/** Collected blocks, and expired tombstones of live blocks, slot by slot until the page is full. */
export async function collectedPage(where: EndedIn, options: EndedOptions): Promise<EndedPage> {
  const { fromSlot, limit, spentAfterMs = Number.POSITIVE_INFINITY } = options
  const { slots, end } = await where.catalog.run(fromSlot)
  const page: EndedPage = { blocks: [], spent: [], next: undefined }
  const take = (key: BlockKey, row: Row): void => {
    if (row.block === undefined) page.blocks.push(...endedCopy(where, key, row))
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
function ageOf({ endedForMs }: EndedIn, claims: readonly Aged[]): number {
  return claims.reduce((least, claim) => Math.min(least, endedForMs(claim)), Number.POSITIVE_INFINITY)
}

/** Omits the tombstones of mirrors, which the mirrors remove themselves. */
function endedCopy(where: EndedIn, key: BlockKey, { block, claims: all }: Row): EndedPage['blocks'] {
  if (!isEnded(all) || isMirrorsOnly(all)) return []
  const claims = sharedClaims(all) as readonly RowClaim[]
  const forMs = ageOf(where, claims)
  return [{ key, replicas: replicasOf(claims), size: block?.size ?? 0, claims, forMs }]
}

function spentCopy(
  { endedForMs }: EndedIn,
  key: BlockKey,
  { block, claims: all }: Row,
  spentAfterMs: number
): EndedPage['spent'] {
  if (all.length <= SPENT_LEAST || isEnded(all)) return []
  const shared = sharedClaims(all) as readonly RowClaim[]
  const old = all.filter((claim) => !claim.live && !isMirrorClaim(claim) && endedForMs(claim) >= spentAfterMs)
  if (old.length < SPENT_LEAST || !shared.some(({ live }) => live)) return []
  const forMs = Math.min(...old.map(endedForMs))
  return [{ key, replicas: replicasOf(shared), size: block?.size ?? 0, claims: old, forMs }]
}
