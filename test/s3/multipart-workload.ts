/**
 * Writers of multipart objects in a versioned bucket. Each request goes through a random node. Parts are
 * repeated, replaced and copied, so that objects share blocks with others that are deleted or aborted.
 */
import { hash } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  type S3Client,
  S3ServiceException,
  UploadPartCommand,
  UploadPartCopyCommand
} from '@aws-sdk/client-s3'
import type { Random } from '../simulation/machine/random.ts'
import { someBytes } from '../support/data.ts'

const MIB = 1024 * 1024
/** The least that S3 allows for any part but the last. */
const PART_BYTES = 5 * MIB
const LAST_PART_BYTES = [2_000, 200_000, 2 * MIB + 1]
const KEYS = ['a', 'b', 'videos/a', 'videos/b', 'outbox/x/a', 'outbox/y/a']
/** Half of all parts have one of this many contents. */
const COMMON_CONTENTS = 3
/** As an SDK does, a writer repeats a part or a completion, here through another node. */
const ATTEMPTS_MAX = 4
/** Keeps writers from spinning while every node refuses them, ms. */
const PAUSE_AFTER_FAILURE_MS = 200
const CONNECTION_ERRORS = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE']

/** A part, as the arguments of `someBytes`. */
interface Content {
  readonly size: number
  readonly seed: number
}

export interface Version {
  readonly key: string
  readonly id: string
  readonly parts: readonly Content[]
}

export interface Workload {
  readonly bucket: string
  readonly clients: readonly S3Client[]
  readonly random: Random
  /** The versions that were acknowledged, and whose deletion was never requested. */
  readonly retained: Set<Version>
  readonly counts: { written: number; deleted: number; failed: number }
}

interface Upload {
  Bucket: string
  Key: string
  UploadId: string | undefined
}

const bytesOf = ({ size, seed }: Content): Uint8Array => someBytes(size, seed)

export const digestOf = ({ parts }: Version): string => hash('sha256', Buffer.concat(parts.map(bytesOf)))

/** Performs one random operation. A fault may leave it unfinished. */
export async function operate(workload: Workload): Promise<void> {
  const { random, retained, counts } = workload
  const onVersions = retained.size === 0 ? [] : [copyVersion, deleteVersion, deleteVersion]
  try {
    await random.pick([upload, upload, upload, abortUpload, addDeleteMarker, ...onVersions])(workload)
  } catch (error) {
    if (!isFailedRequest(error)) throw error
    counts.failed++
    await wait(PAUSE_AFTER_FAILURE_MS)
  }
}

function isFailedRequest(error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException
  return error instanceof S3ServiceException || CONNECTION_ERRORS.includes(code)
}

async function withRetries<T>({ clients, random }: Workload, send: (s3: S3Client) => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send(random.pick(clients))
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !isFailedRequest(error)) throw error
    }
  }
}

function drawContent({ random }: Workload, size: number): Content {
  return { size, seed: random.below(random.pick([COMMON_CONTENTS, 2 ** 30])) }
}

function retain({ retained, counts }: Workload, version: Version): void {
  retained.add(version)
  counts.written++
}

async function beginUpload({ bucket, clients, random }: Workload): Promise<Upload> {
  const object = { Bucket: bucket, Key: random.pick(KEYS) }
  const { UploadId } = await random.pick(clients).send(new CreateMultipartUploadCommand(object))
  return { ...object, UploadId }
}

/** Copies the first part of a retained version if that has this content, and otherwise sends the bytes. */
async function addPart(
  workload: Workload,
  part: Upload & { PartNumber: number },
  content: Content
): Promise<CompletedPart> {
  const { PartNumber } = part
  const source = [...workload.retained].find(
    ({ parts: [first] }) => first?.seed === content.seed && first.size === content.size
  )
  if (source === undefined || workload.random.below(2) === 0) {
    const command = new UploadPartCommand({ ...part, Body: bytesOf(content) })
    return { PartNumber, ETag: (await withRetries(workload, (s3) => s3.send(command))).ETag }
  }
  const range = { CopySource: sourceOf(workload, source), CopySourceRange: `bytes=0-${content.size - 1}` }
  const command = new UploadPartCopyCommand({ ...part, ...range })
  return { PartNumber, ETag: (await withRetries(workload, (s3) => s3.send(command))).CopyPartResult?.ETag }
}

const sourceOf = ({ bucket }: Workload, { key, id }: Version): string => `${bucket}/${key}?versionId=${id}`

async function upload(workload: Workload): Promise<void> {
  const { random } = workload
  const begun = await beginUpload(workload)
  const sizes = [...Array<number>(random.below(3)).fill(PART_BYTES), random.pick(LAST_PART_BYTES)]
  const parts = sizes.map((size) => drawContent(workload, size))
  const Parts: CompletedPart[] = []
  for (const [i, content] of parts.entries()) {
    const part = { ...begun, PartNumber: i + 1 }
    if (random.below(4) === 0) await addPart(workload, part, drawContent(workload, content.size)) // replaced
    Parts.push(await addPart(workload, part, content))
  }
  const command = new CompleteMultipartUploadCommand({ ...begun, MultipartUpload: { Parts } })
  const { VersionId } = await withRetries(workload, (s3) => s3.send(command))
  if (VersionId === undefined) throw new Error(`the upload of ${begun.Key} has no version id`)
  retain(workload, { key: begun.Key, parts, id: VersionId })
}

async function abortUpload(workload: Workload): Promise<void> {
  const begun = await beginUpload(workload)
  await addPart(workload, { ...begun, PartNumber: 1 }, drawContent(workload, PART_BYTES))
  await withRetries(workload, (s3) => s3.send(new AbortMultipartUploadCommand(begun)))
}

async function copyVersion(workload: Workload): Promise<void> {
  const { bucket, clients, random, retained } = workload
  const [source, key] = [random.pick([...retained]), random.pick(KEYS)]
  const command = new CopyObjectCommand({ Bucket: bucket, Key: key, CopySource: sourceOf(workload, source) })
  const { VersionId } = await random.pick(clients).send(command)
  // The response to a slow copy begins before its version id is known.
  if (VersionId !== undefined) retain(workload, { key, parts: source.parts, id: VersionId })
}

async function deleteVersion({ bucket, clients, random, retained, counts }: Workload): Promise<void> {
  const version = random.pick([...retained])
  retained.delete(version)
  const command = new DeleteObjectCommand({ Bucket: bucket, Key: version.key, VersionId: version.id })
  await random.pick(clients).send(command)
  counts.deleted++
}

async function addDeleteMarker({ bucket, clients, random }: Workload): Promise<void> {
  await random.pick(clients).send(new DeleteObjectCommand({ Bucket: bucket, Key: random.pick(KEYS) }))
}
