/** S3's checksum algorithms, for request bodies and for multipart objects. */

import type { IncomingHttpHeaders } from 'node:http'
import { CRCS, joinCrcs, loadSum } from '@cairn/blocks/hashing'
import { headerText } from '../http/header-text.ts'
import { S3Error } from './errors.ts'

const KINDS = { ...CRCS, sha1: undefined, sha256: undefined } as const

export type Algorithm = keyof typeof KINDS
/** Whether a checksum is of the whole object, or of its parts' checksums. */
export type ChecksumType = 'FULL_OBJECT' | 'COMPOSITE'

export const ALGORITHMS = Object.keys(KINDS) as Algorithm[]
const PREFIX = 'x-amz-checksum-'
/** Headers with the checksum prefix that carry no checksum. */
const NO_CHECKSUMS = new Set(['x-amz-checksum-algorithm', 'x-amz-checksum-mode', 'x-amz-checksum-type'])

export function checksumHeader(algorithm: Algorithm): string {
  return PREFIX + algorithm
}

/** `x-amz-checksum-crc32` is `ChecksumCRC32` in XML. */
export function checksumElement(header: string): string {
  const name = header.slice(PREFIX.length)
  return name === 'type' ? 'ChecksumType' : `Checksum${name.toUpperCase()}`
}

/** Parses an algorithm name such as `CRC32`, ignoring case. @throws S3Error */
export function parseAlgorithm(text: string): Algorithm {
  const found = ALGORITHMS.find((each) => each === text.toLowerCase())
  if (found !== undefined) return found
  throw new S3Error('InvalidRequest', `Supported checksums: ${ALGORITHMS.join(', ').toUpperCase()}.`)
}

export interface Expected {
  algorithm: Algorithm
  /** The checksum in base64. Absent if it comes in the trailer. */
  value?: string
}

/** The checksum that a request declares. @throws S3Error if there are several, or it is unknown */
export function expectedChecksum(headers: IncomingHttpHeaders): Expected | undefined {
  const present = Object.keys(headers).filter((name) => name.startsWith(PREFIX) && !NO_CHECKSUMS.has(name))
  const trailing = (headerText(headers, 'x-amz-trailer') ?? '')
    .split(',')
    .map((name) => name.trim().toLowerCase())
    .filter((name) => name.startsWith(PREFIX))
  const [name, another] = [...present, ...trailing]
  if (name === undefined) return undefined
  if (another !== undefined) throw new S3Error('InvalidRequest', 'A request may have only one checksum.')
  const algorithm = parseAlgorithm(name.slice(PREFIX.length))
  return trailing.length > 0 ? { algorithm } : { algorithm, value: headerText(headers, name) ?? '' }
}

/** @throws S3Error BadDigest */
export function verifyChecksum(algorithm: Algorithm, expected: string, actual: string): void {
  if (expected === actual) return
  const name = algorithm.toUpperCase()
  throw new S3Error('BadDigest', `The ${name} does not match the received body, ${actual}.`)
}

/** The checksum of a multipart object. Undefined if a part has none. */
export async function combineChecksums(
  algorithm: Algorithm,
  type: ChecksumType,
  parts: readonly { size: number; checksum: string | undefined }[]
): Promise<string | undefined> {
  const sums = parts.flatMap(({ size, checksum }) => {
    return checksum === undefined ? [] : [{ size, sum: Buffer.from(checksum, 'base64') }]
  })
  if (sums.length < parts.length) return undefined
  if (type === 'COMPOSITE') {
    const startSum = await loadSum(algorithm)
    const sum = startSum()
    for (const part of sums) sum.update(part.sum)
    return `${base64Of(sum.digest())}-${parts.length}`
  }
  const kind = KINDS[algorithm]
  if (kind === undefined) return undefined
  const crcs = sums.map(({ size, sum }) => ({ size, crc: BigInt(`0x${sum.toString('hex')}`) }))
  return base64Of(
    joinCrcs(kind, crcs)
      .toString(16)
      .padStart(kind.bits / 4, '0')
  )
}

/** Converts a digest to base64, as S3 writes checksums. */
export function base64Of(hex: string): string {
  return Buffer.from(hex, 'hex').toString('base64')
}

/** The requested checksum type, or S3's default. @throws S3Error if the algorithm does not support it */
export function checksumType(algorithm: Algorithm, requested: string | undefined): ChecksumType {
  const defaultType = algorithm === 'crc64nvme' ? 'FULL_OBJECT' : 'COMPOSITE'
  const type = requested ?? defaultType
  const isSupported = type === 'COMPOSITE' ? algorithm !== 'crc64nvme' : KINDS[algorithm] !== undefined
  if ((type === 'COMPOSITE' || type === 'FULL_OBJECT') && isSupported) return type
  throw new S3Error(
    'InvalidRequest',
    `${algorithm.toUpperCase()} does not support the checksum type ${type}.`
  )
}
