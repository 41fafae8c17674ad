/**
 * State of unfinished multipart uploads, stored under hidden keys of the bucket so that any node can continue
 * them. An upload is an empty object with the final object's metadata, and each part is an object.
 */
import { randomBytes } from 'node:crypto'
import { CairnError } from '@cairn/core'
import type { Buckets, Change, StoredObject } from '@cairn/node'
import { S3Error } from './errors.ts'

/** How often each node looks for uploads that were given up, ms. */
export const SWEEP_MS = 3_600_000
/**
 * An upload that was not finished ends once it was seen for so many times as long: the seven days that AWS
 * suggests for its own.
 */
export const SWEEPS_MAX = (7 * 24 * 3_600_000) / SWEEP_MS
/**
 * `\0upload\0KEY\0ID`, so that uploads are listed by key, and `\0part\0ID\0NUMBER`, so that parts are in
 * order.
 */
const UPLOADS = '\0upload\0'
const PARTS = '\0part\0'
const ID = /^[0-9a-f]{32}$/
/** How many entries are read or removed at once. */
const PAGE = 1_000

export interface Upload {
  key: string
  id: string
  /** When it was begun, ms since 1970, as the node's clock had it that began it. For people only. */
  begunMs: number
  /** What is kept of it. */
  entry: StoredObject
}

/** An id begins with its time, which lists tell. */
export function createUploadId(nowMs: number): string {
  return nowMs.toString(16).padStart(12, '0') + randomBytes(10).toString('hex')
}

function begunMs(id: string): number {
  return Number.parseInt(id.slice(0, 12), 16)
}

export function uploadKey(key: string, id: string): string {
  return `${UPLOADS}${key}\0${id}`
}

export function partKey(id: string, number: number): string {
  return `${PARTS}${id}\0${String(number).padStart(5, '0')}`
}

/** @throws S3Error NoSuchUpload */
export async function findUpload(
  buckets: Buckets,
  bucket: string,
  { key, id }: Pick<Upload, 'key' | 'id'>
): Promise<StoredObject> {
  const upload = ID.test(id) ? await buckets.get(bucket, uploadKey(key, id)) : undefined
  if (upload !== undefined) return upload
  throw new S3Error('NoSuchUpload', 'The upload does not exist. It may have been completed or aborted.', {
    UploadId: id
  })
}

export interface UploadedPart extends StoredObject {
  number: number
}

/** The parts of an upload, by their numbers. */
export async function* partsOf(
  buckets: Buckets,
  bucket: string,
  id: string,
  afterNumber = 0
): AsyncGenerator<UploadedPart> {
  for await (const part of below(buckets, bucket, `${PARTS}${id}\0`, partKey(id, afterNumber)))
    yield { ...part, number: Number(part.key.slice(-5)) }
}

/** All uploads with keys after `after`, by key and time. */
export async function* uploadsOf(
  buckets: Buckets,
  bucket: string,
  { prefix = '', after }: { prefix?: string; after?: string } = {}
): AsyncGenerator<Upload> {
  for await (const entry of below(buckets, bucket, UPLOADS + prefix, after)) {
    const id = entry.key.slice(-32)
    yield { key: entry.key.slice(UPLOADS.length, -33), id, begunMs: begunMs(id), entry }
  }
}

async function* below(
  buckets: Buckets,
  bucket: string,
  prefix: string,
  start?: string
): AsyncGenerator<StoredObject> {
  for (let after = start; ; ) {
    const page = await buckets.page(bucket, { prefix, limit: PAGE, ...(after ? { after } : {}) })
    for (const entry of page.entries) if ('key' in entry) yield entry
    const last = page.entries.at(-1)
    if (!page.more || last === undefined || !('key' in last)) return
    after = last.key
  }
}

/** The upload, then its parts: what comes in between is found by the next look for those given up. */
export async function endUpload(buckets: Buckets, bucket: string, { key, id }: Pick<Upload, 'key' | 'id'>) {
  await buckets.change(bucket, [{ key: uploadKey(key, id) }])
  await removeAll(buckets, bucket, partsOf(buckets, bucket, id))
}

/**
 * Returns a function to call each LOOK_MS, which ends uploads that were given up, in all buckets, and tells
 * how many. Any node may. No clock says how old an upload is, since one that is wrong would end those of
 * others: a look that finds it as the one before has left it notes that so much more time has passed, as the
 * number behind its ETag. So nodes count together, and go on where they were before a restart.
 */
export function createUploadSweep(buckets: Buckets): () => Promise<number> {
  let before: ReadonlyMap<string, string> = new Map()
  return async () => {
    const seen = new Map<string, string>()
    const bugs: unknown[] = []
    let ended = 0
    for (const { name } of await buckets.list()) {
      try {
        ended += await lookAt(buckets, name, { before, seen })
      } catch (error) {
        // others can read what this node can't, and voters that are away are back at another look
        if (!CairnError.is(error)) bugs.push(error)
      }
    }
    before = seen
    if (bugs.length > 0)
      throw new AggregateError(bugs, 'could not remove abandoned uploads from some buckets')
    return ended
  }
}

async function lookAt(
  buckets: Buckets,
  bucket: string,
  { before, seen }: { before: ReadonlyMap<string, string>; seen: Map<string, string> }
): Promise<number> {
  const left = await idsOfParts(buckets, bucket) // first, since a part comes after its upload
  let ended = 0
  for await (const { key, id, entry } of uploadsOf(buckets, bucket)) {
    left.delete(id)
    const { key: at, ...object } = entry
    const [md5 = '', looks = '0'] = object.etag.split('-')
    const isSame = before.get(bucket + at) === object.etag
    if (isSame && Number(looks) + 1 >= SWEEPS_MAX) {
      await endUpload(buckets, bucket, { key, id })
      ended++
      continue
    }
    const etag = isSame ? `${md5}-${Number(looks) + 1}` : object.etag
    seen.set(bucket + at, etag)
    if (isSame) await note(buckets, bucket, { key: at, object: { ...object, etag }, ifMatch: object.etag })
  }
  for (const id of left) await removeAll(buckets, bucket, partsOf(buckets, bucket, id))
  return ended
}

/** Unless the upload was finished meanwhile, or another node was faster. */
async function note(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  try {
    await buckets.change(bucket, [change])
  } catch (error) {
    if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
  }
}

/** The ids of uploads that have parts. */
async function idsOfParts(buckets: Buckets, bucket: string): Promise<Set<string>> {
  const ids = new Set<string>()
  for (let after = PARTS, more = true; more; ) {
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
  doomed: AsyncIterable<{ key: string }>
): Promise<number> {
  let keys: { key: string }[] = []
  let removed = 0
  for await (const { key } of doomed) {
    keys.push({ key })
    removed++
    if (keys.length < PAGE) continue
    await buckets.change(bucket, keys)
    keys = []
  }
  if (keys.length > 0) await buckets.change(bucket, keys)
  return removed
}
