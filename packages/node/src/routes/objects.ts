/**
 * Reads of a bucket's keys, by the same path as S3. Only a plain bucket of a private network is read here.
 * A client reads any other from its signed root, because it does not trust the node, or holds the key itself.
 */
import { CairnError, fromRefName, omitUndefined } from '@cairn/core'
import * as z from 'zod'
import type { OpenBucket } from '../api/index.ts'
import { isHidden } from './bucket-access.ts'
import { mayRead } from './read-scope.ts'
import { type NodeContext, route } from './route.ts'
import { cid, flag, number, text } from './schemas.ts'

/** Entries per response, as in S3. */
const PAGE_MAX = 1_000

export const OBJECT = z.looseObject({ key: text, cid, size: number, etag: text, modifiedMs: number })
export const KIND = z
  .enum(['plain', 'encrypted', 'other'])
  .describe('unless it is plain, read the name and its blocks')
const entry = z.union([OBJECT, z.object({ prefix: text })])

export const OBJECTS_ROUTE = route('objects', 'GET /v1/buckets/:name/objects', {
  summary: 'Looks up a key of a plain bucket in a private network, or lists its keys.',
  access: 'read',
  scopes: ['read-name', 'read', 'name', 'add'],
  query: z.object({
    key: text.exactOptional().describe('returns only this key'),
    prefix: text.exactOptional(),
    delimiter: text.exactOptional(),
    after: text.exactOptional(),
    limit: text
      .regex(/^\d+$/, 'must be a number')
      .exactOptional()
      .describe(`at most ${PAGE_MAX} are returned; a token that may only write must pass 0`)
  }),
  response: z.object({
    kind: KIND,
    entries: z.array(entry).optional(),
    more: flag.optional(),
    defaultEncryption: text.optional().describe('with a limit of 0: set if only S3 may upload to the bucket')
  }),
  async run({ node, params, principal, query: { key, limit = PAGE_MAX, ...range } }) {
    // A writer needs the kind, so that it uploads no plain bytes for an encrypted bucket.
    if ((key !== undefined || Number(limit) > 0) && !mayRead(principal, params.name)) {
      throw new CairnError('FORBIDDEN', 'this token may write to the bucket, but not read it', {
        hint: `create another that also has --may read:${params.name}`
      })
    }
    const bucket = await openPlain(node, fromRefName(params.name))
    if (typeof bucket === 'string') return { kind: bucket }
    if (key !== undefined) return { kind: 'plain', entries: [(await bucket.get(key)) ?? []].flat() }
    if (Number(limit) === 0) {
      const { defaultEncryption } = await bucket.settings()
      return { kind: 'plain', entries: [], ...omitUndefined({ defaultEncryption }) }
    }
    return { kind: 'plain', ...(await bucket.page({ ...range, limit: Math.min(Number(limit), PAGE_MAX) })) }
  }
})

/** The keys of an encrypted bucket stay secret, even if this node can decrypt them. */
export async function openPlain(
  node: NodeContext['node'],
  name: string
): Promise<OpenBucket | 'encrypted' | 'other'> {
  if (node.network.owner === undefined || isHidden(name)) return 'other'
  try {
    const bucket = await node.buckets.snapshot(name)
    if (bucket.encrypted !== undefined) return 'encrypted'
    return bucket.isDirectory === true ? 'other' : bucket
  } catch (error) {
    if (CairnError.is(error, 'WRONG_SECRET')) return 'encrypted'
    if (CairnError.is(error, 'NOT_FOUND')) return 'other'
    throw error
  }
}
