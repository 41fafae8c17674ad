/**
 * Slot summaries for anti-entropy: per replication factor (N), the block count, the bytes, and a fingerprint
 * of keys and claims in either scheme (core's `claims/fingerprint.ts`).
 */
import { createHash, type Hash, hash } from 'node:crypto'
import {
  addToSums,
  type BlockKey,
  FINGERPRINT_BYTES,
  isUnchanged,
  isUnclaimed,
  summandText
} from '@cairn/core'
import { claimsDigest, type Register } from '../contract/claims.ts'
import type { SlotSummary, SummaryOptions } from '../contract/store.ts'

/** The parts of a block that a fingerprint covers. */
export interface Fingerprinted {
  key: BlockKey
  size: number
  replicas: number
  claims: readonly Register[]
  /** A local mirror retains the block, regardless of other claims. */
  mirrored?: boolean
}

/** In place of N, for the entry that counts a slot's unclaimed blocks. It has no fingerprint. */
export const UNCLAIMED_N = 0

/** The bit for a replication factor, as an unsigned number. */
export function bit(replicas: number): number {
  return (1 << (replicas - 1)) >>> 0
}

/** The N under which a block is counted. Undefined if it is absent, or only a mirror retains it. */
export function countedUnder(block: Fingerprinted | undefined): number | undefined {
  if (block === undefined || !isUnclaimed(block.claims)) return block?.replicas
  return block.mirrored === true ? undefined : UNCLAIMED_N
}

/** Computes a slot's summaries from all its blocks, which are added in key order. */
export interface SlotDigest {
  add(block: Fingerprinted): void
  /** The summaries of every N that has blocks, in ascending order. Call it once. */
  summaries(): readonly SlotSummary[]
}

export function slotDigest(slot: number, options: SummaryOptions | undefined): SlotDigest {
  if (options?.scheme !== 'sum') return new SortedDigest(slot)
  const sums = new Map<number, SlotSummary>()
  return {
    add(block) {
      const { key, size, replicas, claims } = block
      if (isUnclaimed(claims)) return
      const before = sums.get(replicas)
      const { blocks = 0, bytes = 0 } = before ?? {}
      const terms = addToSums(before, key, hash('sha256', summandText(options.secret, block)))
      sums.set(replicas, { slot, replicas, blocks: blocks + 1, bytes: bytes + size, ...terms })
    },
    summaries: () => [...sums.values()].sort((a, b) => a.replicas - b.replicas)
  }
}

/** Blocks hashed per update. */
const PARTS_MAX = 256

interface Group {
  blocks: number
  bytes: number
  /** Parts that are not hashed yet, in hex. Decoding them together is cheaper than a buffer for each. */
  parts: string
  /** Running hash of the earlier parts. Created lazily: it holds native memory that V8 does not track. */
  digest: Hash | undefined
}

class SortedDigest implements SlotDigest {
  readonly #slot: number
  readonly #groups = new Map<number, Group>()

  constructor(slot: number) {
    this.#slot = slot
  }

  add({ key, size, replicas, claims }: Fingerprinted): void {
    if (isUnclaimed(claims)) return
    const group = this.#groups.getOrInsert(replicas, { blocks: 0, bytes: 0, parts: '', digest: undefined })
    group.bytes += size
    group.parts += key + digestOf(claims)
    if (++group.blocks % PARTS_MAX !== 0) return
    group.digest = (group.digest ?? createHash('sha256')).update(group.parts, 'hex')
    group.parts = ''
  }

  summaries(): SlotSummary[] {
    const summaries = [...this.#groups].map(([replicas, group]) => {
      const { blocks, bytes } = group
      return { slot: this.#slot, replicas, blocks, bytes, fingerprint: fingerprintOf(group) }
    })
    return summaries.sort((a, b) => a.replicas - b.replicas)
  }
}

function fingerprintOf({ parts, digest }: Group): string {
  const rest = Buffer.from(parts, 'hex')
  // Digest to a string: a buffer allocated by OpenSSL costs more than the hash.
  const fullDigest =
    digest === undefined ? hash('sha256', rest, 'binary') : digest.update(rest).digest('binary')
  return Buffer.from(fullDigest, 'binary').toString('hex', 0, FINGERPRINT_BYTES)
}

/** Memoized claim sets, at about 400 bytes each, and the size of the largest. Estimates. */
const DIGESTS_MAX = 4_096
const MEMO_CLAIMS_MAX = 4
const memo = new Map<string, { claims: readonly Register[]; digest: string }>()

/** Digest of a claim set, in hex. Memoized by its last claimant: the blocks of an upload share it. */
function digestOf(claims: readonly Register[]): string {
  const name = claims.length > MEMO_CLAIMS_MAX ? '' : (claims.at(-1)?.claimant ?? '')
  const known = memo.get(name)
  if (known !== undefined && isUnchanged(known.claims, claims)) return known.digest
  if (memo.size >= DIGESTS_MAX) memo.clear()
  const digest = Buffer.from(claimsDigest(claims)).toString('hex')
  memo.set(name, { claims, digest })
  return digest
}
