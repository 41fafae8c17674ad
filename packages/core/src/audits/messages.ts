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
  /** Requests a signed statement of which of these blocks the receiver holds. */
  'ask-hold': tagged(70, { token: varint, keys }),
  hold: tagged(71, { token: varint, signed }),
  /** Forwards a possession statement to the blocks' other holders. */
  witness: tagged(72, { signed }),
  /** Requests a proof of these ranges. */
  challenge: tagged(73, {
    token: varint,
    nonce: fixed(NONCE_BYTES),
    items: list(rangeCodec, POSSESSION_KEYS_MAX)
  }),
  proof: tagged(74, { token: varint, signed }),
  /** Retracts statements about these blocks, and all from earlier runs. Resent until `retracted` arrives. */
  retract: tagged(75, { token: varint, runId: u32, upMs: varint, keys }),
  retracted: tagged(76, { token: varint }),
  /** A signed accusation with its evidence. */
  accuse: tagged(77, { signed: bytes(ACCUSATION_BYTES_MAX) })
}

export type AuditMessage = Tagged<typeof AUDIT_MESSAGES>

export type AuditMessageOf<K extends AuditMessage['type']> = Extract<AuditMessage, { type: K }>

/** Evidence that a member lied. */
export interface Fault {
  kind: FaultKind
  key: BlockKey
  /** The member that detected the fault. */
  accuser: PeerId
  /** The signed accusation, which contains the statement that the accused signed. */
  accusation: Uint8Array
}

/** The result of challenging one range. */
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
   * Draw a nonce and a range of each block, and compute the expected digests from our verified replicas.
   * Reply with `challenge-made`.
   */
  | { type: 'make-challenge'; token: number; holder: PeerId; items: { key: BlockKey; size: number }[] }
  /**
   * Compute these digests from local replicas or, with `anywhere`, from any verified one. Reply with
   * `proved`.
   */
  | {
      type: 'prove'
      token: number
      holder: PeerId
      nonce: Uint8Array
      items: readonly Range[]
      anywhere: boolean
    }
  /** The results of a caller's challenge, one per item. */
  | { type: 'challenged'; request: number; to: PeerId; answers: Proven[] }
  /** The member was caught lying, so its replicas no longer count. */
  | { type: 'fault'; peer: PeerId; fault: Fault }

/** The store's reply to `look-up` or `prove`. */
export interface FromStore {
  token: number
  found?: ReadonlyMap<BlockKey, { held: boolean }>
  digests?: readonly (Uint8Array | undefined)[]
}
