/**
 * Sample data for the demonstration: the user's directory, or about 40 MB of installed packages. Those are
 * always available and contain thousands of small files, a few large ones, symlinks and hidden files.
 * On Windows the sample has no symlinks, because creating one needs a privilege.
 */
import { lstat, readdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { TreeEntry } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'

const SAMPLE_BYTES = 40e6
/** Larger packages, such as the Node binary, would dominate the sample and are skipped. */
const PACKAGE_BYTES_MAX = 20e6

export interface Sample {
  /** Display name. */
  name: string
  folder: string
  /** The top-level entries to include, or undefined for all. */
  names: string[] | undefined
  /** Whether symlinks are stored and compared. */
  hasSymlinks: boolean
  files: number
  bytes: number
}

interface Extent {
  files: number
  bytes: number
}

const canCreateSymlinks = (): boolean => process.platform !== 'win32'

/** Counts the files and bytes below a path, ignoring symlinks. */
async function extentOf(path: string): Promise<Extent> {
  const stats = await lstat(path)
  if (stats.isFile()) return { files: 1, bytes: stats.size }
  if (!stats.isDirectory()) return { files: 0, bytes: 0 }
  const extent = { files: 0, bytes: 0 }
  for (const name of await readdir(path)) {
    const below = await extentOf(join(path, name))
    extent.files += below.files
    extent.bytes += below.bytes
  }
  return extent
}

/** @throws CairnError NOT_FOUND, or BAD_REQUEST if the path is not a directory */
export async function ownSample(folder: string): Promise<Sample> {
  const stats = await stat(folder).catch((cause) => {
    throw new CairnError('NOT_FOUND', `${folder} does not exist`, {
      cause,
      hint: 'pass a directory: npm start -- DIR'
    })
  })
  if (!stats.isDirectory()) {
    throw new CairnError('BAD_REQUEST', `${folder} is not a directory`, {
      hint: 'pass a directory: npm start -- DIR'
    })
  }
  const name = `${basename(folder)}/`
  return { name, folder, names: undefined, hasSymlinks: canCreateSymlinks(), ...(await extentOf(folder)) }
}

export async function pnpmSample(root: string): Promise<Sample> {
  const folder = join(root, 'node_modules', '.pnpm')
  const sample = {
    name: 'part of node_modules/.pnpm',
    folder,
    names: [] as string[],
    hasSymlinks: canCreateSymlinks(),
    files: 0,
    bytes: 0
  }
  for (const name of (await readdir(folder)).sort()) {
    const { files, bytes } = await extentOf(join(folder, name))
    if (bytes > PACKAGE_BYTES_MAX) continue
    sample.names.push(name)
    sample.files += files
    sample.bytes += bytes
    if (sample.bytes >= SAMPLE_BYTES) break
  }
  return sample
}

/** The sample as input for `putDir`, including hidden files. */
export async function* treeOf(sample: Sample): AsyncGenerator<TreeEntry> {
  for await (const entry of entriesOf(sample)) if (sample.hasSymlinks || entry.type !== 'symlink') yield entry
}

async function* entriesOf({ folder, names }: Sample): AsyncGenerator<TreeEntry> {
  if (names === undefined) {
    yield* walkPath(folder, { hidden: true })
    return
  }
  yield { type: 'directory', path: [] }
  for (const name of names) {
    for await (const entry of walkPath(join(folder, name), { hidden: true })) {
      yield { ...entry, path: [name, ...entry.path] }
    }
  }
}
