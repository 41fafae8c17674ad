/** Per-part checksums, stored with a multipart object after its parts are deleted. */
import type { StoredObject } from '@cairn/node'
import { ALGORITHMS, checksumHeader } from './checksums.ts'
import { checksumHeaders } from './metadata.ts'

/** The header that keeps them: in base64, with commas between. */
const SUMS_HEADER = 'x-amz-mp-sums'
/**
 * The longest such text; beyond it none is kept. Every change near the key writes it again, and an object's
 * facts have 16 KiB in all. It is enough for 455 parts by CRC32, and for 91 by SHA-256.
 */
const SUMS_TEXT_MAX = 4_096

/** What to keep among the object's headers. */
export function writePartChecksums(sums: readonly string[]): Record<string, string> {
  const text = sums.join(',')
  return text.length <= SUMS_TEXT_MAX ? { [SUMS_HEADER]: text } : {}
}

/** Of each part its checksum as a header, in order. None where they were not kept. */
export function partChecksumsOf({ headers = {} }: Pick<StoredObject, 'headers'>): Record<string, string>[] {
  const name = ALGORITHMS.map(checksumHeader).find((each) => headers[each] !== undefined)
  const text = headers[SUMS_HEADER]
  if (name === undefined || text === undefined) return []
  return text.split(',').map((sum) => ({ [name]: sum }))
}

/** For the answer to a GET of one part: its own checksum, with the type of the object's. */
export function partChecksumHeaders(
  object: Pick<StoredObject, 'headers'>,
  number: number
): Record<string, string> {
  const sum = partChecksumsOf(object)[number - 1]
  return sum === undefined ? {} : { ...checksumHeaders(object), ...sum }
}
