/** Audit messages and actions. Wire tags 70 to 79. */
import { type BlockKey, blockKeyCodec, type PeerId } from '../base/block.ts'
import { bytes, fixed, list, type Tagged, tagged, u32, varint } from '../base/codec.ts'
import {
  ACCUSATION_BYTES_MAX,
  type FaultKind,
  NONCE_BYTES,
  POSSESSION_KEYS_MAX,
  type Range,
  rangeCodec,
  STATEMENT_BYTES_MAX
} from './statements.ts'

const keys = list(blockKeyCodec, POSSESSION_KEYS_MAX)
const signed = bytes(STATEMENT_BYTES_MAX)

export const AUDIT_MESSAGES = {
  /** "Which of these do you hold, signed?" */
  'ask-hold': tagged(70, { token: varint, keys }),
  hold: tagged(71, { token: varint, signed }),
  /** "This member says that it holds these": for the others that do. */
  witness: tagged(72, { signed }),
  /** "Prove these ranges." */
  challenge: tagged(73, {
    token: varint,
    nonce: fixed(NONCE_BYTES),
    items: list(rangeCodec, POSSESSION_KEYS_MAX)
  }),
  proof: tagged(74, { token: varint, signed }),
  /** "I no longer say that I hold these, nor what I said before I started." Repeated until `retracted`. */
  retract: tagged(75, { token: varint, life: u32, upMs: varint, keys }),
  retracted: tagged(76, { token: varint }),
  /** "This is what I have against that member." */
  accuse: tagged(77, { signed: bytes(ACCUSATION_BYTES_MAX) })
}

export type AuditMessage = Tagged<typeof AUDIT_MESSAGES>

export type AuditMessageOf<K extends AuditMessage['type']> = Extract<AuditMessage, { type: K }>

/** Evidence that a member lied. */
export interface Fault {
  kind: FaultKind
  key: BlockKey
  /** Which member found it. */
  accuser: PeerId
  /** What the accused signed, inside the accusation that the accuser signed. */
  accusation: Uint8Array
}

/** What a member answered to one range. */
export type Proven = 'proven' | 'absent' | 'wrong' | 'silent'

export type AuditAction =
  | { type: 'send'; to: PeerId; message: AuditMessage }
  | {
      type: 'list-slots'
      token: number
      slots: readonly { slot: number; after: BlockKey | undefined }[]
      limit: number
    }
  | { type: 'look-up'; token: number; keys: BlockKey[] }
  /**
   * Draw a nonce and a range of each block, and compute what the holder must answer from our own verified
   * copies; answer with `challenge-made`.
   */
  | { type: 'make-challenge'; token: number; holder: PeerId; items: { key: BlockKey; size: number }[] }
  /** Work these out, from our own copies or, if `anywhere`, from any verified copy. Answer with `proved`. */
  | {
      type: 'prove'
      token: number
      holder: PeerId
      nonce: Uint8Array
      items: readonly Range[]
      anywhere: boolean
    }
  /** The answers to a challenge that a caller asked for, one for each item. */
  | { type: 'challenged'; request: number; to: PeerId; answers: Proven[] }
  /** This member is known to have lied: its copies are no longer counted. */
  | { type: 'fault'; peer: PeerId; fault: Fault }

/** What the store answers to a `look-up` or a `prove`. */
export interface FromStore {
  token: number
  found?: ReadonlyMap<BlockKey, { held: boolean }>
  digests?: readonly (Uint8Array | undefined)[]
}
