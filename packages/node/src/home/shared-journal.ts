/**
 * The journals of all uploads: the keys that each is about to claim, so that this node can end those claims
 * later. A change is durable when it resolves, so no claim reaches a holder before its key is on the disk.
 *
 * A journal begins in a shared write-ahead log (`upload-log.ts`), with group commit, and most end there. A
 * checkpoint moves the others to files of their own, where they stay, and deletes the log. It is idempotent,
 * because no journal in the log changes until it has succeeded.
 */
import { open, stat, unlink, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createGroupCommit } from '@cairn/blocks'
import { renameWithRetry } from '@cairn/blocks/node'
import type { BlockKey } from '@cairn/core'
import { predatesCorrection } from '@cairn/core'
import { unlessHung, withDiskReserve } from '../base/disk-reserve.ts'
import { asCairnError } from '../base/errors.ts'
import { makeDirectory, readdirIfExists, readIfExists, syncDirectory } from '../base/files.ts'
import { within } from '../base/within.ts'
import { appendRows, KEY_ROWS, unlessGone } from './claim-journal.ts'
import { createRefJournal, LOG_ID, type RefJournal, removeJournals, replayJournals } from './ref-journal.ts'
import {
  applyRecord,
  decodeRecord,
  encodeRecord,
  type JournalChange,
  type LoggedJournals,
  RECORD_CHANGES_MAX
} from './upload-log.ts'

/** A deferred removal waits this long for a sync that it can share, ms: a client's pause between two PUTs. */
const DEFER_MS = 100
const LOG_SUFFIX = '.journal'

/** A journal that does not exist is empty. The changes of one journal must be serialized. */
export interface SharedJournal {
  /** The names of the journals, whether or not they have a file yet. */
  files(): Promise<string[]>
  /** Appends all keys or none. @param header written first, unless the journal has it */
  append(file: string, keys: readonly BlockKey[], header?: Uint8Array): Promise<void>
  rename(file: string, to: string): Promise<void>
  /** @param isDeferred nobody waits for it, so it need not cause a sync of its own at once */
  remove(file: string, options?: { isDeferred: boolean }): Promise<void>
  /** Starts the deferred removals now. */
  endDeferral(): void
  /** The first bytes. Undefined if there are fewer. */
  header(file: string, bytes: number): Promise<Buffer | undefined>
  /** Reads the whole journal at once: 40 MB per terabyte. */
  read(file: string, headerBytes?: number): Promise<Iterable<BlockKey[]>>
  /** The time since the last append, ms. Only for a journal of an earlier run does the wall clock count. */
  idleMs(file: string): Promise<number>
  /** Leaves no log if the disk works, and neither does any later change. */
  close(): Promise<void>
}

interface State {
  readonly home: string
  readonly directory: string
  readonly logged: LoggedJournals
  /** The journals that have a file. */
  readonly inFiles: Set<string>
  /** Undefined until the first change after a checkpoint. */
  log: RefJournal | undefined
  isCheckpointDue: boolean
  warn(text: string): void
}

interface Queued {
  /** Undefined to only wait for the earlier changes. */
  change?: JournalChange
  isDeferred?: boolean
}

export function openSharedJournal(home: string, warn: (text: string) => void): SharedJournal {
  const directory = join(home, 'uploads')
  const [logged, inFiles]: [State['logged'], State['inFiles']] = [new Map(), new Set()]
  const state: State = { home, directory, logged, inFiles, log: undefined, isCheckpointDue: false, warn }
  const appendedMs = new Map<string, number>()
  let recovery: Promise<void> | undefined
  let endDeferral: (() => void) | undefined
  let isClosed = false

  const recovered = (): Promise<void> => {
    recovery ??= unlessHung(directory, () => recover(state)).catch((error: unknown) => {
      recovery = undefined
      throw error
    })
    return recovery
  }
  const queue = createGroupCommit<Queued, Promise<void> | undefined>({
    fit: () => RECORD_CHANGES_MAX,
    linger(waiting) {
      if (isClosed || !waiting.every(({ isDeferred }) => isDeferred)) return undefined
      const { promise, resolve } = Promise.withResolvers<void>()
      endDeferral = resolve
      return within(DEFER_MS, promise)
    },
    async commit(batch) {
      await recovered()
      if (state.isCheckpointDue) await checkpoint(state)
      const changes = batch.flatMap(({ change }) => (change && belongsInLog(state, change) ? change : []))
      const toFiles = batch.map(({ change }) => (change && inFiles.has(change.file) ? change : undefined))
      if (changes.length > 0) await appendToLog(state, changes)
      if (isClosed && state.log !== undefined) await checkpoint(state)
      return toFiles.map((change) => change && changeFile(state, change))
    }
  })
  const submit = (queued: Queued): Promise<void> => {
    if (!queued.isDeferred) endDeferral?.()
    return unlessHung(directory, async () => await queue.add(queued))
  }
  const loggedBytes = async (file: string): Promise<Buffer | undefined> => {
    await recovered()
    const journal = logged.get(file)
    return journal && Buffer.concat(journal.parts)
  }

  return {
    files: () => recovered().then(() => [...inFiles, ...logged.keys()].sort()),
    append(file, keys, header = new Uint8Array()) {
      appendedMs.set(file, performance.now())
      return submit({ change: { type: 'append', file, header, rows: KEY_ROWS.encode(keys) } })
    },
    async rename(file, to) {
      await submit({ change: { type: 'rename', file, to } })
      appendedMs.delete(file)
    },
    async remove(file, options) {
      await submit({ change: { type: 'remove', file }, ...options })
      appendedMs.delete(file)
    },
    endDeferral: () => endDeferral?.(),
    async header(file, bytes) {
      const all = await loggedBytes(file)
      if (all !== undefined) return all.length < bytes ? undefined : all.subarray(0, bytes)
      return inFiles.has(file) ? await readHeader(join(directory, file), bytes) : undefined
    },
    async read(file, headerBytes = 0) {
      const all = (await loggedBytes(file)) ?? (await readIfExists(join(directory, file)))
      return all === undefined ? [] : KEY_ROWS.decode(all.subarray(headerBytes))
    },
    async idleMs(file) {
      const atMs = appendedMs.get(file)
      return atMs === undefined
        ? ((await ageOf(join(directory, file)).catch(unlessGone)) ?? 0)
        : performance.now() - atMs
    },
    async close() {
      isClosed = true
      if (recovery === undefined) return
      await submit({}).catch((error: unknown) =>
        warn(`the log of unfinished uploads stays until the next start: ${asCairnError(error).message}`)
      )
    }
  }
}

/** Finds the journals of earlier runs, and moves those of a run that crashed to files. */
async function recover(state: State): Promise<void> {
  const names = await readdirIfExists(state.directory)
  for (const name of names) if (!name.endsWith(LOG_SUFFIX)) state.inFiles.add(name)
  if (!names.some((name) => name.endsWith(LOG_SUFFIX))) return
  const { logs, isDamaged } = await replayJournals(state.directory)
  state.logged.clear()
  // A lost record may have handed an upload over to a pin, whose claims must not end.
  if (isDamaged)
    state.warn('the log of unfinished uploads is damaged: cairn fsck --repair frees their blocks')
  else for (const record of logs) applyRecord(state.logged, decodeRecord(record))
  await checkpoint(state)
}

function belongsInLog({ logged, inFiles }: State, { type, file }: JournalChange): boolean {
  return type === 'append' ? !inFiles.has(file) : logged.has(file)
}

async function appendToLog(state: State, changes: JournalChange[]): Promise<void> {
  const { home, directory } = state
  if (state.log === undefined) {
    await withDiskReserve(directory, () => makeDirectory(directory))
    await syncDirectory(home)
    state.log = createRefJournal(directory)
  }
  const record = { timeMs: Math.max(0, Date.now()), changes }
  state.isCheckpointDue = true // after a failure, the log may or may not have the record
  await state.log.add(LOG_ID, encodeRecord(record))
  applyRecord(state.logged, record)
  state.isCheckpointDue = state.log.isLong()
}

async function checkpoint(state: State): Promise<void> {
  const { directory, logged, inFiles } = state
  state.isCheckpointDue = true
  await state.log?.close()
  await makeDirectory(directory) // somebody may have removed it
  for (const [file, { parts, modifiedMs }] of logged) {
    const path = join(directory, file)
    await withDiskReserve(path, () => writeFile(path, Buffer.concat(parts), { mode: 0o600, flush: true }))
    await utimes(path, modifiedMs / 1_000, modifiedMs / 1_000)
  }
  await syncDirectory(directory)
  await removeJournals(directory)
  await syncDirectory(directory)
  for (const file of logged.keys()) inFiles.add(file)
  logged.clear()
  state.log = undefined
  state.isCheckpointDue = false
}

async function changeFile({ directory, inFiles }: State, change: JournalChange): Promise<void> {
  const path = join(directory, change.file)
  if (change.type === 'append')
    return await withDiskReserve(path, () => appendRows(path, change.rows, change.header))
  if (change.type === 'remove') await unlink(path).catch(unlessGone)
  else {
    await renameWithRetry(path, join(directory, change.to)).catch(unlessGone)
    inFiles.add(change.to)
  }
  inFiles.delete(change.file)
  await syncDirectory(directory)
}

async function readHeader(path: string, bytes: number): Promise<Buffer | undefined> {
  const handle = await open(path).catch(unlessGone)
  const first = await handle?.read(Buffer.alloc(bytes), 0, bytes, 0).finally(() => handle.close())
  return first?.bytesRead === bytes ? first.buffer : undefined
}

/** A modification time in the future, or from before the clock was set, is reset to now. */
async function ageOf(path: string): Promise<number> {
  const nowMs = Date.now()
  const { mtimeMs } = await stat(path)
  if (mtimeMs <= nowMs && !predatesCorrection(mtimeMs, nowMs)) return nowMs - mtimeMs
  await utimes(path, nowMs / 1_000, nowMs / 1_000)
  return 0
}
