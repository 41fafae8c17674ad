/**
 * Vote receipt: a voter's signed statement that its only vote at this rank is durable. Anybody can verify it
 * offline from the voter's peer id. Receipts from a majority commit the record.
 */
import type { PeerId } from '../../base/block.ts'
import { concat, toUtf8 } from '../../base/bytes.ts'
import {
  bytes,
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  hex,
  struct,
  text,
  u8,
  varint
} from '../../base/codec.ts'
import { type Crypto, SHA256_BYTES, SIGNATURE_BYTES } from '../../base/crypto.ts'
import { CairnError } from '../../base/errors.ts'
import { NETWORK_ID_BYTES } from '../../claims/claim.ts'

const REF_RECEIPT_BYTES_MAX = 256
const VERSION = 1

const statement = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  voter: text(64) as Codec<string> as Codec<PeerId>,
  hash: hex(SHA256_BYTES),
  /**
   * The voter's wall clock, ms since 1970. Voting ignores it; the voter itself measures lifetimes from it.
   */
  timeMs: varint
})
const receipt = struct({ statement, signature: fixed(SIGNATURE_BYTES) })

export const refReceiptBytes = bytes(REF_RECEIPT_BYTES_MAX)

/** A verified receipt and its bytes. */
export interface RefReceipt {
  readonly voter: PeerId
  readonly hash: string
  readonly timeMs: number
  readonly bytes: Uint8Array
}

const DOMAIN = toUtf8('cairn-ref-vote/1\0')

function signedBytes(value: Decoded<typeof statement>): Uint8Array {
  return concat([DOMAIN, encode(statement, value)])
}

export function signVote(
  vote: { network: string; voter: PeerId; hash: string; timeMs: number },
  crypto: Pick<Crypto, 'sign'>
): RefReceipt {
  const value = { version: VERSION, ...vote }
  const signed = encode(receipt, { statement: value, signature: crypto.sign(signedBytes(value)) })
  const { voter, hash, timeMs } = vote
  return { voter, hash, timeMs, bytes: signed }
}

/** Reads and checks a receipt. @throws CairnError BAD_MESSAGE */
export function readVote(from: Uint8Array, network: string, crypto: Pick<Crypto, 'verify'>): RefReceipt {
  const { statement, signature } = decode(receipt, from)
  const isSupported = statement.version === VERSION && statement.network === network
  if (!isSupported || !crypto.verify(statement.voter, signedBytes(statement), signature)) {
    throw new CairnError('BAD_MESSAGE', 'refused a vote receipt: wrong signature, version or network')
  }
  const { voter, hash, timeMs } = statement
  return { voter, hash, timeMs, bytes: from.slice() }
}
