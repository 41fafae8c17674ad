/**
 * Slot fingerprints, the leaves of Merkle anti-entropy. Two members have the same fingerprint exactly when
 * they hold the same blocks under the same claims. A client chooses the digests that it uploads and could
 * make plain sums of hashes collide, so a sum is keyed with a secret that only members know.
 */
import { type BlockKey, multihashOf } from '../base/block.ts'
import { concat, toHex, toUtf8 } from '../base/bytes.ts'
import type { Crypto } from '../base/crypto.ts'
import { comparedClaims, type HeldClaim } from './claim.ts'
import { addToRangeSums, NO_RANGE_SUMS } from './range-sums.ts'

/** 128 bits. Finding a collision takes 2^64 hashes, and would only delay the repair of a block. */
export const FINGERPRINT_BYTES = 16
/** The wire fingerprint of an empty slot. */
export const NO_FINGERPRINT = '00'.repeat(FINGERPRINT_BYTES)

/**
 * `sum`: the sum of a keyed hash of each block, which a change updates in constant time. `sorted`: a hash of
 * the sorted blocks, which needs them all. Public networks have no secret.
 */
export type FingerprintScheme = 'sum' | 'sorted'

/** Smaller slots are listed in full: their changed keys are not tracked, nor their ranges compared. */
export const TRACKED_BLOCKS_MIN = 8
/** Limits on tracked keys: per slot, and in total, which is about 20 MB. */
export const TRACKED_SLOT_KEYS_MAX = 32
export const TRACKED_KEYS_MAX = 131_072

/** Summary of the claimed blocks with one slot and replication factor: the unit of anti-entropy. */
export interface SlotSummary {
  slot: number
  replicas: number
  blocks: number
  bytes: number
  /** 32 hexadecimal digits, '' when `blocks` is 0. */
  fingerprint: string
  /** In the `sum` scheme, unless `blocks` is 0. See `range-sums.ts`. */
  rangeSums?: string
  /**
   * All keys of the slot that changed since its last summary, if they were tracked. Empty if only the scheme
   * changed.
   */
  changedKeys?: readonly BlockKey[]
}

export interface FingerprintItem {
  key: BlockKey
  claims: readonly Pick<HeldClaim, 'claimant' | 'sequence' | 'live'>[]
}

/** A digest of a block's claims, 8 bytes as hex. It changes when a live claim is added, raised or ended. */
export function claimsDigest(claims: FingerprintItem['claims'], sha256: Crypto['sha256']): string {
  const lines = comparedClaims(claims)
    .map(({ claimant, sequence, live }) => `${claimant} ${sequence} ${live ? 1 : 0}\n`)
    .sort()
  return toHex(sha256(toUtf8(lines.join(''))).subarray(0, 8))
}

/** The `sorted` fingerprint. @param items the blocks of one slot and replication factor, sorted by key */
export function fingerprintOf(items: readonly FingerprintItem[], sha256: Crypto['sha256']): string {
  if (items.length === 0) return ''
  const parts: Uint8Array[] = []
  for (const { key, claims } of items) parts.push(multihashOf(key), toUtf8(claimsDigest(claims, sha256)))
  return toHex(sha256(concat(parts)).subarray(0, FINGERPRINT_BYTES))
}

/** The text whose SHA-256 is a block's term in a sum. Its claims must be sorted by claimant. */
export function summandText(secret: string, { key, claims }: FingerprintItem): string {
  let text = `${secret} ${key}`
  for (const { claimant, sequence, live } of comparedClaims(claims)) {
    text += ` ${claimant} ${sequence} ${live ? 1 : 0}`
  }
  return text
}

/**
 * Adds a term to a sum or subtracts it, modulo 2^128. The empty sum is ''.
 * @param digest in hex; its first 128 bits are the term
 */
export function addToSum(sum: string, digest: string, sign: 1 | -1): string {
  const digits = 2 * FINGERPRINT_BYTES
  const [total, term] = [BigInt(`0x0${sum}`), BigInt(`0x${digest.slice(0, digits)}`)]
  const result = BigInt.asUintN(8 * FINGERPRINT_BYTES, sign > 0 ? total + term : total - term)
  return result === 0n ? '' : result.toString(16).padStart(digits, '0')
}

/** The part of a summary in the `sum` scheme that is derived from the blocks' terms. */
export type Sums = Pick<SlotSummary, 'fingerprint' | 'rangeSums'>

/** Adds a block to both kinds of sums. @param digest of its `summandText`, in hex */
export function addToSums(sums: Sums | undefined, key: BlockKey, digest: string): Sums {
  return {
    fingerprint: addToSum(sums?.fingerprint ?? '', digest, 1),
    rangeSums: addToRangeSums(sums?.rangeSums ?? NO_RANGE_SUMS, key, digest, 1)
  }
}

/** The sums of the blocks of one slot and replication factor. */
export function sumsOf(items: readonly FingerprintItem[], secret: string, sha256: Crypto['sha256']): Sums {
  return items.reduce<Sums>(
    (sums, item) => addToSums(sums, item.key, toHex(sha256(toUtf8(summandText(secret, item))))),
    { fingerprint: '' }
  )
}
