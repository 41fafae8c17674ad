/** Sizes and claims of blocks, from the index alone. Copies that were found corrupt count as absent. */
import { type BlockKey, isMirrored, isMirrorsOnly, type KeyRange, sharedClaims } from '@cairn/core'
import type { Catalog } from '../catalog/catalog.ts'
import { isOrphaned, logicalSize, type Row } from '../catalog/row.ts'
import { replicasOf } from '../contract/claims.ts'
import type { BlockHead, KnownHead } from '../contract/store.ts'

export class HeadReader {
  readonly #catalog: Catalog
  readonly #isLost: (key: BlockKey) => boolean

  constructor(catalog: Catalog, isLost: (key: BlockKey) => boolean) {
    this.#catalog = catalog
    this.#isLost = isLost
  }

  async heads(keys: readonly BlockKey[]): Promise<(BlockHead | undefined)[]> {
    const rows = await this.#catalog.rows(keys)
    return keys.map((key, i) => this.#head(key, rows[i]))
  }

  async knownHeads(keys: readonly BlockKey[]): Promise<(KnownHead | undefined)[]> {
    const rows = await this.#catalog.rows(keys)
    return keys.map((key, i) => {
      const row = rows[i]
      if (row === undefined || isOrphaned(row) || this.#isLost(key)) return undefined
      const claims = sharedClaims(row.claims)
      return { key, held: row.block !== undefined, replicas: replicasOf(claims), claims }
    })
  }

  async list(rows: AsyncIterable<[BlockKey, Row]>, limit: number): Promise<BlockHead[]> {
    const heads: BlockHead[] = []
    if (limit <= 0) return heads
    for await (const [key, row] of rows) {
      const head = this.#listed(key, row)
      if (head !== undefined && heads.push(head) >= limit) break
    }
    return heads
  }

  async lists(slots: readonly number[], limit: number): Promise<Map<number, BlockHead[]>> {
    const lists = new Map(slots.map((slot) => [slot, [] as BlockHead[]]))
    const ascending = [...lists.keys()].sort((a, b) => a - b)
    await this.#catalog.slots(ascending, (slot, key, row) => {
      const list = lists.get(slot) as BlockHead[]
      const head = list.length < limit ? this.#listed(key, row) : undefined
      if (head !== undefined) list.push(head)
      return list.length < limit
    })
    return lists
  }

  async listRanges(ranges: readonly KeyRange[], limit: number): Promise<BlockHead[][]> {
    const lists = await this.#catalog.ranges(ranges, limit)
    return lists.map((rows) => rows.flatMap(([key, row]) => this.#listed(key, row) ?? []))
  }

  /** Blocks held only for mirrors are not listed in any slot. */
  #listed(key: BlockKey, row: Row): BlockHead | undefined {
    return isMirrorsOnly(row.claims) ? undefined : this.#head(key, row)
  }

  #head(key: BlockKey, row: Row | undefined): BlockHead | undefined {
    if (row?.block === undefined || this.#isLost(key)) return undefined
    const { block } = row
    const claims = sharedClaims(row.claims)
    const head: BlockHead = { key, size: logicalSize(block), replicas: replicasOf(claims), claims }
    if (isMirrored(row.claims)) head.mirrored = true
    if (block.uncompressedSize) head.compressed = true
    return head
  }

  async mirroredSizes(keys: readonly BlockKey[], claimant: string): Promise<(number | undefined)[]> {
    const rows = await this.#catalog.rows(keys)
    return keys.map((key, i) => {
      const row = rows[i]
      return row?.block && !this.#isLost(key) && isMirroredBy(row, claimant)
        ? logicalSize(row.block)
        : undefined
    })
  }
}

/** Whether the block is held under a mirror's live claim. */
export function isMirroredBy(row: Row | undefined, mirror: string): boolean {
  return row?.block !== undefined && row.claims.some(({ claimant, live }) => live && claimant === mirror)
}
