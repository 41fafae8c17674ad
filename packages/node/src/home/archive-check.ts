/**
 * The check of the archive, in short steps, each of which plans its own repair. A state is intact if it has
 * the checksum in its summary, or else valid signatures. Every other row can be derived from the states.
 * Nothing may write between a step and its repair. A step that cannot read a row throws, and repairs nothing.
 */
import { DUE_AT_START, type Reading, refSlot, rowOfState, SLOTS } from '@cairn/core'
import type { SortedTable, TableRow } from '@cairn/store'
import { changedRows } from './archive-batch.ts'
import {
  DUE,
  endOf,
  INDEX,
  idOf,
  isStateOf,
  readSummary,
  rowsOfSummary,
  STATE,
  SUMMARY,
  slotPrefixOf,
  summaryOf
} from './archive-format.ts'
import type { ArchivePartitions, CountedRef, PlannedRows } from './archive-partitions.ts'
import { rowsBetween } from './archive-queries.ts'

/** Refs or index rows per step, which takes about 20 ms. It always ends with a complete slot. */
const STEP_ROWS = 256
/** A repaired ref is loaded at once. The core then gives it its real due time. */
const DUE_NOW = DUE_AT_START + 1

export interface CheckedArchive {
  readonly table: SortedTable
  readonly partitions: ArchivePartitions
  readonly reading: Reading
}

/** `refs` verifies the rows of each ref, and the sums. `entries` then finds index rows without a ref. */
export type CheckPosition =
  | { readonly type: 'refs'; readonly firstSlot: number; readonly endSlot: number }
  | { readonly type: 'entries'; readonly after: string }

export const CHECK_START: CheckPosition = { type: 'refs', firstSlot: 0, endSlot: SLOTS }

export interface Repair extends PlannedRows {
  /** The refs that have no intact state. */
  readonly lost: number
  readonly next: CheckPosition | undefined
}

export function checkStep(archive: CheckedArchive, position: CheckPosition): Promise<Repair> {
  return position.type === 'refs' ? checkRefs(archive, position) : checkEntries(archive, position.after)
}

async function checkRefs(
  archive: CheckedArchive,
  { firstSlot, endSlot }: CheckPosition & { type: 'refs' }
): Promise<Repair> {
  const { table, partitions } = archive
  const states = await readSlots(table, STATE, firstSlot, endSlot)
  const summaries = await readSlots(table, SUMMARY, firstSlot, states.end)
  const { end } = summaries
  const ids = new Set([...states.values.keys(), ...summaries.values.keys()])
  const refs = [...ids]
    .filter((id) => slotOfKey(id) < end)
    .map((id) => ({ id, bytes: states.values.get(id), value: summaries.values.get(id) }))
  const incomplete = await incompleteRefs(table, refs)
  const rows: TableRow[] = []
  const intact: CountedRef[] = []
  let lost = 0
  for (const stored of refs) {
    const repaired = repairRef(archive, stored, incomplete.has(stored.id))
    rows.push(...repaired.rows)
    if (repaired.ref === undefined) lost++
    else intact.push(repaired.ref)
  }
  const sums = partitions.planRecount(firstSlot, end, intact)
  const next: CheckPosition =
    end < SLOTS ? { type: 'refs', firstSlot: end, endSlot: SLOTS } : { type: 'entries', after: INDEX }
  return { rows: [...rows, ...sums.rows], commit: sums.commit, lost, next }
}

interface StoredRef {
  readonly id: string
  readonly bytes: Buffer | undefined
  /** Of its summary's row. */
  readonly value: Buffer | undefined
}

/** `ref` is undefined if the ref is lost, and its rows are deleted. */
function repairRef(
  { partitions, reading }: CheckedArchive,
  { id, bytes, value }: StoredRef,
  isIncomplete: boolean
): { rows: Iterable<TableRow>; ref: CountedRef | undefined } {
  const before = value && readSummary(id, value)
  if (bytes !== undefined && before !== undefined && isStateOf(before, bytes)) {
    const refClass =
      partitions.classOf(before.classId) ?? rowOfState(id, bytes, { ...reading, dueMs: DUE_NOW })?.refClass
    const after = { ...before, dueMs: DUE_NOW }
    return { rows: isIncomplete ? changedRows(id, before, after) : [], ref: { ...before, id, refClass } }
  }
  const row = bytes && rowOfState(id, bytes, { ...reading, dueMs: DUE_NOW })
  if (bytes === undefined || row === undefined)
    return { rows: [[STATE + id, undefined], ...changedRows(id, before, undefined)], ref: undefined }
  const after = summaryOf(bytes, row)
  return { rows: changedRows(id, before, after), ref: { ...after, id, refClass: row.refClass } }
}

/** The refs of which a row in an index is missing or has another value. */
async function incompleteRefs(table: SortedTable, refs: readonly StoredRef[]): Promise<Set<string>> {
  const expected = refs.flatMap(({ id, value }) => entriesOf(id, value))
  const found = await table.getMany(expected.map(([key]) => key))
  const wrong = expected.filter(([, value], index) => found[index]?.equals(value as Buffer) !== true)
  return new Set(wrong.map(([key]) => idOf(key)))
}

/** The rows that a summary has in the indexes of listing keys and due times. */
function entriesOf(id: string, value: Buffer | undefined): TableRow[] {
  const summary = value && readSummary(id, value)
  return summary === undefined ? [] : rowsOfSummary(id, summary).filter(([key]) => key !== SUMMARY + id)
}

async function checkEntries({ table }: CheckedArchive, after: string): Promise<Repair> {
  const keys = (await table.range({ gt: after, lt: endOf(DUE), limit: STEP_ROWS })).map(([key]) => key)
  const values = await table.getMany(keys.map((key) => SUMMARY + idOf(key)))
  const stale = keys.filter((key, index) => entriesOf(idOf(key), values[index]).every(([one]) => one !== key))
  const last = keys[STEP_ROWS - 1]
  const next = last === undefined ? undefined : ({ type: 'entries', after: last } as const)
  return { rows: stale.map((key) => [key, undefined]), commit: () => undefined, lost: 0, next }
}

/** The values by id, of the slots from `first` up to the returned `end`. */
async function readSlots(table: SortedTable, prefix: string, first: number, endMax: number) {
  const values = new Map<string, Buffer>()
  const range = { gt: prefix + slotPrefixOf(first), lt: endOf(prefix + slotPrefixOf(endMax - 1)) }
  let slot = first
  for await (const [key, value] of rowsBetween(table, range, STEP_ROWS)) {
    const id = key.slice(prefix.length)
    if (values.size >= STEP_ROWS && slotOfKey(id) > slot) return { values, end: slot + 1 }
    slot = slotOfKey(id)
    values.set(id, value)
  }
  return { values, end: endMax }
}

/** Damage may have changed the length of a key. */
const slotOfKey = (id: string): number => refSlot(id.padEnd(4, '0'))
