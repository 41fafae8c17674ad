/**
 * State of unfinished multipart uploads, stored under hidden keys of the bucket so that any node can continue
 * them. An upload is an empty object with the final object's metadata, and each part is an object.
 */
import { randomBytes } from 'node:crypto'
import { abortDaysOf, type BucketSettings, PARTS_PREFIX } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Buckets, Change, StoredObject } from '@cairn/node'
import { S3Error } from './errors.ts'

/** Interval at which each node makes a pass over the unfinished uploads, ms. */
export const PASS_MS = 3_600_000
const PASSES_PER_DAY = (24 * 3_600_000) / PASS_MS
/** Without a lifecycle rule, an upload is aborted after this many passes: seven days, as AWS recommends. */
export const PASSES_MAX = 7 * PASSES_PER_DAY
/**
 * `\0upload\0KEY\0ID`, so that uploads are listed by key, and `\0part\0ID\0NUMBER`, so that parts are in
 * order.
 */
const UPLOADS = '\0upload\0'
const PARTS = PARTS_PREFIX
const ID = /^[0-9a-f]{32}$/
/** Entries per read or delete batch. */
const PAGE = 1_000
/** Stored header with the upload's id, which the completed object retains. */
export const UPLOAD_ID_HEADER = 'x-cairn-upload-id'
/** Stored header with the access key that began the upload. An old upload may lack it. */
export const INITIATOR_HEADER = 'x-cairn-initiator'

export interface Upload {
  key: string
  id: string
  /** Start time by the clock of the initiating node, ms since 1970. For display only. */
  initiatedMs: number
  /** The stored object that represents the upload. */
  entry: StoredObject
}

/** The passes after which an unfinished upload of the key is aborted. */
export function passesMaxOf({ lifecycle = [] }: BucketSettings, key: string): number {
  const days = abortDaysOf(lifecycle, key)
  return days === undefined ? PASSES_MAX : days * PASSES_PER_DAY
}

/** An id begins with the start time, which listings show. */
export function createUploadId(nowMs: number): string {
  return nowMs.toString(16).padStart(12, '0') + randomBytes(10).toString('hex')
}

function initiatedMs(id: string): number {
  return Number.parseInt(id.slice(0, 12), 16)
}

/** Whether this upload created the object. The object of an old upload records no id. */
export function isResultOf(object: StoredObject, id: string): boolean {
  const recorded = object.headers?.[UPLOAD_ID_HEADER]
  return recorded === undefined ? object.modifiedMs >= initiatedMs(id) : recorded === id
}

export function uploadKey(key: string, id: string): string {
  return `${UPLOADS}${key}\0${id}`
}

export function partKey(id: string, number: number): string {
  return `${PARTS}${id}\0${String(number).padStart(5, '0')}`
}

/** @throws S3Error NoSuchUpload */
export async function findUpload(
  buckets: Pick<Buckets, 'get'>,
  bucket: string,
  { key, id }: Pick<Upload, 'key' | 'id'>
): Promise<StoredObject> {
  const upload = ID.test(id) ? await buckets.get(bucket, uploadKey(key, id)) : undefined
  if (upload === undefined) throw noSuchUpload(id)
  return upload
}

export function noSuchUpload(id: string): S3Error {
  return new S3Error('NoSuchUpload', 'The upload does not exist. It may have been completed or aborted.', {
    UploadId: id
  })
}

export interface UploadedPart extends StoredObject {
  number: number
}

/** The parts of an upload, in ascending order. */
export async function* partsOf(
  buckets: Buckets,
  bucket: string,
  id: string,
  afterNumber = 0
): AsyncGenerator<UploadedPart> {
  for await (const part of objectsWithPrefix(buckets, bucket, `${PARTS}${id}\0`, partKey(id, afterNumber)))
    yield { ...part, number: Number(part.key.slice(-5)) }
}

/** All uploads with keys after `after`, by key and time. */
export async function* uploadsOf(
  buckets: Buckets,
  bucket: string,
  { prefix = '', after }: { prefix?: string; after?: string } = {}
): AsyncGenerator<Upload> {
  for await (const entry of objectsWithPrefix(buckets, bucket, UPLOADS + prefix, after)) {
    const id = entry.key.slice(-32)
    yield { key: entry.key.slice(UPLOADS.length, -33), id, initiatedMs: initiatedMs(id), entry }
  }
}

async function* objectsWithPrefix(
  buckets: Buckets,
  bucket: string,
  prefix: string,
  start?: string
): AsyncGenerator<StoredObject> {
  for (let after = start; ;) {
    const page = await buckets.page(bucket, { prefix, limit: PAGE, ...(after ? { after } : {}) })
    for (const entry of page.entries) if ('key' in entry) yield entry
    const last = page.entries.at(-1)
    if (!page.more || last === undefined || !('key' in last)) return
    after = last.key
  }
}

/**
 * Deletes the upload, then its parts. The next pass removes any part that arrives in between. Returns false
 * if the upload was completed or aborted first: both require its entry, so only one of them commits.
 */
export async function abortUpload(
  buckets: Buckets,
  bucket: string,
  { key, id }: Pick<Upload, 'key' | 'id'>
): Promise<boolean> {
  if (!(await applyIfOpen(buckets, bucket, { key: uploadKey(key, id), ifMatch: '*' }))) return false
  await removeAll(buckets, bucket, partsOf(buckets, bucket, id))
  return true
}

type Report = (text: string) => void

/**
 * Returns the pass, which any node runs every PASS_MS. It aborts abandoned uploads in all buckets and
 * reports each one. Age is counted in passes, because a wrong clock would abort active uploads: a pass
 * that finds an upload unchanged since its last run increments a counter in the ETag's suffix. The counter is
 * thus shared by all nodes and survives restarts.
 */
export function createUploadExpiry(buckets: Buckets, report: Report): () => Promise<void> {
  let before: ReadonlyMap<string, string> = new Map()
  return async () => {
    const seen = new Map<string, string>()
    const bugs: unknown[] = []
    for (const { name } of await buckets.list()) {
      try {
        await expireInBucket(buckets, name, { before, seen, report })
      } catch (error) {
        // Another node may be able to read this bucket, and offline voters may be back at the next pass.
        if (!CairnError.is(error)) bugs.push(error)
      }
    }
    before = seen
    if (bugs.length > 0)
      throw new AggregateError(bugs, 'could not remove abandoned uploads from some buckets')
  }
}

async function expireInBucket(
  buckets: Buckets,
  bucket: string,
  { before, seen, report }: { before: ReadonlyMap<string, string>; seen: Map<string, string>; report: Report }
): Promise<void> {
  const orphanIds = await idsOfParts(buckets, bucket) // first, because a part is created after its upload
  let settings: BucketSettings | undefined
  for await (const { key, id, entry } of uploadsOf(buckets, bucket)) {
    settings ??= await (await buckets.snapshot(bucket)).settings()
    orphanIds.delete(id)
    const { key: at, ...object } = entry
    const [md5 = '', passes = '0'] = object.etag.split('-')
    const isSame = before.get(bucket + at) === object.etag
    if (isSame && Number(passes) + 1 >= passesMaxOf(settings, key)) {
      if (await abortUpload(buckets, bucket, { key, id }))
        report(`aborted the abandoned upload ${id} of ${JSON.stringify(key)} in ${bucket}`)
      continue
    }
    const etag = isSame ? `${md5}-${Number(passes) + 1}` : object.etag
    seen.set(bucket + at, etag)
    if (isSame)
      await applyIfOpen(buckets, bucket, { key: at, object: { ...object, etag }, ifMatch: object.etag })
  }
  for (const id of orphanIds) await removeAll(buckets, bucket, partsOf(buckets, bucket, id))
}

/** Returns false if the upload has finished, or another node changed it first. */
async function applyIfOpen(buckets: Buckets, bucket: string, change: Change): Promise<boolean> {
  try {
    await buckets.change(bucket, [change])
    return true
  } catch (error) {
    if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    return false
  }
}

async function idsOfParts(buckets: Buckets, bucket: string): Promise<Set<string>> {
  const ids = new Set<string>()
  for (let after = PARTS, more = true; more;) {
    const page = await buckets.page(bucket, { prefix: PARTS, delimiter: '\0', after, limit: PAGE })
    for (const entry of page.entries) {
      if ('key' in entry) continue
      ids.add(entry.prefix.slice(PARTS.length, -1))
      after = entry.prefix
    }
    more = page.more
  }
  return ids
}

async function removeAll(
  buckets: Buckets,
  bucket: string,
  obsolete: AsyncIterable<{ key: string }>
): Promise<number> {
  let keys: { key: string }[] = []
  let removed = 0
  for await (const { key } of obsolete) {
    keys.push({ key })
    removed++
    if (keys.length < PAGE) continue
    await buckets.change(bucket, keys)
    keys = []
  }
  if (keys.length > 0) await buckets.change(bucket, keys)
  return removed
}
