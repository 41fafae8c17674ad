/** Per-part checksums, stored with a multipart object after its parts are deleted. */
import type { StoredObject } from '@cairn/node'
import { ALGORITHMS, checksumHeader } from './checksums.ts'
import { checksumHeaders } from './metadata.ts'

/** The stored header: comma-separated checksums in base64. */
const SUMS_HEADER = 'x-amz-mp-sums'
/**
 * Limit on that header; longer lists are not stored. Every change near the key rewrites it, and an object's
 * metadata has 16 KiB in all. Enough for 455 parts with CRC32, or 91 with SHA-256.
 */
const SUMS_TEXT_MAX = 4_096

/** The headers to store with the object. */
export function writePartChecksums(sums: readonly string[]): Record<string, string> {
  const text = sums.join(',')
  return text.length <= SUMS_TEXT_MAX ? { [SUMS_HEADER]: text } : {}
}

/** The checksum header of each part, in order. Empty if they were not stored. */
export function partChecksumsOf({ headers = {} }: Pick<StoredObject, 'headers'>): Record<string, string>[] {
  const name = ALGORITHMS.map(checksumHeader).find((each) => headers[each] !== undefined)
  const text = headers[SUMS_HEADER]
  if (name === undefined || text === undefined) return []
  return text.split(',').map((sum) => ({ [name]: sum }))
}

/** Response headers for a GET of one part: its checksum, and the object's checksum type. */
export function partChecksumHeaders(
  object: Pick<StoredObject, 'headers'>,
  number: number
): Record<string, string> {
  const sum = partChecksumsOf(object)[number - 1]
  return sum === undefined ? {} : { ...checksumHeaders(object), ...sum }
}
