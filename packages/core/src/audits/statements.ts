/**
 * Signed audit statements: possession, proofs and accusations. A proof is a hash of a nonce and a random
 * range of a block, so only a member with the block can compute it, and any other member with the block can
 * verify it.
 * The encodings are frozen: version 1 stays readable, and a new version gets a new first byte.
 */
import { type BlockKey, blockKeyCodec, type PeerId } from '../base/block.ts'
import { concat, toUtf8 } from '../base/bytes.ts'
import {
  bytes,
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  hex,
  list,
  oneOf,
  optional,
  struct,
  u8,
  u32,
  varint
} from '../base/codec.ts'
import { type Crypto, SHA256_BYTES } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { NETWORK_ID_BYTES } from '../claims/claim.ts'
import { peerIdCodec, signatureCodec } from '../membership/member.ts'

const VERSION = 1
/** Blocks in one statement. A proof for 64 takes 6 KiB. */
export const POSSESSION_KEYS_MAX = 64
export const NONCE_BYTES = 16
/** Maximum length of a challenged range, bytes. Hashing it is cheap compared with reading the block. */
export const RANGE_BYTES_MAX = 16 * 1024
/** The longest signed statement: 64 keys of 66 bytes with a range and a digest each, and the header. */
export const STATEMENT_BYTES_MAX = 8 * 1024
export const ACCUSATION_BYTES_MAX = STATEMENT_BYTES_MAX + 512

const head = { version: u8, network: hex(NETWORK_ID_BYTES), holder: peerIdCodec, auditor: peerIdCodec }

const hold = struct({
  ...head,
  /** Random id of the signer's run. A restart voids earlier statements. */
  runId: u32,
  /** The signer's uptime, ms, which orders its statements. */
  upMs: varint,
  keys: list(blockKeyCodec, POSSESSION_KEYS_MAX)
})
/** Possession statement: the signer holds these blocks and is not requesting any of them. */
export type Hold = Decoded<typeof hold>

const range = { key: blockKeyCodec, offset: u32, length: u32 }
export const rangeCodec = struct(range)
/** A byte range of a block. */
export type Range = Decoded<typeof rangeCodec>

const proof = struct({
  ...head,
  nonce: fixed(NONCE_BYTES),
  items: list(struct({ ...range, digest: optional(fixed(SHA256_BYTES)) }), POSSESSION_KEYS_MAX)
})
/** The digest of each challenged range. Undefined for a block that is not held. */
export type Proof = Decoded<typeof proof>

const FAULT_KINDS = ['wrong-answer', 'asked-for-it'] as const
/**
 * `wrong-answer`: the member signed a wrong digest. `asked-for-it`: the member attested a block and then
 * requested it without a retraction.
 */
export type FaultKind = (typeof FAULT_KINDS)[number]

const accusation = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  accuser: peerIdCodec,
  accused: peerIdCodec,
  kind: oneOf(FAULT_KINDS),
  key: blockKeyCodec,
  /** The statement that the accused signed. */
  evidence: bytes(STATEMENT_BYTES_MAX)
})
/** An accusation of one member by another. */
export type Accusation = Decoded<typeof accusation>

/** The signed bytes are stored verbatim, so verification needs no re-encoding. */
const signedStatement = struct({ statement: bytes(ACCUSATION_BYTES_MAX), signature: signatureCodec })

/**
 * Signing and parsing for one kind of statement.
 * @param signerOf the member that the statement names as its signer
 */
function statement<T extends { version: number; network: string }>(
  codec: Codec<T>,
  domain: string,
  signerOf: (value: T) => PeerId
) {
  const signed = (statement: Uint8Array): Uint8Array => concat([toUtf8(domain), statement])
  return {
    sign(value: Omit<T, 'version'>, { sign }: Pick<Crypto, 'sign'>): Uint8Array {
      const statement = encode(codec, { version: VERSION, ...value } as T)
      return encode(signedStatement, { statement, signature: sign(signed(statement)) })
    },
    /** @throws CairnError BAD_MESSAGE */
    read(from: Uint8Array, network: string, { verify }: Pick<Crypto, 'verify'>): T {
      const { statement, signature } = decode(signedStatement, from)
      const value = decode(codec, statement)
      const isOurs = value.version === VERSION && value.network === network
      if (isOurs && verify(signerOf(value), signed(statement), signature)) return value
      throw new CairnError('BAD_MESSAGE', 'refused audit statement: invalid signature, version or network')
    }
  }
}

export const { sign: signHold, read: readHold } = statement(hold, 'cairn-hold/1\0', (one) => one.holder)
export const { sign: signProof, read: readProof } = statement(proof, 'cairn-proof/1\0', (one) => one.holder)
export const { sign: signAccusation, read: readAccusation } = statement(
  accusation,
  'cairn-accusation/1\0',
  (one) => one.accuser
)

const DIGEST_DOMAIN = toUtf8('cairn-range/1\0')
const digested = struct({ nonce: fixed(NONCE_BYTES), holder: peerIdCodec, ...range })

/**
 * The digest that proves possession of a range. The nonce prevents precomputation, and the holder's id
 * prevents reuse of another member's proof.
 * @param bytesOfRange the `length` bytes of the range
 */
function rangeDigest(
  challenge: { nonce: Uint8Array; holder: PeerId } & Range,
  bytesOfRange: Uint8Array,
  sha256: Crypto['sha256']
): Uint8Array {
  return sha256(concat([DIGEST_DOMAIN, encode(digested, challenge), bytesOfRange]))
}

/** The range to challenge in a block of `size` bytes. @param at its relative start, in [0, 1) */
export function rangeOf(key: BlockKey, size: number, at: number): Range {
  const length = Math.min(size, RANGE_BYTES_MAX)
  return { key, offset: Math.floor(at * (size - length + 1)), length }
}

/** The digest of a range, computed from the whole block. Undefined if the block has no such range. */
export function proveRange(
  challenge: { nonce: Uint8Array; holder: PeerId } & Range,
  block: Uint8Array,
  sha256: Crypto['sha256']
): Uint8Array | undefined {
  const { offset, length } = challenge
  if (length > RANGE_BYTES_MAX || offset + length > block.length) return undefined
  return rangeDigest(challenge, block.subarray(offset, offset + length), sha256)
}
