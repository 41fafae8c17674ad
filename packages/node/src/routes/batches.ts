/**
 * Lookups, puts and deletes of many keys in one request, for a plain bucket of a private network. For any
 * other name they change nothing and return its `kind`, and the client then handles each key itself.
 */
import { hash } from 'node:crypto'
import {
  BATCH_KEYS_MAX,
  BATCH_VALUE_BYTES_MAX,
  BATCH_VALUES_BYTES_MAX,
  CODECS,
  checkAcceptsPlaintext,
  fingerprintOf,
  parseCid
} from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import * as z from 'zod'
import type { Change, OpenBucket, StoredObject } from '../api/index.ts'
import { bucketIn } from './bucket-access.ts'
import { KEY } from './buckets.ts'
import { KIND, OBJECT, openPlain } from './objects.ts'
import { type NodeContext, route } from './route.ts'
import { CID_TEXT, COUNT, flag, text } from './schemas.ts'

/** A full batch in base64, with the longest keys. */
export const BATCH_BODY_BYTES_MAX = 1024 * 1024
/** Values that one lookup reads at once. A writer may have understated their sizes. */
const READS_MAX = 32

const WRITTEN = z.object({ kind: KIND.describe('unless it is plain, nothing was changed') })
const batchOf = <T extends z.ZodType>(item: T) => z.array(item).min(1).max(BATCH_KEYS_MAX)

export const BATCH_ROUTES = [
  route('look-up-keys', 'POST /v1/buckets/:name/batch/get', {
    summary: 'Looks up several keys of a plain bucket in a private network.',
    access: 'read',
    scopes: ['read-name', 'read'],
    body: z.strictObject({
      keys: batchOf(KEY),
      withBytes: flag.describe(`also returns small values, up to ${BATCH_VALUES_BYTES_MAX} bytes in all`)
    }),
    bodyBytesMax: BATCH_BODY_BYTES_MAX,
    response: z.object({
      kind: KIND,
      entries: z
        .array(OBJECT.extend({ bytes: text.optional().describe('in base64') }))
        .optional()
        .describe('the keys that exist')
    }),
    async run({ node, params, body, work: { signal } }) {
      const bucket = await openPlain(node, bucketIn(params))
      if (typeof bucket === 'string') return { kind: bucket }
      const objects = await existingObjects(bucket, body.keys)
      return { kind: 'plain', entries: body.withBytes ? await withValues(node, objects, signal) : objects }
    }
  }),
  route('put-values', 'POST /v1/buckets/:name/batch/put', {
    summary: 'Stores small values in a plain bucket of a private network, in one commit.',
    scopes: ['name'],
    body: z.strictObject({
      values: batchOf(
        z.strictObject({
          key: KEY,
          cid: CID_TEXT.describe('of the bytes, with the raw codec and SHA-256'),
          bytes: z.base64().describe(`at most ${BATCH_VALUE_BYTES_MAX} bytes`)
        })
      )
    }),
    bodyBytesMax: BATCH_BODY_BYTES_MAX,
    response: WRITTEN,
    async run({ node, params, body }) {
      const name = bucketIn(params)
      const changes = body.values.map(changeOf)
      const bucket = await openOrCreate(node, name)
      if (typeof bucket === 'string') return { kind: bucket }
      checkAcceptsPlaintext(name, await bucket.settings())
      await (node.buckets.withMinCopies ?? node.buckets).change(name, changes)
      return { kind: 'plain' }
    }
  }),
  route('delete-keys', 'POST /v1/buckets/:name/batch/delete', {
    summary: 'Deletes keys of a plain bucket in a private network, except those that were put again.',
    scopes: ['name'],
    body: z.strictObject({
      keys: batchOf(z.strictObject({ key: KEY, modifiedMs: COUNT.describe('as a lookup has returned it') }))
    }),
    bodyBytesMax: BATCH_BODY_BYTES_MAX,
    response: WRITTEN,
    async run({ node, params, body }) {
      const times = new Map(body.keys.map(({ key, modifiedMs }) => [key, modifiedMs]))
      return { kind: await deleteUnchanged(node, bucketIn(params), times) }
    }
  })
]

type Node = NodeContext['node']

async function existingObjects(bucket: OpenBucket, keys: Iterable<string>): Promise<StoredObject[]> {
  const found = await Promise.all([...new Set(keys)].map((key) => bucket.get(key)))
  return found.filter((object) => object !== undefined)
}

/** Adds the bytes of one-block values while they fit. The client reads the others as blocks. */
async function withValues(node: Node, objects: readonly StoredObject[], signal: AbortSignal | undefined) {
  let bytesLeft = BATCH_VALUES_BYTES_MAX
  const withValue = async (object: StoredObject) => {
    const { cid, size, lost } = object
    if (lost || cid.code !== CODECS.raw || size > Math.min(BATCH_VALUE_BYTES_MAX, bytesLeft)) return object
    bytesLeft -= size
    try {
      const bytes = await node.get(cid, omitUndefined({ signal }))
      return bytes.length === size ? { ...object, bytes: bytes.toBase64() } : object
    } catch (error) {
      // One unreadable value must not fail the others. The client's own read of it reports the cause.
      if (CairnError.is(error)) return object
      throw error
    }
  }
  const entries: StoredObject[] = []
  for (let at = 0; at < objects.length; at += READS_MAX)
    entries.push(...(await Promise.all(objects.slice(at, at + READS_MAX).map(withValue))))
  return entries
}

/** The commit checks the size of the bytes, and verifies them against the CID. */
function changeOf({ key, cid, bytes: encoded }: { key: string; cid: string; bytes: string }): Change {
  const bytes = Uint8Array.fromBase64(encoded)
  const object = { cid: parseCid(cid), size: bytes.length, etag: hash('md5', bytes), modifiedMs: Date.now() }
  return { key, object, bytes }
}

async function openOrCreate(node: Node, name: string): ReturnType<typeof openPlain> {
  const bucket = await openPlain(node, name)
  if (bucket !== 'other' || node.network.owner === undefined) return bucket
  await node.buckets.create(name)
  return await openPlain(node, name)
}

/**
 * A frozen node may run a request long after its client has repeated it elsewhere, and has put the key again.
 * So a delete applies only to the object that its client saw.
 * @param times the `modifiedMs` of that object, by key
 */
async function deleteUnchanged(node: Node, name: string, times: ReadonlyMap<string, number>) {
  // Each refusal means that another key has changed, which the next attempt leaves out.
  for (let attempts = 1; ; attempts++) {
    const bucket = await openPlain(node, name)
    if (typeof bucket === 'string') return bucket
    const changes = (await existingObjects(bucket, times.keys()))
      .filter(({ key, modifiedMs }) => times.get(key) === modifiedMs)
      .map((object) => ({ key: object.key, ifUnchanged: fingerprintOf(object) }))
    try {
      if (changes.length > 0) await node.buckets.change(name, changes)
      return 'plain'
    } catch (error) {
      if (attempts > times.size || !CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    }
  }
}
