/** AES-256-GCM and HMAC in browsers. AES uses WebCrypto in secure contexts, otherwise @noble/ciphers. */
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import type { Box } from './cipher.node.ts'

const TAG_BYTES = 16
const NO_BYTES = new Uint8Array(0)

export const hmacSha256 = (key: Uint8Array, bytes: Uint8Array): Uint8Array => hmac(sha256, key, bytes)

export async function encrypt(box: Box, bytes: Uint8Array, into: Uint8Array): Promise<Uint8Array> {
  const { subtle } = globalThis.crypto
  const ciphertext =
    subtle === undefined
      ? (await fallbackCipher(box)).encrypt(bytes)
      : new Uint8Array(
          await subtle.encrypt(gcmParams(box), await keyOf(box, 'encrypt'), bytes as BufferSource)
        )
  into.set(ciphertext)
  return into.subarray(0, ciphertext.length)
}

export async function decrypt(
  box: Box,
  ciphertext: Uint8Array,
  into: Uint8Array
): Promise<Uint8Array | undefined> {
  if (ciphertext.length < TAG_BYTES) return undefined
  // both report only that authentication failed
  const bytes = await decryptBytes(box, ciphertext).catch(() => undefined)
  if (bytes === undefined) return undefined
  into.set(bytes)
  return into.subarray(0, bytes.length)
}

/** WebCrypto always checks the tag and returns a new buffer, which is used without copying. */
export function decryptKnown(
  box: Box,
  ciphertext: Uint8Array,
  _into: Uint8Array
): Promise<Uint8Array | undefined> {
  return decryptBytes(box, ciphertext).catch(() => undefined)
}

async function decryptBytes(box: Box, ciphertext: Uint8Array): Promise<Uint8Array> {
  const { subtle } = globalThis.crypto
  if (subtle === undefined) return (await fallbackCipher(box)).decrypt(ciphertext)
  return new Uint8Array(
    await subtle.decrypt(gcmParams(box), await keyOf(box, 'decrypt'), ciphertext as BufferSource)
  )
}

/** The JavaScript fallback, loaded lazily. */
async function fallbackCipher({ key, nonce, aad }: Box) {
  const { gcm } = await import('./gcm-fallback.ts')
  return gcm(key, nonce, aad)
}

function gcmParams({ nonce, aad = NO_BYTES }: Box): AesGcmParams {
  return { name: 'AES-GCM', iv: nonce as BufferSource, additionalData: aad as BufferSource }
}

function keyOf({ key }: Box, use: 'encrypt' | 'decrypt'): Promise<CryptoKey> {
  return globalThis.crypto.subtle.importKey('raw', key as BufferSource, 'AES-GCM', false, [use])
}
