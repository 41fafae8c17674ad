/**
 * The mount tables of Linux, for what the devices of directories cannot show: a bind mount within one file
 * system, a disk that should be mounted, and which disk a device is. Other systems have none of them.
 */
import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import { posix } from 'node:path'
import { pathBelow } from '@cairn/blocks/node'
import type { Sources } from './sources.ts'

/** Mount points below the paths of a backup, as paths of its tree, joined by slashes. */
export interface SystemMounts {
  mounted: readonly string[]
  /** Those that fstab lists, and that are not mounted. */
  absent: readonly string[]
}

/** @param hasRecord whether the previous run has recorded its mount points */
export async function systemMounts(sources: Sources, hasRecord: boolean): Promise<SystemMounts> {
  const [mounted, absent]: [string[], string[]] = [[], []]
  const points = sources.root === '-' ? undefined : await listedMountPoints()
  if (points === undefined) return { mounted, absent }
  const configured = (await readTable('/etc/fstab'))?.map(([, point = '']) => point) ?? []
  const unmounted = configured.filter(
    (point) => point.startsWith('/') && !points.includes(posix.resolve(point))
  )
  for (const { onDisk, inTree } of sources.paths) {
    const real = await unlessDenied(realpath(onDisk))
    const treePathOf = (point: string): string[] => {
      const below = real === undefined ? undefined : pathBelow(real, point)
      return below === undefined ? [] : [[...inTree, ...below].join('/')].filter((path) => path !== '')
    }
    mounted.push(...points.flatMap(treePathOf))
    // A directory with files, which the previous run did not find mounted, is in use without its disk.
    for (const point of unmounted.filter((one) => treePathOf(one).length > 0))
      if (!hasRecord || (await isEmpty(point))) absent.push(...treePathOf(point))
  }
  return { mounted, absent }
}

/** Absolute paths without links. Undefined if the system does not list them. */
export async function listedMountPoints(): Promise<string[] | undefined> {
  const mountinfo = await readTable('/proc/self/mountinfo')
  return mountinfo && mountPointsIn(mountinfo)
}

const BY_UUID = '/dev/disk/by-uuid'

/** The UUIDs of the file systems on this machine's disks, by device. A container sees none. */
export async function fileSystemUuids(): Promise<Map<bigint, string>> {
  const uuids = new Map<bigint, string>()
  for (const uuid of (await unlessDenied(readdir(BY_UUID))) ?? []) {
    const stats = await unlessDenied(stat(`${BY_UUID}/${uuid}`, { bigint: true }))
    if (stats !== undefined) uuids.set(stats.rdev, uuid)
  }
  return uuids
}

/** The fields of each line. Undefined if the system lacks the table, or hides it from this user. */
async function readTable(path: string): Promise<string[][] | undefined> {
  const text = await unlessDenied(readFile(path, 'utf8'))
  const unescaped = (field: string): string =>
    field.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)))
  return text
    ?.split('\n')
    .filter((line) => /^\s*[^#\s]/.test(line))
    .map((line) => line.trim().split(/\s+/).map(unescaped))
}

/** Leaves out a directory that is bound to itself, as systemd does to make it read-only for a service. */
function mountPointsIn(mountinfo: readonly string[][]): string[] {
  const byId = new Map(mountinfo.map((fields) => [fields[0], fields]))
  return mountinfo.flatMap(([, parentId, device, root, point = '']) => {
    const [, , parentDevice, parentRoot = '', parentPoint = ''] = byId.get(parentId) ?? []
    const isSelfBound =
      device === parentDevice && root === posix.join(parentRoot, posix.relative(parentPoint, point))
    return isSelfBound ? [] : [point]
  })
}

async function isEmpty(directory: string): Promise<boolean> {
  return ((await unlessDenied(readdir(directory))) ?? []).length === 0
}

async function unlessDenied<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'].includes(code)) return undefined
    throw error
  }
}
