/** The size and free space of a file system. */
import { statfs } from 'node:fs/promises'

/** In bytes. */
export interface DiskSpace {
  /** 0 if the file system reports no size, as some FUSE ones do. */
  total: number
  /** Includes the blocks that are reserved for root. */
  free: number
  available: number
}

/** The counts are in units of `frsize`. On the shared folders of virtual machines, `bsize` is far larger. */
export async function diskSpace(path: string): Promise<DiskSpace> {
  const { frsize, blocks, bfree, bavail } = await statfs(path)
  return { total: blocks * frsize, free: bfree * frsize, available: bavail * frsize }
}
