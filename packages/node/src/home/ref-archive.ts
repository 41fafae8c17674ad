/**
 * The archive of refs: a node's pins and removed names, in a LevelDB table that is created with the first.
 * The core reads single refs from it at once. Checkpoints of the write-ahead log write it, in synced batches.
 */
import { rm } from 'node:fs/promises'
import {
  type ArchivePage,
  type ArchiveQuery,
  type ArchiveRow,
  CairnError,
  createLru,
  EMPTY_PAGE,
  type RefArchive
} from '@cairn/core'
import { openSortedTable, type SortedTable, type TableRow } from '@cairn/store'
import { withDiskReserve } from '../base/disk-reserve.ts'
import { writeSynced } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import {
  ARCHIVE_VERSION,
  bufferOf,
  isStateOf,
  readSummary,
  rowsOfSummary,
  STATE,
  SUMMARY,
  type Summary,
  summaryOf
} from './archive-format.ts'
import { type ArchivePartitions, createPartitions, type SummaryChange } from './archive-partitions.ts'
import { type ArchiveReader, type DueRef, dueRefs, scanRefs, summariesWith } from './archive-queries.ts'

/** Ids that are remembered as absent. The creation of a pin looks its id up a dozen times. */
const ABSENT_MAX = 4_096
/** The space that LevelDB needs to open: it turns its log into a table. */
const REOPEN_BYTES = 8 * 1024 * 1024

/** Undefined deletes the ref. */
export type ArchiveChanges = ReadonlyMap<string, { bytes: Uint8Array; row: ArchiveRow } | undefined>

export interface ArchiveStore extends RefArchive {
  scan(query: ArchiveQuery): Promise<ArchivePage>
  summariesWith(prefix: string): Promise<(Summary & { id: string })[]>
  dueRefs(after: { dueMs: number; id?: string }, limit: number): Promise<DueRef[]>
  /** Resolves once their sums are loaded, which a start does not wait for. */
  partitions(): Promise<ArchivePartitions>
  /** The number of batches that were ever written. */
  batches(): number
  /** Resolves once the changes are durable. */
  write(changes: ArchiveChanges): Promise<void>
  /** The archive is unavailable from the discovery of a lost state until the listener has resolved. */
  onDamage(listener: (id: string) => Promise<void>): void
  close(): Promise<void>
}

/** @param exists false if the directory is still to be created. @throws CairnError STORE_DAMAGED */
export async function openArchive(directory: string, exists: boolean): Promise<ArchiveStore> {
  const open = () =>
    withDiskReserve(directory, () =>
      openSortedTable(directory, { version: ARCHIVE_VERSION, sync: true, compression: true })
    )
  const partitions = createPartitions()
  const absent = createLru<string, true>({ max: ABSENT_MAX })
  /** The refs whose rows are damaged. They count as absent until they are written again. */
  const lost = new Set<string>()
  const serial = serialQueue()
  let table = exists ? await open() : undefined
  let isCreated = exists
  let batches = table?.batches() ?? 0
  let hasWriteFailed = false
  let unreported = 0
  const { promise: listening, resolve: onDamage } = Promise.withResolvers<(id: string) => Promise<void>>()

  const reportDamage = (id: string): void => {
    if (lost.has(id)) return
    lost.add(id)
    unreported++
    void listening.then((listener) => listener(id)).finally(() => unreported--)
  }
  const reader = (): ArchiveReader => {
    if (table === undefined)
      throw new CairnError('BUSY', `${directory} is being reopened`, { hint: 'try again' })
    return { table, partitions, onDamage: reportDamage }
  }
  /** The table stays readable until there is the space to open it again. */
  const writable = async (): Promise<SortedTable> => {
    if (table !== undefined && hasWriteFailed) {
      await checkSpace(`${directory}.probe`)
      const failed = table
      table = undefined
      await failed.close()
    }
    if (table !== undefined) return table
    const opened = await open()
    // A batch whose sync has failed may be there.
    await partitions.loadClasses(opened)
    await partitions.loadSums(opened)
    absent.clear()
    ;[table, isCreated, hasWriteFailed] = [opened, true, false]
    return opened
  }
  const write = async (changes: ArchiveChanges): Promise<void> => {
    const ids = [...changes.keys()].filter((id) => changes.get(id) !== undefined || !absent.peek(id))
    if (ids.length === 0 || (!isCreated && ids.every((id) => changes.get(id) === undefined))) return
    const target = await writable()
    const stored = await target.getMany(ids.map((id) => SUMMARY + id))
    const rows: TableRow[] = []
    const counted: SummaryChange[] = []
    for (const [index, id] of ids.entries()) {
      const [value, change] = [stored[index], changes.get(id)]
      if (value === undefined && change === undefined) continue
      const before = value && readSummary(id, value)
      const after = change && { ...summaryOf(change.bytes, change.row), refClass: change.row.refClass }
      rows.push([STATE + id, change && bufferOf(change.bytes)], ...changedRows(id, before, after))
      counted.push({ id, before, after })
    }
    if (counted.length === 0) return
    const planned = partitions.plan(counted)
    hasWriteFailed = true
    await withDiskReserve(directory, () => target.write([...rows, ...planned.rows]))
    hasWriteFailed = false
    batches = target.batches()
    planned.commit()
    for (const id of ids) {
      absent.delete(id)
      lost.delete(id)
    }
  }

  if (table !== undefined) await partitions.loadClasses(table)
  const loaded = serial(async () => table && (await partitions.loadSums(table)))
  loaded.catch(() => undefined) // `partitions` reports it
  return {
    read(id) {
      if (table === undefined || lost.has(id) || absent.get(id)) return undefined
      const found = readRef(table, id)
      if (found === 'damaged') reportDamage(id)
      else if (found === undefined) absent.set(id, true)
      return found === 'damaged' ? undefined : found
    },
    isAvailable: () => (table !== undefined || !isCreated) && unreported === 0,
    isEmpty: () => !isCreated,
    scan: async (query) => (isCreated ? await scanRefs(reader(), query) : EMPTY_PAGE),
    summariesWith: async (prefix) => (isCreated ? await summariesWith(reader(), prefix) : []),
    dueRefs: async (after, limit) => (isCreated ? await dueRefs(reader(), after, limit) : []),
    partitions: () => loaded.then(() => partitions),
    batches: () => batches,
    write: (changes) => serial(() => write(changes)),
    onDamage,
    close: () =>
      serial(async () => {
        const closing = table
        table = undefined
        await closing?.close()
      })
  }
}

function readRef(table: SortedTable, id: string): ReturnType<RefArchive['read']> | 'damaged' {
  try {
    const [bytes, value] = [table.getSync(STATE + id), table.getSync(SUMMARY + id)]
    if (bytes === undefined && value === undefined) return undefined
    const summary = value && readSummary(id, value)
    if (bytes === undefined || summary === undefined || !isStateOf(summary, bytes)) return 'damaged'
    return { bytes: new Uint8Array(bytes), digest: summary.digest, dueMs: summary.dueMs }
  } catch (error) {
    if (CairnError.is(error)) return 'damaged' // the core cannot wait for another attempt
    throw error
  }
}

/** The rows that turn those of one summary into those of another. */
function changedRows(
  id: string,
  before: Summary | undefined,
  after: Summary | undefined
): Iterable<TableRow> {
  const rows = new Map<string, Buffer | undefined>([[SUMMARY + id, undefined]])
  for (const [key] of before === undefined ? [] : rowsOfSummary(id, before)) rows.set(key, undefined)
  for (const [key, value] of after === undefined ? [] : rowsOfSummary(id, after)) rows.set(key, value)
  return rows
}

async function checkSpace(path: string): Promise<void> {
  try {
    await writeSynced(path, new Uint8Array(REOPEN_BYTES))
  } finally {
    await rm(path, { force: true })
  }
}
