/** Schemas that several resources share, and the check of a response schema against the node's type. */
import { type PeerId, REF_PAGE, REPLICAS_MAX } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'
import type { Usage } from '../api/index.ts'

/** A CID as text is about 60 characters, a sha2-512 one 115; with slack for the quotes. */
export const CID_CHARS_MAX = 160
/** Linux's PATH_MAX, bytes. */
export const PATH_BYTES_MAX = 4_096
/** Limit on the CIDs in a request body. An upload writes a claim for each before it responds. */
export const CIDS_MAX = 8_192
export const CIDS_BODY_BYTES_MAX = CIDS_MAX * CID_CHARS_MAX

export const CID_TEXT = z.string().max(CID_CHARS_MAX)
export const CIDS = z.strictObject({ cids: z.array(CID_TEXT).min(1).max(CIDS_MAX) })
export const COUNT = z.int().nonnegative()
export const PIN_LABEL = z.string().max(PATH_BYTES_MAX).exactOptional()
export const REPLICAS = z.int().min(1).max(REPLICAS_MAX).exactOptional()
export const ACK = z.enum(['all', 'quorum', 'one']).exactOptional()
export const QUERY_REPLICAS = z.coerce.number().int().min(1).max(REPLICAS_MAX).exactOptional()
/** Also serves as a flag, which is set whatever its value: `?force`, `?force=1`. */
export const QUERY_TEXT = z.string().max(4_096).exactOptional()

/** The parameters of a listing with pages, and the field of its response. */
export const PAGE_QUERY = {
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(REF_PAGE)
    .exactOptional()
    .describe('size of a page; without it, the response has everything'),
  after: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .exactOptional()
    .describe('`next` of the previous page')
}
export const nextPage = z
  .string()
  .optional()
  .describe('absent in the last page; any other may be short or empty')

/** A type as `toJson` serialises it, with all fields present. */
type Written<T> = T extends CID | Uint8Array | bigint | PeerId
  ? string
  : T extends readonly (infer Item)[]
    ? Written<Item>[]
    : T extends object
      ? { [K in keyof T]-?: Written<Exclude<T[K], undefined>> }
      : T
type Same<A, B> = [A] extends [B] ? ([B] extends [A] ? unknown : never) : never

/** A schema with exactly the fields of the type. Code generators turn a named one into a type. */
export function shapeOf<T>() {
  return <S extends z.ZodType>(schema: S & Same<Written<T>, Written<z.output<S>>>, id?: string): S =>
    id === undefined ? schema : schema.meta({ id })
}

export const text = z.string()
export const number = z.number()
export const flag = z.boolean()
export const peer = text.describe('id of a node or key')
export const cid = text.describe('a CID')
export const hex = text.describe('bytes, in hexadecimal digits')
export const atMs = number.describe('ms since 1970')
export const memberState = z.enum(['alive', 'suspect', 'dead', 'leaving', 'left'])
export const faultKind = z.enum(['wrong-answer', 'asked-for-it'])
export const holder = { peer, name: text, blocks: number }
export const forecast = { saidSeconds: number, tookSeconds: number, blocks: number, bytes: number, atMs }
export const clockProblem = z.object({ earliestMs: number, message: text, hint: text })

export const usage = shapeOf<Usage>()(
  z.object({
    blocks: number,
    bytes: number,
    savedBytes: number.optional(),
    diskBytes: number,
    capacity: number,
    full: flag,
    diskFull: z.literal(true).optional(),
    readOnly: flag
  }),
  'DiskUsage'
)
