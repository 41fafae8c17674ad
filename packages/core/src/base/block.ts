/**
 * Block keys and slots. A block's key is its multihash (the CID without the codec), so identical bytes are
 * stored once whatever their codec. Its slot is the first 16 bits of the digest: the partition used for
 * placement and anti-entropy.
 */

import { digitAt, fromHex, toHex } from './bytes.ts'
import { appendHex, type Codec, takeHex } from './codec.ts'
import { CairnError } from './errors.ts'

declare const BLOCK_KEY: unique symbol
/** A multihash in lower-case hexadecimal. Keys sort in the order of their bytes. */
export type BlockKey = string & { readonly [BLOCK_KEY]: true }

declare const PEER_ID: unique symbol
/** A libp2p peer id of an Ed25519 key, as text (`12D3KooW…`). */
export type PeerId = string & { readonly [PEER_ID]: true }

/** Whether a string has the form of a member id. All members have Ed25519 keys. */
export function isLikePeerId(text: string): text is PeerId {
  return /^12D3[1-9A-HJ-NP-Za-km-z]{48}$/.test(text)
}

/** The number of equal partitions of the hash space. */
export const SLOTS = 65_536
/** Maximum block size, bytes. Also Bitswap's limit, so any IPFS peer accepts every block. */
export const BLOCK_BYTES_MAX = 2 * 1024 * 1024

/**
 * Permitted hash functions by multicodec, with digest length in bytes. MD5 and SHA-1 are excluded because
 * they can be forged, and identity because it is not a checksum.
 */
export const BLOCK_HASHES = { 18: 32, 19: 64, 30: 32 } as const
export type BlockHash = keyof typeof BLOCK_HASHES

/** The key of a binary multihash. @throws CairnError BAD_CID if the hash function is not permitted */
export function blockKey(multihash: Uint8Array): BlockKey {
  const length = BLOCK_HASHES[multihash[0] as BlockHash] as number | undefined
  if (length === undefined || multihash[1] !== length || multihash.length !== length + 2) {
    throw new CairnError('BAD_CID', 'unsupported block hash: use sha2-256, sha2-512 or blake3')
  }
  return toHex(multihash) as BlockKey
}

export function multihashOf(key: BlockKey): Uint8Array {
  return fromHex(key)
}

/** The slot of a block: 0 … SLOTS - 1. */
export function slotOf(key: BlockKey): number {
  let slot = 0
  for (let i = 4; i < 8; i++) slot = 16 * slot + digitAt(key, i)
  return slot
}

/** A multihash on the wire. It needs no length prefix: the hash function determines the length. */
export const blockKeyCodec: Codec<BlockKey> = {
  write(out, key) {
    appendHex(out, key)
  },
  read(from) {
    const [hash, length] = [from.bytes[from.offset], from.bytes[from.offset + 1]]
    if (length === undefined || BLOCK_HASHES[hash as BlockHash] !== length) {
      throw new CairnError('BAD_MESSAGE', 'malformed message: invalid block key')
    }
    return takeHex(from, length + 2) as BlockKey
  }
}
