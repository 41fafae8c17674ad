/** Reads of the archive: by id, by listing key, by prefix of the id, and by due time. None skips damage. */
import { type ArchivePage, type ArchiveQuery, CairnError, type RefArchive, type RefClass } from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import {
  decodeRow,
  dueMsOf,
  duePrefixOf,
  endOf,
  idOf,
  indexPrefixOf,
  indexValueCodec,
  isStateOf,
  readSummary,
  STATE,
  SUMMARY,
  type Summary
} from './archive-format.ts'

/** Refs that are read for one prefix. A slot has so many at 250 million. */
const PREFIX_REFS_MAX = 4_096

export interface ArchiveReader {
  readonly table: SortedTable
  classOf(classId: string): RefClass | undefined
  onDamage(cause: CairnError, id: string): void
}

export interface DueRef {
  readonly id: string
  readonly dueMs: number
}

export type StoredRef = NonNullable<ReturnType<RefArchive['read']>>

type Found = Pick<Summary, 'hash' | 'classId'> & { id: string }

/** @throws CairnError BUSY if the ref's rows do not match, or the error of the table */
export function readRef(table: SortedTable, id: string): StoredRef | undefined {
  // A batch may take effect between the two reads, but no second one can begin during this call.
  for (let attempt = 0; attempt < 2; attempt++) {
    const [bytes, value] = [table.getSync(STATE + id), table.getSync(SUMMARY + id)]
    if (bytes === undefined && value === undefined) return undefined
    const ref = intactRef(id, bytes, value)
    if (ref !== undefined) return ref
  }
  throw damagedRef(id)
}

/** Undefined unless the rows of the state and the summary both exist, and match. */
export function intactRef(id: string, bytes?: Buffer, summaryRow?: Buffer): StoredRef | undefined {
  const summary = summaryRow && readSummary(id, summaryRow)
  if (bytes === undefined || summary === undefined || !isStateOf(summary, bytes)) return undefined
  return { bytes: new Uint8Array(bytes), digest: summary.digest, dueMs: summary.dueMs }
}

function damagedRef(id: string): CairnError {
  return new CairnError('BUSY', `the record ${id} is damaged, and is being repaired`, { hint: 'try again' })
}

function reportDamage({ onDamage }: ArchiveReader, key: string): never {
  const error = damagedRef(idOf(key))
  onDamage(error, idOf(key))
  throw error
}

export async function scanRefs(reader: ArchiveReader, query: ArchiveQuery): Promise<ArchivePage> {
  const { keys, owner, after = '', through = '', limit } = query
  const scan = async (prefix: string): Promise<{ found: Found[]; next: string | undefined }> => {
    const rows = await reader.table.range({ gt: prefix + after, lt: endOf(prefix + through), limit })
    const found =
      keys === undefined
        ? summariesIn(reader, rows)
        : rows.map(([key, value]) => ({
            id: idOf(key),
            ...(decodeRow(indexValueCodec, value) ?? reportDamage(reader, key))
          }))
    const lastKey = rows[limit - 1]?.[0]
    return { found, next: lastKey && idOf(lastKey) }
  }
  const scans = await Promise.all((keys?.map(indexPrefixOf) ?? [SUMMARY]).map(scan))
  // Each scan ends at an id of its own. Together they are complete up to the first of those.
  const [next] = scans.flatMap((one) => one.next ?? []).sort()
  const isWanted = ({ id, classId }: Found): boolean =>
    id <= (next ?? id) && (owner === undefined || (reader.classOf(classId)?.owner ?? owner) === owner)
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

function summariesIn(reader: ArchiveReader, rows: [string, Buffer][]): (Summary & { id: string })[] {
  return rows.map(([key, value]) => {
    const id = idOf(key)
    return { ...(readSummary(id, value) ?? reportDamage(reader, key)), id }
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

/** All rows of a range, read in pages. Writes between two pages may or may not be seen. */
export async function* rowsBetween(
  table: SortedTable,
  { gt, lt }: { gt: string; lt: string },
  pageRows: number
): AsyncGenerator<[key: string, value: Buffer]> {
  for (let after: string | undefined = gt; after !== undefined;) {
    const rows = await table.range({ gt: after, lt, limit: pageRows })
    yield* rows
    after = rows[pageRows - 1]?.[0]
  }
}
