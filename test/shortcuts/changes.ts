/** The versions of `support/edits.ts` in the forms that the tests of this folder need. */
import { crc32 } from 'node:zlib'
import type { Files } from '../support/edits.ts'

/** The paths that differ, with their new content. That of a deleted file is undefined. */
export function changesBetween(before: Files, after: Files): [string, Buffer | undefined][] {
  return Object.keys({ ...before, ...after })
    .filter((path) => after[path] === undefined || before[path]?.equals(after[path]) !== true)
    .map((path) => [path, after[path]])
}

/**
 * Puts a chunk of zeros before one file in `odds`, as in a disk image. A copy under another path may lack it,
 * so that the same block is both a whole file and the end of a longer one.
 */
export function withSparseFiles(files: Files, chunkBytes: number, odds: number): Files {
  const contentOf = (path: string, bytes: Buffer): Buffer =>
    crc32(path) % odds === 0 ? Buffer.concat([Buffer.alloc(chunkBytes), bytes]) : bytes
  return Object.fromEntries(Object.entries(files).map(([path, bytes]) => [path, contentOf(path, bytes)]))
}
