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
/** The longest range of a block, bytes: hashing it costs nothing beside reading the block. */
export const RANGE_BYTES_MAX = 16 * 1024
/** The longest signed statement: 64 keys of 66 bytes with a range and a digest each, and the header. */
export const STATEMENT_BYTES_MAX = 8 * 1024
export const ACCUSATION_BYTES_MAX = STATEMENT_BYTES_MAX + 512

const head = { version: u8, network: hex(NETWORK_ID_BYTES), holder: peerIdCodec, auditor: peerIdCodec }

const hold = struct({
  ...head,
  /** A random number that names the signer's run. A restart ends what was said before. */
  life: u32,
  /** How long the signer has been running, ms. It tells a new statement from an old one. */
  upMs: varint,
  keys: list(blockKeyCodec, POSSESSION_KEYS_MAX)
})
/** "I hold these and do not ask for any of them." */
export type Hold = Decoded<typeof hold>

const range = { key: blockKeyCodec, offset: u32, length: u32 }
export const rangeCodec = struct(range)
/** A part of a block, bytes. */
export type Range = Decoded<typeof rangeCodec>

const proof = struct({
  ...head,
  nonce: fixed(NONCE_BYTES),
  items: list(struct({ ...range, digest: optional(fixed(SHA256_BYTES)) }), POSSESSION_KEYS_MAX)
})
/** The digest of each range that was asked for. Undefined for a block that is not held. */
export type Proof = Decoded<typeof proof>

const FAULT_KINDS = ['wrong-answer', 'asked-for-it'] as const
/**
 * `wrong-answer`: the member signed a digest that is not the block's. `asked-for-it`: the member signed that
 * it holds a block, and then asked for that block without saying that it was lost.
 */
export type FaultKind = (typeof FAULT_KINDS)[number]

const accusation = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  accuser: peerIdCodec,
  accused: peerIdCodec,
  kind: oneOf(FAULT_KINDS),
  key: blockKeyCodec,
  /** What the accused signed. */
  evidence: bytes(STATEMENT_BYTES_MAX)
})
/** What one member has against another. */
export type Accusation = Decoded<typeof accusation>

/** The signed bytes are kept as they are, so that checking the signature needs no encoding. */
const sealed = struct({ said: bytes(ACCUSATION_BYTES_MAX), signature: signatureCodec })

/**
 * How one kind of statement is signed and read.
 * @param signerOf the member that the statement names as its signer
 */
function statement<T extends { version: number; network: string }>(
  codec: Codec<T>,
  domain: string,
  signerOf: (value: T) => PeerId
) {
  const signed = (said: Uint8Array): Uint8Array => concat([toUtf8(domain), said])
  return {
    sign(value: Omit<T, 'version'>, { sign }: Pick<Crypto, 'sign'>): Uint8Array {
      const said = encode(codec, { version: VERSION, ...value } as T)
      return encode(sealed, { said, signature: sign(signed(said)) })
    },
    /** @throws CairnError BAD_MESSAGE */
    read(from: Uint8Array, network: string, { verify }: Pick<Crypto, 'verify'>): T {
      const { said, signature } = decode(sealed, from)
      const value = decode(codec, said)
      const isOurs = value.version === VERSION && value.network === network
      if (isOurs && verify(signerOf(value), signed(said), signature)) return value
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
 * The digest that proves a range. With the nonce in it nobody can know it before, and with the holder's name
 * in it no other member's answer can be passed on.
 * @param bytes of the range, `length` of them
 */
function rangeDigest(
  asked: { nonce: Uint8Array; holder: PeerId } & Range,
  bytesOfRange: Uint8Array,
  sha256: Crypto['sha256']
): Uint8Array {
  return sha256(concat([DIGEST_DOMAIN, encode(digested, asked), bytesOfRange]))
}

/** A range of a block of so many bytes. @param at in [0, 1), where it begins */
export function rangeOf(key: BlockKey, size: number, at: number): Range {
  const length = Math.min(size, RANGE_BYTES_MAX)
  return { key, offset: Math.floor(at * (size - length + 1)), length }
}

/** The digest of a range, computed from the whole block. Undefined if the block has no such range. */
export function proveRange(
  asked: { nonce: Uint8Array; holder: PeerId } & Range,
  block: Uint8Array,
  sha256: Crypto['sha256']
): Uint8Array | undefined {
  const { offset, length } = asked
  if (length > RANGE_BYTES_MAX || offset + length > block.length) return undefined
  return rangeDigest(asked, block.subarray(offset, offset + length), sha256)
}
