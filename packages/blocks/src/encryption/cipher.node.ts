/** AES-256-GCM and HMAC on Node, with synchronous OpenSSL calls. `cipher.web.ts` is the browser variant. */
import { type Cipheriv, createCipheriv, createDecipheriv, createHmac, type Decipheriv } from 'node:crypto'
import { freeNow } from '../hashing/buffers.ts'

const CIPHER = 'aes-256-gcm'
const TAG_BYTES = 16
/**
 * Bytes per OpenSSL call. glibc returns larger buffers to the system, and the page faults double the time.
 */
const SLICE_BYTES = 32 * 1024
/** GCM's counter value for the first 16 bytes of a text, appended to the nonce. */
const FIRST_COUNT = [0, 0, 0, 2]

export interface Box {
  key: Uint8Array
  /** 12 bytes. */
  nonce: Uint8Array
  /** Additional authenticated data. */
  aad?: Uint8Array
}

export function hmacSha256(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHmac('sha256', key).update(bytes).digest())
}

/** Writes the ciphertext and its 16-byte tag to the start of `into`. */
export async function encrypt(box: Box, bytes: Uint8Array, into: Uint8Array): Promise<Uint8Array> {
  const cipher = createCipheriv(CIPHER, box.key, box.nonce)
  if (box.aad !== undefined) cipher.setAAD(box.aad)
  runCipher(cipher, bytes, into)
  cipher.final()
  into.set(cipher.getAuthTag(), bytes.length)
  return into.subarray(0, bytes.length + TAG_BYTES)
}

/** Writes the plaintext to the start of `into`. Returns undefined if authentication fails. */
export async function decrypt(
  box: Box,
  ciphertext: Uint8Array,
  into: Uint8Array
): Promise<Uint8Array | undefined> {
  const length = ciphertext.length - TAG_BYTES
  if (length < 0) return undefined
  const decipher = createDecipheriv(CIPHER, box.key, box.nonce)
  if (box.aad !== undefined) decipher.setAAD(box.aad)
  decipher.setAuthTag(ciphertext.subarray(length))
  runCipher(decipher, ciphertext.subarray(0, length), into)
  try {
    decipher.final()
  } catch {
    return undefined // OpenSSL reports only that the tag does not match
  }
  return into.subarray(0, length)
}

/**
 * Decrypts as CTR without checking the tag, for ciphertext already verified by its hash. The tag check would
 * double the cost. `into` may alias the input. Use the returned array: it may not be `into`.
 */
export async function decryptKnown(
  { key, nonce }: Pick<Box, 'key' | 'nonce'>,
  ciphertext: Uint8Array,
  into: Uint8Array
): Promise<Uint8Array | undefined> {
  const length = ciphertext.length - TAG_BYTES
  if (length < 0) return undefined
  const decipher = createDecipheriv('aes-256-ctr', key, Uint8Array.of(...nonce, ...FIRST_COUNT))
  runCipher(decipher, ciphertext.subarray(0, length), into)
  return into.subarray(0, length)
}

/** Runs the cipher into `into`. Freeing OpenSSL's output buffers at once saves a third of the time. */
function runCipher(cipher: Cipheriv | Decipheriv, bytes: Uint8Array, into: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    const output = cipher.update(bytes.subarray(at, at + SLICE_BYTES))
    into.set(output, at)
    freeNow(output)
  }
}
