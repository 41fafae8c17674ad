/** Range scans of the index, by slot. Rows are ordered by hash function first, so a slot has three ranges. */
import { type BlockKey, type KeyRange, SLOTS, slotOf } from '@cairn/core'
import { blockOfRowKey, ROW, rowKey, slotKey } from './index-keys.ts'
import { decodeRow, type Row } from './row.ts'

export interface Range {
  gt?: Buffer
  gte?: Buffer
  lte?: Buffer
  lt?: Buffer
  highWaterMarkBytes?: number
  /** False to read only the keys. */
  values?: boolean
}

export type IndexEntry = [name: Buffer, value: Buffer]

export interface Cursor {
  /** Up to `count` entries. Only an empty result means the end. */
  next(count: number): Promise<IndexEntry[]>
  seek(name: Buffer): void
  close(): Promise<void>
}

export type OpenCursor = (range: Range) => Cursor

/** The rows of consecutive slots, up to `end` (exclusive). A slot with too many maps to undefined. */
export interface Run {
  slots: Map<number, [BlockKey, Row][] | undefined>
  end: number
}

/** Prefixes of the supported multihashes, sorted. */
const HASH_PREFIXES = ['1220', '1340', '1e20']
/** The bytes of a row's key that precede the slot, per hash function. */
export const ROW_PREFIXES = HASH_PREFIXES.map((prefix) => Buffer.concat([ROW, Buffer.from(prefix, 'hex')]))
/** Follows every key that begins with the same slot. */
const SLOT_END = Buffer.alloc(62, 0xff)
/** Rows per read of a scan. */
const SCAN_ROWS = 256
/** Rows per read when scanning selected slots: after a seek, and at most while the slots are dense. */
const SEEK_ROWS_MIN = 8
const SCAN_ROWS_MAX = 1024
/** Rows of the first read of a key range, which usually has one: the second shows where it ends. */
const RANGE_ROWS_MIN = 2
/** Maximum bytes of keys and rows per read. */
const SCAN_BYTES = 256 * 1024
/**
 * Gaps of up to this many rows are read through instead of skipped. A seek costs as much as reading 20 rows,
 * and more on a loaded machine.
 */
const JUMP_ROWS = 64
/** Rows per hash function in a run: about 60 slots in a store of a million blocks. */
export const RUN_ROWS = 1024

/** The entries of a range, in pages. */
export async function* pagesOf(
  open: OpenCursor,
  range: Range,
  count = SCAN_ROWS
): AsyncGenerator<IndexEntry[]> {
  const cursor = open(range)
  try {
    for (let page = await cursor.next(count); page.length > 0; page = await cursor.next(count)) yield page
  } finally {
    await cursor.close()
  }
}

export async function* rowsOf(
  open: OpenCursor,
  range: Range,
  count?: number
): AsyncGenerator<[BlockKey, Row]> {
  for await (const page of pagesOf(open, range, count)) {
    for (const [name, value] of page) yield [blockOfRowKey(name), decodeRow(value)]
  }
}

/** The rows of a slot in key order, starting after `after`. */
export async function* slotRows(
  open: OpenCursor,
  slot: number,
  after?: BlockKey
): AsyncGenerator<[BlockKey, Row]> {
  const gt = after && rowKey(after)
  for (const prefix of ROW_PREFIXES) {
    const gte = slotKey(prefix, slot)
    const lte = Buffer.concat([gte, SLOT_END])
    if (gt === undefined || gt.compare(gte) < 0) yield* rowsOf(open, { gte, lte })
    else if (gt.compare(lte) < 0) yield* rowsOf(open, { gt, lte })
  }
}

/**
 * Visits the entries whose keys have this prefix and then one of these slots (ascending), in one scan that
 * skips the gaps. `visit` returns whether it wants more of that slot. 5,000 slots of one row each cost as
 * much as 20 calls of `slotRows`.
 */
export async function visitSlots(
  open: OpenCursor,
  { prefix, slots }: { prefix: Buffer; slots: readonly number[] },
  visit: (slot: number, entry: IndexEntry) => boolean
): Promise<void> {
  const [lowest, highest] = [slots[0], slots.at(-1)]
  if (lowest === undefined || highest === undefined) return
  const lte = Buffer.concat([slotKey(prefix, highest), SLOT_END])
  const cursor = open({ gte: slotKey(prefix, lowest), lte, highWaterMarkBytes: SCAN_BYTES })
  try {
    let next = 0
    // Adjacent slots are read through anyway, and each read is a round trip to the thread pool.
    const isDense = highest - lowest < 2 * slots.length
    let count = isDense ? Math.min(SCAN_ROWS_MAX, SEEK_ROWS_MIN * slots.length) : SEEK_ROWS_MIN
    for (;;) {
      const entries = await cursor.next(count)
      const first = entries[0]?.[0].readUInt16BE(prefix.length) ?? SLOTS
      let slot = -1
      for (const entry of entries) {
        slot = entry[0].readUInt16BE(prefix.length)
        while ((slots[next] ?? SLOTS) < slot) next++
        if (slots[next] === slot && !visit(slot, entry)) next++
      }
      const wanted = slots[next]
      if (entries.length === 0 || wanted === undefined) return
      const rowsBetween = ((wanted - slot - 1) * entries.length) / (slot - first + 1)
      const isFar = rowsBetween > JUMP_ROWS
      if (isFar) cursor.seek(slotKey(prefix, wanted))
      count = isFar ? SEEK_ROWS_MIN : Math.min(SCAN_ROWS_MAX, count * 2)
    }
  } finally {
    await cursor.close()
  }
}

/** Up to `limit` rows of each range, in key order, with one seek per range and hash function in use. */
export async function rangeRows(
  open: OpenCursor,
  ranges: readonly KeyRange[],
  limit: number
): Promise<[BlockKey, Row][][]> {
  const lists = ranges.map((range) => ({ ...range, rows: [] as [BlockKey, Row][] }))
  for (const prefix of ROW_PREFIXES) {
    const cursor = open({ gte: prefix, lte: Buffer.concat([slotKey(prefix, SLOTS - 1), SLOT_END]) })
    try {
      if ((await cursor.next(1)).length === 0) continue
      for (const { from, to, rows } of lists) {
        const start = Buffer.concat([prefix, Buffer.alloc(4)])
        start.writeUInt32BE(from, prefix.length)
        cursor.seek(start)
        for (let count = RANGE_ROWS_MIN; rows.length < limit; count *= 2) {
          const entries = await cursor.next(Math.min(count, limit - rows.length))
          const inside = entries.filter(([name]) => name.readUInt32BE(prefix.length) <= to)
          for (const [name, value] of inside) rows.push([blockOfRowKey(name), decodeRow(value)])
          if (entries.length === 0 || inside.length < entries.length) break
        }
      }
    } finally {
      await cursor.close()
    }
  }
  return lists.map(({ rows }) => rows)
}

/** About `RUN_ROWS` rows, from `slot` on. */
export async function readRun(open: OpenCursor, slot: number): Promise<Run> {
  const reads = ROW_PREFIXES.map(async (prefix) => {
    const range = { gte: slotKey(prefix, slot), lte: Buffer.concat([slotKey(prefix, SLOTS - 1), SLOT_END]) }
    const rows: [BlockKey, Row][] = []
    for await (const row of rowsOf(open, range, RUN_ROWS)) if (rows.push(row) === RUN_ROWS) break
    return rows
  })
  const all = await Promise.all(reads)
  // A read that hit its limit may lack rows of its last slot, so that slot is left to the next run.
  const ends = all.map((rows) => (rows.length < RUN_ROWS ? SLOTS : slotOf(rows.at(-1)?.[0] as BlockKey)))
  const end = Math.max(slot + 1, Math.min(...ends))
  const slots: Run['slots'] = bySlot(all.flat().filter(([key]) => slotOf(key) < end))
  if (Math.min(...ends) <= slot) slots.set(slot, undefined)
  return { slots, end }
}

/** Groups rows by slot, in ascending order. */
export function bySlot(rows: [BlockKey, Row][]): Map<number, [BlockKey, Row][]> {
  rows.sort(([a], [b]) => slotOf(a) - slotOf(b))
  return Map.groupBy(rows, ([key]) => slotOf(key))
}
