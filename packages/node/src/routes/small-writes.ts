/**
 * The library's small puts and deletes, many to a request. Each takes the path of an S3 request, and has its
 * own condition and result. Concurrent ones share the request, the commit and the count of their copies.
 */
import { BATCH_KEYS_MAX, BATCH_VALUE_BYTES_MAX, type Block, parseCid } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import * as z from 'zod'
import type { KnownBucket } from '../api/buckets.ts'
import { addObject, mayOnlyAdd } from './add-only.ts'
import { BATCH_BODY_BYTES_MAX } from './batches.ts'
import { bucketIn, changeObject } from './bucket-access.ts'
import { ETAG, KEY } from './buckets.ts'
import { KIND, openPlain } from './objects.ts'
import { type NodeContext, route } from './route.ts'
import { CID_TEXT, text } from './schemas.ts'
import { outcome } from './uploads.ts'

const WRITE = z.strictObject({
  key: KEY,
  value: z
    .strictObject({
      cid: CID_TEXT.describe('of the bytes, with the raw codec and SHA-256'),
      bytes: z.base64().describe(`at most ${BATCH_VALUE_BYTES_MAX} bytes`),
      type: z.string().max(1_024).exactOptional()
    })
    .exactOptional()
    .describe('without it, the key is deleted'),
  ifMatch: ETAG,
  ifNoneMatch: ETAG
})

export const SMALL_WRITES_ROUTE = route('write-keys', 'POST /v1/buckets/:name/batch/write', {
  summary: 'Stores small values and deletes keys of a plain bucket in a private network, each by itself.',
  scopes: ['name', 'add'],
  body: z.strictObject({ writes: z.array(WRITE).min(1).max(BATCH_KEYS_MAX) }),
  bodyBytesMax: BATCH_BODY_BYTES_MAX,
  response: z.object({
    kind: KIND.describe('unless it is plain, nothing was changed'),
    results: z
      .array(
        z.object({
          error: z.looseObject({ code: text, message: text }).optional().describe('as in an error response'),
          etag: text.optional(),
          copies: outcome.optional()
        })
      )
      .optional()
      .describe('in the order of the writes. An error that all of them share is that of the request')
  }),
  async run({ node, params, principal, body }) {
    const name = bucketIn(params)
    const bucket = (await node.buckets.knownPlain?.(name)) ?? (await openPlain(node, name))
    if (typeof bucket === 'string') return { kind: bucket }
    const destination = {
      node,
      name,
      bucket,
      commit: mayOnlyAdd(principal, params) ? addObject : changeObject
    }
    const results = await Promise.all(body.writes.map((write) => apply(destination, write).catch(asResult)))
    throwSharedError(results)
    const blocks = results.flatMap((result) => result.block ?? [])
    const copies = (await node.completeCopies(blocks, bucket.replicas ?? node.network.replicas)).values()
    return {
      kind: 'plain',
      results: results.map(({ block, ...rest }) => ({ ...rest, copies: block && copies.next().value }))
    }
  }
})

interface Destination {
  node: NodeContext['node']
  name: string
  bucket: Partial<Pick<KnownBucket, 'uploadTarget'>>
  commit: typeof addObject
}

interface Result {
  block?: Block
  etag?: string
  error?: CairnError
}

async function apply(
  { node, name, bucket, commit }: Destination,
  write: z.output<typeof WRITE>
): Promise<Result> {
  const { value, ...change } = write
  if (value === undefined) return await commit(node.buckets, name, change).then(() => ({}))
  const block = { cid: parseCid(value.cid), bytes: Uint8Array.fromBase64(value.bytes) }
  if (block.bytes.length > BATCH_VALUE_BYTES_MAX)
    throw new CairnError('TOO_LARGE', `a value in a batch has at most ${BATCH_VALUE_BYTES_MAX} bytes`)
  const file = await node.files.put([block.bytes], { inline: true, bucket: bucket.uploadTarget?.() })
  try {
    const { cid, size, md5, bytes, upload } = file
    if (!cid.equals(block.cid))
      throw new CairnError(
        'BLOCK_CORRUPT',
        `the value of ${JSON.stringify(write.key)} does not match its CID`
      )
    const object = {
      cid,
      size,
      etag: md5.toHex(),
      modifiedMs: Date.now(),
      ...omitUndefined({ type: value.type })
    }
    await commit(node.buckets, name, { ...change, object, ...omitUndefined({ bytes, upload }) })
    return { block, etag: object.etag }
  } finally {
    await file.release()
  }
}

function asResult(error: unknown): Result {
  if (CairnError.is(error)) return { error }
  throw error
}

/** Such an error concerns the node or the network, so a client may try another node. */
function throwSharedError(results: readonly Result[]): void {
  const first = results[0]?.error
  if (first !== undefined && results.every(({ error }) => error?.message === first.message)) throw first
}
