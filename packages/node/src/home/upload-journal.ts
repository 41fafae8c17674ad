/**
 * Journal of the claims made for each upload, one file per upload, so that they can be ended when a ref takes
 * over or the upload is abandoned. It is not synced: a power cut may leak claims but loses no data.
 */
import { open, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { BlockKey } from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { unlessHung, withDiskReserve } from '../base/disk-reserve.ts'
import { errnoOf, makeDirectory, readdirIfExists } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { openAbandonedUploads } from './abandoned-uploads.ts'
import { appendKeys, BATCH_KEYS, readKeys } from './key-journal.ts'

/** A sweep pauses after each full batch for as long as the batch took, up to this time, ms. An estimate. */
const PAUSE_MS_MAX = 250
/** File header: the start time (8 bytes) and the replication factor. */
const HEAD_BYTES = 9
export const OPEN_SUFFIX = '.open'
const OPEN = /^([0-9a-f]{32})\.open$/
const ENDING = /^([0-9a-f]{32})\.(\d+)\.ending$/

export interface UploadJournal {
  /** Records blocks before they are claimed. Returns the upload's start time, which is unique. */
  record(upload: string, keys: readonly BlockKey[], replicas: number): Promise<number>
  /**
   * Hands an upload's claims over to a pin, so that they no longer end automatically, even if the pin fails.
   * Returns the start time, or undefined if there are no claims or the upload was ever abandoned.
   */
  adopt(upload: string): Promise<number | undefined>
  /** Marks an upload's claims for ending. A later put with the same id starts a new upload. */
  finish(upload: string): Promise<void>
  /** Finishes an upload as an abandoned one. */
  discard(upload: string): Promise<void>
  /** Finishes uploads that have been idle for `idleMs`, regardless of wall-clock changes. */
  abandon(idleMs: number): Promise<string[]>
  /** Ends the claims of finished uploads. Failures are retried by the next call. */
  sweep(): Promise<void>
  /** The uploads that are open, or finished and not swept yet. */
  list(): Promise<{ upload: string; begun: number }[]>
}

export type EndBatch = (
  upload: string,
  keys: readonly BlockKey[],
  options: { begun: number; replicas: number }
) => Promise<void>

export function openUploadJournal(home: string, end: EndBatch): UploadJournal {
  const directory = join(home, 'uploads')
  const abandoned = openAbandonedUploads(home)
  const heads = new Map<string, { begun: number; recordedMs: number }>()
  const pathOf = (upload: string) => join(directory, upload + OPEN_SUFFIX)
  const namesIn = async () => (await readdirIfExists(directory)).sort()
  let last = 0
  /** Serializes journal operations, so that an append never races with a rename. */
  const serial = serialQueue()
  const serialUnlessHung = <T>(work: () => Promise<T>): Promise<T> =>
    unlessHung(directory, () => serial(work))

  const begin = async (upload: string, replicas: number): Promise<number> => {
    const path = pathOf(upload)
    const known = await headOf(path)
    if (known !== undefined) return known.begun
    await makeDirectory(directory)
    last = Math.max(last + 1, Date.now())
    const head = Buffer.alloc(HEAD_BYTES)
    head.writeDoubleBE(last)
    head[HEAD_BYTES - 1] = replicas
    await withDiskReserve(path, () => writeFile(path, head, { mode: 0o600 }))
    return last
  }
  const finish = async (upload: string): Promise<void> => {
    const begun = heads.get(upload)?.begun ?? (await headOf(pathOf(upload)))?.begun
    heads.delete(upload)
    if (begun === undefined) return // it is on another node, or already finished
    await rename(pathOf(upload), join(directory, `${upload}.${begun}.ending`)).catch(unlessGone)
  }
  const discard = async (upload: string): Promise<void> => {
    await abandoned.add(upload) // first, so that a crash in between only distrusts the claims
    await finish(upload)
  }
  const sharedSweep = coalesce(async () => {
    let sincePause = 0
    let resumedMs = performance.now()
    for (const name of await namesIn()) {
      const [, upload = ''] = ENDING.exec(name) ?? []
      if (upload === '') continue
      const path = join(directory, name)
      const head = await headOf(path)
      for await (const keys of head === undefined ? [] : readKeys(path, HEAD_BYTES)) {
        const { begun = 0, replicas = 1 } = head ?? {}
        await end(upload, keys, { begun, replicas })
        sincePause += keys.length
        if (sincePause < BATCH_KEYS) continue
        sincePause = 0
        await wait(Math.min(PAUSE_MS_MAX, performance.now() - resumedMs))
        resumedMs = performance.now()
      }
      await rm(path, { force: true })
    }
  })
  return {
    record: (upload, keys, replicas) =>
      serialUnlessHung(async () => {
        const begun = heads.get(upload)?.begun ?? (await begin(upload, replicas))
        heads.set(upload, { begun, recordedMs: performance.now() })
        await withDiskReserve(directory, () => appendKeys(pathOf(upload), keys))
        return begun
      }),
    adopt: (upload) =>
      serialUnlessHung(async () => {
        if (await abandoned.has(upload)) return undefined
        const begun = heads.get(upload)?.begun ?? (await headOf(pathOf(upload)))?.begun
        heads.delete(upload)
        await rm(pathOf(upload), { force: true })
        return begun
      }),
    finish: (upload) => serialUnlessHung(() => finish(upload)),
    discard: (upload) => serialUnlessHung(() => discard(upload)),
    async abandon(idleMs) {
      const finished: string[] = []
      for (const name of await namesIn()) {
        const upload = OPEN.exec(name)?.[1]
        if (upload === undefined) continue
        const isOver = await serial(async () => {
          const { recordedMs } = heads.get(upload) ?? {}
          const restedMs =
            recordedMs === undefined ? await ageOf(pathOf(upload)) : performance.now() - recordedMs
          if (restedMs < idleMs) return false
          await discard(upload)
          return true
        })
        if (isOver) finished.push(upload)
      }
      return finished
    },
    list: () =>
      serialUnlessHung(async () => {
        const uploads: { upload: string; begun: number }[] = []
        for (const name of await namesIn()) {
          const upload = (OPEN.exec(name) ?? ENDING.exec(name))?.[1]
          const head = upload && (await headOf(join(directory, name)))
          if (head) uploads.push({ upload, begun: head.begun })
        }
        return uploads
      }),
    sweep: () => sharedSweep('')
  }
}

/**
 * The age of a file from an earlier run, ms, by the wall clock. A modification time in the future is reset to
 * now.
 */
export async function ageOf(path: string): Promise<number> {
  const nowMs = Date.now()
  try {
    const { mtimeMs } = await stat(path)
    if (mtimeMs > nowMs) await utimes(path, nowMs / 1_000, nowMs / 1_000)
    return Math.max(0, nowMs - mtimeMs)
  } catch (error) {
    unlessGone(error)
    return 0 // it was just finished
  }
}

export function unlessGone(error: unknown): void {
  if (errnoOf(error) !== 'ENOENT') throw error
}

async function headOf(path: string): Promise<{ begun: number; replicas: number } | undefined> {
  const head = Buffer.alloc(HEAD_BYTES)
  try {
    const file = await open(path)
    try {
      const { bytesRead } = await file.read(head, 0, HEAD_BYTES, 0)
      if (bytesRead < HEAD_BYTES) return undefined
    } finally {
      await file.close()
    }
  } catch (error) {
    unlessGone(error)
    return undefined
  }
  return { begun: head.readDoubleBE(), replicas: head[HEAD_BYTES - 1] as number }
}
