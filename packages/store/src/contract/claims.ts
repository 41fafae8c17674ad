/**
 * A block's claims as a set of last-writer-wins registers: merge, encoding, and the digest that anti-entropy
 * compares. Merging is commutative, associative and idempotent (state-based CRDT, Shapiro et al. 2011).
 */
import { hash } from 'node:crypto'
import {
  type BlockKey,
  bool,
  bytes,
  CairnError,
  type Codec,
  comparedClaims,
  encode,
  fromHex,
  type HeldClaim,
  isUnsigned,
  list,
  outranks,
  type PeerId,
  REPLICAS_MAX,
  type Register,
  struct,
  toHex,
  u8,
  varint,
  withoutSignature
} from '@cairn/core'
import { CLAIMANT_BYTES_MAX, CLAIMS_PER_BLOCK_MAX, type Entry, PROOF_BYTES_MAX } from './store.ts'

const rawClaimant = bytes(CLAIMANT_BYTES_MAX)

const claimant: Codec<string> = {
  write: (out, value) => rawClaimant.write(out, fromHex(value)),
  read: (from) => toHex(rawClaimant.read(from))
}

const claimCodec: Codec<HeldClaim> = struct({
  claimant,
  sequence: varint,
  live: bool,
  replicas: u8,
  proof: bytes(PROOF_BYTES_MAX)
})

export const claimsCodec: Codec<HeldClaim[]> = list(claimCodec, CLAIMS_PER_BLOCK_MAX)

const comparedCodec = list(struct({ claimant, sequence: varint, live: bool }), CLAIMS_PER_BLOCK_MAX)

const CLAIMANT = new RegExp(`^(?:[0-9a-f]{2}){1,${CLAIMANT_BYTES_MAX}}$`)

/** @throws RangeError for a malformed claim */
export function checkClaims(claims: readonly HeldClaim[]): void {
  for (const { claimant, sequence, replicas, proof } of claims) {
    if (!CLAIMANT.test(claimant)) {
      throw new RangeError(`a claimant must have 1 to ${CLAIMANT_BYTES_MAX} bytes`)
    }
    if (!Number.isSafeInteger(sequence) || sequence < 0)
      throw new RangeError(`invalid claim sequence: ${sequence}`)
    if (!Number.isInteger(replicas) || replicas < 1 || replicas > REPLICAS_MAX) {
      throw new RangeError(`replicas must be 1 to ${REPLICAS_MAX}, not ${replicas}`)
    }
    if (proof.length > PROOF_BYTES_MAX)
      throw new RangeError(`a proof must not exceed ${PROOF_BYTES_MAX} bytes`)
  }
}

/** The entry without the signatures of this owner's claims. */
export function withoutSignatures(entry: Entry, owner: PeerId | undefined): Entry {
  if (owner === undefined || entry.claims.every(({ proof }) => isUnsigned(proof))) return entry
  const claims = entry.claims.map((one) => ({
    ...one,
    proof: withoutSignature(one.proof, owner) ?? one.proof
  }))
  return { ...entry, claims }
}

export { type Register, replicasOf } from '@cairn/core'

/** True when `next` replaces `held`, or there is none. */
export function supersedes(next: Register, held: Register | undefined): boolean {
  return held === undefined || outranks(next, held)
}

/** The claims in `added` that `held` lacks: one for each claimant, sorted by claimant. */
export function newClaims<C extends Register>(held: readonly Register[], added: readonly C[]): C[] {
  const [only] = added
  if (only === undefined) return []
  if (added.length === 1) {
    const before = held.find(({ claimant }) => claimant === only.claimant)
    return supersedes(only, before) ? [only] : []
  }
  const known = new Map(held.map((claim) => [claim.claimant, claim]))
  const fresh = new Map<string, C>()
  for (const claim of added) {
    if (supersedes(claim, fresh.get(claim.claimant) ?? known.get(claim.claimant))) {
      fresh.set(claim.claimant, claim)
    }
  }
  return [...fresh.values()].sort(byClaimant)
}

/** `held`, with `fresh` in place of the claims that they replace, sorted by claimant. */
export function replaceClaims<C extends Register>(held: readonly C[], fresh: readonly C[]): C[] {
  if (held.length === 0 && fresh.length <= 1) return [...fresh]
  const [only] = fresh
  if (only === undefined) return [...held]
  const at = fresh.length > 1 ? -1 : held.findIndex(({ claimant }) => claimant === only.claimant)
  if (at >= 0) return held.map((claim, i) => (i === at ? only : claim))
  const merged = new Map(held.map((claim) => [claim.claimant, claim]))
  for (const claim of fresh) merged.set(claim.claimant, claim)
  return [...merged.values()].sort(byClaimant)
}

/**
 * Merges two claim sets, sorted by claimant. @throws CairnError TOO_LARGE above `CLAIMS_PER_BLOCK_MAX` live
 * claims
 */
export function mergeClaims<C extends Register & Aged>(held: readonly C[], added: readonly C[]): C[] {
  const merged = withinLimit(replaceClaims(held, newClaims(held, added)))
  if (merged.length <= CLAIMS_PER_BLOCK_MAX) return merged
  throw new CairnError(
    'TOO_LARGE',
    `a block is already referenced by ${CLAIMS_PER_BLOCK_MAX} names and pins`,
    {
      hint: 'remove some that share it (cairn pin ls, cairn ref ls --all), or group several under one name'
    }
  )
}

export interface Aged {
  tombstonedAtS?: number
}

/**
 * Enforces the claim limit by dropping the oldest tombstones. That may expire them early, but loses no data.
 * If all claims are tombstones, local ages are ignored, so that every holder keeps the same ones.
 */
export function withinLimit<C extends Register & Aged>(claims: C[]): C[] {
  const surplus = claims.length - CLAIMS_PER_BLOCK_MAX
  if (surplus <= 0) return claims
  const tombstones = claims.filter(({ live }) => !live)
  if (tombstones.length < claims.length)
    tombstones.sort((a, b) => (a.tombstonedAtS ?? 0) - (b.tombstonedAtS ?? 0))
  const gone = new Set(tombstones.slice(0, surplus))
  return claims.filter((claim) => !gone.has(claim))
}

function byClaimant(a: Register, b: Register): number {
  return a.claimant < b.claimant ? -1 : a.claimant > b.claimant ? 1 : 0
}

/** The digest of a block's claims for anti-entropy. Excludes proofs, since one claim may have several. */
export function claimsDigest(claims: readonly Register[]): Uint8Array {
  return hash('sha256', encode(comparedCodec, [...comparedClaims(claims)]), 'buffer')
}

/** Merges entries by key: the first bytes given, and all claims. */
export function unite(entries: readonly Entry[]): Entry[] {
  const united = new Map<BlockKey, Entry>()
  for (const entry of entries) {
    checkClaims(entry.claims)
    const known: Entry | undefined = united.get(entry.key)
    if (known === undefined) {
      united.set(entry.key, entry)
      continue
    }
    // the first bytes are kept
    const claims = [...known.claims, ...entry.claims]
    united.set(entry.key, { ...(known.bytes === undefined ? entry : known), claims })
  }
  return [...united.values()]
}
