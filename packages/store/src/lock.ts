/**
 * A lock on a directory. The kernel keeps it and drops it with its process, however that ends. So it also
 * works between containers on one volume, whose process ids mean nothing to each other. Node has no call for
 * such a lock. LevelDB takes one (fcntl, or LockFileEx on Windows) on a file beside an empty index, and that
 * is what is used here.
 */
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { levelDb } from './catalog/leveldb.ts'
import { isErrno, storeError } from './segments/disk-errors.ts'

/** The file that LevelDB locks. It must stay: a process that made a new one could lock that, too. */
const LOCKED_FILE = 'LOCK'
/** Memory that LevelDB sets aside for writes, of which there are none here. Its least value. */
const BUFFER_BYTES = 64 * 1024

export interface HeldLock {
  release(): Promise<void>
}

/** Undefined while another process or this one has the lock. @throws CairnError of the file system */
export async function holdLock(directory: string): Promise<HeldLock | undefined> {
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    return (await open(directory)) ?? (await anew(directory))
  } catch (cause) {
    if (isHeld(cause)) return undefined
    throw storeError(cause, `cannot lock ${directory}`)
  }
}

/** Undefined if the empty index beside the lock was damaged, for example by a power cut. */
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

async function anew(directory: string): Promise<HeldLock> {
  for (const name of await readdir(directory)) {
    if (name !== LOCKED_FILE) await rm(join(directory, name), { force: true, recursive: true })
  }
  const lock = await open(directory)
  if (lock !== undefined) return lock
  throw new CairnError('DISK_FAILED', `cannot lock ${directory}`, {
    hint: 'is it on a file system that has locks, and may this user write there?'
  })
}

const isHeld = (cause: unknown): boolean => isErrno(cause, 'LEVEL_LOCKED')
