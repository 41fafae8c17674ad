/**
 * Synchronous block hashing in browsers, in plain JavaScript. At most a tenth of native speed, but faster
 * than most uplinks.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import type { HashName } from './cid.ts'

let lazy: typeof import('./hashes.web.ts').lazyHashes | undefined

/** Must be awaited before using any hash other than SHA-256. */
export async function loadHash(hash: HashName): Promise<void> {
  if (hash !== 'sha2-256') lazy ??= (await import('./hashes.web.ts')).lazyHashes
}

export function digest(hash: HashName, bytes: Uint8Array): Uint8Array {
  if (hash === 'sha2-256') return sha256(bytes)
  if (lazy === undefined) throw new RangeError(`${hash} is used before loadHash`)
  return lazy[hash](bytes)
}
