/**
 * Sums up the blocks of one slot for each N: how many, their bytes, and a fingerprint over their keys and
 * claims. A put changes slots all over, and most have a block or two: what waits for its sum is kept small.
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
  /** A mirror here keeps the block, whoever else claims it. */
  mirrored?: boolean
}

/** A block as it goes into a sum. */
export interface Summed {
  /** Its multihash and the digest of its claims. */
  part: Uint8Array
  size: number
  /** 0 if nobody claims it. */
  replicas: number
}

/** Parts of a fingerprint that are hashed at a time. */
const PARTS_MAX = 256

interface Group {
  blocks: number
  bytes: number
  /** What is not hashed yet, … */
  parts: Uint8Array[]
  /** … and the hash of what came before it. It has memory of its own, which V8 does not see. */
  digest: Hash | undefined
}

/** The bit of an N, as a number that is not negative. */
export function bit(replicas: number): number {
  return (1 << (replicas - 1)) >>> 0
}

/** Every N whose bit is set, in ascending order. */
function* replicasIn(bits: number): Generator<number, void> {
  for (let left = bits; left !== 0; left &= left - 1) yield 32 - Math.clz32(left & -left)
}

export class Sum {
  readonly slot: number
  /** Every N that is summed up. */
  readonly bits: number
  /** Its blocks of which every claim has ended. */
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

  /** The same for a block of which only that is known. */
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
  // as a text, since memory that OpenSSL allocates costs more than the hash
  const whole = digest === undefined ? hash('sha256', rest, 'binary') : digest.update(rest).digest('binary')
  return Buffer.from(whole, 'binary').toString('hex', 0, FINGERPRINT_BYTES)
}

let last: { claims: readonly Register[]; digest: Uint8Array } | undefined

/** What was put together has the same claims, whose digest is worked out once. */
export function digestOf(claims: readonly Register[]): Uint8Array {
  if (last === undefined || !isUnchanged(last.claims, claims)) last = { claims, digest: claimsDigest(claims) }
  return last.digest
}
