/**
 * Index row of a block: the positions of its bytes and of its claims' proofs. The other claim fields are in
 * the row itself, so anti-entropy reads no segment.
 */
import { crc32 } from 'node:zlib'
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  isMirrorClaim,
  isMirrored,
  isMirrorsOnly,
  isUnclaimed,
  sharedClaims,
  slotOf
} from '@cairn/core'
import { varint } from 'multiformats'
import { replicasOf } from '../contract/claims.ts'
import { CLAIMANT_BYTES_MAX } from '../contract/store.ts'
import { isBefore, type Position } from '../segments/record.ts'

/** Shared between versions of a row, and filled in when the group is laid out. */
export interface RowBlock extends Position {
  /** Bytes in the segment. */
  size: number
  /** Present if the block is compressed. */
  uncompressedSize?: number | undefined
}

/** The size of the block itself, which is the same on every node. */
export function logicalSize({ size, uncompressedSize }: Pick<RowBlock, 'size' | 'uncompressedSize'>): number {
  return uncompressedSize ?? size
}

/** A claim and the position of its proof. */
export interface RowClaim extends Position, Omit<HeldClaim, 'proof'> {
  /** Length of the proof in bytes. */
  length: number
  /** CRC-32 of the proof, so that it can be checked without the rest of its record. */
  crc: number
  /** Live bytes that it accounts for in its segment: its fields and its share of the proof. */
  weight: number
  /** For a tombstone: when it was first seen, in seconds by the local clock. Absent if unknown. */
  tombstonedAtS?: number
  /** The proof is an unsigned claim. A row that has one is packed. */
  unsigned?: boolean
}

export type RowPart = RowBlock | RowClaim

export interface Row {
  /** Absent if the block was collected, or if a replay found its claims but not its bytes. */
  block: RowBlock | undefined
  /** Sorted by claimant. */
  claims: readonly RowClaim[]
}

const VERSION = 1
/** Set in the version byte if the block's uncompressed size (4 bytes) follows the head. */
const COMPRESSED_FLAG = 2
/** Set in the version byte if the row is packed: its numbers are varints, and its flags share a byte. */
const PACKED_FLAG = 4
const NO_BLOCK = 0xffffffff
/** Version, CRC-32 of the rest, block position, claim count. LevelDB does not verify what it reads. */
const HEAD_BYTES = 1 + 4 + 4 + 4 + 4 + 2
const CLAIM_FIXED_BYTES = 1 + 8 + 1 + 1 + 4 + 4 + 2 + 4 + 4
/** One timestamp per tombstone follows the claims. Older readers ignore it. */
const TOMBSTONE_TIME_BYTES = 4

export function encodeRow({ block, claims }: Row): Buffer {
  if (claims.some(({ unsigned }) => unsigned)) return encodePacked({ block, claims })
  const uncompressedSize = block?.uncompressedSize
  let size = HEAD_BYTES + (uncompressedSize === undefined ? 0 : 4)
  for (const { claimant, live } of claims) {
    size += CLAIM_FIXED_BYTES + claimant.length / 2 + (live ? 0 : TOMBSTONE_TIME_BYTES)
  }
  const out = Buffer.allocUnsafe(size)
  out[0] = VERSION | (uncompressedSize === undefined ? 0 : COMPRESSED_FLAG)
  let at = out.writeUInt32BE(block?.segment ?? 0, 5)
  at = out.writeUInt32BE(block?.offset ?? 0, at)
  at = out.writeUInt32BE(block?.size ?? NO_BLOCK, at)
  at = out.writeUInt16BE(claims.length, at)
  if (uncompressedSize !== undefined) at = out.writeUInt32BE(uncompressedSize, at)
  for (const claim of claims) {
    out[at] = claim.claimant.length / 2
    at += 1 + out.write(claim.claimant, at + 1, 'hex')
    at = out.writeDoubleBE(claim.sequence, at)
    out[at++] = claim.live ? 1 : 0
    out[at++] = claim.replicas
    at = out.writeUInt32BE(claim.segment, at)
    at = out.writeUInt32BE(claim.offset, at)
    at = out.writeUInt16BE(claim.length, at)
    at = out.writeUInt32BE(claim.crc, at)
    at = out.writeUInt32BE(claim.weight, at)
  }
  for (const { live, tombstonedAtS } of claims) if (!live) at = out.writeUInt32BE(tombstonedAtS ?? 0, at)
  out.writeUInt32BE(checksumOf(out), 1)
  return out
}

/** It starts from the flags in the version byte, so that it covers them too. */
function checksumOf(row: Buffer): number {
  return crc32(row.subarray(5), row.readUInt8(0) ^ VERSION)
}

/** @throws CairnError STORE_DAMAGED */
export function decodeRow(from: Buffer): Row {
  if (from.length < HEAD_BYTES || checksumOf(from) !== from.readUInt32BE(1)) {
    throw new CairnError('STORE_DAMAGED', 'the index is damaged', {
      hint: 'restart the node to rebuild the index from the segments, or run `cairn store rebuild`'
    })
  }
  if ((from.readUInt8(0) & PACKED_FLAG) !== 0) return decodePacked(from)
  const [segment, offset, size] = [from.readUInt32BE(5), from.readUInt32BE(9), from.readUInt32BE(13)]
  const claims = new Array<RowClaim>(from.readUInt16BE(17)) // `push` would allocate 17 elements
  const block: RowBlock | undefined = size === NO_BLOCK ? undefined : { segment, offset, size }
  let at = HEAD_BYTES
  if (block !== undefined && (from.readUInt8(0) & COMPRESSED_FLAG) !== 0) {
    block.uncompressedSize = from.readUInt32BE(at)
    at += 4
  }
  for (let i = 0; i < claims.length; i++) {
    const length = from.readUInt8(at)
    const claimant = claimantAt(from, at + 1, length)
    at += 1 + length
    claims[i] = {
      claimant,
      sequence: from.readDoubleBE(at),
      live: from.readUInt8(at + 8) === 1,
      replicas: from.readUInt8(at + 9),
      segment: from.readUInt32BE(at + 10),
      offset: from.readUInt32BE(at + 14),
      length: from.readUInt16BE(at + 18),
      crc: from.readUInt32BE(at + 20),
      weight: from.readUInt32BE(at + 24)
    }
    at += CLAIM_FIXED_BYTES - 1
  }
  readTombstoneTimes(from, at, claims)
  return { block, claims }
}

/** Flags of a packed claim, above its replication factor less one. */
const LIVE = 0x20
const UNSIGNED = 0x40
/** The proof precedes the block in its segment, and only the distance is stored. */
const NEAR = 0x80
/** Upper bounds, with 5 bytes per varint and 8 for the sequence. */
const PACKED_HEAD_BYTES_MAX = 5 + 5 * 5
const PACKED_CLAIM_BYTES_MAX = 2 + CLAIMANT_BYTES_MAX + 8 + 5 * 5 + 4

function encodePacked({ block, claims }: Row): Buffer {
  const out = Buffer.allocUnsafe(PACKED_HEAD_BYTES_MAX + claims.length * PACKED_CLAIM_BYTES_MAX)
  let at = 5
  const put = (value: number): void => {
    varint.encodeTo(value, out, at)
    at += varint.encodingLength(value)
  }
  out[0] = VERSION | PACKED_FLAG | (block?.uncompressedSize === undefined ? 0 : COMPRESSED_FLAG)
  put(block === undefined ? 0 : block.size + 1)
  if (block !== undefined) for (const value of [block.segment, block.offset]) put(value)
  if (block?.uncompressedSize !== undefined) put(block.uncompressedSize)
  for (const claim of claims) {
    const distance = block?.segment === claim.segment ? block.offset - claim.offset : 0
    out[at] = claim.claimant.length / 2
    at += 1 + out.write(claim.claimant, at + 1, 'hex')
    const flags = (claim.live ? LIVE : 0) | (claim.unsigned ? UNSIGNED : 0) | (distance > 0 ? NEAR : 0)
    out[at++] = flags | (claim.replicas - 1)
    for (const value of distance > 0 ? [distance] : [claim.segment, claim.offset]) put(value)
    for (const value of [claim.sequence, claim.length, claim.weight]) put(value)
    at = out.writeUInt32BE(claim.crc, at)
    if (!claim.live) put(claim.tombstonedAtS ?? 0)
  }
  const row = out.subarray(0, at)
  row.writeUInt32BE(checksumOf(row), 1)
  return row
}

function decodePacked(from: Buffer): Row {
  let at = 5
  const take = (): number => {
    const [value, length] = varint.decode(from, at)
    at += length
    return value
  }
  const size = take() - 1
  const block: RowBlock | undefined = size < 0 ? undefined : { segment: take(), offset: take(), size }
  if (block !== undefined && (from.readUInt8(0) & COMPRESSED_FLAG) !== 0) block.uncompressedSize = take()
  const claims: RowClaim[] = []
  while (at < from.length) {
    const claimant = claimantAt(from, at + 1, from.readUInt8(at))
    at += 1 + claimant.length / 2
    const flags = from.readUInt8(at++)
    const near = (flags & NEAR) === 0 ? undefined : block
    const [segment, offset] = near === undefined ? [take(), take()] : [near.segment, near.offset - take()]
    const [sequence, length, weight, crc] = [take(), take(), take(), from.readUInt32BE(at)]
    at += 4
    const [live, replicas] = [(flags & LIVE) !== 0, (flags % LIVE) + 1]
    const claim: RowClaim = { claimant, sequence, live, replicas, segment, offset, length, crc, weight }
    if ((flags & UNSIGNED) !== 0) claim.unsigned = true
    const tombstonedAtS = live ? 0 : take()
    if (tombstonedAtS > 0) claim.tombstonedAtS = tombstonedAtS
    claims.push(claim)
  }
  return { block, claims: claims.slice() } // `push` has allocated 17 elements
}

/** Size of the direct-mapped claimant intern table. An estimate. */
const INTERNED_CLAIMANTS = 4_096
const known = new Array<{ bytes: Uint8Array; text: string } | undefined>(INTERNED_CLAIMANTS).fill(undefined)

/** Interns a claimant: blocks of one upload have the same claimants, so their rows share one string. */
function claimantAt(from: Buffer, at: number, length: number): string {
  const index = from.readUInt16BE(at + length - 2) % INTERNED_CLAIMANTS
  const last = known[index]
  if (last !== undefined && isAt(from, at, last.bytes, length)) return last.text
  const text = from.toString('hex', at, at + length)
  // Not a pooled buffer, which would keep its whole pool alive.
  known[index] = { bytes: new Uint8Array(from.subarray(at, at + length)), text }
  return text
}

function isAt(from: Buffer, at: number, bytes: Uint8Array, length: number): boolean {
  if (bytes.length !== length) return false
  for (let i = 0; i < length; i++) if (bytes[i] !== from[at + i]) return false
  return true
}

function readTombstoneTimes(from: Buffer, start: number, claims: readonly RowClaim[]): void {
  let at = start
  for (const claim of claims) {
    if (claim.live || at + TOMBSTONE_TIME_BYTES > from.length) continue
    const tombstonedAtS = from.readUInt32BE(at)
    at += TOMBSTONE_TIME_BYTES
    if (tombstonedAtS > 0) claim.tombstonedAtS = tombstonedAtS
  }
}

/** A row without its proofs, as `changes` needs it. */
export interface RowStat {
  key: BlockKey
  slot: number
  size: number
  replicas: number
  claims: readonly RowClaim[]
  mirrored: boolean
}

/** `undefined` for a row without a block, or with a block held only for mirrors. */
export function rowStat(key: BlockKey, row: Row | undefined): RowStat | undefined {
  if (row?.block === undefined || isMirrorsOnly(row.claims)) return undefined
  const { block } = row
  const claims = sharedClaims(row.claims)
  return {
    key,
    slot: slotOf(key),
    size: logicalSize(block),
    replicas: replicasOf(claims),
    claims,
    mirrored: claims !== row.claims && isMirrored(row.claims)
  }
}

/**
 * Whether the row has live claims, but no block. It must count as absent, or repair would take the block for
 * stored. A lost segment leaves such rows, and an old store may have some from a compaction.
 */
export function isOrphaned({ block, claims }: Row): boolean {
  return block === undefined && !isUnclaimed(claims)
}

/** The remainder of a row after deleting everything before the position. */
export function without(row: Row | undefined, before: Position): Row | undefined {
  if (row === undefined || !partsOf(row).some((part) => isBefore(part, before))) return row
  const block = row.block !== undefined && isBefore(row.block, before) ? undefined : row.block
  const claims = row.claims.filter((claim) => !isBefore(claim, before))
  return block === undefined && claims.length === 0 ? undefined : { block, claims }
}

/** The positions of a row's block and proofs. */
export function partsOf({ block, claims }: Row): RowPart[] {
  return block === undefined ? [...claims] : [block, ...claims]
}

/** Whether the part is a signed claim that other nodes share. */
export function isSigned(part: RowPart): boolean {
  return 'claimant' in part && part.unsigned !== true && !isMirrorClaim(part)
}
