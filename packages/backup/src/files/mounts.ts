/**
 * Mount points in a backup's folder. A directory is one if its device differs from its parent's, or if the
 * system lists it (`mount-tables.ts`). A disk is absent if its mount point was recorded by an earlier run or
 * is in fstab, and is now missing or shows anything else: a plain directory, another disk, or the empty
 * directory that a bind mount shows in place of its disk.
 */
import { type BigIntStats, statSync } from 'node:fs'
import { diskPath, type WalkPathOptions } from '@cairn/blocks/fs'
import { omitUndefined } from '@cairn/core'

export type ListedDirectory = Parameters<NonNullable<WalkPathOptions['enters']>>[0]

/**
 * What identifies a folder across reboots and in snapshots, as far as it is known. Device numbers do not,
 * because they depend on the order in which the disks appear.
 */
export interface FolderId {
  inode?: string
  /** That of its file system. */
  uuid?: string
}

/** A mount point, and the folder that it showed. The path is that of the tree, joined by slashes. */
export interface Mount extends FolderId {
  path: string
}

export type Identify = (stats: BigIntStats) => FolderId

/** @param uuids those of the file systems, by device */
export function identifying(uuids: ReadonlyMap<bigint, string>, ignoreInode = false): Identify {
  return ({ ino, dev }) => omitUndefined({ inode: ignoreInode ? undefined : `${ino}`, uuid: uuids.get(dev) })
}

/** Compares what both of them know. */
export function isSameFolder(a: FolderId, b: FolderId): boolean {
  return (['inode', 'uuid'] as const).every((key) => (a[key] ?? b[key]) === (b[key] ?? a[key]))
}

export const deviceAbove = (onDisk: string): bigint =>
  statSync(diskPath(`${onDisk}/..`), { bigint: true }).dev

/** All paths are those of the tree, joined by slashes. */
export interface MountTracker {
  /** Call it for each directory, depth first. Returns an absent disk's mount point at or above it. */
  enter(directory: ListedDirectory): string | undefined
  /** The recorded mount points below a directory, sorted. */
  recordedBelow(path: string): readonly string[]
  /** Records again the mount points at and below a path that could not be read. */
  retain(path: string): void
  /** The mount points to record for the next run. */
  mounts(): Mount[]
}

/**
 * @param recorded of several with one path, the first counts
 * @param listed the mount points that the system lists
 */
export function trackMounts(
  recorded: readonly Mount[],
  listed: readonly string[],
  identify: Identify
): MountTracker {
  const earlier = new Map(recorded.toReversed().map((mount) => [mount.path, mount]))
  const below = new Map<string, string[]>()
  for (const mount of [...earlier.keys()].sort()) {
    const names = mount.split('/')
    for (let depth = 0; depth < names.length; depth++) {
      const above = names.slice(0, depth).join('/')
      below.set(above, [...(below.get(above) ?? []), mount])
    }
  }
  const [mounted, found, retained] = [new Set(listed), new Map<string, Mount>(), new Map<string, Mount>()]
  const open: { path: string; device: bigint; absent: string | undefined }[] = []
  return {
    enter({ path: names, onDisk, stats }) {
      const path = names.join('/')
      const last = open[names.length - 1]
      // With several paths, the walk does not visit their parents.
      const parent = last?.path === names.slice(0, -1).join('/') ? last : undefined
      const isMount =
        names.length > 0 && (mounted.has(path) || stats.dev !== (parent?.device ?? deviceAbove(onDisk)))
      if (isMount) found.set(path, { path, ...identify(stats) })
      const expected = earlier.get(path)
      const isAbsent = expected !== undefined && !(isMount && isSameFolder(expected, identify(stats)))
      const absent = isAbsent ? path : isMount ? undefined : parent?.absent
      open[names.length] = { path, device: stats.dev, absent }
      return absent
    },
    recordedBelow: (path) => below.get(path) ?? [],
    retain(path) {
      for (const one of [path, ...(below.get(path) ?? [])]) {
        const mount = earlier.get(one)
        if (mount !== undefined) retained.set(one, mount)
      }
    },
    mounts: () => [...new Map([...found, ...retained]).values()].sort((a, b) => (a.path < b.path ? -1 : 1))
  }
}
