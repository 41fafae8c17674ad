/**
 * The size and free space of a file system. Linux counts them in units of `frsize`, which Node 22 does not
 * report. `bsize` is the same, except on the shared folders of virtual machines such as Docker Desktop's,
 * where it is the size of a transfer: 256 times the unit.
 */
import type { StatsFs } from 'node:fs'
import { statfs } from 'node:fs/promises'

/** A `bsize` of at least this many bytes is taken for a transfer size. virtiofs reports 1 or 2 MiB. */
const TRANSFER_BYTES_MIN = 1024 * 1024
/** The unit assumed instead, that of APFS and NTFS. If the true one is larger, space is underestimated. */
const UNIT_BYTES = 4096
/** File systems whose unit can really be that large, by Linux f_type. */
const LARGE_UNIT_FILESYSTEMS = Object.values({
  ceph: 0x00c36400,
  cifs: 0xff534d42,
  exfat: 0x2011bab0,
  gpfs: 0x47504653,
  nfs: 0x6969,
  ntfs3: 0x7366746e,
  smb2: 0xfe534d42,
  zfs: 0x2fc12fc1
})

type Counts = Pick<StatsFs, 'type' | 'bsize' | 'blocks' | 'bfree' | 'bavail'> & { frsize?: number }

/** In bytes. */
export interface DiskSpace {
  /** 0 if the file system reports no size, as some FUSE ones do. */
  total: number
  /** Includes the blocks that are reserved for root. */
  free: number
  available: number
}

export async function diskSpace(path: string): Promise<DiskSpace> {
  return spaceOf(await statfs(path), process.platform)
}

export function spaceOf(counts: Counts, platform: NodeJS.Platform): DiskSpace {
  const unit = platform === 'linux' ? linuxUnit(counts) : counts.bsize
  return { total: counts.blocks * unit, free: counts.bfree * unit, available: counts.bavail * unit }
}

function linuxUnit({ type, bsize, frsize }: Counts): number {
  if (frsize) return frsize
  return bsize < TRANSFER_BYTES_MIN || LARGE_UNIT_FILESYSTEMS.includes(type) ? bsize : UNIT_BYTES
}
