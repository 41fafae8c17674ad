/**
 * The UnixFS HAMT for sharded directories. Names are placed by the first 64 bits of murmur3-x64-128 (Appleby,
 * smhasher), most significant bit first.
 */
import { CairnError } from '@cairn/core'
import type { DirectoryAttributes } from './attributes.ts'
import type { Block } from './cid.ts'
import { type Link, utf8 } from './dag-pb.ts'
import { encodeShard } from './unixfs.ts'

/**
 * 64-bit values as two signed 32-bit halves, six times as fast as BigInt. Each step leaves its result here.
 */
let high = 0
let low = 0

const C1_HIGH = 0x87c37b91 | 0
const C1_LOW = 0x114253d5
const C2_HIGH = 0x4cf5ad43
const C2_LOW = 0x2745937f

function multiply(aHigh: number, aLow: number, bHigh: number, bLow: number): void {
  const a0 = aLow & 0xffff
  const a1 = aLow >>> 16
  const b0 = bLow & 0xffff
  const b1 = bLow >>> 16
  const lowProduct = a0 * b0
  const cross0 = a0 * b1
  const cross1 = a1 * b0
  const middle = (lowProduct >>> 16) + (cross0 & 0xffff) + (cross1 & 0xffff)
  const highProduct = a1 * b1 + (cross0 >>> 16) + (cross1 >>> 16) + (middle >>> 16)
  high = (highProduct + Math.imul(aHigh, bLow) + Math.imul(aLow, bHigh)) | 0
  low = (middle << 16) | (lowProduct & 0xffff)
}

function add(aHigh: number, aLow: number, bHigh: number, bLow: number): void {
  const sum = (aLow >>> 0) + (bLow >>> 0)
  high = (aHigh + bHigh + (sum > 0xffffffff ? 1 : 0)) | 0
  low = sum | 0
}

/** To the left, by 1 to 31 bits. */
function rotate(aHigh: number, aLow: number, bits: number): void {
  high = (aHigh << bits) | (aLow >>> (32 - bits))
  low = (aLow << bits) | (aHigh >>> (32 - bits))
}

function mix1(aHigh: number, aLow: number): void {
  multiply(aHigh, aLow, C1_HIGH, C1_LOW)
  rotate(high, low, 31)
  multiply(high, low, C2_HIGH, C2_LOW)
}

function mix2(aHigh: number, aLow: number): void {
  multiply(aHigh, aLow, C2_HIGH, C2_LOW)
  rotate(low, high, 1) // by 33: swap the halves, then rotate by 1
  multiply(high, low, C1_HIGH, C1_LOW)
}

/** `x ^ (x >> 33)` before, between and after two products. */
function finish(aHigh: number, aLow: number): void {
  multiply(aHigh, aLow ^ (aHigh >>> 1), 0xff51afd7 | 0, 0xed558ccd | 0)
  multiply(high, low ^ (high >>> 1), 0xc4ceb9fe | 0, 0x1a85ec53)
  low ^= high >>> 1
}

/** The hash of a name as eight bytes, the highest first. */
export function hashName(name: string): Uint8Array {
  const bytes = utf8.encode(name)
  const { length } = bytes
  // Zeros up to a whole block change nothing, since a missing byte is mixed in as 0.
  const padded = new Uint8Array(length - (length % 16) + 16)
  padded.set(bytes)
  const view = new DataView(padded.buffer)
  let high1 = 0
  let low1 = 0
  let high2 = 0
  let low2 = 0
  let at = 0
  for (; at + 16 <= length; at += 16) {
    mix1(view.getInt32(at + 4, true), view.getInt32(at, true))
    rotate(high1 ^ high, low1 ^ low, 27)
    add(high, low, high2, low2)
    multiply(high, low, 0, 5)
    add(high, low, 0, 0x52dce729)
    high1 = high
    low1 = low
    mix2(view.getInt32(at + 12, true), view.getInt32(at + 8, true))
    rotate(high2 ^ high, low2 ^ low, 31)
    add(high, low, high1, low1)
    multiply(high, low, 0, 5)
    add(high, low, 0, 0x38495ab5)
    high2 = high
    low2 = low
  }
  mix2(view.getInt32(at + 12, true), view.getInt32(at + 8, true))
  high2 ^= high
  low2 ^= low ^ length
  mix1(view.getInt32(at + 4, true), view.getInt32(at, true))
  add(high1 ^ high, low1 ^ low ^ length, high2, low2)
  high1 = high
  low1 = low
  add(high2, low2, high1, low1)
  high2 = high
  low2 = low
  finish(high1, low1)
  high1 = high
  low1 = low
  finish(high2, low2)
  add(high1, low1, high, low)
  const hash = new DataView(new ArrayBuffer(8))
  hash.setInt32(0, high)
  hash.setInt32(4, low)
  return new Uint8Array(hash.buffer)
}

/** The number of levels for which 64 bits are enough. */
export function levelsOf(bits: number): number {
  return Math.floor(64 / bits)
}

/** The slot index of a hash in a shard of `bits` at `depth`, which must be below `levelsOf(bits)`. */
export function slotIndexOf(hash: Uint8Array, bits: number, depth: number): number {
  let slot = 0
  for (let bit = depth * bits; bit < (depth + 1) * bits; bit++) {
    slot = (slot << 1) | (((hash[bit >> 3] as number) >> (7 - (bit & 7))) & 1)
  }
  return slot
}

/** A shard's link prefix for a slot: fixed-width hexadecimal. */
export function labelOf(slot: number, bits: number): string {
  const width = (2 ** bits - 1).toString(16).length
  return slot.toString(16).toUpperCase().padStart(width, '0')
}

/** The profile's fanout is 256, so each level uses one byte of the hash. */
const BITS = 8
const LABELS = Array.from({ length: 2 ** BITS }, (_, slot) => labelOf(slot, BITS))

interface Hashed {
  readonly link: Link
  readonly hash: Uint8Array
}

/** The blocks of a sharded directory, leaves first. @returns the link to its root, without a name */
export function* shardBlocks(
  links: readonly Link[],
  block: (bytes: Uint8Array) => Block,
  attributes?: DirectoryAttributes
): Generator<Block, Link> {
  const hashed = links.map((link) => ({ link, hash: hashName(link.name) }))
  hashed.sort((a, b) => compareBytes(a.hash, b.hash))
  return yield* shard(hashed, 0, block, attributes)
}

function* shard(
  entries: readonly Hashed[],
  depth: number,
  block: (bytes: Uint8Array) => Block,
  attributes?: DirectoryAttributes
): Generator<Block, Link> {
  if (depth === levelsOf(BITS)) throw sameHash(entries)
  const links: Link[] = []
  const slotPath: number[] = []
  for (let from = 0; from < entries.length;) {
    const slot = (entries[from] as Hashed).hash[depth] as number
    let to = from + 1
    while (to < entries.length && (entries[to] as Hashed).hash[depth] === slot) to++
    const label = LABELS[slot] as string
    const only = (entries[from] as Hashed).link
    if (to - from === 1) links.push({ name: label + only.name, cid: only.cid, size: only.size })
    else links.push({ ...(yield* shard(entries.slice(from, to), depth + 1, block)), name: label })
    slotPath.push(slot)
    from = to
  }
  const { cid, bytes } = block(encodeShard(links, slotPath, 2 ** BITS, attributes))
  yield { cid, bytes }
  let size = bytes.length
  for (const link of links) size += link.size
  return { name: '', cid: cid.bytes, size }
}

function sameHash(entries: readonly Hashed[]): CairnError {
  const names = entries.slice(0, 2).map(({ link }) => JSON.stringify(link.name))
  return new CairnError(
    'BAD_NAME',
    `${names.join(' and ')} have the same hash, so a sharded directory cannot hold both`,
    {
      hint: 'rename one of them'
    }
  )
}

export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}
