/**
 * Durable ref state: one small file per ref, and the node's boot counter. State that others will rely on goes
 * to a write-ahead log first (`ref-journal.ts`), with one sync per group. The files are replaced atomically a
 * moment later, and are all that remains after a clean stop. A forgotten vote could be cast twice, so a
 * damaged file is never treated as a missing one.
 */

import { randomBytes } from 'node:crypto'
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  CairnError,
  type Crypto,
  checkRefState,
  joinStates,
  type LoggedBlock,
  type RefOptions,
  START_BYTES
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import {
  errnoOf,
  makeDirectory,
  readIfExists,
  syncDirectory,
  writeAtomically,
  writeSynced
} from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { BlockBacklog } from './block-backlog.ts'
import { createRefJournal, DROPPED, type Replayed, removeJournals, replayJournals } from './ref-journal.ts'

const NAME = /^([0-9a-f]{64})\.ref$/
const BOOT_FILE = 'boot'
/** The first boot after this directory was restored from a backup, if that was detected. */
const RESTORED_FILE = 'restored'
/** Leftovers of a crash: temporary files, and lists of blocks whose claims were ending. */
const LEFT = /^\.|\.ending$/
/**
 * Checkpoint delay, ms. A busy ref is written once in that time. A version without the log misses that much
 * after a crash.
 */
const BEHIND_MS = 1_000
/** Checkpoint delay after a failed write, ms. */
const AGAIN_MS = 10_000

export interface RefFiles {
  /** The loaded state, for the core. */
  readonly options: RefOptions
  /** Resolves once these bytes, or later ones of the same ref, are durable. */
  keep(id: string, bytes: Uint8Array): Promise<void>
  /** Schedules a write that nobody waits for. */
  note(id: string, bytes: Uint8Array): void
  /** Resolves once all earlier states are durable. */
  flush(): Promise<void>
  drop(id: string): Promise<void>
  /** Logs the blocks of an inline record. Even if this fails, no later state is durable before they are. */
  logBlocks(hash: string, blocks: readonly LoggedBlock[]): Promise<void>
  releaseBlocks: BlockBacklog['release']
  /** Bytes of logged blocks that are in memory. */
  backlogBytes(): number
  /** Stores the boot counter and the first boot after a restore, once all earlier writes are durable. */
  keepBoot(boot: number, restored: number | undefined): Promise<void>
  /** Writes a last checkpoint. Nothing can be stored afterwards. */
  close(): Promise<void>
}

export async function openRefFiles(
  home: string,
  network: string,
  crypto: Crypto,
  log: (level: 'error', text: string) => void,
  backlog: BlockBacklog
): Promise<RefFiles> {
  const directory = join(home, 'refs')
  await makeDirectory(directory)
  const replayed = await recover(directory, { network, crypto })
  backlog.add('', replayed.blocks)
  await backlog.flush()
  const { states, lost } = await readStates(directory, { network, crypto, log })
  const boot = (await readCount(directory, BOOT_FILE)) + 1
  const restored = (await readCount(directory, RESTORED_FILE)) || undefined
  await writeAtomically(join(directory, BOOT_FILE), `${boot}\n`)
  const journal = createRefJournal(directory, undefined, replayed.blocks.length > 0 ? replayed.next : 1)
  /** Such a log is rotated soon: replaying old blocks could outlast their tombstones. */
  let hasBlocks = replayed.blocks.length > 0
  const pathOf = (id: string) => join(directory, `${id}.ref`)
  /** States that are not in the files yet. */
  let behind = new Map<string, Uint8Array>()
  /** The latest states of the refs that had an unlogged write since their last checkpoint. */
  const unlogged = new Map<string, Uint8Array>()
  /** Refs that were handed over and not carried again since. Their files are about to be deleted. */
  const dropped = new Set<string>()
  let timer: NodeJS.Timeout | undefined
  let isClosed = false
  /** Serializes changes to the files. */
  const serial = serialQueue()

  const writeFiles = async (isLast = false): Promise<void> => {
    const isDue = isLast || journal.isLong(backlog.bytes()) || (hasBlocks && backlog.bytes() === 0)
    const forget = isDue ? journal.turn() : undefined
    const carried = isDue ? backlog.all() : []
    if (isDue) hasBlocks = carried.length > 0
    const batch = behind
    const written = [...batch]
    behind = new Map()
    try {
      // The states may hold votes that promise these blocks.
      await journal.blocksSynced()
      if (carried.length > 0) await journal.addBlocks(carried)
      for (const [id, bytes] of batch) {
        await writeSynced(pathOf(id), bytes)
        batch.delete(id)
      }
    } catch (error) {
      hasBlocks ||= isDue
      for (const id of dropped) batch.delete(id)
      behind = new Map([...batch, ...behind])
      throw error
    }
    await syncDirectory(directory)
    for (const [id, bytes] of written) if (unlogged.get(id) === bytes) unlogged.delete(id)
    await forget?.()
  }
  const later = (afterMs: number): void => {
    if (isClosed) return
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
  const note = (id: string, bytes: Uint8Array): void => {
    behind.set(id, bytes)
    dropped.delete(id)
    later(BEHIND_MS)
  }
  if (hasBlocks) later(BEHIND_MS)
  return {
    options: { network, boot, restored, start: randomBytes(START_BYTES).toString('hex'), states, lost },
    keep(id, bytes) {
      note(id, bytes)
      if (unlogged.has(id)) unlogged.set(id, bytes)
      return journal.add(id, bytes)
    },
    note(id, bytes) {
      note(id, bytes)
      unlogged.set(id, bytes)
    },
    async flush() {
      await Promise.all([...unlogged].map(([id, bytes]) => journal.add(id, bytes)))
    },
    logBlocks(hash, blocks) {
      hasBlocks = true
      later(BEHIND_MS)
      backlog.add(hash, blocks)
      return journal.addBlocks(blocks)
    },
    releaseBlocks: backlog.release,
    backlogBytes: () => backlog.bytes() + journal.unsyncedBytes(),
    async drop(id) {
      behind.delete(id)
      unlogged.delete(id)
      dropped.add(id)
      await journal.add(id, DROPPED)
      await serial(async () => {
        if (!dropped.delete(id)) return
        await rm(pathOf(id), { force: true })
        await syncDirectory(directory)
      })
    },
    keepBoot: (next, first) =>
      serial(async () => {
        if (first !== undefined) await writeAtomically(join(directory, RESTORED_FILE), `${first}\n`)
        await writeFiles()
        await writeAtomically(join(directory, BOOT_FILE), `${next}\n`)
      }),
    async close() {
      isClosed = true
      clearTimeout(timer)
      await backlog.close()
      try {
        await journal.close()
        await serial(() => writeFiles(true))
      } finally {
        await journal.close()
      }
    }
  }
}

/**
 * Replays the write-ahead log after a crash by merging it with the files. Either may be ahead: a file also
 * has unlogged state, or was written by a version without the log. A damaged file stays, and is reported when
 * it is read.
 */
async function recover(directory: string, about: Pick<Reading, 'network' | 'crypto'>): Promise<Replayed> {
  const replayed = await replayJournals(directory)
  const found = replayed.states
  for (const [id, bytes] of found) {
    const path = join(directory, `${id}.ref`)
    const held = await readIfExists(path)
    if (held === undefined) await writeSynced(path, bytes)
    else if (checkRefState(held, about.network, about.crypto) && Buffer.compare(held, bytes) !== 0)
      await writeSynced(path, joinStates(held, bytes, about))
  }
  if (found.size > 0) await syncDirectory(directory)
  if (replayed.blocks.length === 0) await removeJournals(directory)
  for (const name of await readdir(directory)) {
    if (LEFT.test(name)) await rm(join(directory, name), { force: true })
  }
  return replayed
}

interface Reading {
  network: string
  crypto: Crypto
  log: (level: 'error', text: string) => void
}

async function readStates(directory: string, { network, crypto, log }: Reading) {
  const states: Uint8Array[] = []
  const lost: string[] = []
  for (const name of (await readdir(directory)).sort()) {
    const id = NAME.exec(name)?.[1]
    if (id === undefined) continue
    const path = join(directory, name)
    const bytes = await readIfExists(path)
    if (bytes === undefined) continue
    if (checkRefState(bytes, network, crypto)) states.push(bytes)
    else {
      lost.push(id)
      await rename(path, `${path}.damaged`)
      log('error', `${path} is damaged and set aside: the name will be restored from other nodes`)
    }
  }
  for (const name of await readdir(directory)) {
    const id = /^([0-9a-f]{64})\.ref\.damaged$/.exec(name)?.[1]
    if (id !== undefined && !lost.includes(id) && !(await exists(join(directory, `${id}.ref`)))) lost.push(id)
  }
  return { states, lost }
}

async function exists(path: string): Promise<boolean> {
  return (await readIfExists(path)) !== undefined
}

async function readCount(directory: string, name: string): Promise<number> {
  const path = join(directory, name)
  try {
    const boot = Number((await readIfExists(path))?.toString().trim() ?? 0)
    if (Number.isSafeInteger(boot + 1) && boot >= 0) return boot
  } catch (cause) {
    if (errnoOf(cause) === undefined) throw cause
    throw new CairnError('BAD_CONFIG', `${path} can't be read`, {
      cause,
      hint: 'make it readable for the user that runs the node'
    })
  }
  return 0 // rollback detection corrects it before this node votes
}
