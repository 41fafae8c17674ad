/**
 * Validation of LevelDB's write-ahead log before LevelDB opens it. LevelDB skips a corrupt batch and applies
 * later ones, which would silently lose rows. Truncated at the corruption, the index is merely stale, and
 * catches up from the segments.
 * Format: https://github.com/google/leveldb/blob/main/doc/log_format.md
 */
import { readdir, readFile, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { isErrno } from '../segments/disk-errors.ts'
import { loadMaskedCrc32c } from './crc32c.ts'

const BLOCK_BYTES = 32 * 1024
/** Record header: CRC (4), length (2), type (1). A record never crosses a block boundary. */
const HEAD_BYTES = 7
export interface Truncation {
  path: string
  size: number
}

/** The logs to truncate, and where: everything from the first corrupt record on is dropped. */
export async function findTruncations(directory: string): Promise<Truncation[]> {
  const truncations: Truncation[] = []
  for (const name of await logsIn(directory)) {
    const path = join(directory, name)
    const log = await readFile(path)
    const size = truncations.length > 0 ? 0 : await intactBytes(log)
    if (size < log.length) truncations.push({ path, size })
  }
  return truncations
}

export async function truncateLogs(truncations: readonly Truncation[]): Promise<void> {
  for (const { path, size } of [...truncations].reverse()) await truncate(path, size)
}

/** Oldest first. */
async function logsIn(directory: string): Promise<string[]> {
  try {
    const names = await readdir(directory)
    return names
      .filter((name) => name.endsWith('.log'))
      .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
  } catch (cause) {
    if (isErrno(cause, 'ENOENT')) return []
    throw cause
  }
}

/** Length of the log up to its first corrupt record. A torn last record is left for LevelDB to handle. */
export async function intactBytes(log: Buffer): Promise<number> {
  const maskedCrc32c = await loadMaskedCrc32c()
  for (let at = 0; at + HEAD_BYTES <= log.length;) {
    const left = BLOCK_BYTES - (at % BLOCK_BYTES)
    const end = at + HEAD_BYTES + log.readUInt16LE(at + 4)
    if (left < HEAD_BYTES) at += left
    else if (end - at > left) return at
    else if (end > log.length) break
    else if (log.readUInt32LE(at) !== maskedCrc32c(log.subarray(at + HEAD_BYTES - 1, end))) return at
    else at = end
  }
  return log.length
}
