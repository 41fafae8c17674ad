/**
 * Streaming request body. Its length is verified while it arrives, its signed hash and checksums at the end.
 */

import { hash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { openSum, type RunningSum } from '@cairn/blocks/hashing'
import type { PutFileOptions } from '@cairn/node'
import { headerText } from '../http/header-text.ts'
import { readBody, STALL_MS } from '../http/request-body.ts'
import { withAdmission } from '../http/upload-admission.ts'
import { readChunked } from './aws-chunked.ts'
import { type Algorithm, base64Of, type Expected, expectedChecksum, verifyChecksum } from './checksums.ts'
import { S3Error } from './errors.ts'
import { type Chain, type Signed, UNSIGNED } from './signature-v4.ts'

/** Limit on an XML body, bytes: enough for 1,000 escaped keys of 1,024 bytes. */
const XML_BYTES_MAX = 8 * 1024 * 1024

export interface Body {
  /** Each piece is valid only until the next is requested. */
  bytes: AsyncIterable<Uint8Array>
  /** The declared length. Undefined with only `Transfer-Encoding: chunked`. */
  length: number | undefined
  /** Feeds the checksums. The caller passes all bytes again, in order and in large pieces. */
  add: NonNullable<PutFileOptions['onChunk']>
  /**
   * Verifies the checksums. The body must not be committed before. @param md5 hexadecimal
   * @throws S3Error BadDigest, XAmzContentSHA256Mismatch, MalformedTrailerError
   */
  check(md5: string): Promise<void>
  /** Call this in place of `check` if the body could not be stored. */
  abort(): void
  /** The sent or requested checksum. Available after `check`. */
  checksum(): { algorithm: Algorithm; value: string } | undefined
}

/** The streaming values of `x-amz-content-sha256`. */
const STREAMING: Readonly<Record<string, { signed: boolean; trailer: boolean }>> = {
  'STREAMING-AWS4-HMAC-SHA256-PAYLOAD': { signed: true, trailer: false },
  'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER': { signed: true, trailer: true },
  'STREAMING-UNSIGNED-PAYLOAD-TRAILER': { signed: false, trailer: true }
}

export interface BodyOptions {
  /** The checksum that is computed if the client sent none. */
  algorithm?: Algorithm | undefined
  /** Set if the checksum header covers a whole multipart object, not this body. */
  ofParts?: true
  /** Set if the body may be absent. No length is required then: curl sends none for an empty PUT. */
  optional?: true
  /** The content, if it is only a part of the request's body. Its length is unknown. */
  part?: AsyncIterable<Uint8Array>
}

/**
 * Reads nothing until `bytes` is iterated.
 * @throws S3Error if the headers contradict each other
 */
export function openBody(
  req: IncomingMessage,
  res: ServerResponse,
  { payload, chain }: Pick<Signed, 'payload' | 'chain'>,
  { algorithm, ofParts, optional, part: content }: BodyOptions = {}
): Body {
  const streaming = STREAMING[payload]
  if (streaming === undefined && payload !== UNSIGNED && !/^[0-9a-f]{64}$/.test(payload)) {
    if (payload.startsWith('STREAMING-'))
      throw new S3Error('NotImplemented', `Cairn does not support the payload type ${payload}.`)
    throw new S3Error(
      'InvalidArgument',
      'x-amz-content-sha256 must be a SHA-256, UNSIGNED-PAYLOAD or a STREAMING- value.'
    )
  }
  const sent = ofParts ? undefined : expectedChecksum(req.headers)
  const expected = sent ?? (algorithm && { algorithm })
  const length = content ? undefined : lengthOf(req, { isStreaming: streaming !== undefined, optional })
  const trailers = new Map<string, string>()
  const raw = content ?? receive(req, res)
  const plain = streaming === undefined ? raw : readChunked(raw, chunkedOptions(streaming, chain), trailers)
  const md5 = md5Of(req)
  const signed = payload.length === 64 ? payload : undefined
  const sums = openChecksums([signed === undefined ? undefined : 'sha256', expected?.algorithm], length)
  let seen = 0
  let value: string | undefined
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for await (const part of plain) {
      seen += part.length
      yield part
    }
    if (length !== undefined && seen !== length)
      throw new S3Error('IncompleteBody', `The body has ${seen} bytes, but its headers declare ${length}.`)
  }
  return {
    bytes: bytes(),
    length,
    add: sums.add,
    async check(actualMd5) {
      const found = await sums.end()
      if (found.bytes !== seen) throw new RangeError(`only ${found.bytes} of ${seen} bytes were hashed`)
      if (md5 !== undefined && md5 !== actualMd5)
        throw new S3Error('BadDigest', 'The Content-MD5 does not match the received body.')
      if (signed !== undefined && found.of('sha256') !== signed)
        throw new S3Error('XAmzContentSHA256Mismatch', 'The signed SHA-256 does not match the received body.')
      if (expected === undefined) return
      value = base64Of(found.of(expected.algorithm))
      compare(expected, value, trailers, req)
    },
    abort: sums.giveUp,
    checksum: () => (expected && value !== undefined ? { algorithm: expected.algorithm, value } : undefined)
  }
}

/**
 * The running checksums of one body. Those of a large body are computed on worker threads.
 * @param length if the first piece has this length, its SHA-256 is the body's, and is not computed again
 */
export function openChecksums(names: readonly (Algorithm | undefined)[], length?: number) {
  const sums = new Map<Algorithm, RunningSum>()
  for (const name of names) if (name !== undefined) sums.set(name, openSum(name))
  let bytes = 0
  const end = async () => {
    const digests = [...sums].map(async ([name, sum]) => [name, await sum.end()] as const)
    const found = new Map(await Promise.all(digests))
    return { bytes, of: (name: Algorithm): string => found.get(name) ?? '' }
  }
  return {
    add(part: Uint8Array, sha256?: Promise<string>) {
      if (sha256 !== undefined && bytes === 0 && part.length === length && sums.has('sha256'))
        sums.set('sha256', { add: async () => {}, end: () => sha256 })
      bytes += part.length
      return Promise.all([...sums.values()].map((sum) => sum.add(part)))
    },
    end,
    giveUp: () => void end().catch(() => {})
  }
}

function chunkedOptions({ signed, trailer }: { signed: boolean; trailer: boolean }, chain: Chain) {
  return signed ? { chain, trailer } : { trailer }
}

function compare(
  { algorithm, value }: Expected,
  actual: string,
  trailers: ReadonlyMap<string, string>,
  req: IncomingMessage
): void {
  if (value !== undefined) {
    verifyChecksum(algorithm, value, actual)
    return
  }
  if (headerText(req.headers, 'x-amz-trailer') === undefined) return // computed for the server's own use
  const sent = trailers.get(`x-amz-checksum-${algorithm}`)
  if (sent === undefined)
    throw new S3Error('MalformedTrailerError', 'The checksum declared in x-amz-trailer is missing.')
  verifyChecksum(algorithm, sent, actual)
}

/** The length that the headers declare, before they are validated. NaN if there is none. */
export function declaredLength({ headers }: IncomingMessage): number {
  return Number(headers['x-amz-decoded-content-length'] ?? headers['content-length'])
}

/** @throws S3Error MissingContentLength, InvalidArgument */
function lengthOf(
  req: IncomingMessage,
  { isStreaming, optional }: { isStreaming: boolean; optional: true | undefined }
): number | undefined {
  const text = headerText(req.headers, isStreaming ? 'x-amz-decoded-content-length' : 'content-length')
  if (text === undefined) {
    if (!isStreaming && req.headers['transfer-encoding'] !== undefined) return undefined
    if (!isStreaming && optional) return 0
    throw new S3Error('MissingContentLength', 'The Content-Length header is missing.')
  }
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new S3Error('InvalidArgument', 'The content length must be a non-negative integer.')
}

/** @throws S3Error InvalidDigest */
function md5Of({ headers }: IncomingMessage): string | undefined {
  const text = headerText(headers, 'content-md5')
  if (text === undefined) return undefined
  const bytes = Buffer.from(text, 'base64')
  if (bytes.length === 16 && bytes.toString('base64') === text) return bytes.toString('hex')
  throw new S3Error('InvalidDigest', 'Content-MD5 must be 16 bytes in base64.')
}

/** Shared, because capturing a stack for every request is costly. */
const STALLED = new S3Error('RequestTimeout', `No data of the body arrived for ${STALL_MS / 1_000} s.`)

/** Yields the raw body. @throws S3Error RequestTimeout if nothing arrives for STALL_MS */
export async function* receive(req: IncomingMessage, res: ServerResponse): AsyncGenerator<Uint8Array> {
  if (/100-continue/i.test(req.headers.expect ?? '')) res.writeContinue()
  yield* withAdmission(readBody(req, { copied: true, timeoutError: STALLED }), res)
}

/** Reads and verifies a small body. @throws S3Error EntityTooLarge, BadDigest */
export async function readAll(body: Body, bytesMax = XML_BYTES_MAX): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of body.bytes) {
    length += part.length
    if (length > bytesMax) throw new S3Error('EntityTooLarge', `The body is larger than ${bytesMax} bytes.`)
    parts.push(Uint8Array.from(part))
  }
  const joined = Buffer.concat(parts)
  await body.add(joined)
  await body.check(hash('md5', joined))
  return joined
}
