/**
 * Durable ref state: one small file per current name, the archive of the other refs, and the node's voter
 * state. State that others will rely on goes to a write-ahead log first (`ref-journal.ts`), with one sync per
 * group. A checkpoint writes it to the files and the archive a moment later, and a clean stop leaves no log.
 */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Crypto, LoggedBlock, RefOptions, RefWrite } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { makeDirectory, syncDirectory, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { BlockBacklog } from './block-backlog.ts'
import { type GoneFiles, openGoneFiles } from './gone-files.ts'
import type { ArchiveStore } from './ref-archive.ts'
import { createRefJournal, DROPPED, LOG_ID } from './ref-journal.ts'
import { writeChecksummed } from './ref-manifest.ts'
import { BOOT_FILE, loadRefDirectory, RESTORED_FILE, VOTER_FILE } from './ref-startup.ts'

/** Checkpoint delay, ms. A busy ref is written once in that time. */
const BEHIND_MS = 1_000
/** Age at which a log with blocks is rotated however short it is, ms, so that deleted data leaves it. */
const BLOCKS_MS_MAX = 5_000
/** Checkpoint delay after a failed write, ms. */
const AGAIN_MS = 10_000

/** The place of a state in the archive, if it belongs there. */
type Archiving = Pick<RefWrite, 'token' | 'row'>
type State = Pick<RefWrite, 'bytes'> & Partial<Archiving>

export interface RefFiles {
  readonly archive: ArchiveStore
  readonly gone: GoneFiles
  /** The loaded state, for the core. */
  readonly options: RefOptions
  /** Resolves once these bytes, or later ones of the same ref, are durable. */
  persist(id: string, bytes: Uint8Array, archiving?: Archiving): Promise<void>
  /** Schedules a write that nobody waits for. */
  persistSoon(id: string, bytes: Uint8Array, archiving?: Archiving): void
  /** The listener gets the token of the latest row in the archive, after each batch. */
  onArchived(listener: (token: number) => void): void
  /** Writes the waiting states to their files and to the archive now. */
  checkpoint(): Promise<void>
  /** Resolves once all earlier states are durable. */
  flush(): Promise<void>
  /** Resolves once the log has the deletion. The ref cannot be read from the call on. */
  drop(id: string): Promise<void>
  /** Logs the blocks of an inline record. Even if this fails, no later state is durable before they are. */
  logBlocks(hash: string, blocks: readonly LoggedBlock[]): Promise<void>
  releaseBlocks: BlockBacklog['release']
  readonly logs: {
    /** The records of bucket logs from earlier runs. */
    readonly replayed: readonly Uint8Array[]
    /** Resolves once the record is durable. */
    append(record: Uint8Array): Promise<void>
    /** Sets the source of the records that replace all earlier ones when the log is rotated. */
    setLive(records: () => readonly Uint8Array[]): void
  }
  /** Bytes of logged blocks that are in memory. */
  backlogBytes(): number
  /** Stores the boot counter and the voter state, once all earlier states are durable. */
  persistBoot(boot: number, voter: Uint8Array): Promise<void>
  /** Writes a last checkpoint. Nothing can be stored afterwards. */
  close(): Promise<void>
}

export async function openRefFiles(
  home: string,
  network: string,
  crypto: Crypto,
  log: (level: 'error', text: string) => void,
  backlog: BlockBacklog,
  counters?: { bytesAppended: number; syncs: number }
): Promise<RefFiles> {
  const directory = join(home, 'refs')
  await makeDirectory(directory)
  const gone = await openGoneFiles(directory, log)
  const { options, replayed, write, archive } = await loadRefDirectory(directory, { network, crypto, log })
  backlog.add('', replayed.blocks)
  await backlog.flush()
  let { boot, restored } = options
  const isReplayed = replayed.blocks.length + replayed.logs.length > 0
  let liveLogs = (): readonly Uint8Array[] => replayed.logs
  const journal = createRefJournal(directory, undefined, isReplayed ? replayed.next : 1, counters)
  /** Such a log is rotated soon: replaying old blocks could outlast their tombstones. */
  let hasBlocks = isReplayed
  let rotatedMs = performance.now()
  /** States that are not in the files yet. Undefined deletes the ref. */
  let behind = new Map<string, State | undefined>()
  let onArchived: ((token: number) => void) | undefined
  /** The latest states of the refs that had an unlogged write since their last checkpoint. */
  const unlogged = new Map<string, Uint8Array>()
  const { dropped } = archive
  let timer: NodeJS.Timeout | undefined
  let closing: Promise<void> | undefined
  /** Serializes changes to the files. */
  const serial = serialQueue()

  /**
   * A state that moves between a file and the archive is durable before its old place is cleared, and a start
   * merges the two. The manifest counts the archive's batch before any file or log is deleted.
   */
  const writeStates = async (batch: ReadonlyMap<string, State | undefined>): Promise<void> => {
    const states = [...batch]
    const archived = states.flatMap(([id, state]) => (state?.row ? [{ ...state, row: state.row, id }] : []))
    const others = states.filter(([, state]) => state?.row === undefined)
    await archive.write(new Map(archived.map((state) => [state.id, state])))
    await write(
      new Map(states.map(([id, state]) => [id, state?.row ? undefined : state?.bytes])),
      journal.position()
    )
    await archive.write(new Map(others.map(([id]) => [id, undefined])))
    if (archived.length > 0) onArchived?.(archived.reduce((last, { token = 0 }) => Math.max(last, token), 0))
  }
  const writeFiles = async (isLast = false): Promise<void> => {
    // A backlog that the store does not take is not copied again and again.
    const isOld = performance.now() - rotatedMs > BLOCKS_MS_MAX && journal.isLong(backlog.bytes(), 0)
    const isDue = isLast || journal.isLong(backlog.bytes()) || (hasBlocks && (backlog.bytes() === 0 || isOld))
    if (isDue) rotatedMs = performance.now()
    const forget = isDue ? journal.rotate() : undefined
    const rewritten = isDue ? backlog.all() : []
    if (isDue) hasBlocks = rewritten.length > 0
    const batch = behind
    behind = new Map()
    try {
      // The states may hold votes that promise these blocks.
      await journal.blocksSynced()
      if (rewritten.length > 0) await journal.addBlocks(rewritten)
      if (isDue) await Promise.all(liveLogs().map((record) => journal.add(LOG_ID, record)))
      if (batch.size > 0) await writeStates(batch)
      // Without the old log, a file must have its new content.
      if (isDue) await write(new Map(), journal.position())
    } catch (error) {
      hasBlocks ||= isDue
      behind = new Map([...batch, ...behind])
      throw error
    }
    for (const [id, state] of batch) {
      if (state === undefined && !behind.has(id)) dropped.delete(id)
      if (unlogged.get(id) === state?.bytes) unlogged.delete(id)
    }
    await forget?.()
  }
  const later = (afterMs: number): void => {
    if (closing !== undefined) return
    timer ??= setTimeout(async () => {
      let nextMs = BEHIND_MS
      try {
        await serial(() => writeFiles())
      } catch (error) {
        log('error', `could not checkpoint the journal of names, will retry: ${asCairnError(error).message}`)
        nextMs = AGAIN_MS
      }
      timer = undefined
      if (behind.size > 0 || hasBlocks) later(nextMs)
    }, afterMs)
    timer.unref() // the state is already in the write-ahead log
  }
  const persistSoon = (id: string, bytes: Uint8Array, archiving: Archiving | undefined): void => {
    behind.set(id, { ...archiving, bytes })
    dropped.delete(id)
    later(BEHIND_MS)
  }
  const flush = async (): Promise<void> => {
    await Promise.all([...unlogged].map(([id, bytes]) => journal.add(id, bytes)))
  }
  const close = async (): Promise<void> => {
    clearTimeout(timer)
    try {
      await backlog.close()
      await journal.close()
      await serial(() => writeFiles(true))
    } catch (error) {
      log('error', `the next start will replay the journal of names: ${asCairnError(error).message}`)
    } finally {
      await journal.close().finally(archive.close)
    }
  }
  if (hasBlocks) later(BEHIND_MS)
  return {
    options: { ...options, gone: gone.all() },
    archive,
    gone,
    flush,
    onArchived(listener) {
      onArchived = listener
    },
    checkpoint: () => serial(() => writeFiles()),
    persist(id, bytes, archiving) {
      persistSoon(id, bytes, archiving)
      if (unlogged.has(id)) unlogged.set(id, bytes)
      return journal.add(id, bytes)
    },
    persistSoon(id, bytes, archiving) {
      persistSoon(id, bytes, archiving)
      unlogged.set(id, bytes)
    },
    logBlocks(hash, blocks) {
      hasBlocks = true
      later(BEHIND_MS)
      backlog.add(hash, blocks)
      return journal.addBlocks(blocks)
    },
    logs: {
      replayed: replayed.logs,
      append(record) {
        hasBlocks = true
        later(BEHIND_MS)
        return journal.add(LOG_ID, record)
      },
      setLive(records) {
        liveLogs = records
      }
    },
    releaseBlocks: backlog.release,
    backlogBytes: () => backlog.bytes() + journal.unsyncedBytes(),
    async drop(id) {
      unlogged.delete(id)
      dropped.add(id)
      try {
        // Without this record, a replay would restore an earlier state of the ref.
        await journal.add(id, DROPPED)
      } catch (error) {
        dropped.delete(id)
        throw error
      }
      if (!dropped.has(id)) return
      behind.set(id, undefined)
      later(BEHIND_MS)
    },
    async persistBoot(next, voter) {
      await flush()
      await writeChecksummed(join(directory, VOTER_FILE), voter)
      if (next !== boot) await writeAtomically(join(directory, BOOT_FILE), `${next}\n`)
      boot = next
      if (restored === undefined) return
      await rm(join(directory, RESTORED_FILE), { force: true })
      await syncDirectory(directory)
      restored = undefined
    },
    close() {
      closing ??= close()
      return closing
    }
  }
}
