/**
 * Mount points in a backup's folder. A directory is one if its device differs from its parent's, or if the
 * system lists it (`mount-tables.ts`). A disk is absent if its mount point was recorded by an earlier run or
 * is in fstab, and is now a plain directory or missing.
 */
import { statSync } from 'node:fs'
import { diskPath, type WalkPathOptions } from '@cairn/blocks/fs'

export type ListedDirectory = Parameters<NonNullable<WalkPathOptions['enters']>>[0]

/** All paths are those of the tree, joined by slashes. */
export interface MountTracker {
  /** Call it for each directory, depth first. Returns an absent disk's mount point at or above it. */
  enter(directory: ListedDirectory): string | undefined
  /** The recorded mount points below a directory, sorted. */
  recordedBelow(path: string): readonly string[]
  /** Records again the mount points at and below a path that could not be read. */
  retain(path: string): void
  /** The mount points to record for the next run. */
  mounts(): string[]
}

/** @param listed the mount points that the system lists */
export function trackMounts(recorded: readonly string[], listed: readonly string[]): MountTracker {
  const below = new Map<string, string[]>()
  for (const mount of recorded.toSorted()) {
    const names = mount.split('/')
    for (let depth = 0; depth < names.length; depth++) {
      const above = names.slice(0, depth).join('/')
      below.set(above, [...(below.get(above) ?? []), mount])
    }
  }
  const [earlier, mounted, mounts] = [new Set(recorded), new Set(listed), new Set<string>()]
  const open: { path: string; device: bigint; absent: string | undefined }[] = []
  return {
    enter({ path: names, onDisk, stats: { dev: device } }) {
      const path = names.join('/')
      const last = open[names.length - 1]
      // With several paths, the walk does not visit their parents.
      const parent = last?.path === names.slice(0, -1).join('/') ? last : undefined
      const parentDevice = () => parent?.device ?? statSync(diskPath(`${onDisk}/..`), { bigint: true }).dev
      const isMount = names.length > 0 && (mounted.has(path) || device !== parentDevice())
      if (isMount) mounts.add(path)
      const absent = isMount ? undefined : earlier.has(path) ? path : parent?.absent
      open[names.length] = { path, device, absent }
      return absent
    },
    recordedBelow: (path) => below.get(path) ?? [],
    retain(path) {
      if (earlier.has(path)) mounts.add(path)
      for (const mount of below.get(path) ?? []) mounts.add(mount)
    },
    mounts: () => [...mounts].sort()
  }
}
