/**
 * Download and verification of one version. A broken download resumes at its offset. The bytes must give the
 * source's ETag and checksum; if it has no digest of them, a second download must give the same bytes.
 */
import { createHash } from 'node:crypto'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { StoredObject } from '@cairn/blocks'
import { loadSum } from '@cairn/blocks/hashing'
import { CairnError } from '@cairn/core'
import type { OpenBucket, StoredFile } from '@cairn/node'
import { customerKeyHeaders } from '../s3/customer-key.ts'
import { createEnvelope, type Envelope, keySourceOf, openEnvelope } from '../s3/object-encryption.ts'
import { COPY_READ } from '../s3/objects.ts'
import { ATTEMPTS_MAX, SourceError } from './connection.ts'
import { keyOfVersion } from './customer-key.ts'
import { type ChecksumCheck, isEtagDigest, startChecksum, sumOfParts } from './digests.ts'
import type { Job } from './job.ts'
import { type SourceVersion, unquoted } from './listing.ts'

/** The ETags that a bucket can store: an MD5, or the MD5 of the parts' MD5s and their number. */
export const MD5_ETAG = /^[0-9a-f]{32}(?:-([1-9]\d{0,3}|10000))?$/

const NO_DIGEST = 'the source has no usable digest of some objects; two downloads of each were compared'

const mismatch = (digest: string) =>
  new CairnError('DIGEST_MISMATCH', `not copied: its bytes at the source do not match its ${digest}`)

const changed = () => new SourceError(409, 'Changed', 'it changed at the source during the import')

/** A version, and the key that the source needs to read it. */
type Readable = SourceVersion & { customerKey: Uint8Array | undefined }

const keyHeaders = ({ customerKey }: Readable) => customerKey && customerKeyHeaders(customerKey).request

export interface Content {
  /** The caller must release it. */
  file: StoredFile
  headers: IncomingHttpHeaders
  /** Set if the source has encrypted it with SSE-C. */
  envelope: Envelope | undefined
  /** Undefined unless the object is multipart, and they give its ETag or it has SSE-C. */
  partSizes: number[] | undefined
}

/** @throws SourceError, CairnError DIGEST_MISMATCH */
export async function storeContent(job: Job, snapshot: OpenBucket, listed: SourceVersion): Promise<Content> {
  const version = { ...listed, customerKey: await keyOfVersion(job, listed) }
  const envelope = version.customerKey && (await createEnvelope(job.files, version.customerKey))
  const partSizes = await partSizesOf(job, version)
  const parts = partSizes && sumOfParts(await loadSum('md5'), partSizes)
  let checksum: Promise<ChecksumCheck | undefined> | undefined
  let headers: IncomingHttpHeaders = {}
  const onStart = (response: IncomingMessage): void => {
    headers = response.headers
    checksum = startChecksum(headers, version.etag, partSizes)
  }
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for await (const piece of download(job, version, onStart)) {
      const check = await checksum
      parts?.update(piece)
      check?.update(piece)
      yield piece
    }
  }
  const files = snapshot.encrypted ?? job.files
  const file = await files.put(bytes(), {
    inline: true,
    bucket: snapshot.uploadTarget?.(),
    dataKey: envelope?.dataKey
  })
  try {
    const md5 = Buffer.from(file.md5).toString('hex')
    const isEtagRight = (parts ? `${parts.digest()}-${partSizes?.length}` : md5) === version.etag
    const verdict = (await checksum)?.verdict() ?? 'unknown'
    const content = { file, headers, envelope, partSizes: isEtagRight || envelope ? partSizes : undefined }
    if (verdict === 'right' || (isEtagRight && verdict === 'unknown')) return content
    if ((await digestOf('md5', download(job, version))) !== md5)
      throw new SourceError(502, 'Unstable', 'two downloads of it differ')
    if (!isEtagRight && isEtagDigest(headers, version.etag, partSizes)) throw mismatch('ETag')
    if (verdict === 'wrong') throw mismatch('checksum')
    await job.report({ kind: 'notice', message: NO_DIGEST })
    return content
  } catch (error) {
    await file.release()
    throw error
  }
}

/** Reads both sides. @throws SourceError, CairnError DIGEST_MISMATCH */
export async function compareContent(
  job: Job,
  snapshot: OpenBucket,
  version: SourceVersion,
  copy: StoredObject
) {
  const files = snapshot.encrypted ?? job.files
  const customerKey = keySourceOf(copy) === 'customer' ? job.customerKey : undefined
  const expected = await digestOf('sha256', download(job, { ...version, customerKey }))
  const envelope = customerKey && (await openEnvelope(files, copy, customerKey))
  if (keySourceOf(copy) !== undefined && envelope === undefined)
    throw new CairnError('DIGEST_MISMATCH', 'its copy is encrypted with another key')
  const stored = files.get(copy.cid, { ...COPY_READ, dataKey: envelope?.dataKey })
  if ((await digestOf('sha256', stored, job.signal)) !== expected)
    throw new CairnError('DIGEST_MISMATCH', "its bytes differ from the source's")
}

async function digestOf(algorithm: string, pieces: AsyncIterable<Uint8Array>, signal?: AbortSignal) {
  const hash = createHash(algorithm)
  for await (const piece of pieces) {
    signal?.throwIfAborted()
    hash.update(piece)
  }
  return hash.digest('hex')
}

async function* download(
  { connection, progress, signal }: Job,
  version: Readable,
  onStart?: (response: IncomingMessage) => void
): AsyncGenerator<Uint8Array> {
  const { key, versionId, etag, size } = version
  let [offset, failures] = [0, 0]
  do {
    if (failures === ATTEMPTS_MAX)
      throw new SourceError(502, 'Broken', `its download breaks at byte ${offset}`)
    if (failures > 0) await connection.backOff(failures)
    const position = offset === 0 ? { 'x-amz-checksum-mode': 'ENABLED' } : { range: `bytes=${offset}-` }
    const headers = { ...position, ...keyHeaders(version) }
    const response = await connection.open({ key, query: { versionId }, headers })
    const { etag: actual, 'content-length': length = size - offset } = response.headers
    if (offset > 0 && response.statusCode !== 206) {
      response.destroy()
      throw new SourceError(502, 'Broken', `the source cannot resume its download at byte ${offset}`)
    }
    if (unquoted(actual) !== etag || Number(length) !== size - offset) {
      response.destroy()
      throw changed()
    }
    if (offset === 0) onStart?.(response)
    try {
      for await (const piece of response) {
        offset += piece.length
        if (offset > size) break
        progress.receivedBytes += piece.length
        failures = 0
        yield piece
      }
    } catch {
      signal.throwIfAborted() // otherwise the connection broke, and the loop resumes
    }
    failures++
  } while (offset < size)
  if (offset > size) throw changed()
}

/** Undefined unless the object is multipart and the server reveals its parts. */
async function partSizesOf({ connection }: Job, version: Readable): Promise<number[] | undefined> {
  const { key, versionId, etag, size } = version
  const count = Number(MD5_ETAG.exec(etag)?.[1] ?? 0)
  if (count === 0) return undefined
  const sizes: number[] = []
  let remaining = size
  while (sizes.length < count - 1) {
    const query = { versionId, partNumber: `${sizes.length + 1}` }
    const response = await connection
      .open({ method: 'HEAD', key, query, headers: { ...keyHeaders(version) } })
      .catch((error: unknown) => {
        if (!(error instanceof SourceError)) throw error
      })
    const length = Number(response?.resume().headers['content-length'])
    // A server that ignores the part number reports the size of the object.
    if (!(length < size && length <= remaining)) return undefined
    sizes.push(length)
    remaining -= length
  }
  return [...sizes, remaining]
}
