/** Garbage collection messages, by which holders agree on tombstones before deleting. Wire tags 53 to 56. */
import { blockKeyCodec } from '../base/block.ts'
import { bytes, hex, list, struct, type Tagged, tagged, varint } from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { registerCodec } from '../claims/claim.ts'
import { replicasCodec } from '../placement/partition.ts'
import { RUN_ID_BYTES } from './trim.ts'

const number = { runId: hex(RUN_ID_BYTES), round: varint }

/** Blocks with the same replication factor, tombstones and tombstone age. */
const groupCodec = struct({
  replicas: replicasCodec,
  forS: varint,
  claims: list(registerCodec, LIMITS.trimClaims),
  keys: list(blockKeyCodec, LIMITS.collectMany)
})

export const COLLECT_MESSAGES = {
  // Tags 53 and 54 are retired.
  /**
   * Reports that all claims known to the sender are tombstones, and asks whether the receiver's match. For
   * collected blocks, `forS` is the tombstones' age in seconds, which a holder that lacks them adopts.
   */
  'gc-query-batch': tagged(55, { ...number, part: varint, groups: list(groupCodec, LIMITS.collectMany) }),
  /** Reply to a batch: a set bit means that the claims match. Block 0 is the lowest bit of byte 0. */
  'gc-agree-batch': tagged(56, { ...number, part: varint, same: bytes(LIMITS.collectMany / 8) })
}

export type CollectMessage = Tagged<typeof COLLECT_MESSAGES>

export type MessageOf<K extends CollectMessage['type']> = Extract<CollectMessage, { type: K }>

/** The round number of broadcasts, which get no reply. */
export const NO_ROUND = 0
