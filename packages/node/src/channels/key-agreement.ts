/** X25519 by Node, for handshakes: two ends agree on a key, and derive others from it. */
import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, type KeyObject } from 'node:crypto'

/** A public key in DER, before its 32 bytes (RFC 8410). */
const PUBLIC_PREFIX = Buffer.from('302a300506032b656e032100', 'hex')
export const KEY_BYTES = 32

/** A key of our own, with the public part as bytes. */
export function makeKey(): { publicKey: Uint8Array; privateKey: KeyObject } {
  const { publicKey, privateKey } = generateKeyPairSync('x25519')
  const bytes = publicKey.export({ type: 'spki', format: 'der' }).subarray(PUBLIC_PREFIX.length)
  return { publicKey: bytes, privateKey }
}

export function agree(privateKey: KeyObject, theirs: Uint8Array): Buffer {
  const key = Buffer.concat([PUBLIC_PREFIX, theirs])
  return diffieHellman({ privateKey, publicKey: createPublicKey({ key, type: 'spki', format: 'der' }) })
}

/** Noise's HKDF: the next keys from the last one and from what was agreed on. */
export function derive(chain: Uint8Array, agreed: Uint8Array): [Uint8Array, Uint8Array, Uint8Array] {
  const bytes = new Uint8Array(hkdfSync('sha256', agreed, chain, '', 3 * KEY_BYTES))
  const part = (at: number) => bytes.subarray(at * KEY_BYTES, (at + 1) * KEY_BYTES)
  return [part(0), part(1), part(2)]
}
