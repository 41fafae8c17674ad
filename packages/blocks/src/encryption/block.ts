/**
 * Keyed convergent encryption of one block. Its key derives from the owner's secret and the plaintext, so
 * equal blocks deduplicate and no key encrypts two different texts.
 * Specified in docs/internals/encrypted-format.md.
 */
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import { decryptKnown, encrypt } from '#cipher'
import { type Block, cidOf } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { ACCESS_BYTES, accessAfterLength, HASH_BYTES, uint32 } from './access.ts'
import { hmacOf } from './keys.ts'

/**
 * The forms of a text, and what its trailer counts: accesses of version 1; the plain bytes of a compressed
 * leaf; the bytes of accesses that each follow their length; the hashes and keys of a compressed node.
 */
export const FORMS = { plain: 0, compressed: 2, node: 3, compressedNode: 4 } as const
/** The trailer after the padding: the block's length (4), the form (1) and a count (3). */
export const TRAILER_BYTES = 8
const TAG_BYTES = 16
/** The overhead of an encrypted block beyond its text and padding. */
export const OVERHEAD_BYTES = TRAILER_BYTES + TAG_BYTES
const PLAINTEXT_BYTES_MAX = BLOCK_BYTES_MAX - OVERHEAD_BYTES
/** Minimum padded length, so that short texts are indistinguishable. */
const TEXT_BYTES_MIN = 256
/** Significant bits of a padded length, which reveals the true length to within 1/32. */
const SIGNIFICANT_BITS = 6
/** A fixed nonce is safe, because each key encrypts only one text. */
const NONCE = new Uint8Array(12)

/** Rounds up to a number with at most six significant bits. */
export function roundedUp(number: number): number {
  const step = 2 ** Math.max(0, Math.floor(Math.log2(Math.max(1, number))) + 1 - SIGNIFICANT_BITS)
  return Math.ceil(number / step) * step
}

/** From this size on, ciphertexts are padded to whole pages, for zero-copy I/O. */
const PAGED_BYTES_MIN = 64 * 1024
const PAGE_BYTES = 4_096

/** The ciphertext size for a padded text of this length. */
export function ciphertextLength(length: number): number {
  const bytes = length + OVERHEAD_BYTES
  return bytes < PAGED_BYTES_MIN ? bytes : Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES
}

export const paddedLength = (bytes: number): number => Math.max(TEXT_BYTES_MIN, roundedUp(bytes))

export interface Plaintext {
  /** Key derivation input besides the length. It must determine the whole text. */
  keyInfo: readonly Uint8Array[]
  bytes: Uint8Array
  /** The accesses of its links, in order. */
  accesses: Uint8Array
  length: number
  /** For a form other than `plain`. */
  trailer?: Trailer | undefined
}

interface Trailer {
  form: number
  count: number
}

/** Reusable buffers for one block at a time. Fresh memory would cost as much as the encryption. */
export interface Scratch {
  text(length: number): Uint8Array
  ciphertext(length: number): Uint8Array
}

export function newScratch(): Scratch {
  return { text: growingBuffer(), ciphertext: growingBuffer() }
}

/** It grows on demand, because allocating for the largest block takes longer than a small put. */
function growingBuffer(): (length: number) => Uint8Array {
  let buffer = new Uint8Array(0)
  return (length) => {
    if (length > buffer.length) buffer = new Uint8Array(Math.min(2 * length, BLOCK_BYTES_MAX))
    return buffer.subarray(0, length)
  }
}

/** Encrypts a block into `scratch`, which the next call overwrites. @throws CairnError BLOCK_TOO_LARGE */
export async function encryptBlock(
  key: Uint8Array,
  { keyInfo, bytes, accesses, length: wanted, trailer }: Plaintext,
  scratch: Scratch
): Promise<{ block: Block; access: Uint8Array }> {
  const length = ciphertextLength(wanted) - OVERHEAD_BYTES
  if (length > PLAINTEXT_BYTES_MAX) {
    throw new CairnError('BLOCK_TOO_LARGE', `a block of ${bytes.length} bytes is too large to encrypt`, {
      hint: 'put the bytes as a file, which is split into blocks'
    })
  }
  const text = writeText(scratch.text(length + TRAILER_BYTES), { bytes, below: accesses }, trailer)
  const own = hmacOf(key, uint32(length), ...keyInfo, accesses)
  const ciphertext = await encrypt(
    { key: own, nonce: NONCE },
    text,
    scratch.ciphertext(length + OVERHEAD_BYTES)
  )
  const cid = cidOf(ciphertext)
  const access = new Uint8Array(ACCESS_BYTES)
  access.set(cid.multihash.digest)
  access.set(own, HASH_BYTES)
  return { block: { cid, bytes: ciphertext }, access }
}

/** Encodes the plaintext: block, accesses, zero padding and trailer. */
export function writeText(
  text: Uint8Array,
  { bytes, below }: Decrypted,
  { form, count }: Trailer = { form: FORMS.plain, count: below.length / ACCESS_BYTES }
): Uint8Array {
  text.set(bytes)
  text.set(below, bytes.length)
  text.fill(0, bytes.length + below.length)
  const view = new DataView(text.buffer, text.byteOffset + text.length - TRAILER_BYTES)
  view.setUint32(0, bytes.length)
  view.setUint32(4, count)
  view.setUint8(4, form)
  return text
}

/** @throws CairnError BAD_DAG */
export function readText(text: Uint8Array): Decrypted & Trailer {
  const length = text.length - TRAILER_BYTES
  if (length < 0) return badDag('an encrypted block is truncated')
  const view = new DataView(text.buffer, text.byteOffset + length)
  const end = view.getUint32(0)
  const [form, count] = [view.getUint8(4), view.getUint32(4) % 2 ** 24]
  if (!Object.values<number>(FORMS).includes(form)) badDag(`an encrypted block has the unknown form ${form}`)
  const belowEnd = end + (form === FORMS.compressed ? 0 : form === FORMS.node ? count : count * ACCESS_BYTES)
  if (belowEnd > length) return badDag('an encrypted block declares more bytes than it has')
  return { bytes: text.subarray(0, end), below: text.subarray(end, belowEnd), form, count }
}

/** The accesses in a text, in the order of its links. @throws CairnError BAD_DAG */
export function accessesIn({ below, form }: { below: Uint8Array; form?: number }): Uint8Array[] {
  const accesses: Uint8Array[] = []
  for (let at = 0; at < below.length;) {
    const hasLength = form === FORMS.node
    const access = hasLength ? accessAfterLength(below, at) : below.subarray(at, at + ACCESS_BYTES)
    accesses.push(access)
    at += access.length + (hasLength ? 1 : 0)
  }
  return accesses
}

export interface Decrypted {
  bytes: Uint8Array
  below: Uint8Array
}

/**
 * @param ciphertext the ciphertext, already verified against the hash in the access
 * @param into a buffer as long as `ciphertext`, or `ciphertext` itself
 * @throws CairnError BAD_DAG
 */
export async function decryptBlock(
  access: Uint8Array,
  ciphertext: Uint8Array,
  into: Uint8Array
): Promise<Decrypted & Trailer> {
  const key = access.subarray(HASH_BYTES, ACCESS_BYTES)
  const text = await decryptKnown({ key, nonce: NONCE }, ciphertext, into)
  return text === undefined ? badDag('an encrypted block is truncated') : readText(text)
}
