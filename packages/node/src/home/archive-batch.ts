/** The batch of rows that stores or deletes some refs in the archive, with their summaries and sums. */
import type { ArchiveRow } from '@cairn/core'
import type { SortedTable, TableRow } from '@cairn/store'
import {
  bufferOf,
  readSummary,
  rowsOfSummary,
  STATE,
  SUMMARY,
  type Summary,
  summaryOf
} from './archive-format.ts'
import type { ArchivePartitions, PlannedRows, SummaryChange } from './archive-partitions.ts'

/** Undefined deletes the ref. */
export type ArchiveChanges = ReadonlyMap<string, { bytes: Uint8Array; row: ArchiveRow } | undefined>

export interface ArchiveBatch extends PlannedRows {
  /** The refs that it deletes. */
  readonly deletions: number
  /** Whether it replaces damaged rows. Their entries in the indexes and the sums then remain. */
  readonly hasMetDamage: boolean
}

export async function planBatch(
  table: SortedTable,
  partitions: ArchivePartitions,
  changes: ArchiveChanges
): Promise<ArchiveBatch> {
  const ids = [...changes.keys()]
  const values = await table.getMany(ids.map((id) => SUMMARY + id))
  // The check would restore a state whose summary is missing.
  const unknown = ids.filter((id, index) => values[index] === undefined && changes.get(id) === undefined)
  const states = await table.getMany(unknown.map((id) => STATE + id))
  const absent = new Set(unknown.filter((_, index) => states[index] === undefined))
  const rows: TableRow[] = []
  const counted: SummaryChange[] = []
  let hasMetDamage = absent.size < unknown.length
  for (const [index, id] of ids.entries()) {
    if (absent.has(id)) continue
    const [value, change] = [values[index], changes.get(id)]
    const before = value && readSummary(id, value)
    const after = change && { ...summaryOf(change.bytes, change.row), refClass: change.row.refClass }
    hasMetDamage ||= value !== undefined && before === undefined
    rows.push([STATE + id, change && bufferOf(change.bytes)], ...changedRows(id, before, after))
    counted.push({ id, before, after })
  }
  const sums = partitions.plan(counted)
  const deletions = counted.filter(({ after }) => after === undefined).length
  return { rows: [...rows, ...sums.rows], commit: sums.commit, deletions, hasMetDamage }
}

/** The rows that turn those of one summary into those of another. */
export function changedRows(
  id: string,
  before: Summary | undefined,
  after: Summary | undefined
): Iterable<TableRow> {
  const rows = new Map<string, Buffer | undefined>([[SUMMARY + id, undefined]])
  for (const [key] of before === undefined ? [] : rowsOfSummary(id, before)) rows.set(key, undefined)
  for (const [key, value] of after === undefined ? [] : rowsOfSummary(id, after)) rows.set(key, value)
  return rows
}
