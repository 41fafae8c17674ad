/**
 * Slot summaries for anti-entropy: per replication factor (N), the block count, the bytes, and a fingerprint
 * of keys and claims. A put touches many slots with a block or two each, so the pending state is kept small.
 */
import { createHash, type Hash, hash } from 'node:crypto'
import { type BlockKey, FINGERPRINT_BYTES, isUnchanged, isUnclaimed } from '@cairn/core'
import { type Aged, claimsDigest, type Register } from '../contract/claims.ts'
import type { SlotSummary, UnclaimedTotal } from '../contract/store.ts'

/** The parts of a block that a fingerprint covers. */
export interface Fingerprinted {
  key: BlockKey
  size: number
  replicas: number
  claims: readonly (Register & Aged)[]
  /** A local mirror retains the block, regardless of other claims. */
  mirrored?: boolean
}

/** A block's contribution to a summary. */
export interface Summed {
  /** Its multihash and the digest of its claims, in hex. */
  part: string
  size: number
  /** 0 if the block is unclaimed. */
  replicas: number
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

/** The bit for a replication factor, as an unsigned number. */
export function bit(replicas: number): number {
  return (1 << (replicas - 1)) >>> 0
}

export class Sum {
  readonly slot: number
  /** Bit set of the replication factors to report. */
  readonly bits: number
  /** The slot changed while it was being summarized. */
  isStale = false
  /** Number of blocks that were added, claimed or not. */
  added = 0
  /** Totals of the blocks that have only tombstones. */
  readonly unclaimed: UnclaimedTotal = { blocks: 0, bytes: 0 }
  #groups: Map<number, Group> | undefined

  constructor(slot: number, bits: number) {
    this.slot = slot
    this.bits = bits
  }

  add(block: Fingerprinted): void {
    const { key, size, replicas, claims, mirrored } = block
    this.added++
    if (isUnclaimed(claims)) {
      if (mirrored === true) return
      this.unclaimed.blocks++
      this.unclaimed.bytes += size
      return
    }
    this.#count(size, replicas, key + digestOf(claims))
  }

  /** Like `add`, for a block from the slot cache. */
  addSummed({ part, size, replicas }: Summed): void {
    this.added++
    if (replicas === 0) {
      this.unclaimed.blocks++
      this.unclaimed.bytes += size
    } else this.#count(size, replicas, part)
  }

  #count(size: number, replicas: number, part: string): void {
    this.#groups ??= new Map()
    let group = this.#groups.get(replicas)
    if (group === undefined) {
      group = { blocks: 0, bytes: 0, parts: '', digest: undefined }
      this.#groups.set(replicas, group)
    }
    group.bytes += size
    group.parts += part
    if (++group.blocks % PARTS_MAX !== 0) return
    group.digest = (group.digest ?? createHash('sha256')).update(group.parts, 'hex')
    group.parts = ''
  }

  /** The summaries of every replication factor that has blocks, in ascending order. Call it once. */
  summaries(): SlotSummary[] {
    const summaries: SlotSummary[] = []
    for (const [replicas, group] of this.#groups ?? []) {
      const { blocks, bytes } = group
      summaries.push({ slot: this.slot, replicas, blocks, bytes, fingerprint: fingerprintOf(group) })
    }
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
export function digestOf(claims: readonly Register[]): string {
  const name = claims.length > MEMO_CLAIMS_MAX ? '' : (claims.at(-1)?.claimant ?? '')
  const known = memo.get(name)
  if (known !== undefined && isUnchanged(known.claims, claims)) return known.digest
  if (memo.size >= DIGESTS_MAX) memo.clear()
  const digest = Buffer.from(claimsDigest(claims)).toString('hex')
  memo.set(name, { claims, digest })
  return digest
}
