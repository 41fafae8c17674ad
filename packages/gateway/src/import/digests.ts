/** The digests that a source has of an object, its ETag and its checksum, computed over a download. */

import type { IncomingHttpHeaders } from 'node:http'
import { loadSum, type Sum } from '@cairn/blocks/hashing'
import { headerText } from '../http/header-text.ts'
import { ALGORITHMS, base64Of, checksumHeader } from '../s3/checksums.ts'

type PartSizes = readonly number[] | undefined

/** Of encrypted objects, only those with SSE-S3 and a single part have an MD5 on every server. */
export function isEtagDigest(headers: IncomingHttpHeaders, etag: string, partSizes: PartSizes): boolean {
  if ('x-amz-server-side-encryption-customer-algorithm' in headers) return false
  const encryption = headers['x-amz-server-side-encryption']
  if (/^[0-9a-f]{32}$/.test(etag)) return encryption === undefined || encryption === 'AES256'
  // Some servers make up ETags that end in -1.
  return encryption === undefined && (partSizes?.length ?? 0) > 1
}

/** The type is undefined if neither a header nor a number of parts gives it. */
export function checksumIn(headers: IncomingHttpHeaders) {
  const algorithm = ALGORITHMS.find((one) => headers[checksumHeader(one)])
  if (algorithm === undefined) return undefined
  const value = `${headers[checksumHeader(algorithm)]}`
  const type = value.includes('-') ? 'COMPOSITE' : headerText(headers, 'x-amz-checksum-type')
  return { algorithm, value, type }
}

export interface ChecksumCheck {
  update(piece: Uint8Array): void
  /** Unknown if the checksum may be of parts whose sizes the source does not reveal. */
  verdict(): 'right' | 'wrong' | 'unknown'
}

/** Undefined if the object has no checksum. One without a type may be of the object or of its parts. */
export async function startChecksum(
  headers: IncomingHttpHeaders,
  etag: string,
  partSizes: PartSizes
): Promise<ChecksumCheck | undefined> {
  const checksum = checksumIn(headers)
  if (checksum === undefined) return undefined
  const { algorithm, value, type } = checksum
  const mayBeComposite = type === undefined ? etag.includes('-') : type === 'COMPOSITE'
  const startSum = await loadSum(algorithm)
  const sums = [
    ...(type === 'COMPOSITE' ? [] : [startSum()]),
    ...(mayBeComposite && partSizes ? [sumOfParts(startSum, partSizes)] : [])
  ]
  return {
    update(piece) {
      for (const sum of sums) sum.update(piece)
    },
    verdict() {
      if (sums.some((sum) => base64Of(sum.digest()) === value.split('-')[0])) return 'right'
      return mayBeComposite && partSizes === undefined ? 'unknown' : 'wrong'
    }
  }
}

/** The digest of the parts' digests, in hexadecimal. */
export function sumOfParts(startSum: () => Sum, sizes: readonly number[]): Sum {
  const digests = startSum()
  let part = startSum()
  let [index, filled] = [0, 0]
  const update = (piece: Uint8Array): void => {
    for (let rest = piece; index < sizes.length; index++) {
      const missing = (sizes[index] as number) - filled
      part.update(rest.subarray(0, missing))
      filled += Math.min(missing, rest.length)
      if (rest.length < missing) return
      digests.update(Buffer.from(part.digest(), 'hex'))
      part = startSum()
      filled = 0
      rest = rest.subarray(missing)
    }
  }
  return {
    update,
    digest(): string {
      update(new Uint8Array(0)) // completes the part of an empty object
      return digests.digest()
    }
  }
}
