/**
 * Batches of small files. A thread writes, syncs and renames a batch with synchronous calls, which cost a
 * fraction of those in the thread pool, while the event loop walks the tree and fetches blocks.
 */
import fs from 'node:fs'
import { setImmediate as nextTick } from 'node:timers/promises'
import { createGroupCommit, fitWithin } from '../bucket/group-commit.ts'
import type { Attributes } from '../dag/attributes.ts'
import { ThreadPool } from '../hashing/pool.ts'
import { JobThread } from '../hashing/thread.ts'
import { copyInto } from '../memory/copy.ts'
import { diskError } from './error.ts'
import { diskPath } from './path.ts'
import { UNSUPPORTED_SYNC_CODES } from './sync-directory.ts'
import { isZeros, timeText } from './write-file.ts'
import { type SmallFiles, type Step, type SystemError, smallFilesWriter } from './write-small-main.ts'

/** Limits of one batch. Each of its files holds a descriptor. */
const BATCH_FILES_MAX = 128
const BATCH_BYTES_MAX = 4 * 1024 * 1024
/** One thread writes while the other waits for its syncs. */
const THREADS = 2
/** The event loop writes this many files itself, which takes as long as starting a thread. */
export const INLINE_FILES_MAX = 256

const THREAD_SOURCE = `(({ parentPort }, fs) => {
  const write = (${smallFilesWriter})(fs, ${JSON.stringify(UNSUPPORTED_SYNC_CODES)})
  parentPort.on('message', (batch) => write(batch).then((steps) => parentPort.postMessage(steps)))
})(require('node:worker_threads'), require('node:fs'))`

export interface SmallWrite {
  readonly path: string
  /** The temporary name. */
  readonly part: string
  readonly partMode: number
  /** They must not change until the write has ended. */
  readonly bytes: Uint8Array
  readonly attributes: Attributes | undefined
}

export interface SmallWriter {
  /** Resolves with `none` if the part exists already. The caller limits the number of waiting writes. */
  write(file: SmallWrite): Promise<Step>
  /** Ends its threads. No write may be running. */
  close(): Promise<void>
}

/** Whether nothing is at `path`, not even a symlink. */
export function isFree(path: string): boolean {
  try {
    return fs.lstatSync(diskPath(path), { throwIfNoEntry: false }) === undefined
  } catch (cause) {
    throw diskError(cause, path)
  }
}

export function createSmallWriter(): SmallWriter {
  const writeInline = smallFilesWriter(fs, UNSUPPORTED_SYNC_CODES)
  const threads = new ThreadPool(THREADS, () => new JobThread(THREAD_SOURCE))
  /** At most one batch for each thread, because it would answer a second one out of order. */
  const running = new Set<Promise<unknown>>()
  let files = 0

  const run = (batch: SmallFiles) =>
    files <= INLINE_FILES_MAX
      ? writeInline(batch)
      : (threads.leastBusy().run(batch, [batch.bytes.buffer as ArrayBuffer]) as Promise<
          (Step | SystemError)[]
        >)
  const queue = createGroupCommit<SmallWrite, Step | SystemError>({
    concurrent: true,
    fit: fitWithin({ itemsMax: BATCH_FILES_MAX, bytesMax: BATCH_BYTES_MAX }, ({ bytes }) => bytes.length),
    async linger() {
      await nextTick() // the files whose blocks arrived together share a batch
      while (running.size >= THREADS) await Promise.race(running)
    },
    commit(writes) {
      files += writes.length
      const steps = run(batchOf(writes))
      const settled: Promise<unknown> = Promise.allSettled([steps]).then(() => running.delete(settled))
      running.add(settled)
      return steps
    }
  })
  return {
    async write(file) {
      const step = await queue.add(file)
      if (typeof step === 'string') return step
      throw diskError(Object.assign(new Error(step.message), step), file.path)
    },
    close: () => threads.close()
  }
}

function batchOf(writes: readonly SmallWrite[]): SmallFiles {
  const all = Buffer.allocUnsafeSlow(writes.reduce((sum, { bytes }) => sum + bytes.length, 0))
  let end = 0
  const files = writes.map(({ path, part, partMode, bytes, attributes }) => {
    const start = end
    if (!isZeros(bytes)) {
      copyInto(all, bytes, start)
      end += bytes.length
    }
    const mtime = attributes?.mtime && timeText(attributes.mtime)
    const mode = attributes?.mode
    return {
      path: diskPath(path),
      part: diskPath(part),
      partMode,
      start,
      end,
      size: bytes.length,
      mode,
      mtime
    }
  })
  return { files, bytes: all }
}
