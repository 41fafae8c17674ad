/** Routes of buckets and their objects. */
import type { BucketQuota } from '@cairn/blocks'
import { checkNotLost, HIDDEN, parseCid, STEP_PATTERN } from '@cairn/blocks'
import { CairnError, checkRefName, omitUndefined, type PeerId } from '@cairn/core'
import * as z from 'zod'
import type { Buckets } from '../api/index.ts'
import { addObject, checkFile, mayOnlyAdd } from './add-only.ts'
import { bucketIn, changeObject, checkNotReserved, isHidden } from './bucket-access.ts'
import { checkIssuedHere, route } from './route.ts'
import { CID_TEXT, COUNT, flag, number, text } from './schemas.ts'

/** Limit on a body with a client-built tree, bytes. Each tree node has up to 64 KiB of keys and metadata. */
export const TREE_BODY_BYTES_MAX = 16 * 1024 * 1024

/** Keys that begin with U+0000 are reserved for internal use, such as multipart uploads. */
export const KEY = z
  .string()
  .min(1)
  .max(1_024)
  .refine((key) => !key.startsWith(HIDDEN), 'a key must not begin with U+0000')
export const QUOTA = z.strictObject({ bytes: COUNT.exactOptional(), objects: COUNT.exactOptional() })
export const QUOTA_QUERY = z.object({
  only: z.enum(['bytes', 'objects']).exactOptional().describe('changes only this limit of the quota')
})

/** The quota after a change of one limit, or of both. Null if no limit is left. */
export function changedQuota(
  current: BucketQuota | undefined,
  change: BucketQuota | null,
  only: keyof BucketQuota | undefined
): BucketQuota | null {
  if (only === undefined) return change
  const limits = Object.entries({ ...current, [only]: change?.[only] }).filter(
    ([, limit]) => limit !== undefined
  )
  return limits.length === 0 ? null : Object.fromEntries(limits)
}
export const ETAG = z.string().max(100).exactOptional()
const NODE_ID = z.string().max(64) as unknown as z.ZodType<PeerId>

export const BUCKET_ROUTES = [
  route('buckets', 'GET /v1/buckets', {
    summary: 'Lists the buckets.',
    access: 'read',
    response: z.object({ buckets: z.array(z.object({ name: text, createdMs: number })) }),
    run: async ({ node }) => ({ buckets: (await node.buckets.list()).filter(({ name }) => !isHidden(name)) })
  }),
  route('add-bucket', 'POST /v1/buckets', {
    summary: 'Creates a bucket, optionally encrypted.',
    body: z.strictObject({ name: z.string().min(1).max(255), encrypt: z.boolean().optional() }),
    response: z.object({ created: flag.describe('false if it already existed') }),
    async run({ node, body: { name, encrypt } }) {
      checkNotReserved(name)
      return { created: await node.buckets.create(name, omitUndefined({ encrypt })) }
    }
  }),
  route('change-object', 'POST /v1/buckets/:name', {
    summary: 'Stores an uploaded file under a key of a bucket, or deletes the key.',
    scopes: ['name', 'add'],
    body: z.strictObject({
      key: KEY,
      object: z
        .strictObject({
          cid: CID_TEXT,
          size: COUNT,
          etag: z
            .string()
            .regex(/^[0-9a-f]{32}(-[1-9][0-9]{0,4})?$/, 'must be an MD5 in hexadecimal, or a multipart ETag'),
          type: z.string().max(1_024).exactOptional()
        })
        .exactOptional(),
      ifMatch: ETAG,
      ifNoneMatch: ETAG,
      asPath: flag
        .exactOptional()
        .describe(
          'the bucket must exist, and with `ifNoneMatch` the key must not clash with a file or folder'
        )
    }),
    async run({ node, params, principal, body: { object, asPath, ...change }, work: { signal } }) {
      const bucket = bucketIn(params)
      const stored = object && { object: { ...object, cid: parseCid(object.cid), modifiedMs: Date.now() } }
      if (!mayOnlyAdd(principal, params))
        return await changeObject(node.buckets, bucket, { ...change, ...stored }, { asPath })
      if (stored) await checkFile(stored.object, (cid) => node.get(cid, omitUndefined({ signal })))
      await addObject(node.buckets, bucket, { ...change, ...stored })
    }
  }),
  route('move-object', 'POST /v1/buckets/:name/move', {
    summary: 'Gives an object of a plain bucket another key, which must not exist.',
    scopes: ['name'],
    body: z.strictObject({ from: KEY, to: KEY }),
    run: ({ node, params, body }) => moveObject(node.buckets, bucketIn(params), body)
  }),
  route('change-encrypted-object', 'POST /v1/buckets/:name/encrypted', {
    summary: 'Stores or deletes a key of an encrypted bucket that has versioning or a quota.',
    scopes: ['name'],
    body: z.strictObject({ request: z.base64url().describe("the change, encrypted with the bucket's key") }),
    async run({ node, params, body }) {
      await node.buckets.changeEncrypted(bucketIn(params), Buffer.from(body.request, 'base64url'))
    }
  }),
  route('replace-bucket', 'POST /v1/buckets/:name/root', {
    summary: 'Replaces the root of an encrypted bucket with one that the client built.',
    scopes: ['name'],
    body: z.strictObject({
      id: z.string().regex(/^[A-Za-z0-9_-]{8}$/, 'must be eight base64url characters'),
      /** The root on which the change is based. Absent for a new bucket. */
      before: CID_TEXT.exactOptional(),
      /** The record that had this root. The commit applies to no other. */
      base: z.strictObject({ epoch: COUNT, sequence: COUNT }).exactOptional(),
      /** An earlier attempt to send this commit may have been applied. */
      resent: z.boolean().exactOptional(),
      /** Shared by the commits of one user action. */
      step: z.string().regex(STEP_PATTERN).exactOptional(),
      root: CID_TEXT,
      /** The new blocks of the tree, and its root even if that is not new. */
      nodes: z.array(z.base64url()).min(1),
      /** The new files, already uploaded. */
      files: z.array(CID_TEXT)
    }),
    bodyBytesMax: TREE_BODY_BYTES_MAX,
    run: ({ node, params, body }) => node.buckets.replace(bucketIn(params), withParsedTree(body))
  }),
  route('bucket-usage', 'GET /v1/buckets/:name/usage', {
    summary:
      'The objects and bytes of a bucket, and its quota. Noncurrent versions and uploads count towards it.',
    response: z.object({
      objects: z.int(),
      bytes: z.int(),
      noncurrentObjects: z.int(),
      noncurrentBytes: z.int(),
      uploadBytes: z.int().describe('the parts of unfinished multipart uploads'),
      quota: QUOTA
    }),
    run: ({ node, params }) => node.buckets.usage(bucketIn(params))
  }),
  route('salvage', 'POST /v1/salvage', {
    summary: 'Finds the lost blocks of a name or bucket, and makes the rest usable again.',
    body: z.strictObject({
      name: text.describe('as its record stores it'),
      owner: NODE_ID.exactOptional(),
      gone: z.array(NODE_ID).exactOptional().describe('offline nodes that are lost for good'),
      discardRanges: flag.exactOptional().describe('treat the keys of lost ranges as absent from now on'),
      accept: flag.exactOptional().describe('the status no longer reports the loss')
    }),
    response: z.object({
      blocks: z.int(),
      isNew: flag,
      objectCount: z.int(),
      objects: z.array(z.object({ key: text, versionId: text.optional() })),
      ranges: z.array(
        z.object({
          of: z.enum(['objects', 'versions']),
          from: text,
          to: text.optional(),
          outdated: flag,
          revertedToMs: z.number().optional().describe('only writes after this time are missing')
        })
      ),
      settings: flag,
      earlier: z
        .object({ root: text, sequence: z.int() })
        .optional()
        .describe('the newest earlier state that can be read')
    }),
    run({ node, principal, body: { name, ...options }, work: { signal } }) {
      checkIssuedHere({ node, principal }, 'salvage a name') // the result names encrypted objects
      return node.buckets.salvage(checkRefName(name), { ...options, ...omitUndefined({ signal }) })
    }
  })
]

/** @throws CairnError BAD_CID */
export function withParsedTree<T extends { before?: string; root: string; nodes: string[]; files: string[] }>(
  request: T
) {
  const { before, root, nodes, files, ...rest } = request
  return {
    ...rest,
    before: before === undefined ? undefined : parseCid(before),
    root: parseCid(root),
    nodes: nodes.map((encoded) => new Uint8Array(Buffer.from(encoded, 'base64url'))),
    files: files.map(parseCid)
  }
}

/** One commit that never overwrites. As with an S3 copy, a retention stays with the old version. */
async function moveObject(buckets: Buckets, bucket: string, { from, to }: { from: string; to: string }) {
  const snapshot = await buckets.snapshot(bucket)
  if (snapshot.encrypted !== undefined) {
    throw new CairnError('FORBIDDEN', `${bucket} is encrypted, so this API cannot move its objects`, {
      hint: 'use an S3 client'
    })
  }
  const found = await snapshot.get(from)
  if (found === undefined) throw new CairnError('NOT_FOUND', `there is no object ${from} in ${bucket}`)
  const { cid, size, etag, type, headers, metadata, tags } = checkNotLost(found)
  const object = {
    cid,
    size,
    etag,
    modifiedMs: Date.now(),
    ...omitUndefined({ type, headers, metadata, tags })
  }
  await buckets.change(bucket, [
    { key: to, object, ifNoneMatch: '*' },
    { key: from, ifMatch: etag }
  ])
}
