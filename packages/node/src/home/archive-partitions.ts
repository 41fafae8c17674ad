/**
 * The partitions of the archive, with the count and the sum of each. They are in memory, at about 100 bytes
 * each. Every batch of the archive stores those that it has changed, so a start reads no ref for them.
 * A class is stored as long as it has a partition.
 */
import {
  addToSum,
  encode,
  GROUP_SLOTS,
  type RefClass,
  refClassCodec,
  refSlot,
  SLOT_GROUPS,
  SLOTS,
  type SummedPartition,
  type SummedPartitions,
  sumOfDigest
} from '@cairn/core'
import type { SortedTable, TableRow } from '@cairn/store'
import {
  bufferOf,
  CLASS,
  classIdOf,
  decodeRow,
  endOf,
  PARTITION,
  partitionCodec,
  SLOT_DIGITS,
  type Summary,
  slotPrefixOf
} from './archive-format.ts'
import { rowsBetween } from './archive-queries.ts'

/** Rows per read. */
const PAGE_ROWS = 4_096

export interface Partition extends SummedPartition {
  readonly classId: string
  readonly count: number
}

export interface SummaryChange {
  readonly id: string
  readonly before: Summary | undefined
  readonly after: (Summary & { readonly refClass: RefClass }) | undefined
}

/** A ref whose class is unknown counts in no partition. */
export interface CountedRef extends Pick<Summary, 'classId' | 'digest'> {
  readonly id: string
  readonly refClass: RefClass | undefined
}

export interface PlannedRows {
  readonly rows: TableRow[]
  /** Call it once the rows are written. */
  commit(): void
}

export interface ArchivePartitions extends SummedPartitions {
  /** Those of the slots from `first` up to, but without, `end`. By default all. */
  within(first?: number, end?: number): Iterable<Partition>
  classOf(classId: string): RefClass | undefined
  /** The number of archived refs. */
  size(): number
  /** The rows that record these changes. */
  plan(changes: readonly SummaryChange[]): PlannedRows
  /** The rows that correct the partitions of some slots, given all their refs. */
  planRecount(first: number, end: number, refs: readonly CountedRef[]): PlannedRows
  /** Reads only the classes, which listings need. There are few. */
  loadClasses(table: SortedTable): Promise<void>
  /** Returns the keys of the damaged rows, which it has left out. */
  load(table: SortedTable): Promise<string[]>
}

/** By the keys of their rows. */
type Changed = Map<string, Partition>

const keyOf = ({ classId, slot }: Pick<Partition, 'classId' | 'slot'>): string =>
  PARTITION + classId + slotPrefixOf(slot)

export function createPartitions(): ArchivePartitions {
  let classes = new Map<string, RefClass>()
  const slots = new Map<number, readonly Partition[]>()
  /** The number of refs in each class that has any. */
  const counts = new Map<string, number>()
  const versions = new Float64Array(SLOT_GROUPS)
  let changes = 0

  const find = (slot: number, classId: string) => slots.get(slot)?.find((one) => one.classId === classId)
  const growthOf = ({ slot, classId, count }: Partition): number => count - (find(slot, classId)?.count ?? 0)
  const raiseVersion = (slot: number): void => {
    versions[Math.floor(slot / GROUP_SLOTS)] = ++changes
  }
  const set = (partition: Partition): void => {
    const { slot, classId, count } = partition
    const total = (counts.get(classId) ?? 0) + growthOf(partition)
    if (total === 0) counts.delete(classId)
    else counts.set(classId, total)
    const others = slots.get(slot)?.filter((one) => one.classId !== classId) ?? []
    const all = count > 0 ? others.concat(partition) : others
    if (all.length === 0) slots.delete(slot)
    else slots.set(slot, all)
    raiseVersion(slot)
  }
  function* within(first = 0, end = SLOTS): Generator<Partition> {
    if (end - first < slots.size) for (let slot = first; slot < end; slot++) yield* slots.get(slot) ?? []
    else for (const [slot, all] of slots) if (slot >= first && slot < end) yield* all
  }
  const count = (changed: Changed, { id, classId, digest, refClass }: CountedRef, sign: 1 | -1): void => {
    if (refClass === undefined) return
    const slot = refSlot(id)
    const key = keyOf({ classId, slot })
    const { sum = 0, count = 0 } = changed.get(key) ?? find(slot, classId) ?? {}
    const next = { sum: addToSum(sum, sign * sumOfDigest(digest)), count: Math.max(0, count + sign) }
    changed.set(key, { slot, classId, refClass, ...next })
  }
  /** The classes that these partitions add, and as undefined those that they leave without a ref. */
  const changedClasses = (partitions: readonly Partition[]): Map<string, RefClass | undefined> => {
    const changed = new Map<string, RefClass | undefined>()
    for (const [classId, all] of Map.groupBy(partitions, (one) => one.classId)) {
      const total = all.reduce((sum, one) => sum + growthOf(one), counts.get(classId) ?? 0)
      if (total === 0) changed.set(classId, undefined)
      else if (!classes.has(classId)) changed.set(classId, all[0]?.refClass)
    }
    return changed
  }
  const planOf = (changed: Changed): PlannedRows => {
    const isDifferent = (one: Partition): boolean =>
      growthOf(one) !== 0 || one.sum !== (find(one.slot, one.classId)?.sum ?? 0)
    const partitions = [...changed.values().filter(isDifferent)]
    const newClasses = changedClasses(partitions)
    const rows: TableRow[] = []
    for (const [id, one] of newClasses) rows.push([CLASS + id, one && bufferOf(encode(refClassCodec, one))])
    for (const one of partitions)
      rows.push([keyOf(one), one.count === 0 ? undefined : bufferOf(encode(partitionCodec, one))])
    const commit = (): void => {
      for (const [id, refClass] of newClasses) {
        if (refClass === undefined) classes.delete(id)
        else classes.set(id, refClass)
      }
      for (const partition of partitions) set(partition)
    }
    return { rows, commit }
  }
  return {
    within,
    versionOf: (group) => versions[group] as number,
    classOf: (classId) => classes.get(classId),
    size: () => counts.values().reduce((sum, one) => sum + one, 0),
    plan(changes) {
      const changed: Changed = new Map()
      for (const { id, before, after } of changes) {
        if (before !== undefined) count(changed, { ...before, id, refClass: classes.get(before.classId) }, -1)
        if (after === undefined) continue
        // The partitions of a class share one copy of it.
        count(changed, { ...after, id, refClass: classes.get(after.classId) ?? after.refClass }, 1)
      }
      return planOf(changed)
    },
    planRecount(first, end, refs) {
      const changed: Changed = new Map(
        within(first, end).map((one) => [keyOf(one), { ...one, sum: 0, count: 0 }])
      )
      for (const ref of refs) count(changed, ref, 1)
      return planOf(changed)
    },
    async loadClasses(table) {
      classes = await readClasses(table, [])
    },
    async load(table) {
      const damaged: string[] = []
      const stored = await readClasses(table, damaged)
      const partitions = await readPartitions(table, stored, damaged)
      classes = stored
      for (const slot of slots.keys()) raiseVersion(slot)
      slots.clear()
      counts.clear()
      for (const partition of partitions) set(partition)
      return damaged
    }
  }
}

async function readClasses(table: SortedTable, damaged: string[]): Promise<Map<string, RefClass>> {
  const classes = new Map<string, RefClass>()
  for await (const [key, value] of rowsBetween(table, { gt: CLASS, lt: endOf(CLASS) }, PAGE_ROWS)) {
    const refClass = decodeRow(refClassCodec, value)
    if (refClass !== undefined && key === CLASS + classIdOf(refClass))
      classes.set(key.slice(CLASS.length), refClass)
    else damaged.push(key)
  }
  return classes
}

async function readPartitions(
  table: SortedTable,
  classes: ReadonlyMap<string, RefClass>,
  damaged: string[]
): Promise<Partition[]> {
  const partitions: Partition[] = []
  for await (const [key, value] of rowsBetween(table, { gt: PARTITION, lt: endOf(PARTITION) }, PAGE_ROWS)) {
    const classId = key.slice(PARTITION.length, -SLOT_DIGITS)
    const slot = Number.parseInt(key.slice(-SLOT_DIGITS), 16)
    const [refClass, sums] = [classes.get(classId), decodeRow(partitionCodec, value)]
    if (refClass === undefined || sums === undefined) damaged.push(key)
    else partitions.push({ slot, classId, refClass, ...sums })
  }
  return partitions
}
