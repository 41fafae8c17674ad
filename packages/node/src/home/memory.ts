/** Temporary data directory (`:memory:`) for tests, removed when its node stops. */
import { rmSync } from 'node:fs'
import { access, constants, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diskSpace } from '@cairn/blocks/node'

export const MEMORY_HOME = ':memory:'
/** Required free space. A store needs at least 32 MiB; a container's tmpfs has 64 MiB by default. */
const FREE_BYTES_MIN = 256 * 1024 * 1024
/** The tmpfs of Linux. */
const MEMORY_DISK = '/dev/shm'

export interface MemoryHome {
  path: string
  remove(): Promise<void>
}

/** Creates a directory on tmpfs, or in the system's temporary directory if tmpfs lacks space. */
export async function memoryHome(): Promise<MemoryHome> {
  const path = await mkdtemp(join((await hasFreeSpace(MEMORY_DISK)) ? MEMORY_DISK : tmpdir(), 'cairn-'))
  const removeNow = () => rmSync(path, { recursive: true, force: true })
  process.once('exit', removeNow) // also clean up if the program exits without `stop`
  return {
    path,
    async remove() {
      process.off('exit', removeNow)
      await rm(path, { recursive: true, force: true })
    }
  }
}

async function hasFreeSpace(disk: string): Promise<boolean> {
  try {
    await access(disk, constants.W_OK)
    return (await diskSpace(disk)).available >= FREE_BYTES_MIN
  } catch {
    return false // no such disk
  }
}
