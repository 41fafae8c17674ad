/**
 * Segment layout: a valid CARv1 file that is also page-aligned. It consists of a header page, CAR sections
 * (length, CID, bytes), and filler sections that pad to page boundaries.
 * Specified in docs/internals/on-disk-format.md.
 */
import { hash } from 'node:crypto'
import { type BlockKey, CairnError } from '@cairn/core'
import { varint } from 'multiformats'

/** Groups are aligned to this page size, as O_DIRECT requires. */
export const ALIGN_BYTES = 4096
/** The file that holds the store's identity. */
export const IDENTITY_NAME = 'store.json'
/** Blocks of at least this size begin at a page boundary. That wastes 4 KiB, or an eighth, at most. */
export const LARGE_BLOCK_BYTES = 32 * 1024

/** CIDv1 with the raw codec, since the store does not interpret blocks. The multihash follows. */
const CID_PREFIX = Buffer.of(0x01, 0x55)
/** Maximum size of a section's length varint: enough for 256 MiB. */
const LENGTH_BYTES_MAX = 4
const SHA256_PREFIX = Uint8Array.of(0x12, 0x20)
/** The shortest section: a length, a CID and no data. */
const FILLER_BYTES_MIN = 37
/** No single section is this long: 36 + 92 needs a second byte of length, and 36 + 91 must not have one. */
const FILLER_BYTES_NEVER = 129

const SEGMENT_MAGIC = Buffer.from('CAIRNSEG')
const SEGMENT_VERSION = 1
export const NONCE_BYTES = 16
const SEGMENT_HEADER_BYTES = 8 + 1 + NONCE_BYTES + 4

/** Bytes before a section's data: its length and its CID. */
export function sectionHeadBytes(multihashBytes: number, dataBytes: number): number {
  const cid = CID_PREFIX.length + multihashBytes
  return varint.encodingLength(cid + dataBytes) + cid
}

/** Writes a section's length and CID at `at`, and returns where its data begins. */
export function writeSectionHead(out: Buffer, at: number, multihash: Uint8Array, dataBytes: number): number {
  const length = CID_PREFIX.length + multihash.length + dataBytes
  varint.encodeTo(length, out, at)
  const start = at + varint.encodingLength(length)
  out.set(CID_PREFIX, start)
  out.set(multihash, start + CID_PREFIX.length)
  return start + CID_PREFIX.length + multihash.length
}

/** Parses the section at `at`. Undefined if it is incomplete or malformed. */
export function readSection(
  from: Buffer,
  at: number
): { key: BlockKey; bytes: Buffer; end: number } | undefined {
  let length = 0
  let start = at
  for (let unit = 1; ; unit *= 0x80) {
    const byte = from[start++]
    if (byte === undefined || start - at > LENGTH_BYTES_MAX) return undefined
    length += (byte & 0x7f) * unit
    if (byte < 0x80) break
  }
  const [multihash, end] = [start + CID_PREFIX.length, start + length]
  const data = multihash + 2 + (from[multihash + 1] ?? 0)
  if (end > from.length || data > end || CID_PREFIX.compare(from, start, multihash) !== 0) return undefined
  return { key: from.toString('hex', multihash, data) as BlockKey, bytes: from.subarray(data, end), end }
}

export function sha256Multihash(bytes: Uint8Array): Buffer {
  return Buffer.concat([SHA256_PREFIX, hash('sha256', bytes, 'buffer')])
}

export const SHA256_MULTIHASH_BYTES = 34

/** The filler length that aligns `at + head` to a page boundary. */
export function padding(at: number, head = 0): number {
  const gap = (ALIGN_BYTES - ((at + head) % ALIGN_BYTES)) % ALIGN_BYTES
  return gap === 0 || gap >= FILLER_BYTES_MIN ? gap : gap + ALIGN_BYTES
}

const zeros = Buffer.alloc(2 * ALIGN_BYTES)
const fillerHashes = new Map<number, Buffer>()

/** Writes zero-filled sections of `length` bytes in total, as computed by `padding`. Returns their end. */
export function writeFiller(out: Buffer, at: number, length: number): number {
  if (length === 0) return at
  if (length === FILLER_BYTES_NEVER) {
    return writeFiller(out, writeFiller(out, at, FILLER_BYTES_MIN), length - FILLER_BYTES_MIN)
  }
  const size = length - (length < FILLER_BYTES_NEVER ? FILLER_BYTES_MIN : FILLER_BYTES_MIN + 1)
  let multihash = fillerHashes.get(size)
  if (multihash === undefined) {
    // A copy, because a pooled buffer would retain its whole pool.
    multihash = Buffer.from(new Uint8Array(sha256Multihash(zeros.subarray(0, size))).buffer)
    fillerHashes.set(size, multihash) // bounded: a filler is shorter than two pages
  }
  const start = writeSectionHead(out, at, multihash, size)
  out.fill(0, start, start + size)
  return start + size
}

/** The header page. Its CAR root is the first section, which identifies the store and the segment. */
export function segmentPage(nonce: Uint8Array, segment: number): Buffer {
  const body = Buffer.alloc(SEGMENT_HEADER_BYTES)
  SEGMENT_MAGIC.copy(body)
  body[8] = SEGMENT_VERSION
  body.set(nonce, 9)
  body.writeUInt32BE(segment, 9 + NONCE_BYTES)
  const multihash = sha256Multihash(body)
  const page = Buffer.alloc(ALIGN_BYTES)
  // DAG-CBOR: {roots: [42(h'00' CID)], version: 1}, with the keys in the order that DAG-CBOR requires.
  const open = Buffer.from('a265726f6f747381d82a582500', 'hex')
  const close = Buffer.from('6776657273696f6e01', 'hex')
  const cbor = Buffer.concat([open, CID_PREFIX, multihash, close])
  varint.encodeTo(cbor.length, page)
  let at = varint.encodingLength(cbor.length)
  cbor.copy(page, at)
  at = writeSectionHead(page, at + cbor.length, multihash, body.length)
  body.copy(page, at)
  at += body.length
  writeFiller(page, at, padding(at))
  return page
}

/**
 * Whether `page` begins a segment of this store with this number.
 * @throws CairnError NEWER_VERSION when a newer Cairn wrote it.
 */
export function isSegmentPage(page: Uint8Array, nonce: Uint8Array, segment: number): boolean {
  const ours = segmentPage(nonce, segment)
  if (ours.compare(page) === 0) return true
  const version = ours.indexOf(SEGMENT_MAGIC) + SEGMENT_MAGIC.length
  const found = Buffer.from(page.buffer, page.byteOffset, page.length)
  if (
    found.indexOf(SEGMENT_MAGIC) === version - SEGMENT_MAGIC.length &&
    (found[version] ?? 0) > SEGMENT_VERSION
  ) {
    throw new CairnError('NEWER_VERSION', `segment ${segment} was written by a newer Cairn`, {
      hint: 'run the version of Cairn that wrote it, or a later one'
    })
  }
  return false
}

/** Recovers the store's nonce from a header page, for a store that has lost its identity file. */
export function nonceOfPage(page: Buffer, segment: number): Buffer | undefined {
  const at = page.indexOf(SEGMENT_MAGIC) + SEGMENT_MAGIC.length + 1
  const nonce = Buffer.from(page.subarray(at, at + NONCE_BYTES))
  if (nonce.length < NONCE_BYTES || segmentPage(nonce, segment).compare(page) !== 0) return undefined
  return nonce
}
