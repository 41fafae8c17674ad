/**
 * Group commit for the files and directories of a restore. A batch changes the attributes of all its entries
 * before it syncs the first, so a journaling file system commits once for the batch, not once for each entry.
 */
import fs, { constants } from 'node:fs'
import { setImmediate as nextTick } from 'node:timers/promises'
import { promisify } from 'node:util'
import { diskError, hasCode } from './error.ts'
import { diskPath } from './path.ts'
import { isSyncUnsupported } from './sync-directory.ts'

/** The entries of one batch. Each holds a descriptor. */
const SYNC_BATCH = 128

export interface SyncRequest {
  path: string
  /** The temporary file that is synced in its place. This process has written it. */
  part?: string
  /** Runs once the entry is open, so it may set a mode that denies access. Changes run in request order. */
  change?: () => Promise<void>
}

/** Resolves once the entry is on the disk. The caller limits the number of waiting requests. */
export type Sync = (request: SyncRequest) => Promise<void>

type Waiting = SyncRequest & PromiseWithResolvers<void>

/** @param isBlocking open and close without the thread pool, as `directoryCalls` does */
export function createSync(isBlocking = false): Sync {
  const open = isBlocking ? fs.openSync : promisify(fs.open)
  const close = isBlocking ? fs.closeSync : promisify(fs.close)
  const fsync = promisify(fs.fsync)
  const waiting: Waiting[] = []
  let isRunning = false

  /** Undefined for a directory that this user may write to but not read. No call can sync that. */
  const openEntry = async ({ path, part }: SyncRequest): Promise<number | undefined> => {
    const flags = part === undefined ? constants.O_RDONLY : constants.O_WRONLY | constants.O_NOFOLLOW
    try {
      return await open(diskPath(part ?? path), flags | constants.O_NONBLOCK)
    } catch (cause) {
      if (part === undefined && hasCode(cause, ['EACCES'])) return undefined
      throw cause
    }
  }
  const prepare = async (request: SyncRequest): Promise<number | undefined> => {
    const file = await openEntry(request)
    try {
      await request.change?.()
      return file
    } catch (error) {
      if (file !== undefined) await close(file)
      throw error
    }
  }
  const flush = async (file: number | undefined): Promise<void> => {
    if (file === undefined) return
    try {
      await fsync(file)
    } catch (cause) {
      if (!isSyncUnsupported(cause)) throw cause
    } finally {
      await close(file)
    }
  }
  const commit = async (batch: readonly Waiting[]): Promise<void> => {
    const prepared: [Waiting, number | undefined][] = []
    for (const one of batch) await prepare(one).then((file) => prepared.push([one, file]), one.reject)
    await Promise.all(prepared.map(([one, file]) => flush(file).then(one.resolve, one.reject)))
  }
  const run = async (): Promise<void> => {
    isRunning = true
    while (waiting.length > 0) {
      await nextTick() // the files whose blocks arrived together share a batch
      await commit(waiting.splice(0, SYNC_BATCH))
    }
    isRunning = false
  }
  return (request) => {
    const outcome = Promise.withResolvers<void>()
    waiting.push({ ...request, ...outcome })
    if (!isRunning) void run()
    return outcome.promise.catch((cause: unknown) => {
      throw diskError(cause, request.path)
    })
  }
}

/**
 * Makes changes durable that follow `writeTree`. Pass a file or directory whose attributes have changed, and
 * the directory of an entry that was created, renamed or deleted, or that is a symlink.
 * @throws CairnError NOT_FOUND, DISK_FAILED
 */
export async function syncPaths(paths: Iterable<string>): Promise<void> {
  const sync = createSync()
  await inBatches(paths, (path) => sync({ path }))
}

/** Starts a batch of tasks at a time, in order. No task is still running when it rejects. */
export async function inBatches<T>(items: Iterable<T>, start: (item: T) => Promise<void>): Promise<void> {
  const running: Promise<void>[] = []
  const finish = async (): Promise<void> => {
    const outcomes = await Promise.allSettled(running.splice(0))
    const failure = outcomes.find((outcome) => outcome.status === 'rejected')
    if (failure !== undefined) throw failure.reason
  }
  for (const item of items) if (running.push(start(item)) === SYNC_BATCH) await finish()
  await finish()
}
