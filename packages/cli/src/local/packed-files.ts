/**
 * The files inside the single executable. Any number of processes may unpack them into one folder at once:
 * each file is renamed into place, and nothing is removed, so a file that was once complete stays complete.
 */
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface PackedFile {
  path: string
  bytes: number
}

export function isUnpacked(folder: string, files: readonly PackedFile[]): boolean {
  return files.every((file) => isComplete(folder, file))
}

/** Writes the files that are missing or truncated. */
export function unpackFiles(
  folder: string,
  files: readonly PackedFile[],
  read: (path: string) => Uint8Array
): void {
  for (const file of files) {
    if (isComplete(folder, file)) continue
    const path = join(folder, file.path)
    const part = `${path}.${crypto.randomUUID()}` // containers that share a cache have the same process ids
    mkdirSync(dirname(path), { recursive: true })
    try {
      writeFileSync(part, read(file.path))
      renameSync(part, path)
    } catch (error) {
      rmSync(part, { force: true })
      // Windows refuses to replace a file that another process has unpacked and loaded meanwhile.
      if (!isComplete(folder, file)) throw error
    }
  }
}

function isComplete(folder: string, { path, bytes }: PackedFile): boolean {
  return statSync(join(folder, path), { throwIfNoEntry: false })?.size === bytes
}
