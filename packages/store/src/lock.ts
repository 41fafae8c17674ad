/**
 * An exclusive directory lock. The kernel releases it when the process ends in any way, so it also works
 * between containers that share a volume but not process ids. Node has no file locking, so this opens an
 * empty LevelDB, which takes such a lock (fcntl, or LockFileEx on Windows).
 */
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { levelDb } from './catalog/leveldb.ts'
import { isErrno, storeError } from './segments/disk-errors.ts'

/** The file that LevelDB locks. Never remove it: another process could then lock a new one. */
const LOCKED_FILE = 'LOCK'
/** LevelDB's minimum write buffer. Nothing is written here. */
const BUFFER_BYTES = 64 * 1024

export interface HeldLock {
  release(): Promise<void>
}

/** Undefined if this or another process holds the lock. @throws CairnError for file system errors */
export async function holdLock(directory: string): Promise<HeldLock | undefined> {
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    return (await open(directory)) ?? (await recreateLock(directory))
  } catch (cause) {
    if (isHeld(cause)) return undefined
    throw storeError(cause, `cannot lock ${directory}`)
  }
}

/** Undefined if the empty database is corrupt, for example after a power failure. */
async function open(directory: string): Promise<HeldLock | undefined> {
  const level = new (levelDb())(directory, { writeBufferSize: BUFFER_BYTES, compression: false })
  try {
    await level.open()
    return { release: () => level.close() }
  } catch (cause) {
    const { code } = storeError(cause, 'cannot open it')
    if (isHeld(cause) || (code !== 'DISK_FAILED' && code !== 'STORE_DAMAGED')) throw cause
    return undefined
  }
}

async function recreateLock(directory: string): Promise<HeldLock> {
  for (const name of await readdir(directory)) {
    if (name !== LOCKED_FILE) await rm(join(directory, name), { force: true, recursive: true })
  }
  const lock = await open(directory)
  if (lock !== undefined) return lock
  throw new CairnError('DISK_FAILED', `cannot lock ${directory}`, {
    hint: 'check that the file system supports locks and that this user may write there'
  })
}

const isHeld = (cause: unknown): boolean => isErrno(cause, 'LEVEL_LOCKED')
