/** Range reads of the archive: by listing key, by prefix of the id, and by due time. */
import { type ArchivePage, type ArchiveQuery, decode } from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import {
  dueMsOf,
  duePrefixOf,
  endOf,
  idOf,
  indexPrefixOf,
  indexValueCodec,
  readSummary,
  SUMMARY,
  type Summary
} from './archive-format.ts'
import type { ArchivePartitions } from './archive-partitions.ts'

/** Refs that are read for one prefix. A slot has so many at 250 million. */
const PREFIX_REFS_MAX = 4_096

export interface ArchiveReader {
  readonly table: SortedTable
  readonly partitions: ArchivePartitions
  onDamage(id: string): void
}

export interface DueRef {
  readonly id: string
  readonly dueMs: number
}

type Found = Pick<Summary, 'hash' | 'classId'> & { id: string }

export async function scanRefs(reader: ArchiveReader, query: ArchiveQuery): Promise<ArchivePage> {
  const { keys, owner, after = '', through = '', limit } = query
  const scan = async (prefix: string): Promise<{ found: Found[]; next: string | undefined }> => {
    const rows = await reader.table.range({ gt: prefix + after, lt: endOf(prefix + through), limit })
    const found =
      keys === undefined
        ? summariesIn(reader, rows)
        : rows.map(([key, value]) => ({ id: idOf(key), ...decode(indexValueCodec, value) }))
    const lastKey = rows[limit - 1]?.[0]
    return { found, next: lastKey && idOf(lastKey) }
  }
  const scans = await Promise.all((keys?.map(indexPrefixOf) ?? [SUMMARY]).map(scan))
  // Each scan ends at an id of its own. Together they are complete up to the first of those.
  const [next] = scans.flatMap((one) => one.next ?? []).sort()
  const isWanted = ({ id, classId }: Found): boolean =>
    id <= (next ?? id) &&
    (owner === undefined || (reader.partitions.classOf(classId)?.owner ?? owner) === owner)
  const wanted = scans.flatMap(({ found }) => found.filter(isWanted))
  const refs = [...new Map(wanted.map((one) => [one.id, one])).values()]
  return { refs: refs.sort((a, b) => (a.id < b.id ? -1 : 1)), next: next === through ? undefined : next }
}

/** @param prefix any number of hexadecimal digits */
export async function summariesWith(
  reader: ArchiveReader,
  prefix: string
): Promise<(Summary & { id: string })[]> {
  const isOdd = prefix.length % 2 === 1
  const [first, last] = isOdd ? [`${prefix}0`, `${prefix}f`] : [prefix, prefix]
  const range = { gt: SUMMARY + first, lt: endOf(SUMMARY + last), limit: PREFIX_REFS_MAX }
  return summariesIn(reader, await reader.table.range(range))
}

function summariesIn({ onDamage }: ArchiveReader, rows: [string, Buffer][]): (Summary & { id: string })[] {
  return rows.flatMap(([key, value]) => {
    const id = idOf(key)
    const summary = readSummary(id, value)
    if (summary === undefined) onDamage(id)
    return summary === undefined ? [] : { ...summary, id }
  })
}

/** The refs with a due time, in its order. @param after the last of the previous call, or a time */
export async function dueRefs(
  { table }: ArchiveReader,
  after: { dueMs: number; id?: string },
  limit: number
): Promise<DueRef[]> {
  const gt = duePrefixOf(after.dueMs) + (after.id ?? '')
  const rows = await table.range({ gt, lt: endOf(duePrefixOf(Number.MAX_SAFE_INTEGER)), limit })
  return rows.map(([key]) => ({ id: idOf(key), dueMs: dueMsOf(key) }))
}
