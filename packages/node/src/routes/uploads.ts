/** Routes of an upload. Its blocks arrive as a stream, so each transport has its own route for them. */
import { parseCid } from '@cairn/blocks'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import * as z from 'zod'
import type { CairnNode, Outcome, PutOptions } from '../api/index.ts'
import { mayOnlyAdd } from './add-only.ts'
import { pin } from './pins.ts'
import { route } from './route.ts'
import {
  ACK,
  CID_TEXT,
  CIDS,
  CIDS_BODY_BYTES_MAX,
  CIDS_MAX,
  COUNT,
  cid,
  flag,
  hex,
  holder,
  number,
  PIN_LABEL,
  QUERY_REPLICAS,
  REPLICAS,
  shapeOf,
  text
} from './schemas.ts'

/** The largest block in base64. */
const BLOCK_CHARS_MAX = Math.ceil((BLOCK_BYTES_MAX * 4) / 3)
/** Blocks per request for the tree cache: a megabyte of the smallest encrypted ones. */
const CACHED_BLOCKS_MAX = 4_096

export const PUT_QUERY = z.strictObject({
  replicas: QUERY_REPLICAS,
  ack: ACK,
  receipts: z.enum(['0', '1']).exactOptional()
})

export const outcome = shapeOf<Outcome>()(
  z.object({
    blocks: number,
    bytes: number,
    savedBytes: number.optional().describe('the part of bytes that compression saves'),
    replicas: number.describe('lowest number of copies of any block'),
    wanted: number,
    needed: number,
    holders: z.array(z.object(holder)),
    short: z.array(z.object({ cid, replicas: number, reason: text })),
    absent: z.array(cid).describe('blocks that must be sent'),
    receipts: z.array(z.object({ receipt: hex, items: hex })).optional()
  }),
  'Outcome'
)

/** The response of `keep` and `send`, from which a client learns whether to compress its next blocks. */
export const uploadOutcome = outcome.extend({
  acceptsCompressed: flag.optional().describe('whether the node stores the frames of a compressed CAR')
})

export function withCompressionOffer({ network }: Pick<CairnNode, 'network'>, result: Outcome) {
  return network.compression ? { ...result, acceptsCompressed: true } : result
}

export const UPLOAD_ROUTES = [
  route('keep', 'POST /v1/uploads/:id/keep', {
    summary: 'Claims blocks that are already stored, and returns those that must be sent.',
    scopes: ['put', 'name', 'add'],
    query: PUT_QUERY,
    body: CIDS,
    bodyBytesMax: CIDS_BODY_BYTES_MAX,
    response: uploadOutcome,
    async run({ node, params, query, body, work }) {
      const upload = node.upload(uploadIdIn(params))
      const kept = await upload.keep(body.cids.map(parseCid), { ...putOptionsIn(query), ...work })
      return withCompressionOffer(node, kept)
    }
  }),
  route('check-quota', 'POST /v1/quota', {
    summary: 'Checks that blocks could fit the quota, and stores nothing.',
    scopes: ['put', 'name', 'add'],
    body: z.strictObject({
      blocks: z.array(z.strictObject({ cid: CID_TEXT, size: COUNT })).max(CIDS_MAX),
      earlierBytes: COUNT.exactOptional().describe('neededBytes of the previous batch'),
      replicas: REPLICAS
    }),
    bodyBytesMax: CIDS_BODY_BYTES_MAX,
    response: z.object({ freeBytes: number.optional(), overheadBytes: number, neededBytes: number }),
    run({ node, body }) {
      const blocks = body.blocks.map(({ cid, size }) => ({ cid: parseCid(cid), size }))
      return node.checkQuota(blocks, body)
    }
  }),
  route('count-copies', 'POST /v1/copies', {
    summary: 'Counts the copies of each of these blocks, and claims nothing.',
    scopes: ['put', 'name', 'add'],
    body: CIDS.extend({ replicas: REPLICAS }),
    bodyBytesMax: CIDS_BODY_BYTES_MAX,
    response: z.object({ copies: z.array(number).describe('in the order of the request') }),
    async run({ node, body: { cids, replicas = node.network.replicas } }) {
      return { copies: await node.countCopies(cids.map(parseCid), replicas) }
    }
  }),
  route('cache-tree-blocks', 'POST /v1/tree-cache', {
    summary: "Adds encrypted blocks of folders to this node's cache. That stores no copy of them.",
    scopes: ['put', 'name', 'add'],
    body: z.strictObject({ blocks: z.array(z.base64url().max(BLOCK_CHARS_MAX)).max(CACHED_BLOCKS_MAX) }),
    bodyBytesMax: 2 * BLOCK_CHARS_MAX,
    run: ({ node, body }) =>
      node.treeCache.addEncrypted(body.blocks.map((text) => Buffer.from(text, 'base64url')))
  }),
  route('begin-upload', 'POST /v1/refs/:owner/:name/uploads/:id', {
    summary: 'Makes a new upload claim its blocks for a name or bucket, which speeds up its commit.',
    scopes: ['name', 'add'],
    body: z.strictObject({
      replicas: REPLICAS,
      backup: flag.exactOptional().describe('the root will also become a state of this backup')
    }),
    response: z.object({ direct: flag.describe('false if the upload has claims of its own instead') }),
    async run({ node, params, body, principal }) {
      const upload = node.upload(uploadIdIn(params))
      // The terms of a direct upload affect the name's own claims, and the uploads of others.
      if (mayOnlyAdd(principal, params)) return { direct: false }
      return { direct: params.owner === node.network.owner && (await upload.claimFor(params.name, body)) }
    }
  }),
  route('finish', 'POST /v1/uploads/:id/finish', {
    summary: 'Completes an upload and pins it.',
    scopes: ['put'],
    query: PUT_QUERY.pick({ replicas: true }),
    body: z.strictObject({
      root: CID_TEXT,
      name: PIN_LABEL,
      digests: CID_TEXT.exactOptional(),
      bytes: COUNT,
      blocks: COUNT
    }),
    response: pin,
    run({ node, params, query, body: { root, digests, ...details } }) {
      const parsed = digests === undefined ? {} : { digests: parseCid(digests) }
      return node.upload(uploadIdIn(params)).finish(parseCid(root), { ...details, ...parsed, ...query })
    }
  }),
  route('end', 'POST /v1/uploads/:id/end', {
    summary: 'Ends an upload without pinning it.',
    scopes: ['put', 'name', 'add'],
    run: ({ node, params }) => node.upload(uploadIdIn(params)).end()
  })
]

/** @throws CairnError BAD_REQUEST */
export function uploadIdIn({ id }: { id: string }): string {
  if (/^[0-9a-f]{32}$/.test(id)) return id
  throw new CairnError('BAD_REQUEST', 'the upload id is not valid', {
    hint: 'use 32 random hexadecimal digits'
  })
}

export function putOptionsIn({ receipts, ...options }: z.output<typeof PUT_QUERY>): PutOptions {
  return receipts === '1' ? { ...options, receipts: true } : options
}
