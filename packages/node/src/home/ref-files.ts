/**
 * Refs on disk: one small file a ref, and the count of this node's starts. What others are to hear of is
 * first added to a journal (`ref-journal.ts`), which takes one sync for all that wait. The files follow a
 * moment later, each replaced whole, and are all that is there once the node has stopped. A vote that is
 * forgotten could be given twice, so a damaged file is never taken for one that was not there.
 */

import { randomBytes } from 'node:crypto'
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError, type Crypto, checkRefState, joinStates, type RefOptions, START_BYTES } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import {
  errnoOf,
  makeDirectory,
  readIfExists,
  syncDirectory,
  writeAtomically,
  writeSynced
} from '../base/files.ts'
import { inTurn } from '../base/serial-queue.ts'
import { createRefJournal, DROPPED, readJournals, removeJournals } from './ref-journal.ts'

const NAME = /^([0-9a-f]{64})\.ref$/
const BOOT_FILE = 'boot'
/** The first start after an older state of this directory was put back, if that was noticed. */
const RESTORED_FILE = 'restored'
/** What a kill leaves of files that were being written, and of lists of blocks whose claims were ending. */
const LEFT = /^\.|\.ending$/
/**
 * How long the files may be behind the journal, ms. What changes often is written once in that time. A
 * program that knows no journals misses as much of a node that was killed.
 */
const BEHIND_MS = 1_000
/** The same after a file could not be written, ms. */
const AGAIN_MS = 10_000

export interface RefFiles {
  /** What was found, for the core. */
  readonly options: RefOptions
  /** Resolves once these bytes, or later ones of the same ref, are durable. */
  keep(id: string, bytes: Uint8Array): Promise<void>
  /** Has this written soon. Nobody waits for it. */
  note(id: string, bytes: Uint8Array): void
  drop(id: string): Promise<void>
  /**
   * This many starts have been, and this one was the first after the disk was restored. Written once what was
   * noted before is durable.
   */
  keepBoot(boot: number, restored: number | undefined): Promise<void>
  /** Writes what the files lack. Nothing is kept after. */
  close(): Promise<void>
}

export async function openRefFiles(
  home: string,
  network: string,
  crypto: Crypto,
  log: (level: 'error', text: string) => void
): Promise<RefFiles> {
  const directory = join(home, 'refs')
  await makeDirectory(directory)
  await recover(directory, { network, crypto })
  const { states, lost } = await readStates(directory, { network, crypto, log })
  const boot = (await readCount(directory, BOOT_FILE)) + 1
  const restored = (await readCount(directory, RESTORED_FILE)) || undefined
  await writeAtomically(join(directory, BOOT_FILE), `${boot}\n`)
  const journal = createRefJournal(directory)
  const pathOf = (id: string) => join(directory, `${id}.ref`)
  /** What the files lack. */
  let behind = new Map<string, Uint8Array>()
  /** Refs that were handed over, and not carried again since. Their files are about to go. */
  const dropped = new Set<string>()
  let timer: NodeJS.Timeout | undefined
  let isClosed = false
  /** One changes files at a time. */
  const serial = inTurn()

  const writeFiles = async (isLast = false): Promise<void> => {
    const forget = isLast || journal.isLong() ? journal.turn() : undefined
    const batch = behind
    behind = new Map()
    try {
      for (const [id, bytes] of batch) {
        await writeSynced(pathOf(id), bytes)
        batch.delete(id)
      }
    } catch (error) {
      for (const id of dropped) batch.delete(id)
      behind = new Map([...batch, ...behind])
      throw error
    }
    await syncDirectory(directory)
    await forget?.()
  }
  const later = (afterMs: number): void => {
    if (isClosed) return
    timer ??= setTimeout(async () => {
      let nextMs = BEHIND_MS
      try {
        await serial(() => writeFiles())
      } catch (error) {
        log('error', `names are in the journal alone, and tried again: ${asCairnError(error).message}`)
        nextMs = AGAIN_MS
      }
      timer = undefined
      if (behind.size > 0) later(nextMs)
    }, afterMs)
    timer.unref() // the journal has it
  }
  const note = (id: string, bytes: Uint8Array): void => {
    behind.set(id, bytes)
    dropped.delete(id)
    later(BEHIND_MS)
  }
  return {
    options: { network, boot, restored, start: randomBytes(START_BYTES).toString('hex'), states, lost },
    keep(id, bytes) {
      note(id, bytes)
      return journal.add(id, bytes)
    },
    note,
    async drop(id) {
      behind.delete(id)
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
      await journal.close()
      await serial(() => writeFiles(true))
    }
  }
}

/**
 * Adds to the files what the journals of a run that was killed have. Either may know more: a file has news
 * that nobody waited for, and a program that knows no journals may have written it. What is damaged stays,
 * and is told of when it is read.
 */
async function recover(directory: string, about: Pick<Reading, 'network' | 'crypto'>): Promise<void> {
  const found = await readJournals(directory)
  for (const [id, bytes] of found) {
    const path = join(directory, `${id}.ref`)
    const held = await readIfExists(path)
    if (held === undefined) await writeSynced(path, bytes)
    else if (checkRefState(held, about.network, about.crypto) && Buffer.compare(held, bytes) !== 0)
      await writeSynced(path, joinStates(held, bytes, about))
  }
  if (found.size > 0) await syncDirectory(directory)
  await removeJournals(directory)
  for (const name of await readdir(directory)) {
    if (LEFT.test(name)) await rm(join(directory, name), { force: true })
  }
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
      log('error', `${path} is damaged and set aside: the name in it comes back from the other members`)
    }
  }
  for (const name of await readdir(directory)) {
    const id = /^([0-9a-f]{64})\.ref\.damaged$/.exec(name)?.[1]
    if (id !== undefined && !lost.includes(id) && !(await isThere(join(directory, `${id}.ref`))))
      lost.push(id)
  }
  return { states, lost }
}

async function isThere(path: string): Promise<boolean> {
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
  return 0 // the other voters know better, and say so before this node votes
}
