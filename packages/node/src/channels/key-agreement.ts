/** X25519 key agreement and key derivation for handshakes, using `node:crypto`. */
import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, type KeyObject } from 'node:crypto'

/** The DER prefix before the 32 bytes of a public key (RFC 8410). */
const PUBLIC_PREFIX = Buffer.from('302a300506032b656e032100', 'hex')
export const KEY_BYTES = 32

/** Generates a key pair, with the public key as raw bytes. */
export function makeKey(): { publicKey: Uint8Array; privateKey: KeyObject } {
  const { publicKey, privateKey } = generateKeyPairSync('x25519')
  const bytes = publicKey.export({ type: 'spki', format: 'der' }).subarray(PUBLIC_PREFIX.length)
  return { publicKey: bytes, privateKey }
}

export function agree(privateKey: KeyObject, theirs: Uint8Array): Buffer {
  const key = Buffer.concat([PUBLIC_PREFIX, theirs])
  return diffieHellman({ privateKey, publicKey: createPublicKey({ key, type: 'spki', format: 'der' }) })
}

/** Noise's HKDF: derives the next keys from the chaining key and the shared secret. */
export function derive(chain: Uint8Array, agreed: Uint8Array): [Uint8Array, Uint8Array, Uint8Array] {
  const bytes = new Uint8Array(hkdfSync('sha256', agreed, chain, '', 3 * KEY_BYTES))
  const part = (at: number) => bytes.subarray(at * KEY_BYTES, (at + 1) * KEY_BYTES)
  return [part(0), part(1), part(2)]
}
