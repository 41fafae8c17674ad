/**
 * Slot fingerprints, the leaves of Merkle anti-entropy. Two members have the same fingerprint exactly when
 * they hold the same blocks under the same claims. It is a hash of the sorted list rather than a sum of
 * hashes, because a client chooses the digests it uploads and could make sums collide.
 */
import { type BlockKey, multihashOf } from '../base/block.ts'
import { concat, toHex, toUtf8 } from '../base/bytes.ts'
import type { Crypto } from '../base/crypto.ts'
import { comparedClaims, type HeldClaim } from './claim.ts'

/** 128 bits. Finding a collision takes 2^64 hashes, and would only delay the repair of a block. */
export const FINGERPRINT_BYTES = 16
/** The wire fingerprint of an empty slot. */
export const NO_FINGERPRINT = '00'.repeat(FINGERPRINT_BYTES)

/** Summary of the claimed blocks with one slot and replication factor: the unit of anti-entropy. */
export interface SlotSummary {
  slot: number
  replicas: number
  blocks: number
  bytes: number
  /** 32 hexadecimal digits, '' when `blocks` is 0. */
  fingerprint: string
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

/** @param items the blocks of one slot and replication factor, sorted by key */
export function fingerprintOf(items: readonly FingerprintItem[], sha256: Crypto['sha256']): string {
  if (items.length === 0) return ''
  const parts: Uint8Array[] = []
  for (const { key, claims } of items) parts.push(multihashOf(key), toUtf8(claimsDigest(claims, sha256)))
  return toHex(sha256(concat(parts)).subarray(0, FINGERPRINT_BYTES))
}
