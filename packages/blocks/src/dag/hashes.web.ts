/** Rarely used block hashes, loaded lazily in browsers. */
import { blake3 } from '@noble/hashes/blake3.js'
import { sha512 } from '@noble/hashes/sha2.js'

export const lazyHashes = { 'sha2-512': sha512, blake3 } as const
