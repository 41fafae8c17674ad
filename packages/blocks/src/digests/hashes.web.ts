/** File digest functions, loaded lazily in browsers. */
import { md5, sha1 } from '@noble/hashes/legacy.js'
import { sha256, sha512 } from '@noble/hashes/sha2.js'

export const hashes = { md5, sha1, sha256, sha512 } as const
