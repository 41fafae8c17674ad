/** The rows of a node's own inventory, and the limit on its log. */
import { groupOf } from '../anti-entropy/messages.ts'
import type { LocalSummaries } from '../anti-entropy/state.ts'
import type { BlockKey } from '../base/block.ts'
import { isUnclaimed, type Register } from '../claims/claim.ts'
import { type BlockId, blockIdOf, ROW_BLOCKS_MAX, type Row } from './batch.ts'
import type { SlotRows } from './census.ts'

/** The log may take this much per stored block, which is twice its largest row, and this much more. */
const LOG_LIMIT = { bytesPerBlock: 32, bytes: 64 * 1024 }

/** Beyond this size, the rows that the oldest batches still supply are published again. */
export function logBytesMax(storedBlocks: number): number {
  return LOG_LIMIT.bytes + LOG_LIMIT.bytesPerBlock * storedBlocks
}

/** A slot of the local store. */
export interface ListedSlot {
  slot: number
  heads: readonly { key: BlockKey; size: number; replicas: number; claims: readonly Register[] }[]
  /** The blocks that were collected since the slot was last published. */
  collected: readonly BlockId[]
}

/**
 * The row to publish for a slot. Undefined if the published one says as much.
 * @param source the number of this node's own source among `rows`
 */
export function changedRow({ slot, heads, collected }: ListedSlot, rows: SlotRows, source: number) {
  const published = rows.find((row) => row.source === source)
  const parts = partsOf(heads.filter(({ claims }) => !isUnclaimed(claims)))
  const held = heads.filter(({ claims }) => isUnclaimed(claims)).map(({ key }) => blockIdOf(key))
  const listedElsewhere = new Set(rows.flatMap((row) => (row === published ? [] : idsOf(row))))
  for (const id of idsOf({ parts })) listedElsewhere.delete(id)
  const unclaimedBefore = new Set(published?.unclaimed)
  const unclaimed = [...new Set([...unclaimedBefore, ...held, ...collected])].filter((id) =>
    listedElsewhere.has(id)
  )
  const isSame =
    JSON.stringify(parts) === JSON.stringify(published?.parts ?? []) &&
    unclaimed.every((id) => unclaimedBefore.has(id))
  return isSame ? undefined : ({ slot, parts, unclaimed: unclaimed.slice(0, ROW_BLOCKS_MAX) } satisfies Row)
}

function idsOf({ parts }: Pick<Row, 'parts'>): BlockId[] {
  return parts.flatMap(({ ids }) => ids)
}

function partsOf(heads: ListedSlot['heads']): Row['parts'] {
  const parts = new Map<number, Row['parts'][number]>()
  for (const { key, size, replicas } of heads.slice(0, ROW_BLOCKS_MAX)) {
    const part = parts.get(replicas) ?? { replicas, bytes: 0, ids: [] }
    part.bytes += size
    part.ids.push(blockIdOf(key))
    parts.set(replicas, part)
  }
  return [...parts.values()]
}

/** 32 bits of a slot's fingerprints, or 0 if it is empty. After a restart they show which rows are stale. */
export function slotMarkOf({ byGroup }: Pick<LocalSummaries, 'byGroup'>, slot: number): number {
  let mark = 0
  for (const summary of byGroup[groupOf(slot)] ?? []) {
    if (summary.slot === slot)
      mark = ((mark ^ Number.parseInt(summary.fingerprint.slice(0, 8), 16)) | 1) >>> 0
  }
  return mark
}
