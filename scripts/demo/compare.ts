/**
 * Directory comparison by names, types, symlink targets and contents. Uses none of Cairn's code, so that a
 * bug in Cairn cannot mask itself.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { lstat, readdir, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { Sample } from './sample.ts'

interface Entry {
  path: string
  kind: 'files' | 'directories' | 'symlinks'
  bytes: number
  content: string
}

async function entriesOf(root: string, path = '', names?: readonly string[]): Promise<Entry[]> {
  const at = join(root, path)
  const stats = await lstat(at)
  if (stats.isSymbolicLink()) return [{ path, kind: 'symlinks', bytes: 0, content: await readlink(at) }]
  if (stats.isDirectory()) {
    const entries: Entry[] = [{ path, kind: 'directories', bytes: 0, content: '' }]
    for (const name of [...(names ?? (await readdir(at)))].sort()) {
      for (const entry of await entriesOf(root, join(path, name))) entries.push(entry)
    }
    return entries
  }
  const hash = createHash('sha256')
  await pipeline(createReadStream(at), hash)
  return [{ path, kind: 'files', bytes: stats.size, content: hash.digest('hex') }]
}

/** @returns counts of the compared entries. @throws an Error that names the first difference */
export async function compareTrees({ folder, names, hasSymlinks }: Sample, copyFolder: string) {
  const [original, right] = await Promise.all([entriesOf(folder, '', names), entriesOf(copyFolder)])
  const left = original.filter(({ kind }) => hasSymlinks || kind !== 'symlinks')
  const seen = { files: 0, directories: 0, symlinks: 0, bytes: 0 }
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const [entry, copy] = [left[i], right[i]]
    if (entry === undefined || JSON.stringify(entry) !== JSON.stringify(copy)) {
      throw new Error(`${(entry ?? copy)?.path} differs from the original`)
    }
    seen[entry.kind]++
    seen.bytes += entry.bytes
  }
  return seen
}
