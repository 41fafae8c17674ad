/**
 * Comparison of a restore's target with the folders and disks that a state has seen. The same path is not
 * enough: another disk may be mounted there, or the path may be that of another machine.
 */
import type { BigIntStats } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { diskPath } from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/node'
import { fileSystemUuids, listedMountPoints } from '../files/mount-tables.ts'
import { deviceAbove, identifying, isSameFolder } from '../files/mounts.ts'
import { type Coverage, startsWith } from '../states/coverage.ts'

type Path = readonly string[]

export interface TargetDisks {
  /** Whether the target is the very folder that the restored part was made from. */
  isOrigin: boolean
  /** False for a folder below the target that shows another disk than the state has seen there. */
  isCovered(folder: { path: Path; stats: BigIntStats }): boolean
}

export async function targetDisks({ description, part }: Coverage, target: string): Promise<TargetDisks> {
  const identify = identifying(await fileSystemUuids())
  const listed = new Set(await listedMountPoints())
  const mounts = new Map(description?.mounts.map((mount) => [mount.path, mount]))
  const real = await realpath(target)
  /** A mount point must show its recorded disk. In the origin, a recorded disk must also be mounted. */
  const showsSameDisk = (inTree: Path, onDisk: string, stats: BigIntStats, isOrigin: boolean): boolean => {
    const recorded = mounts.get(inTree.join('/'))
    if (!listed.has(onDisk) && stats.dev === deviceAbove(onDisk)) return recorded === undefined || !isOrigin
    return recorded !== undefined && isSameFolder(recorded, identify(stats))
  }
  const statsOf = (path: string) => ifExists(stat(diskPath(path), { bigint: true }))

  const findOrigin = async (): Promise<boolean> => {
    if (description === undefined) return false
    const { folder, sources } = description
    if (real !== (await ifExists(realpath(join(folder, ...part))))) return false
    for (const source of sources) {
      const top = source.path === '' ? [] : source.path.split('/')
      if (!startsWith(top, part) && !startsWith(part, top)) continue
      const stats = await statsOf(join(folder, ...top))
      if (stats?.isDirectory() === true && !isSameFolder(source, identify(stats))) return false
      for (let depth = top.length + 1; depth <= part.length; depth++) {
        const inTree = part.slice(0, depth)
        const onDisk = await realpath(join(folder, ...inTree))
        if (!showsSameDisk(inTree, onDisk, await stat(onDisk, { bigint: true }), true)) return false
      }
    }
    return true
  }
  const isOrigin = await findOrigin()
  const isAboveSource = (inTree: Path): boolean =>
    description?.sources.some(
      ({ path }) => path !== inTree.join('/') && startsWith(path.split('/'), inTree)
    ) === true
  return {
    isOrigin,
    isCovered({ path, stats }) {
      const inTree = [...part, ...path]
      // A run does not visit the folders above its paths, and nothing in them is covered.
      if (path.length === 0 || isAboveSource(inTree)) return true
      return showsSameDisk(inTree, join(real, ...path), stats, isOrigin)
    }
  }
}
