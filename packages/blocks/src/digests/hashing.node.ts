/**
 * File digest functions on Node: OpenSSL, with a JavaScript fallback for those it refuses (MD5 under FIPS).
 */
import { createHash, hash } from 'node:crypto'
import { toHex } from '@cairn/core'
import { md5, sha1 } from '@noble/hashes/legacy.js'
import { sha256, sha512 } from '@noble/hashes/sha2.js'
import type { DigestName } from './digests.ts'

/** An incremental hash with a hexadecimal digest. */
export interface Hashing {
  update(bytes: Uint8Array): unknown
  digest(): string
}

const PLAIN = { md5, sha1, sha256, sha512 } as const

export function hashing(name: DigestName, create = createHash): Hashing {
  try {
    const native = create(name)
    return { update: (bytes) => native.update(bytes), digest: () => native.digest('hex') }
  } catch {
    const plain = PLAIN[name].create() // whatever the reason that OpenSSL refuses, the digest is the same
    return { update: (bytes) => plain.update(bytes), digest: () => toHex(plain.digest()) }
  }
}

/** The digest of a whole content at once. */
export function hashNow(name: DigestName, bytes: Uint8Array, native = hash): string {
  try {
    return native(name, bytes, 'hex')
  } catch {
    return toHex(PLAIN[name](bytes))
  }
}

/** Whether OpenSSL computes this digest. */
export function isNative(name: DigestName): boolean {
  try {
    createHash(name)
    return true
  } catch {
    return false
  }
}
