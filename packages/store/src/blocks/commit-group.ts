/**
 * A commit group: the unit that is written in one call and made durable by one sync. It collects effects
 * until it is full, then lays them out as record, small blocks, page-aligned large blocks and filler, and
 * stores their positions in the index rows.
 */
import { crc32 } from 'node:zlib'
import { copyInto } from '@cairn/blocks'
import { type BlockKey, isUnsigned } from '@cairn/core'
import { blockWeight, CLAIM_WEIGHT_BYTES, claimWeight } from '../catalog/space-accounting.ts'
import type { ClaimHead } from '../contract/store.ts'
import {
  ALIGN_BYTES,
  LARGE_BLOCK_BYTES,
  padding,
  SHA256_MULTIHASH_BYTES,
  sectionHeadBytes,
  sha256Multihash,
  writeFiller,
  writeSectionHead
} from '../segments/format.ts'
import { type Draft, type Position, type RecordClaim, recordBytes, writeRecord } from '../segments/record.ts'
import type { Effect } from './operations.ts'

/** Above this size, some syncs take much longer. */
const GROUP_BYTES_MAX = 2.5 * 1024 * 1024
/** Bounds the time that layout blocks the event loop, and keeps the iovec count below the limit of 1024. */
const GROUP_EFFECTS_MAX = 512
/** The record stores claim indices in two bytes. */
const GROUP_CLAIMS_MAX = 8192
/** Proof bytes per record. CAR readers reject a section that is longer than a block. */
const GROUP_PROOF_BYTES_MAX = 1.5 * 1024 * 1024
/** Equal proofs in different arrays are deduplicated against this many preceding proofs. */
const PROOFS_COMPARED = 4
export interface GroupLayout {
  buffers: Buffer[]
  length: number
  at: Position
}

export class CommitGroup {
  readonly effects: Effect[] = []
  /** The oldest store format whose software can read this group. */
  format = 1
  #bytes = 2 * ALIGN_BYTES
  #claims = 0
  #proofBytes = 0
  readonly #deleted = new Set<BlockKey>()
  readonly #touched = new Set<BlockKey>()

  /** Upper bound of the group's size, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether the effect fits into this group. If not, it must go into a later one. */
  fits(effect: Effect): boolean {
    if (this.effects.length === 0) return true
    // A deletion covers only earlier positions, so its key must not occur twice in one group.
    if (this.#deleted.has(effect.key)) return false
    if (effect.deletion !== undefined && this.#touched.has(effect.key)) return false
    if (this.effects.length >= GROUP_EFFECTS_MAX) return false
    if (this.#claims + effect.claims.length > GROUP_CLAIMS_MAX) return false
    if (this.#proofBytes + proofBytes(effect) > GROUP_PROOF_BYTES_MAX) return false
    return this.#bytes + effectBytes(effect) <= GROUP_BYTES_MAX
  }

  add(effect: Effect): void {
    this.effects.push(effect)
    this.#bytes += effectBytes(effect)
    this.#claims += effect.claims.length
    this.#proofBytes += proofBytes(effect)
    this.#touched.add(effect.key)
    if (isCompressed(effect) || effect.claims.some(({ proof }) => isUnsigned(proof))) this.format = 2
    if (effect.deletion !== undefined) this.#deleted.add(effect.key)
  }

  /** Stores the positions in the rows, and returns the group's bytes in order. */
  layOut(at: Position, context: { nonce: Uint8Array; durable: number }): GroupLayout {
    const withBlock = this.effects.filter((effect) => effect.bytes !== undefined)
    const inOrder = [...withBlock.filter((e) => !isAligned(e)), ...withBlock.filter(isAligned)]
    const draft = draftOf(this.effects, inOrder, at)
    const { head, body } = recordBytes(draft)
    const { blockOffsets, length, copied } = layOut(inOrder, head + body)
    const out = Buffer.allocUnsafe(copied)
    const proofOffsets = writeRecord(out, draft, { ...context, ...at, length, blockOffsets })
    const buffers = fill(out, head + body, inOrder)
    inOrder.forEach(({ after }, i) => {
      if (after?.block !== undefined) {
        after.block.segment = at.segment
        after.block.offset = at.offset + (blockOffsets[i] as number)
      }
    })
    layOutClaims(this.effects, draft, proofOffsets, at)
    return { buffers, length, at }
  }
}

/** Upper bound of the bytes that the effect adds to a group. */
export function effectBytes({ key, bytes, claims, deletion }: Effect): number {
  let size = 1 + key.length / 2 + (deletion === undefined ? 0 : 10)
  if (bytes !== undefined) size += blockWeight(key, bytes.length) + 14
  if (bytes !== undefined && bytes.length >= LARGE_BLOCK_BYTES) size += ALIGN_BYTES + 37
  for (const { proof } of claims) size += CLAIM_WEIGHT_BYTES + proof.length
  return size
}

export function payloadBytes(effects: readonly Effect[]): number {
  let sum = 0
  for (const { bytes } of effects) sum += bytes?.length ?? 0
  return sum
}

function proofBytes({ claims }: Effect): number {
  let bytes = 0
  for (const { proof } of claims) bytes += proof.length
  return bytes
}

/** A large block is written from its own buffer. */
function isLarge({ bytes }: Effect): boolean {
  return bytes !== undefined && bytes.length >= LARGE_BLOCK_BYTES
}

/** Compressed blocks are not aligned, since the padding would take from their saving. */
function isAligned(effect: Effect): boolean {
  return isLarge(effect) && !isCompressed(effect)
}

function isCompressed({ bytes, after }: Effect): boolean {
  return bytes !== undefined && after?.block?.uncompressedSize !== undefined
}

function draftOf(effects: readonly Effect[], inOrder: readonly Effect[], at: Position): Draft {
  const draft: Draft = { keys: [], blocks: [], proofs: [], claims: [], deletions: [] }
  const indices = new Map<BlockKey, number>()
  const proofs = new Map<Uint8Array | string, number>()
  const lastByProof: RecordClaim[] = []
  for (const { key, claims, deletion } of effects) {
    const index = indices.get(key) ?? draft.keys.push(key) - 1
    indices.set(key, index)
    for (const { claim, proof } of claims) {
      const name = isUnsigned(proof) ? Buffer.from(proof).toString('latin1') : proof
      const known = proofs.get(name) ?? sameProof(draft.proofs, proof) ?? draft.proofs.push(proof) - 1
      proofs.set(name, known)
      const { claimant, sequence, live, replicas } = claim
      const repeats = isUnsigned(proof) && hasSameFields(claim, lastByProof[known])
      const written = { key: index, claimant, sequence, live, replicas, proof: known, repeats }
      draft.claims.push(written)
      lastByProof[known] = written
    }
    if (deletion !== undefined)
      draft.deletions.push({ key: index, before: deletion === 'here' ? at : deletion })
  }
  for (const { key, bytes, after } of inOrder) {
    const [size, uncompressedSize] = [(bytes as Uint8Array).length, after?.block?.uncompressedSize]
    draft.blocks.push({ key: indices.get(key) as number, size, uncompressedSize })
  }
  return draft
}

function hasSameFields(
  { claimant, sequence, live, replicas }: ClaimHead,
  other: ClaimHead | undefined
): boolean {
  return (
    other?.claimant === claimant &&
    other.sequence === sequence &&
    other.live === live &&
    other.replicas === replicas
  )
}

function sameProof(proofs: readonly Uint8Array[], proof: Uint8Array): number | undefined {
  for (let i = proofs.length - 1; i >= 0 && i >= proofs.length - PROOFS_COMPARED; i--) {
    const other = proofs[i] as Uint8Array
    if (other.length === proof.length && Buffer.compare(other, proof) === 0) return i
  }
  return undefined
}

/** Computes each block's offset, the group's length, and the length without large blocks. */
function layOut(
  inOrder: readonly Effect[],
  start: number
): { blockOffsets: number[]; length: number; copied: number } {
  let at = start
  let large = 0
  const blockOffsets: number[] = []
  for (const effect of inOrder) {
    const size = effect.bytes?.length ?? 0
    const head = sectionHeadBytes(isCompressed(effect) ? SHA256_MULTIHASH_BYTES : effect.key.length / 2, size)
    at += (isAligned(effect) ? padding(at, head) : 0) + head
    blockOffsets.push(at)
    at += size
    if (isLarge(effect)) large += size
  }
  const length = at + padding(at)
  return { blockOffsets, length, copied: length - large }
}

/** Writes everything but the record and large blocks into `out`. Returns all parts of the group in order. */
function fill(out: Buffer, start: number, inOrder: readonly Effect[]): Buffer[] {
  const buffers: Buffer[] = []
  let done = 0
  let at = start
  let skipped = 0 // bytes of large blocks so far, which are in the group but not in `out`
  for (const effect of inOrder) {
    const bytes = effect.bytes as Uint8Array
    // Every section matches its own CID, so that the segment stays a valid CAR file.
    const multihash = isCompressed(effect) ? sha256Multihash(bytes) : Buffer.from(effect.key, 'hex')
    if (isAligned(effect)) {
      const head = sectionHeadBytes(multihash.length, bytes.length)
      at = writeFiller(out, at, padding(at + skipped, head))
    }
    at = writeSectionHead(out, at, multihash, bytes.length)
    if (isLarge(effect)) {
      buffers.push(out.subarray(done, at), Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
      done = at
      skipped += bytes.length
    } else {
      copyInto(out, bytes, at)
      at += bytes.length
    }
  }
  at = writeFiller(out, at, padding(at + skipped))
  if (at > done) buffers.push(out.subarray(done, at))
  return buffers
}

function layOutClaims(
  effects: readonly Effect[],
  draft: Draft,
  proofOffsets: readonly number[],
  at: Position
): void {
  const sharers = new Array<number>(draft.proofs.length).fill(0)
  for (const { proof } of draft.claims) sharers[proof] = (sharers[proof] as number) + 1
  const crcs = draft.proofs.map((proof) => crc32(proof))
  let i = 0
  for (const { claims } of effects) {
    for (const { claim } of claims) {
      const index = (draft.claims[i++] as Draft['claims'][number]).proof
      const proof = draft.proofs[index] as Uint8Array
      claim.segment = at.segment
      claim.offset = at.offset + (proofOffsets[index] as number)
      claim.length = proof.length
      claim.crc = crcs[index] as number
      claim.weight = claimWeight(proof, sharers[index] as number)
      if (isUnsigned(proof)) claim.unsigned = true
      else if (claim.unsigned) claim.unsigned = false // a lost proof was signed again
    }
  }
}
