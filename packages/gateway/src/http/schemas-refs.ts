/** Validation of requests about refs. */
import { parseCid } from '@cairn/blocks'
import {
  CairnError,
  fromHex,
  given,
  HISTORY_MAX,
  isLikePeerId,
  METADATA_MAX,
  type PeerId,
  REF_BYTES_MAX,
  REPLICAS_MAX
} from '@cairn/core'
import { type BroughtBlocks, blocksIn, type PromoteAsked, type RefAsked } from '@cairn/node'
import * as z from 'zod'
import { check, SMALL_BODY_BYTES_MAX } from './schemas.ts'

/** Limit on a proposal's body, bytes: a record in hexadecimal and its JSON envelope. */
export const PROPOSE_BODY_BYTES_MAX = 2 * REF_BYTES_MAX + 1_024
const CID_TEXT = z.string().max(160)
const HEX = z.string().regex(/^([0-9a-f]{2})+$/)

const ASKED = z.strictObject({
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
const SET = ASKED.extend({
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

export function parseRefUpdate(body: unknown): RefAsked {
  return toAsked(check(ASKED, body))
}

/** Parses a ref update, with the blocks of its root if they are included. @throws BAD_REQUEST, BAD_CAR */
export async function parseSetRef(
  body: unknown
): Promise<{ asked: RefAsked; brought?: BroughtBlocks | undefined }> {
  const { car, ack, ...asked } = check(SET, body)
  if (car === undefined) return { asked: toAsked(asked) }
  return { asked: toAsked(asked), brought: { blocks: await blocksIn(fromHex(car)), ...given({ ack }) } }
}

function toAsked({ root, ifRoot, ...asked }: z.infer<typeof ASKED>): RefAsked {
  return {
    ...asked,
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

export function parsePromotion(body: unknown, self: PeerId): PromoteAsked {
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
  update: ASKED,
  pin: PIN,
  proposed: PROPOSED,
  mirror: MIRROR,
  promotion: PROMOTION
}
