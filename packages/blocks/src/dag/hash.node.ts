/**
 * Synchronous block hashing on Node, with OpenSSL and native BLAKE3. 1 MiB of sha2-256 takes 0.6 ms; `subtle`
 * would halve the main thread's share, but copies its input and is asynchronous.
 */
import { hash as native } from 'node:crypto'
import { createRequire } from 'node:module'
import { blake3 as plainBlake3 } from '@noble/hashes/blake3.js'
import type { HashName } from './cid.ts'

type Blake3 = (bytes: Uint8Array) => Uint8Array

/**
 * Loads native BLAKE3, which may be missing for this platform. The JavaScript fallback is ten times slower.
 */
export function loadBlake3(require: (name: string) => unknown = createRequire(import.meta.url)): Blake3 {
  try {
    return (require('@napi-rs/blake-hash') as { blake3: Blake3 }).blake3
  } catch {
    return plainBlake3
  }
}

let blake3: Blake3 | undefined

/** No-op on Node. */
export async function loadHash(_hash: HashName): Promise<void> {}

export function digest(hash: HashName, bytes: Uint8Array): Uint8Array {
  switch (hash) {
    case 'sha2-256':
      // Digest to a string: a buffer allocated by OpenSSL costs more than hashing a small block.
      return Buffer.from(native('sha256', bytes, 'binary'), 'binary')
    case 'sha2-512':
      return native('sha512', bytes, 'buffer')
    case 'blake3':
      blake3 ??= loadBlake3() // loaded lazily, since few blocks use it
      return blake3(bytes)
  }
}
