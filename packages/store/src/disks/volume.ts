/** The store of one disk as the router sees it, and the reads with which a slot is copied from it. */
import type { ScrubStatus } from '@cairn/blocks'
import { type BlockKey, isUnclaimed } from '@cairn/core'
import type { Reader } from '../blocks/reader.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { logicalSize, type Row } from '../catalog/row.ts'
import type { Entry, Store } from '../contract/store.ts'
import type { ScrubOptions } from '../maintenance/background.ts'
import type { ScrubReport } from '../maintenance/scrub.ts'
import type { Identity } from '../segments/identity.ts'

/** Compaction moves a proof at most once during a read; one more attempt covers a transient error. */
const ATTEMPTS = 3

/** The slots below `end` that have rows, each with the stored bytes of its blocks. */
export interface Occupancy {
  bytes: Map<number, number>
  end: number
}

/** A block or its tombstones. `size` is the uncompressed size, and undefined for a collected block. */
export interface RowSize {
  key: BlockKey
  size: number | undefined
}

export interface Volume extends Store {
  readonly identity: Readonly<Identity>
  readonly created: boolean
  /**
   * Set while the index of an old store is converted, and only its `sorted` summaries are available without
   * reading every row. Resolves at the end.
   */
  readonly upgrading: Promise<void> | undefined
  releaseBallast(): Promise<void>
  purge(): Promise<number>
  scrubStatus(): ScrubStatus
  scrubNow(options?: ScrubOptions): Promise<ScrubReport>
  /** The next run of slots, from `fromSlot`. */
  occupancy(fromSlot: number): Promise<Occupancy>
  /** Every row of these slots (ascending), including collected blocks and those of mirrors. */
  rowsIn(slots: readonly number[]): Promise<RowSize[]>
  /** The entries that recreate these rows in another store, without the bytes. */
  claimEntries(keys: readonly BlockKey[]): Promise<(Entry | undefined)[]>
  /** Returns the slot from `changes` again. See `SlotChanges.takeOver`. */
  takeOver(slot: number, reported: number): void
}

export async function occupancyOf(catalog: Catalog, fromSlot: number): Promise<Occupancy> {
  const { slots, end } = await catalog.run(fromSlot)
  const bytes = new Map<number, number>()
  for (const [slot, rows] of slots) {
    // A slot with too many rows to read ahead counts as larger than any limit.
    const sum = rows?.reduce((total, [, { block }]) => total + (block?.size ?? 0), 0)
    bytes.set(slot, sum ?? Number.POSITIVE_INFINITY)
  }
  return { bytes, end }
}

export async function rowsIn(catalog: Catalog, slots: readonly number[]): Promise<RowSize[]> {
  const rows: RowSize[] = []
  await catalog.slots(
    slots,
    (_slot, key, { block }) => rows.push({ key, size: block && logicalSize(block) }) > 0
  )
  return rows
}

interface Source {
  catalog: Catalog
  reader: Reader
  nowMs: number
}

/** A block whose proof is corrupt is lost, as in any read. */
export async function claimEntries(
  source: Source,
  keys: readonly BlockKey[]
): Promise<(Entry | undefined)[]> {
  const { catalog, reader, nowMs } = source
  const proofs = new Map<string, Uint8Array>()
  const entryOf = async (key: BlockKey, found: Row | undefined): Promise<Entry | undefined> => {
    let row = found
    for (let attempt = 1; row !== undefined; attempt++) {
      if (row.block === undefined && !isUnclaimed(row.claims)) return undefined // the block was lost
      const claims = await reader.allClaims(row, proofs)
      if (claims !== undefined) return { key, claims, endedForMs: youngestMs(row, nowMs) }
      if (attempt === ATTEMPTS) break
      row = await catalog.row(key)
    }
    if (row?.block !== undefined) await reader.lose(key, row.block)
    return undefined
  }
  const rows = await catalog.rows(keys)
  const entries: (Entry | undefined)[] = []
  for (const [i, key] of keys.entries()) entries.push(await entryOf(key, rows[i]))
  return entries
}

/** The age of the row's youngest tombstone, so that none expires early. 0 if it is unknown. */
function youngestMs({ claims }: Row, nowMs: number): number {
  const ages = claims.flatMap(({ live, tombstonedAtS }) => {
    if (live) return []
    return tombstonedAtS === undefined ? 0 : nowMs - 1_000 * tombstonedAtS
  })
  return ages.length === 0 ? 0 : Math.max(0, Math.min(...ages))
}
