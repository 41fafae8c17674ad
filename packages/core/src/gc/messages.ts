/** Garbage collection messages, by which holders agree on tombstones before deleting. Wire tags 53 to 56. */
import { blockKeyCodec } from '../base/block.ts'
import { bytes, hex, list, struct, type Tagged, tagged, varint } from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { registerCodec } from '../claims/claim.ts'
import { replicasCodec } from '../placement/place.ts'
import { copyCodec, LIFE_BYTES } from './release.ts'

const number = { life: hex(LIFE_BYTES), round: varint }

/** Blocks that want the same N, and of which the same claims have ended, at the same time. */
const groupCodec = struct({
  replicas: replicasCodec,
  forS: varint,
  claims: list(registerCodec, LIMITS.releaseClaims),
  keys: list(blockKeyCodec, LIMITS.collectMany)
})

export const COLLECT_MESSAGES = {
  /**
   * "All claims that I know on these blocks have ended. Are yours the same?" For collected blocks it also
   * says how long ago that was, s, so that a holder without these claims can take them with their age.
   */
  ended: tagged(53, {
    ...number,
    copies: list(copyCodec, LIMITS.collectKeys),
    forS: list(varint, LIMITS.collectKeys)
  }),
  /** "Mine are the same, on these blocks." */
  'ended-too': tagged(54, { ...number, keys: list(blockKeyCodec, LIMITS.collectKeys) }),
  /** As `ended`, about many blocks. Older members can't read it. */
  'ended-many': tagged(55, { ...number, part: varint, groups: list(groupCodec, LIMITS.collectMany) }),
  /** "Mine are the same where a bit is set." The first block has the lowest bit of the first byte. */
  'ended-same': tagged(56, { ...number, part: varint, same: bytes(LIMITS.collectMany / 8) })
}

export type CollectMessage = Tagged<typeof COLLECT_MESSAGES>

export type MessageOf<K extends CollectMessage['type']> = Extract<CollectMessage, { type: K }>

/** The round number of messages that only tell, and ask for no answer. */
export const NO_ROUND = 0
