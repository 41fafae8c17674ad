/**
 * The archive of refs: a node's pins and removed names, in a LevelDB table that is created with the first.
 * The core reads single refs from it at once. Checkpoints of the write-ahead log write it, in synced batches.
 * A ref that cannot be read is never reported as absent: the archive is unavailable until `recover` has
 * read or repaired it. Writes and repairs share one queue.
 */
import {
  type ArchivePage,
  type ArchiveQuery,
  CairnError,
  createLru,
  EMPTY_PAGE,
  type Reading,
  type RefArchive,
  refSlot
} from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import { unlessHung, withDiskReserve } from '../base/disk-reserve.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { stoppedError } from '../base/shutdown.ts'
import { type ArchiveChanges, planBatch } from './archive-batch.ts'
import { type CheckPosition, checkStep } from './archive-check.ts'
import { compactArchive, isCompactionDue } from './archive-compaction.ts'
import { type ArchiveStatus, readStatus, STATUS, type Summary, statusRow } from './archive-format.ts'
import { type ArchivePartitions, createPartitions, type PlannedRows } from './archive-partitions.ts'
import {
  type ArchiveReader,
  type DueRef,
  dueRefs,
  readRef,
  scanRefs,
  summariesWith
} from './archive-queries.ts'
import { createReadAhead } from './archive-read-ahead.ts'
import { rebuildArchive } from './archive-rebuild.ts'
import { createArchiveTable } from './archive-table.ts'

/** Ids that are remembered as absent. The creation of a pin looks its id up a dozen times. */
const ABSENT_MAX = 4_096

/** What a repair needs of the node. */
export interface Repairer {
  readonly reading: Reading
  /** Resolves once the node has durably recorded that it has lost state. Nothing is deleted before. */
  recordDamage(): Promise<void>
}

export interface Findings {
  /** The rows that were written or deleted. */
  readonly rows: number
  /** The refs that had no intact state. */
  readonly lost: number
}

export interface ArchiveStore extends RefArchive {
  scan(query: ArchiveQuery): Promise<ArchivePage>
  summariesWith(prefix: string): Promise<(Summary & { id: string })[]>
  dueRefs(after: { dueMs: number; id?: string }, limit: number): Promise<DueRef[]>
  /** The open table, for a reader that verifies what it finds. Undefined before its creation. */
  table(): SortedTable | undefined
  /** Resolves once their sums are loaded, which a start does not wait for. */
  partitions(): Promise<ArchivePartitions>
  /** The number of batches in the table. It changes with every write. */
  batches(): number
  /** Resolves once the changes are durable. */
  write(changes: ArchiveChanges): Promise<void>
  /** The refs that are about to be deleted. Reads and scans leave them out. */
  readonly dropped: Set<string>
  /** The listener is called whenever the archive becomes unavailable, and must then call `recover`. */
  onFailure(listener: (cause: CairnError) => void): void
  /** Returns the refs whose reads had failed. `isRebuilt`: LevelDB could not use the table any more. */
  recover(repairer: Repairer): Promise<Findings & { ids: string[]; isRebuilt: boolean }>
  /** Reads the sums again, and deletes those that are damaged. A check begins with it. */
  checkSums(): Promise<Findings>
  check(position: CheckPosition, repairer: Repairer): Promise<Findings & { next: CheckPosition | undefined }>
  /** The wall time of the last check. It is 0 after any damage, and undefined in a new archive. */
  checkedMs(): number | undefined
  setCheckedMs(timeMs: number): Promise<void>
  /** Frees the space of deleted refs, if they are many. Calls must not overlap. */
  compactIfDue(): Promise<void>
  close(): Promise<void>
}

/** @param exists false if the directory is still to be created. @throws CairnError STORE_DAMAGED */
export async function openArchive(directory: string, exists: boolean): Promise<ArchiveStore> {
  const table = createArchiveTable(directory, exists)
  const partitions = createPartitions()
  const absent = createLru<string, true>({ max: ABSENT_MAX })
  const readAhead = createReadAhead()
  const dropped = new Set<string>()
  const serial = serialQueue()
  const closing = new AbortController()
  let status: ArchiveStatus = { checkedMs: undefined, deletions: 0 }
  let areSumsLoaded = !exists
  /** Since a read has failed: its cause, the refs concerned, and whether LevelDB has reported damage. */
  let failure: { cause: CairnError; ids: Set<string>; isBroken: boolean } | undefined
  let isRepairing = false
  let onFailure: ((cause: CairnError) => void) | undefined

  const fail = (cause: CairnError, id?: string): void => {
    const isFirst = failure === undefined
    failure ??= { cause, ids: new Set(), isBroken: false }
    failure.isBroken ||= cause.code === 'STORE_DAMAGED'
    if (id !== undefined) failure.ids.add(id)
    if (isFirst) onFailure?.(cause)
  }
  /** Other errors may pass, so they fail only their caller. */
  const reportDamage = (error: unknown): never => {
    if (CairnError.is(error, 'STORE_DAMAGED')) fail(error)
    throw error
  }
  const enqueue = <T>(work: () => Promise<T>): Promise<T> =>
    serial(() => {
      closing.signal.throwIfAborted()
      return work().catch(reportDamage)
    })
  const suspectDamage = (): void => {
    status = { ...status, checkedMs: 0 }
  }
  const onDamage = (cause: CairnError, id: string): void => {
    suspectDamage()
    fail(cause, id)
  }
  const readable = (): SortedTable => {
    const open = table.current()
    if (open !== undefined) return open
    throw new CairnError('BUSY', `${directory} is being reopened`, { hint: 'try again' })
  }
  const query = async <T>(empty: T, read: (reader: ArchiveReader) => Promise<T>): Promise<T> => {
    if (!table.isCreated()) return empty
    const reader = { table: readable(), classOf: partitions.classOf, onDamage }
    return await unlessHung(directory, () => read(reader)).catch(reportDamage)
  }
  const loadSums = async (): Promise<string[]> => {
    const damaged = await partitions.load(readable())
    if (damaged.length > 0) suspectDamage()
    areSumsLoaded = true
    return damaged
  }
  const prepareWrite = async (): Promise<void> => {
    try {
      // A batch whose sync has failed may be there after the reopening.
      if (await table.prepareWrite()) {
        areSumsLoaded = false
        absent.clear()
      }
    } catch (error) {
      if (CairnError.is(error) && table.isCreated() && table.current() === undefined) fail(error)
      throw error
    }
    if (!areSumsLoaded) await loadSums()
  }
  /** LevelDB accepts no write after a failed one, so each attempt reopens the table, and plans again. */
  const update = async <T extends PlannedRows>(plan: () => Promise<T>): Promise<T> => {
    const attempt = async (): Promise<T> => {
      await prepareWrite()
      const planned = await plan()
      if (planned.rows.length > 0) await table.write(planned.rows)
      planned.commit()
      return planned
    }
    return await withDiskReserve(directory, attempt)
  }
  const write = async (all: ArchiveChanges): Promise<void> => {
    const mayExist = (id: string): boolean => table.isCreated() && !absent.peek(id)
    const changes = new Map(all.entries().filter(([id, state]) => state !== undefined || mayExist(id)))
    if (changes.size === 0) return
    await update(async () => {
      const batch = await planBatch(readable(), partitions, changes)
      if (batch.hasMetDamage) suspectDamage()
      const deletions = status.deletions + batch.deletions
      const rows = batch.rows.length === 0 ? [] : [...batch.rows, statusRow({ ...status, deletions })]
      const commit = (): void => {
        batch.commit()
        status = { ...status, deletions }
      }
      return { rows, commit }
    })
    for (const [id, state] of changes) {
      if (state === undefined) absent.set(id, true)
      else absent.delete(id)
    }
  }
  const saveStatus = async (change: Partial<ArchiveStatus>): Promise<void> => {
    status = { ...status, ...change }
    await update(async () => ({ rows: [statusRow(status)], commit: () => undefined }))
  }
  const check = async (position: CheckPosition, { reading, recordDamage }: Repairer) => {
    const step = () => checkStep({ table: readable(), partitions, reading }, position)
    if (!areSumsLoaded) await loadSums()
    const found = await unlessHung(directory, step)
    if (found.rows.length === 0) return { rows: 0, lost: 0, next: found.next }
    isRepairing = true
    try {
      if (position.type === 'refs') await recordDamage()
      suspectDamage()
      const { rows, lost, next } = await update(async () => {
        const repair = await step()
        return { ...repair, rows: [...repair.rows, statusRow(status)] }
      })
      return { rows: rows.length - 1, lost, next }
    } finally {
      isRepairing = false
    }
  }
  const recover: ArchiveStore['recover'] = async (repairer) => {
    const found = failure ?? { ids: new Set<string>(), isBroken: false }
    const { ids } = found
    const result = { rows: 0, lost: 0, isRebuilt: found.isBroken }
    if (found.isBroken) {
      await repairer.recordDamage()
      await table.replaceBy(() => rebuildArchive(directory, repairer.reading, closing.signal))
      ;[areSumsLoaded, status] = [false, { checkedMs: undefined, deletions: 0 }]
      absent.clear()
      found.isBroken = false
    }
    if (table.current() === undefined || !areSumsLoaded) await prepareWrite()
    // The set also yields the refs whose reads fail meanwhile.
    for (const id of ids) {
      const slot = refSlot(id)
      const { rows, lost } = await check({ type: 'refs', firstSlot: slot, endSlot: slot + 1 }, repairer)
      result.rows += rows
      result.lost += lost
    }
    if (failure?.isBroken === true) throw failure.cause
    failure = undefined
    return { ...result, ids: [...ids] }
  }

  if (exists) {
    try {
      await table.prepareWrite()
      await partitions.loadClasses(readable())
      status = readStatus(readable().getSync(STATUS))
    } catch (error) {
      await table.close()
      throw error
    }
  }
  return {
    read(id) {
      if (!table.isCreated() || dropped.has(id) || absent.get(id)) return undefined
      try {
        const found = readAhead.take(readable(), id) ?? readRef(readable(), id)
        if (found === undefined) absent.set(id, true)
        return found
      } catch (error) {
        if (!CairnError.is(error)) throw error
        fail(error, id) // the core cannot wait for another attempt
        return undefined
      }
    },
    isAvailable: () =>
      failure === undefined && !isRepairing && (table.current() !== undefined || !table.isCreated()),
    isEmpty: () => !table.isCreated(),
    async scan(selection) {
      const { refs, next } = await query(EMPTY_PAGE, async (reader) => {
        const page = await scanRefs(reader, selection)
        const ids = page.refs.map(({ id }) => id)
        if (selection.needsStates === true) await readAhead.load(reader.table, ids)
        return page
      })
      return { refs: refs.filter(({ id }) => !dropped.has(id)), next }
    },
    summariesWith: (prefix) => query([], (reader) => summariesWith(reader, prefix)),
    dueRefs: (after, limit) => query([], (reader) => dueRefs(reader, after, limit)),
    table: () => (table.isCreated() ? readable() : undefined),
    async partitions() {
      if (!areSumsLoaded) await enqueue(async () => areSumsLoaded || (await loadSums()))
      return partitions
    },
    batches: table.batches,
    write: (changes) => enqueue(() => write(changes)),
    dropped,
    onFailure(listener) {
      onFailure = listener
      if (failure !== undefined) listener(failure.cause)
    },
    recover: (repairer) => enqueue(() => recover(repairer)),
    checkSums: () =>
      enqueue(async () => {
        const keys = await loadSums()
        if (keys.length > 0)
          await update(async () => ({ rows: keys.map((key) => [key, undefined]), commit: () => undefined }))
        return { rows: keys.length, lost: 0 }
      }),
    check: (position, repairer) => enqueue(() => check(position, repairer)),
    checkedMs: () => status.checkedMs,
    setCheckedMs: (checkedMs) => enqueue(() => saveStatus({ checkedMs })),
    async compactIfDue() {
      const { deletions } = status
      if (!areSumsLoaded || !isCompactionDue(deletions, partitions.size())) return
      if (!(await compactArchive(() => (closing.signal.aborted ? undefined : table.current())))) return
      await enqueue(() => saveStatus({ deletions: Math.max(0, status.deletions - deletions) }))
    },
    close() {
      closing.abort(stoppedError())
      return serial(table.close)
    }
  }
}
