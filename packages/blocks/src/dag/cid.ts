/**
 * CID creation, parsing and block verification. The CID's hash is a block's only checksum, so weak hashes are
 * rejected.
 */

import { BLOCK_BYTES_MAX, type BlockKey, blockKey, CairnError, equalBytes, multihashOf } from '@cairn/core'
import { base16, base16upper } from 'multiformats/bases/base16'
import { base32upper } from 'multiformats/bases/base32'
import { base36upper } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { digest, loadHash } from '#hash'
import { defaultCidOf, parseDefaultCid } from './default-cid.ts'

/** A block and its CID. `bytes` may be a view of a reused buffer: copy it to keep it. */
export interface Block {
  readonly cid: CID
  readonly bytes: Uint8Array
  /** For a leaf: its offset in the file. */
  readonly start?: number
}

/** Returns a block's bytes, verified against `cid`, or throws. */
export type GetBlock = (cid: CID) => Promise<Uint8Array>

/** The multicodec numbers of the hashes that may name a block. */
export const HASHES = { 'sha2-256': 0x12, 'sha2-512': 0x13, blake3: 0x1e } as const
export type HashName = keyof typeof HASHES

/** The multicodec numbers of what Cairn itself writes. It keeps blocks of any codec. */
export const CODECS = { raw: 0x55, 'dag-pb': 0x70 } as const
export type CodecName = keyof typeof CODECS

/**
 * The longest CID that may name a block: sha2-512 in base32 takes 114 characters. Base58 takes quadratic time
 * to decode, so longer texts are refused.
 */
const CID_TEXT_MAX = 160

const BY_CODE = new Map<number, HashName>(
  Object.entries(HASHES).map(([name, code]) => [code, name as HashName])
)

const REFUSED = new Map([
  [0x00, 'identity: it embeds the bytes instead of hashing them'],
  [0x11, 'sha1: SHA-1 is not collision-resistant'],
  [0xd5, 'md5: MD5 is not collision-resistant']
])

export interface CidOptions {
  hash?: HashName
  codec?: CodecName
}

export function cidOf(bytes: Uint8Array, { hash = 'sha2-256', codec = 'raw' }: CidOptions = {}): CID {
  if (hash === 'sha2-256') return cidOfDigest(digest(hash, bytes), CODECS[codec])
  return CID.createV1(CODECS[codec], Digest.create(HASHES[hash], digest(hash, bytes)))
}

/** The CID of a block whose codec is known from elsewhere, for instance from the link that led to it. */
export function cidOfKey(key: BlockKey, codec: CodecName | number): CID {
  const code = typeof codec === 'number' ? codec : CODECS[codec]
  return CID.createV1(code, Digest.decode(multihashOf(key)))
}

/** The CID of a block with a known SHA-256. */
export function cidOfDigest(sha256: Uint8Array, codec: number): CID {
  return defaultCidOf(codec, sha256) ?? CID.createV1(codec, Digest.create(HASHES['sha2-256'], sha256))
}

/**
 * Parses a CID of version 0 or 1, in base58btc, base32, base36 or base16, the last three also in upper case.
 * @throws CairnError BAD_CID if it is invalid or its hash is not allowed for blocks
 */
export function parseCid(text: string | CID): CID {
  const common = typeof text === 'string' ? parseDefaultCid(text) : undefined
  if (common !== undefined) return common
  const cid = typeof text === 'string' ? fromText(text) : CID.asCID(text)
  if (cid === null || cid === undefined) throw new CairnError('BAD_CID', 'not a CID', { hint: CID_HINT })
  keyOf(cid)
  return cid
}

const CID_HINT = 'a CID looks like bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa'

/**
 * Further multibase decoders by prefix, besides base58btc, base32 and base36. Some systems use upper case.
 */
const DECODERS = new Map(
  [base16, base16upper, base32upper, base36upper].map((base) => [base.prefix as string, base.decoder])
)

function fromText(input: string): CID {
  const text = input.trim()
  const excerpt = text.length > 60 ? `${text.slice(0, 60)}…` : text
  if (text.length > CID_TEXT_MAX)
    throw new CairnError('BAD_CID', `too long for a CID: ${excerpt}`, { hint: CID_HINT })
  try {
    const cid: CID = CID.parse(text, DECODERS.get(text[0] ?? ''))
    // Decoders accept non-minimal varints, so encode again: a block must have one canonical CID.
    return cid.version === 0
      ? cid
      : CID.createV1(cid.code, Digest.create(cid.multihash.code, cid.multihash.digest))
  } catch (cause) {
    throw new CairnError('BAD_CID', `not a CID: ${excerpt === '' ? 'it is empty' : excerpt}`, {
      cause,
      hint: CID_HINT
    })
  }
}

/** @throws CairnError BAD_CID when the hash may not name a block. */
export function keyOf(cid: CID): BlockKey {
  const { code, digest } = cid.multihash
  if (!BY_CODE.has(code)) {
    const reason = REFUSED.get(code) ?? `the unknown hash 0x${code.toString(16)}`
    throw new CairnError('BAD_CID', `a block cannot be addressed by ${reason}`, {
      hint: 'add the data again with sha2-256, sha2-512 or blake3'
    })
  }
  if (cid.multihash.bytes.length !== digest.length + 2) {
    // the multihash has a non-minimal varint for its code or length
    return blockKey(Digest.create(code, digest).bytes)
  }
  return blockKey(cid.multihash.bytes)
}

/** Whether the CID may name a block. */
export function canName(cid: CID): boolean {
  return BY_CODE.has(cid.multihash.code)
}

const IDENTITY = 0x00
/** Size limit of data inlined in a CID, as in IPFS. */
const INLINED_BYTES_MAX = 128

/** Whether the CID inlines its bytes (identity hash) instead of naming a block. */
export function isInlined({ multihash: { code, digest } }: CID): boolean {
  return code === IDENTITY && digest.length <= INLINED_BYTES_MAX
}

/** The bytes of a link's target: inlined in the CID, or fetched as a block. */
export async function bytesAt(cid: CID, getBlock: GetBlock): Promise<Uint8Array> {
  return isInlined(cid) ? cid.multihash.digest : getBlock(cid)
}

/** The hash function in the CID. @throws CairnError BAD_CID when it may not name a block. */
export function hashOf(cid: CID): HashName {
  keyOf(cid)
  return BY_CODE.get(cid.multihash.code) as HashName
}

/** Loads the hash function that `verifyBlock` needs for this CID. Browsers load most lazily. */
export async function loadHashOf(cid: CID): Promise<void> {
  const hash = BY_CODE.get(cid.multihash.code)
  if (hash !== undefined) await loadHash(hash)
}

/** @throws CairnError BLOCK_CORRUPT, or BLOCK_TOO_LARGE, or BAD_CID */
export function verifyBlock(name: CID | BlockKey, bytes: Uint8Array): void {
  const cid = typeof name === 'string' ? cidOfKey(name, 'raw') : name
  const hash = hashOf(cid)
  checkBlockSize(bytes)
  if (equalBytes(digest(hash, bytes), cid.multihash.digest)) return
  throw new CairnError(
    'BLOCK_CORRUPT',
    `the ${bytes.length} bytes do not match the hash of block ${String(name)}`,
    {
      hint: 'try another node; the sender has a corrupt copy'
    }
  )
}

export function checkBlockSize(bytes: Uint8Array): void {
  if (bytes.length <= BLOCK_BYTES_MAX) return
  throw new CairnError(
    'BLOCK_TOO_LARGE',
    `a block of ${bytes.length} bytes exceeds the limit of ${BLOCK_BYTES_MAX}`,
    {
      hint: 'put the bytes as a file, which is split into blocks'
    }
  )
}
