/**
 * The folders of disks and indexes. A disk's store is the subfolder `store`, with a label that names the
 * node and the disk. Without its label a disk counts as not mounted, and nothing is created there.
 */
import { copyFile, mkdir, open, readdir, readFile, realpath, rm } from 'node:fs/promises'
import { dirname, join, sep } from 'node:path'
import { diskSpace, renameWithRetry, syncDirectory } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { isErrno, storeError } from '../segments/disk-errors.ts'
import { statIfExists } from '../segments/presence.ts'
import { isDiskId } from './layout.ts'

const LABEL_NAME = 'disk.json'
/** Default capacity as a share of the free space: of a file system of its own, and of a shared one. */
const OWN_SHARE = 0.9
const SHARED_SHARE = 0.5

export interface Label {
  node: string
  disk: string
}

export const storeOn = (path: string): string => join(path, 'store')
const labelOn = (path: string): string => join(storeOn(path), LABEL_NAME)

export async function isLabelled(path: string): Promise<boolean> {
  return (await statIfExists(labelOn(path))) !== undefined
}

/** @throws CairnError if the label exists and cannot be read */
export async function readLabel(path: string): Promise<Label | undefined> {
  if (!(await isLabelled(path))) return undefined
  try {
    const { node, disk } = JSON.parse(await readFile(labelOn(path), 'utf8')) as Label
    if (typeof node === 'string' && isDiskId(disk)) return { node, disk }
    throw new SyntaxError('it names no node and disk')
  } catch (cause) {
    throw storeError(cause, `cannot read ${labelOn(path)}`)
  }
}

export async function writeLabel(path: string, label: Label): Promise<void> {
  const part = `${labelOn(path)}.part`
  try {
    if ((await statIfExists(storeOn(path))) === undefined) await mkdir(storeOn(path), { mode: 0o700 })
    const file = await open(part, 'w', 0o600)
    try {
      await file.writeFile(`${JSON.stringify(label)}\n`)
      await file.sync()
    } finally {
      await file.close()
    }
    await renameWithRetry(part, labelOn(path))
    await syncDirectory(storeOn(path))
    await syncDirectory(path)
  } catch (cause) {
    throw storeError(cause, `cannot write to ${path}`)
  }
}

/** Whether the store's folder has files, apart from a label that was not completed. */
export async function hasStore(path: string): Promise<boolean> {
  if ((await statIfExists(storeOn(path))) === undefined) return false
  try {
    return (await readdir(storeOn(path))).some((name) => name !== `${LABEL_NAME}.part`)
  } catch (cause) {
    throw storeError(cause, `cannot read ${storeOn(path)}`)
  }
}

/** The path without symbolic links, or the path itself if it does not exist. */
export function realPath(path: string): Promise<string> {
  return realpath(path).catch(() => path)
}

export const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(folder.endsWith(sep) ? folder : folder + sep)

/** The mount point of an existing folder. */
export async function mountOf(path: string): Promise<string> {
  const parent = dirname(path)
  if (parent === path) return path
  const [own, above] = await Promise.all([statIfExists(path), statIfExists(parent)])
  return own?.dev === above?.dev ? mountOf(parent) : path
}

/**
 * Checks that a folder exists and is not in an empty mount point, and returns its mount point.
 * @param was its mount point when it was last used
 * @throws CairnError BAD_CONFIG
 */
export async function checkMounted(path: string, was?: string): Promise<string> {
  if ((await statIfExists(path))?.isDirectory() !== true) {
    throw new CairnError('BAD_CONFIG', `there is no folder ${path}`, {
      hint: 'check that its disk is mounted, and create the folder'
    })
  }
  const real = await realPath(path)
  const mount = await mountOf(real)
  const isGone = was !== undefined && was !== mount && isWithin(was, mount) && isWithin(real, was)
  const empty = isGone ? was : emptyMountPoint(real, await table('/etc/fstab'), await table('/proc/mounts'))
  if (empty === undefined) return mount
  throw new CairnError('BAD_CONFIG', `cannot use ${path}: no disk is mounted at ${empty}`, {
    hint: 'mount the disk and try again'
  })
}

async function table(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch(() => undefined) // only Linux has both
}

/** The mount point above `path` that fstab lists and that is not mounted. */
export function emptyMountPoint(path: string, fstab = '', mounts?: string): string | undefined {
  if (mounts === undefined) return undefined
  const pointsIn = (text: string): string[] =>
    text.split('\n').flatMap((line) => {
      const point = /^\s*[^#\s]\S*\s+(\/\S+?)\/?\s/.exec(line)?.[1]
      return (
        point?.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))) ?? []
      )
    })
  const mounted = new Set(pointsIn(mounts))
  return pointsIn(fstab).find((point) => isWithin(path, point) && !mounted.has(point))
}

/** The free space of a file system, in bytes. */
export async function availableOn(path: string): Promise<number> {
  return (await diskSpace(path)).available
}

/** The capacity of a disk that was given no size, in bytes. */
export async function defaultSize(path: string, mount: string): Promise<number> {
  return Math.floor((await availableOn(path)) * ((await realPath(path)) === mount ? OWN_SHARE : SHARED_SHARE))
}

/** Copies a closed index durably. If it cannot be read, `to` is left empty, so the store rebuilds it. */
export async function copyIndex(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true }) // an index from earlier would be out of date
  if ((await statIfExists(from)) === undefined) return
  await mkdir(to, { mode: 0o700 })
  try {
    for (const name of await readdir(from)) {
      await copyFile(join(from, name), join(to, name))
      const file = await open(join(to, name), 'r+')
      await file.sync().finally(() => file.close())
    }
    await syncDirectory(to)
    await syncDirectory(dirname(to))
  } catch (cause) {
    await rm(to, { recursive: true, force: true })
    if (!isErrno(cause, 'EIO')) throw cause
  }
}
