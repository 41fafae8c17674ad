/** Validation of the bodies, queries and path parameters of the HTTP API. */

import { parseCid } from '@cairn/blocks'
import { CairnError, isRefName, type PeerId, REF_NAME_BYTES_MAX, REPLICAS_MAX } from '@cairn/core'
import type { NodeEvent, PutOptions } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'

/** Limit on the CIDs of one `keep`. A claim for each is written before the response. */
const CLAIM_CIDS_MAX = 8_192
/** Limit on the CIDs of one `blocks` request, and so on the blocks of its response. */
const BLOCKS_CIDS_MAX = 256
/** A CID as text is about 60 characters, a sha2-512 one 115; with slack for the quotes. */
const CID_CHARS_MAX = 160
export const CLAIM_BODY_BYTES_MAX = CLAIM_CIDS_MAX * CID_CHARS_MAX
export const BLOCKS_BODY_BYTES_MAX = BLOCKS_CIDS_MAX * CID_CHARS_MAX + 1_024
export const SMALL_BODY_BYTES_MAX = 16 * 1024

const cidList = (max: number) =>
  z.strictObject({ cids: z.array(z.string().max(CID_CHARS_MAX)).min(1).max(max) })
const CLAIM_CIDS = cidList(CLAIM_CIDS_MAX)
const BLOCKS = cidList(BLOCKS_CIDS_MAX).extend({
  /** The ref that retains the blocks, as `OWNER/NAME`, so that its mirrors are tried too. */
  ref: z
    .string()
    .regex(/^12D3[1-9A-HJ-NP-Za-km-z]{48}\/[^/]+$/)
    .max(52 + 1 + REF_NAME_BYTES_MAX)
    .exactOptional()
})
const REFUSE = CLAIM_CIDS.extend({ undo: z.boolean().exactOptional() })
const OWNER = z.string().max(CID_CHARS_MAX)
const LEASES = z.strictObject({
  keys: z.array(OWNER).exactOptional(),
  offlineOnly: z.boolean().exactOptional(),
  adopt: OWNER.exactOptional()
})
/** Linux's PATH_MAX, bytes. */
const PATH_BYTES_MAX = 4096
export const DISK_BODY_BYTES_MAX = 2 * PATH_BYTES_MAX
const DISK = z.strictObject({ path: z.string().min(1).max(PATH_BYTES_MAX) })
const COUNT = z.number().int().nonnegative()
const FINISH = z.strictObject({
  root: z.string().max(CID_CHARS_MAX),
  /** As long as a path may be (PATH_MAX). */
  name: z.string().max(4_096).exactOptional(),
  digests: z.string().max(CID_CHARS_MAX).exactOptional(),
  bytes: COUNT,
  blocks: COUNT
})
const PUT = z.strictObject({
  replicas: z.coerce.number().int().min(1).max(REPLICAS_MAX).exactOptional(),
  ack: z.enum(['all', 'quorum', 'one']).exactOptional(),
  receipts: z.enum(['0', '1']).exactOptional()
})

export function parseClaimRequest(body: unknown): CID[] {
  return check(CLAIM_CIDS, body).cids.map(parseCid)
}

const BLOCKS_QUERY = z.object({
  verify: z
    .enum(['node', 'reader'])
    .optional()
    .describe('reader: local blocks are sent unverified; repeat without it if one is corrupt')
})

/** Whether the reader verifies the blocks, so that the node need not. @throws BAD_REQUEST */
export function isVerifiedByReader(query: URLSearchParams): boolean {
  return check(BLOCKS_QUERY, Object.fromEntries(query)).verify === 'reader'
}

export interface Blocks {
  cids: CID[]
  ref: { owner: PeerId; name: string } | undefined
}

export function parseBlocksRequest(body: unknown): Blocks {
  const { cids, ref } = check(BLOCKS, body)
  const [owner, name] = ref?.split('/') ?? []
  const named = owner !== undefined && name !== undefined && isRefName(name)
  return { cids: cids.map(parseCid), ref: named ? { owner: owner as PeerId, name } : undefined }
}

export interface Finish {
  root: CID
  details: { name?: string; digests?: CID; bytes: number; blocks: number }
}

export function parseFinishRequest(body: unknown): Finish {
  const { root, digests, ...details } = check(FINISH, body)
  const checked = digests === undefined ? {} : { digests: parseCid(digests) }
  return { root: parseCid(root), details: { ...details, ...checked } }
}

/** The replication factor of an upload's pin. The network's by default. */
const FINISH_QUERY = PUT.pick({ replicas: true })

export const parseFinishQuery = (query: URLSearchParams): { replicas?: number } =>
  queryOf(FINISH_QUERY, query)

export function parsePutQuery(query: URLSearchParams): PutOptions {
  const { receipts, ...request } = queryOf(PUT, query)
  return receipts === '1' ? { ...request, receipts: true } : request
}

const PUT_FILES = PUT.pick({ replicas: true, ack: true }).extend({
  /** The pin's name, if the form gives no file name. */
  name: z.string().max(4_096).exactOptional()
})

/**
 * Limits on the assumed losses of a what-if query, and on the length of each. A zone has up to 32 characters,
 * an id 64.
 */
const LOSSES_MAX = 256
const LOSS_CHARS_MAX = 5 + 64
const LOSSES = z.array(z.string().max(LOSS_CHARS_MAX)).max(LOSSES_MAX)

/** `?without=node:a&without=zone:x`. @throws BAD_REQUEST */
export function parseLossesQuery(query: URLSearchParams): { without?: string[] } {
  return query.has('without') ? { without: check(LOSSES, query.getAll('without')) } : {}
}

/** Limit on a prefix. No key is longer. */
const PREFIX = z.string().max(2_048)

/** `?prefix=2024/`, of a bucket. @throws BAD_REQUEST */
export function parsePrefixQuery(query: URLSearchParams): { prefix?: string } {
  return query.has('prefix') ? { prefix: check(PREFIX, query.get('prefix')) } : {}
}

/** @throws BAD_REQUEST */
export function parseUploadId(id: string | undefined): string {
  if (id !== undefined && /^[0-9a-f]{32}$/.test(id)) return id
  throw new CairnError('BAD_REQUEST', 'the upload id is not valid', {
    hint: 'use 32 random hexadecimal digits'
  })
}

const EVENT_TYPES: Readonly<Record<NodeEvent['type'], true>> = {
  member: true,
  repair: true,
  safe: true,
  'block-lost': true,
  fault: true,
  pin: true,
  ref: true,
  log: true
}

/** `?types=member,repair`. Without it all types. @throws BAD_REQUEST */
export function parseEventTypes(query: URLSearchParams): ReadonlySet<string> | undefined {
  const input = query.get('types')
  if (input === null) return undefined
  const types = input
    .split(',')
    .map((type) => type.trim())
    .filter((type) => type !== '')
  const unknown = types.find((type) => !Object.hasOwn(EVENT_TYPES, type))
  if (unknown === undefined) return new Set(types)
  throw new CairnError('BAD_REQUEST', `unknown event type ${JSON.stringify(unknown.slice(0, 100))}`, {
    hint: `the types are ${Object.keys(EVENT_TYPES).join(', ')}`
  })
}

export function check<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]
  const where = issue?.path.join('.') || 'the request'
  throw new CairnError('BAD_REQUEST', `${where}: ${issue?.message ?? 'not understood'}`, {
    hint: 'see the HTTP API reference for this route'
  })
}

/** Validates a query string. @throws CairnError BAD_REQUEST */
export function queryOf<T>(schema: z.ZodType<T>, query: URLSearchParams): T {
  return check(schema, Object.fromEntries(query))
}

const S3_KEY = z.strictObject({
  buckets: z.array(z.string().min(1).max(255)).min(1).max(100).exactOptional(),
  readOnly: z.boolean().exactOptional(),
  noDelete: z.boolean().exactOptional().describe('adds objects, but neither deletes nor overwrites them'),
  prefix: z.string().max(1_024).exactOptional().describe('reaches only the keys that begin with this'),
  id: z.string().max(1_024).exactOptional().describe('with secret, imports an existing key'),
  secret: z.string().max(1_024).exactOptional(),
  private: z
    .boolean()
    .exactOptional()
    .describe('opens encrypted buckets; works only on nodes with the encryption key'),
  makePrivate: z
    .string()
    .max(128)
    .exactOptional()
    .describe('id of a key to make private, instead of creating one')
})

const WITHOUT = z.object({
  without: LOSSES.exactOptional().describe('assume that node:NAME or zone:ZONE is lost (repeatable)')
})
const TYPES = z.object({
  types: z
    .string()
    .exactOptional()
    .describe(`comma-separated event types: ${Object.keys(EVENT_TYPES).join(', ')}`)
})

/** Exported for the OpenAPI description. */
export const SCHEMAS = {
  without: WITHOUT,
  statusOf: WITHOUT.extend(PUT.pick({ replicas: true }).shape),
  events: TYPES,
  replicas: z.object({ replicas: PUT.shape.replicas }),
  keep: CLAIM_CIDS,
  refuse: REFUSE,
  leases: LEASES,
  invite: z.strictObject({
    lifetimeMs: z.int().positive().exactOptional(),
    once: z.boolean().exactOptional()
  }),
  expel: z.strictObject({ node: z.string().min(1).max(256) }),
  addDisk: DISK.extend({ capacity: z.number().int().positive().exactOptional() }),
  drainDisk: DISK.extend({ force: z.boolean().exactOptional() }),
  blocks: BLOCKS,
  blocksQuery: BLOCKS_QUERY,
  finish: FINISH,
  finishQuery: FINISH_QUERY,
  put: PUT,
  putFiles: PUT_FILES,
  s3Key: S3_KEY
}
