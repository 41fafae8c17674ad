/**
 * Folders whose content a backup leaves out on request: other file systems, and caches. As in restic, the
 * folder itself is stored, so that a restored system has its mount points.
 */
import { closeSync, constants, openSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { diskPath } from '@cairn/blocks/fs'
import type { RememberedOptions } from '../api/options.ts'

/** https://bford.info/cachedir/ */
export const CACHE_TAG = 'CACHEDIR.TAG'
const SIGNATURE = Buffer.from('Signature: 8a477f597d28d172789f06886806bc55')

export type Boundary = 'another file system' | 'a cache'

/** Returns the test for one walk, which must visit directories depth first. */
export function boundaryTest({
  oneFileSystem,
  excludeCaches
}: Pick<RememberedOptions, 'oneFileSystem' | 'excludeCaches'>) {
  let topDevice: bigint | undefined
  return (path: readonly string[], onDisk: string): Boundary | undefined => {
    if (oneFileSystem === true) {
      const device = statSync(diskPath(onDisk), { bigint: true, throwIfNoEntry: false })?.dev
      if (path.length === 0) topDevice = device
      if (device !== topDevice) return 'another file system'
    }
    return excludeCaches === true && hasCacheTag(onDisk) ? 'a cache' : undefined
  }
}

function hasCacheTag(directory: string): boolean {
  const path = diskPath(join(directory, CACHE_TAG))
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false
    const file = openSync(path, constants.O_RDONLY)
    try {
      const start = Buffer.alloc(SIGNATURE.length)
      readSync(file, start)
      return start.equals(SIGNATURE)
    } finally {
      closeSync(file)
    }
  } catch {
    return false // the folder is then stored, and the walk reports the tag as unreadable
  }
}
