/** A file in the data directory that holds one wall-clock time: the version `1`, and ms since 1970. */
import { readIfExists, writeAtomically } from '../base/files.ts'

const VERSION = '1'

/** Undefined if the file is missing, damaged or of another version. */
export async function readTime(path: string): Promise<number | undefined> {
  const [version, time = ''] = (await readIfExists(path))?.toString().split('\n') ?? []
  return version === VERSION && /^\d{1,15}$/.test(time) ? Number(time) : undefined
}

export function writeTime(path: string, timeMs: number): Promise<void> {
  return writeAtomically(path, `${VERSION}\n${Math.floor(timeMs)}\n`)
}
