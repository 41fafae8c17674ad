/**
 * The temporary directory of a test file. In-process nodes sync thousands of small files, which on a disk
 * takes a quarter of their CPU time and half of their wall time. Their tests cut no power, so they run in
 * memory.
 */
import { existsSync, mkdtempSync, realpathSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const IN_MEMORY = /^packages\/(?:node|gateway)\/test\//
/** Linux's file system in memory. */
const MEMORY_DIRECTORY = '/dev/shm'
/** Nodes keep a reserve on their disk, and a container may have only 64 MiB there. */
const MEMORY_BYTES_MIN = 8 * 1024 ** 3

function hasSpaceInMemory(): boolean {
  if (!existsSync(MEMORY_DIRECTORY)) return false
  const { bavail, bsize } = statfsSync(MEMORY_DIRECTORY)
  return bavail * bsize >= MEMORY_BYTES_MIN
}

/** @param path of the test file, relative to the root. A `TMPDIR` that the user has set applies to all. */
export function createScratchDirectory(path: string): string {
  const isInMemory = IN_MEMORY.test(path) && process.env.TMPDIR === undefined && hasSpaceInMemory()
  // Tests compare paths, and the temporary directory of macOS is behind a symbolic link.
  return realpathSync(mkdtempSync(join(isInMemory ? MEMORY_DIRECTORY : tmpdir(), 'cairn-t-')))
}
