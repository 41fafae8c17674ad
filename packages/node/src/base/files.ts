/**
 * Atomic, durable writes of small files: write and sync a temporary file, rename it over the target, then
 * sync the directory. A reader sees the old file or the new one, never a partial write.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setMode } from '@cairn/blocks/fs'
import { ifExists, renameWithRetry, syncDirectory as syncOne } from '@cairn/blocks/node'
import { CairnError, isError } from '@cairn/core'
import { unlessHung, withDiskReserve } from './disk-reserve.ts'

/** Permission bits of group and others. */
const OTHERS = 0o077

export async function writeAtomically(path: string, data: string | Uint8Array, mode = 0o600): Promise<void> {
  await withDiskReserve(path, () => replaceFile(path, data, mode))
  await syncDirectory(dirname(path))
}

/** Atomic write without the directory sync, which the caller does once for many files. */
export async function writeSynced(path: string, data: string | Uint8Array): Promise<void> {
  await withDiskReserve(path, () => replaceFile(path, data, 0o600))
}

async function replaceFile(path: string, data: string | Uint8Array, mode: number): Promise<void> {
  const temporary = join(dirname(path), `.${basename(path)}.${randomBytes(6).toString('hex')}`)
  try {
    await writeFile(temporary, data, { flag: 'wx', mode, flush: true })
    await renameWithRetry(temporary, path)
  } catch (cause) {
    await rm(temporary, { force: true })
    throw cause
  }
}

interface Syncing {
  readonly running: Promise<void>
  next: Promise<void> | undefined
}

/** Per directory: the sync in progress, and the next sync, which all later callers share. */
const syncs = new Map<string, Syncing>()

/** Resolves once everything that was done in the directory before the call is durable. */
export function syncDirectory(path: string): Promise<void> {
  const one = syncs.get(path)
  if (one === undefined) return beginSync(path)
  // each caller handles its own failure
  one.next ??= one.running.catch(() => undefined).then(() => beginSync(path))
  return one.next
}

function beginSync(path: string): Promise<void> {
  const running = unlessHung(path, () => syncOne(path))
  const one: Syncing = { running, next: undefined }
  syncs.set(path, one)
  const forget = (): void => {
    if (one.next === undefined) syncs.delete(path)
  }
  running.then(forget, forget)
  return running
}

/** The bytes, or undefined when there is no such file. */
export function readIfExists(path: string): Promise<Buffer | undefined> {
  return ifExists(readFile(path))
}

export async function readdirIfExists(path: string): Promise<string[]> {
  return (await ifExists(readdir(path))) ?? []
}

export function errnoOf(cause: unknown): string | undefined {
  return isError(cause) && 'code' in cause ? String(cause.code) : undefined
}

export async function makeDirectory(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 })
}

/**
 * Makes a file or directory inaccessible to other users. Returns false if the file system has no permissions
 * (FAT, exFAT).
 * @throws CairnError BAD_CONFIG if it belongs to another user
 */
export async function makePrivate(path: string, change?: Parameters<typeof setMode>[2]): Promise<boolean> {
  if (process.platform === 'win32') return true // no modes; Windows makes user folders private
  const { mode } = await stat(path)
  if ((mode & OTHERS) === 0) return true
  try {
    // Some file systems accept permissions and ignore them.
    return (await setMode(path, mode & 0o700, change)) && ((await stat(path)).mode & OTHERS) === 0
  } catch (cause) {
    throw new CairnError(
      'BAD_CONFIG',
      `other users can read ${path}, and its permissions cannot be changed`,
      {
        cause,
        hint: 'it belongs to another user; choose a directory that you own'
      }
    )
  }
}
