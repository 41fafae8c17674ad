/**
 * `sign` and `verify` of `node:crypto`. Every node verifies the signatures that another has just made, so
 * those are remembered for all processes. Any other signature is really verified.
 */
import crypto, { KeyObject } from 'node:crypto'
import { createLru } from '@cairn/core'

/** Signatures that are remembered, at about 200 bytes each. A long run makes a few thousand. */
const REMEMBERED_MAX = 20_000

const valid = createLru<string, true>({ max: REMEMBERED_MAX })
const publicKeys = new WeakMap<KeyObject, string>()

/** Undefined unless the key is an Ed25519 key object. */
function nameOf(key: unknown, data: Uint8Array, signature: Uint8Array): string | undefined {
  if (!(key instanceof KeyObject) || key.asymmetricKeyType !== 'ed25519') return undefined
  const publicKey = publicKeys.getOrInsertComputed(key, () => key.export({ format: 'jwk' }).x!)
  return `${publicKey} ${crypto.hash('sha256', data, 'base64')} ${signature.toBase64()}`
}

export function sign(algorithm: string | null, data: Uint8Array, key: KeyObject): Buffer {
  const signature = crypto.sign(algorithm, data, key)
  const name = nameOf(key, data, signature)
  if (name !== undefined) valid.set(name, true)
  return signature
}

export function verify(
  algorithm: string | null,
  data: Uint8Array,
  key: KeyObject,
  signature: Uint8Array
): boolean {
  const name = nameOf(key, data, signature)
  if (name !== undefined && valid.get(name)) return true
  return crypto.verify(algorithm, data, key, signature)
}
