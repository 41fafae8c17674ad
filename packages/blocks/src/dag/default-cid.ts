/**
 * Fast paths for the common CID (version 1, SHA-256, raw or dag-pb). The generic ones allocate several
 * buffers and a cache for each CID, which would dominate the cost of a small block.
 */
import { CID } from 'multiformats/cid'
import { Digest } from 'multiformats/hashes/digest'
import { createSlabs } from '../memory/slab.ts'

const [RAW, DAG_PB, SHA256] = [0x55, 0x70, 0x12]
const DIGEST_BYTES = 32
export const DEFAULT_CID_BYTES = 4 + DIGEST_BYTES
const BASE32 = Array.from('abcdefghijklmnopqrstuvwxyz234567', (char) => char.charCodeAt(0))
const DIGIT_VALUES = Uint8Array.from({ length: 128 }, (_, code) => BASE32.indexOf(code))
/** Its text, with no bit set in the padding of the last digit. */
const DEFAULT_TEXT = /^baf(?:kr|yb)ei[a-h][a-z2-7]{50}[aeimquy4]$/
/** The character codes of a text: `b` for base32, and 58 digits. */
const codes = new Array<number>(59).fill('b'.charCodeAt(0))

/** Few, because a node may hold one CID of many for a long time. */
const allocate = createSlabs(3 * DEFAULT_CID_BYTES)

function isDefault(bytes: Uint8Array): boolean {
  const hasCodec = bytes[1] === RAW || bytes[1] === DAG_PB
  const hasHash = bytes[2] === SHA256 && bytes[3] === DIGEST_BYTES
  return bytes[0] === 1 && hasCodec && hasHash && bytes.length >= DEFAULT_CID_BYTES
}

/** The multihash is a view of `bytes`. */
function cidOver({ buffer, byteOffset }: Uint8Array, own: Uint8Array): CID {
  const digest = new Uint8Array(buffer, byteOffset + 4, DIGEST_BYTES)
  const multihash = new Uint8Array(buffer, byteOffset + 2, 2 + DIGEST_BYTES)
  return new CID(1, own[1] as number, new Digest(SHA256, DIGEST_BYTES, digest, multihash), own)
}

/** Like `CID.decodeFirst`; the digest is a view of `bytes`. Undefined for any other kind of CID. */
export function defaultCid(bytes: Uint8Array): CID | undefined {
  if (!isDefault(bytes)) return undefined
  const own = allocate(DEFAULT_CID_BYTES)
  for (let i = 0; i < DEFAULT_CID_BYTES; i++) own[i] = bytes[i] as number
  return cidOver(bytes, own)
}

/** Copies the digest. Undefined for another codec or length. */
export function defaultCidOf(codec: number, sha256: Uint8Array): CID | undefined {
  if ((codec !== RAW && codec !== DAG_PB) || sha256.length !== DIGEST_BYTES) return undefined
  const bytes = allocate(DEFAULT_CID_BYTES)
  bytes.set([1, codec, SHA256, DIGEST_BYTES])
  bytes.set(sha256, 4)
  return cidOver(bytes, bytes)
}

/** Undefined for any other text. */
export function parseDefaultCid(text: string): CID | undefined {
  if (!DEFAULT_TEXT.test(text)) return undefined
  const bytes = allocate(DEFAULT_CID_BYTES)
  for (let i = 1, at = 0, value = 0, bits = 0; i < text.length; i++) {
    value = (value << 5) | (DIGIT_VALUES[text.charCodeAt(i)] as number)
    bits += 5
    if (bits < 8) continue
    bits -= 8
    bytes[at++] = value >> bits
  }
  return cidOver(bytes, bytes)
}

/** The text of any binary CID. */
export function textOfCid(bytes: Uint8Array): string {
  if (bytes.length !== DEFAULT_CID_BYTES || !isDefault(bytes)) return CID.decode(bytes).toString()
  for (let i = 1, at = 0, value = 0, bits = 0; i < codes.length; i++) {
    if (bits < 5) {
      value = (value << 8) | (bytes[at++] ?? 0)
      bits += 8
    }
    bits -= 5
    codes[i] = BASE32[(value >> bits) & 31] as number
  }
  return String.fromCharCode(...codes)
}

/** A map key for a binary CID or multihash. Spreading a typed array would take ten times as long. */
export const idOfCid = (bytes: Uint8Array): string => Reflect.apply(String.fromCharCode, undefined, bytes)
