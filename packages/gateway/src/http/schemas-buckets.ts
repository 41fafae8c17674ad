/** Validation of requests that change a bucket. */
import { parseCid, STEP_PATTERN } from '@cairn/blocks'
import type { Change, ChangedBucket } from '@cairn/node'
import * as z from 'zod'
import { check } from './schemas.ts'

/** Keys that begin with U+0000 are reserved for internal use, such as multipart uploads. */
const KEY = z
  .string()
  .min(1)
  .max(1_024)
  .refine((key) => !key.startsWith('\0'), 'a key must not begin with U+0000')
const ETAG = z.string().max(100)
const CHANGE = z.strictObject({
  key: KEY,
  /** An object that was already uploaded. If absent, the key is deleted. */
  object: z
    .strictObject({
      cid: z.string().max(160),
      size: z.int().nonnegative(),
      etag: z.string().regex(/^[0-9a-f]{32}$/, 'must be an MD5 in hexadecimal'),
      type: z.string().max(1_024).exactOptional()
    })
    .exactOptional(),
  ifMatch: ETAG.exactOptional(),
  ifNoneMatch: ETAG.exactOptional()
})

/** @throws CairnError BAD_REQUEST, BAD_CID */
export function parseObjectChange(body: unknown, nowMs: number): Change {
  const { object, ...change } = check(CHANGE, body)
  if (object === undefined) return change
  return { ...change, object: { ...object, cid: parseCid(object.cid), modifiedMs: nowMs } }
}

/**
 * Limit on a client-side change to an encrypted bucket, bytes. It holds tree nodes, each with up to 64 KiB of
 * keys and metadata.
 */
export const CHANGED_BODY_BYTES_MAX = 16 * 1024 * 1024
const CID_TEXT = z.string().max(160)
const CHANGED = z.strictObject({
  id: z.string().regex(/^[A-Za-z0-9_-]{8}$/, 'must be eight base64url characters'),
  /** The root on which the change is based. Absent for a new bucket. */
  before: CID_TEXT.exactOptional(),
  /** The ref version that had this root. The commit applies to no other. */
  base: z.strictObject({ epoch: z.int().nonnegative(), sequence: z.int().nonnegative() }).exactOptional(),
  /** An earlier attempt to send this commit may have been applied. */
  resent: z.boolean().exactOptional(),
  /** Shared by the commits of one user action. */
  step: z.string().regex(STEP_PATTERN).exactOptional(),
  root: CID_TEXT,
  /** The new blocks of the tree. */
  nodes: z.array(z.base64url()).min(1),
  /** The new files, already uploaded. */
  files: z.array(CID_TEXT)
})

/** @throws CairnError BAD_REQUEST, BAD_CID */
export function parseBucketChange(body: unknown): ChangedBucket {
  return withParsedTree(check(CHANGED, body))
}

/** @throws CairnError BAD_CID */
export function withParsedTree<
  T extends Pick<z.infer<typeof CHANGED>, 'before' | 'root' | 'nodes' | 'files'>
>(request: T) {
  const { before, root, nodes, files, ...rest } = request
  return {
    ...rest,
    before: before === undefined ? undefined : parseCid(before),
    root: parseCid(root),
    nodes: nodes.map((text) => new Uint8Array(Buffer.from(text, 'base64url'))),
    files: files.map(parseCid)
  }
}

const BUCKET = z.strictObject({
  name: z.string().min(1).max(255),
  /** Encrypts the bucket with this node's encryption key, so that nodes without it cannot read it. */
  encrypt: z.boolean().optional()
})

const ENCRYPTED = z.strictObject({
  request: z.base64url().describe("the change, encrypted with the bucket's key")
})

/** Exported for the OpenAPI description. */
export const OBJECT_SCHEMAS = { change: CHANGE, bucket: BUCKET, changed: CHANGED, encrypted: ENCRYPTED }
