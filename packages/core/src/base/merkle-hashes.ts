/** The two hashes of a Merkle tree (`merkle.ts`), with the prefixes of RFC 6962. */
import { SHA256_BYTES } from './crypto.ts'

export type Sha256 = (bytes: Uint8Array) => Uint8Array

const LEAF = 0
const NODE = 1

/** Scratch buffer for hash inputs. Allocating one per input would cost more than the hash. */
const joined = new Uint8Array(1_024)
const pair = joined.subarray(0, 1 + 2 * SHA256_BYTES)

export function leafHash(leaf: Uint8Array, sha256: Sha256): Uint8Array {
  const length = 1 + leaf.length
  const input = length <= joined.length ? joined.subarray(0, length) : new Uint8Array(length)
  input[0] = LEAF
  input.set(leaf, 1)
  return sha256(input)
}

export function nodeHash(left: Uint8Array, right: Uint8Array, sha256: Sha256): Uint8Array {
  pair[0] = NODE
  pair.set(left, 1)
  pair.set(right, 1 + SHA256_BYTES)
  return sha256(pair)
}
