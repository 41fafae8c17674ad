/**
 * The partitions of the archive, with the count and the sum of each. They are in memory, at about 100 bytes
 * each. Every batch of the archive stores those that it has changed, so a start reads no ref for them.
 */
import {
  addToSum,
  decode,
  encode,
  type RefClass,
  refClassCodec,
  refSlot,
  type SummedPartition,
  sumOfDigest
} from '@cairn/core'
import type { SortedTable, TableRow } from '@cairn/store'
import { bufferOf, CLASS, endOf, PARTITION, partitionCodec, type Summary } from './archive-format.ts'

/** Rows per read at a start. */
const PAGE_ROWS = 4_096
const SLOT_DIGITS = 4

export interface Partition extends SummedPartition {
  readonly classId: string
  readonly count: number
}

export interface SummaryChange {
  readonly id: string
  readonly before: Summary | undefined
  readonly after: (Summary & { readonly refClass: RefClass }) | undefined
}

export interface ArchivePartitions {
  /** Those of the slots from `first` up to, but without, `end`. By default all. */
  within(first?: number, end?: number): Iterable<Partition>
  classOf(classId: string): RefClass | undefined
  /** The number of archived refs. */
  size(): number
  /** The rows that record these changes. Call `commit` once they are written. */
  plan(changes: readonly SummaryChange[]): { rows: TableRow[]; commit(): void }
  /** Reads the classes, which listings need. There are few. */
  loadClasses(table: SortedTable): Promise<void>
  loadSums(table: SortedTable): Promise<void>
}

export function createPartitions(): ArchivePartitions {
  const classes = new Map<string, RefClass>()
  const slots = new Map<number, readonly Partition[]>()
  let size = 0
  const find = (slot: number, classId: string) => slots.get(slot)?.find((one) => one.classId === classId)
  const set = (partition: Partition): void => {
    const { slot, classId, count } = partition
    size += count - (find(slot, classId)?.count ?? 0)
    const others = slots.get(slot)?.filter((one) => one.classId !== classId) ?? []
    const all = count > 0 ? others.concat(partition) : others
    if (all.length === 0) slots.delete(slot)
    else slots.set(slot, all)
  }
  return {
    *within(first = 0, end = Number.POSITIVE_INFINITY) {
      if (end - first < slots.size) for (let slot = first; slot < end; slot++) yield* slots.get(slot) ?? []
      else for (const [slot, all] of slots) if (slot >= first && slot < end) yield* all
    },
    classOf: (classId) => classes.get(classId),
    size: () => size,
    plan(changes) {
      const added = new Map<string, RefClass>()
      const changed = new Map<string, Partition>()
      const count = (id: string, { classId, digest }: Summary, sign: 1 | -1): void => {
        const refClass = classes.get(classId) ?? added.get(classId)
        if (refClass === undefined) return
        const slot = refSlot(id)
        const key = PARTITION + classId + id.slice(0, SLOT_DIGITS)
        const { sum = 0, count = 0 } = changed.get(key) ?? find(slot, classId) ?? {}
        const next = { sum: addToSum(sum, sign * sumOfDigest(digest)), count: Math.max(0, count + sign) }
        changed.set(key, { slot, classId, refClass, ...next })
      }
      for (const { id, before, after } of changes) {
        if (after !== undefined && !classes.has(after.classId)) added.set(after.classId, after.refClass)
        if (before !== undefined) count(id, before, -1)
        if (after !== undefined) count(id, after, 1)
      }
      const rows = [
        ...added.entries().map(([id, one]): TableRow => [CLASS + id, bufferOf(encode(refClassCodec, one))]),
        ...changed
          .entries()
          .map(
            ([key, one]): TableRow => [
              key,
              one.count === 0 ? undefined : bufferOf(encode(partitionCodec, one))
            ]
          )
      ]
      const commit = (): void => {
        for (const [id, refClass] of added) classes.set(id, refClass)
        for (const partition of changed.values()) set(partition)
      }
      return { rows, commit }
    },
    async loadClasses(table) {
      for await (const [key, value] of rowsBelow(table, CLASS))
        classes.set(key.slice(CLASS.length), decode(refClassCodec, value))
    },
    async loadSums(table) {
      slots.clear()
      size = 0
      for await (const [key, value] of rowsBelow(table, PARTITION)) {
        const classId = key.slice(PARTITION.length, -SLOT_DIGITS)
        const refClass = classes.get(classId)
        const slot = Number.parseInt(key.slice(-SLOT_DIGITS), 16)
        if (refClass !== undefined) set({ slot, classId, refClass, ...decode(partitionCodec, value) })
      }
    }
  }
}

async function* rowsBelow(table: SortedTable, prefix: string): AsyncGenerator<[string, Buffer]> {
  for (let after: string | undefined = prefix; after !== undefined;) {
    const rows = await table.range({ gt: after, lt: endOf(prefix), limit: PAGE_ROWS })
    yield* rows
    after = rows[PAGE_ROWS - 1]?.[0]
  }
}
