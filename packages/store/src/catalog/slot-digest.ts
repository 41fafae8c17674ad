/**
 * Slot summaries for anti-entropy: per replication factor (N), the block count, the bytes, and a fingerprint
 * of keys and claims. A put touches many slots with a block or two each, so the pending state is kept small.
 */
import { createHash, type Hash, hash } from 'node:crypto'
import { type BlockKey, FINGERPRINT_BYTES, isEnded, isUnchanged, multihashOf } from '@cairn/core'
import { type Aged, claimsDigest, type Register } from '../contract/claims.ts'
import type { EndedTotal, SlotSummary } from '../contract/store.ts'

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
  /** Its multihash and the digest of its claims. */
  part: Uint8Array
  size: number
  /** 0 if the block is unclaimed. */
  replicas: number
}

/** Fingerprint parts hashed per update. */
const PARTS_MAX = 256

interface Group {
  blocks: number
  bytes: number
  /** Parts that are not hashed yet. */
  parts: Uint8Array[]
  /** Running hash of the earlier parts. Created lazily: it holds native memory that V8 does not track. */
  digest: Hash | undefined
}

/** The bit for a replication factor, as an unsigned number. */
export function bit(replicas: number): number {
  return (1 << (replicas - 1)) >>> 0
}

/** Every N whose bit is set, in ascending order. */
function* replicasIn(bits: number): Generator<number, void> {
  for (let left = bits; left !== 0; left &= left - 1) yield 32 - Math.clz32(left & -left)
}

export class Sum {
  readonly slot: number
  /** Bit set of the replication factors being summarized. */
  readonly bits: number
  /** Totals of the blocks that have only tombstones. */
  readonly ended: EndedTotal = { blocks: 0, bytes: 0 }
  #groups: Map<number, Group> | undefined

  constructor(slot: number, bits: number) {
    this.slot = slot
    this.bits = bits
  }

  add(block: Fingerprinted): void {
    const { key, size, replicas, claims, mirrored } = block
    if (isEnded(claims)) {
      if (mirrored === true) return
      this.ended.blocks++
      this.ended.bytes += size
      return
    }
    if (this.#covers(replicas)) this.#count(size, replicas, multihashOf(key), digestOf(claims))
  }

  /** Like `add`, for a block from the slot cache. */
  addSummed({ part, size, replicas }: Summed): void {
    if (replicas === 0) {
      this.ended.blocks++
      this.ended.bytes += size
    } else if (this.#covers(replicas)) this.#count(size, replicas, part)
  }

  #covers(replicas: number): boolean {
    return (this.bits & bit(replicas)) !== 0
  }

  #count(size: number, replicas: number, ...parts: Uint8Array[]): void {
    this.#groups ??= new Map()
    const group = this.#groups.get(replicas) ?? { blocks: 0, bytes: 0, parts: [], digest: undefined }
    this.#groups.set(replicas, group)
    group.blocks++
    group.bytes += size
    group.parts.push(...parts)
    if (group.parts.length < PARTS_MAX) return
    group.digest = (group.digest ?? createHash('sha256')).update(Buffer.concat(group.parts))
    group.parts = []
  }

  summaries(): SlotSummary[] {
    const summaries: SlotSummary[] = []
    for (const replicas of replicasIn(this.bits)) {
      const group = this.#groups?.get(replicas)
      const { blocks = 0, bytes = 0 } = group ?? {}
      const fingerprint = group === undefined ? '' : fingerprintOf(group)
      summaries.push({ slot: this.slot, replicas, blocks, bytes, fingerprint })
    }
    return summaries
  }
}

function fingerprintOf({ parts, digest }: Group): string {
  const rest = parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts)
  // Digest to a string: a buffer allocated by OpenSSL costs more than the hash.
  const whole = digest === undefined ? hash('sha256', rest, 'binary') : digest.update(rest).digest('binary')
  return Buffer.from(whole, 'binary').toString('hex', 0, FINGERPRINT_BYTES)
}

let last: { claims: readonly Register[]; digest: Uint8Array } | undefined

/** Digest of a claim set. Memoizes the last one, since blocks of one upload have the same claims. */
export function digestOf(claims: readonly Register[]): Uint8Array {
  if (last === undefined || !isUnchanged(last.claims, claims)) last = { claims, digest: claimsDigest(claims) }
  return last.digest
}
