/** Validation of requests about refs. */
import { parseCid } from '@cairn/blocks'
import {
  CairnError,
  fromHex,
  HISTORY_MAX,
  isLikePeerId,
  METADATA_MAX,
  omitUndefined,
  type PeerId,
  REF_BYTES_MAX,
  REPLICAS_MAX
} from '@cairn/core'
import { type BroughtBlocks, blocksIn, type PromoteRequest, type RefRequest } from '@cairn/node'
import * as z from 'zod'
import { check, SMALL_BODY_BYTES_MAX } from './schemas.ts'

/** Limit on a proposal's body, bytes: a record in hexadecimal and its JSON envelope. */
export const PROPOSE_BODY_BYTES_MAX = 2 * REF_BYTES_MAX + 1_024
const CID_TEXT = z.string().max(160)
const HEX = z.string().regex(/^([0-9a-f]{2})+$/)

const REF_REQUEST = z.strictObject({
  /** null removes the ref, `same` leaves its root as it is. */
  root: z.union([CID_TEXT, z.null()]),
  replicas: z.int().min(1).max(REPLICAS_MAX).exactOptional(),
  lifetimeMs: z.int().nonnegative().exactOptional(),
  keep: z.int().min(0).max(HISTORY_MAX).exactOptional(),
  metadata: z
    .record(z.string().max(32), z.string().max(512))
    .refine((all) => Object.keys(all).length <= METADATA_MAX, `at most ${METADATA_MAX} entries`)
    .exactOptional(),
  ifSequence: z.int().nonnegative().exactOptional(),
  ifRoot: CID_TEXT.exactOptional(),
  settle: z.boolean().exactOptional(),
  recover: z.boolean().exactOptional(),
  share: z.boolean().exactOptional()
})
/** Limit on the CAR sent with a new name, in hexadecimal digits: twice what clients send, plus framing. */
const CAR_CHARS_MAX = 256 * 1024
export const SET_BODY_BYTES_MAX = CAR_CHARS_MAX + SMALL_BODY_BYTES_MAX
const SET = REF_REQUEST.extend({
  car: HEX.max(CAR_CHARS_MAX)
    .exactOptional()
    .describe('for a new name: a CAR of all its blocks, in hexadecimal'),
  ack: z.enum(['all', 'quorum', 'one']).exactOptional().describe('the receipts to wait for')
})
const PIN = z.strictObject({
  /** As long as a path may be (PATH_MAX). */
  name: z.string().max(4_096).exactOptional(),
  replicas: z.int().min(1).max(REPLICAS_MAX).exactOptional(),
  lifetimeMs: z.int().nonnegative().exactOptional()
})
const PROPOSED = z.strictObject({ record: HEX.max(2 * REF_BYTES_MAX) })

export function parseRefUpdate(body: unknown): RefRequest {
  return toRefRequest(check(REF_REQUEST, body))
}

/** Parses a ref update, with the blocks of its root if they are included. @throws BAD_REQUEST, BAD_CAR */
export async function parseSetRef(
  body: unknown
): Promise<{ request: RefRequest; brought?: BroughtBlocks | undefined }> {
  const { car, ack, ...request } = check(SET, body)
  if (car === undefined) return { request: toRefRequest(request) }
  return {
    request: toRefRequest(request),
    brought: { blocks: await blocksIn(fromHex(car)), ...omitUndefined({ ack }) }
  }
}

function toRefRequest({ root, ifRoot, ...request }: z.infer<typeof REF_REQUEST>): RefRequest {
  return {
    ...request,
    root: root === null ? undefined : root === 'same' ? 'same' : parseCid(root),
    ...(ifRoot === undefined ? {} : { ifRoot: parseCid(ifRoot) })
  }
}

export function parseProposedRecord(body: unknown): Uint8Array {
  return fromHex(check(PROPOSED, body).record)
}

const MIRROR = z.strictObject({
  lagMs: z.int().positive().exactOptional(),
  leaseMs: z.int().positive().exactOptional()
})

const PROMOTION = z.strictObject({
  name: z.string().max(255).exactOptional(),
  owner: z.string().exactOptional()
})

export function parsePromotion(body: unknown, self: PeerId): PromoteRequest {
  const { owner, ...named } = check(PROMOTION, body)
  return owner === undefined ? named : { ...named, owner: parseOwner(owner, self) }
}

/** The owner in a query. `self` is the node's own key. @throws BAD_REQUEST */
export function parseOwner(text: string | undefined, self: PeerId): PeerId {
  if (text === 'self') return self
  if (text !== undefined && isLikePeerId(text)) return text
  throw new CairnError('BAD_REQUEST', 'not the id of an Ed25519 key', {
    hint: 'use self for the key of the node, or an id such as 12D3KooW…'
  })
}

/** Exported for the OpenAPI description. */
export const REF_SCHEMAS = {
  set: SET,
  update: REF_REQUEST,
  pin: PIN,
  proposed: PROPOSED,
  mirror: MIRROR,
  promotion: PROMOTION
}
