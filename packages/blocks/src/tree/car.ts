/**
 * Streaming CAR codec. Writes version 1; reads versions 1 and 2, ignoring the untrusted index of version 2.
 * Every block is verified as it is read, and memory is bounded by one section.
 * Spec: https://ipld.io/specs/transport/car/
 *
 * A *compressed CAR* is Cairn's extension, used only between a client and a node. A section may follow a zero
 * byte and the size of its block as a varint, and then has a zstd frame in place of the block. No section of
 * a CAR begins with a zero, so other readers refuse it.
 */

import { BLOCK_BYTES_MAX, CairnError, concat, equalBytes, pieceBytes } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type Block, HASHES, loadHashOf, verifyBlock } from '../dag/cid.ts'
import { utf8, varintBytes } from '../dag/dag-pb.ts'
import { DEFAULT_CID_BYTES, defaultCid } from '../dag/default-cid.ts'
import { copyInto } from '../memory/copy.ts'
import type { ByteSource } from './file.ts'

/** The longest header. A thousand roots take about 40 KiB. */
const HEADER_BYTES_MAX = 64 * 1024
export const CAR_ROOTS_MAX = 1024
/** The longest CID. One of sha2-512 with the longest codec takes 77 bytes. */
const CID_BYTES_MAX = 128
const SECTION_BYTES_MAX = BLOCK_BYTES_MAX + CID_BYTES_MAX
/** Smaller blocks are coalesced into writes of this size. Larger ones are not copied. */
const COALESCE_BYTES = 64 * 1024
/** The length prefix of a section below `COALESCE_BYTES` takes at most three bytes. */
const SMALL_PREFIX_BYTES_MAX = 3

/** The first section of a version 2 file: a header with only the version. */
const V2_PRAGMA = Uint8Array.of(0xa1, 0x67, 0x76, 0x65, 0x72, 0x73, 0x69, 0x6f, 0x6e, 0x02)
const V2_HEADER_BYTES = 40
const V2_PRAGMA_BYTES = 1 + V2_PRAGMA.length

export const COMPRESSED_CAR_TYPE = 'application/vnd.cairn.compressed-car'
const FRAME_TAG = 0

export interface CarSection extends Block {
  /** If present, `bytes` is a zstd frame, and this is the size of the block in it. */
  readonly uncompressedSize?: number | undefined
}

type Section = CarSection & { flush?: true }

/** Encodes a version 1 CAR as a stream. A block with `flush` is not held back for coalescing. */
export async function* carOf(
  roots: readonly CID[],
  blocks: AsyncIterable<Section> | Iterable<Section>
): AsyncGenerator<Uint8Array> {
  if (roots.length > CAR_ROOTS_MAX) throw new RangeError(`${roots.length} roots`)
  const header = encodeHeader(roots)
  let parts: Uint8Array[] = [varintBytes(header.length), header]
  let buffered = header.length
  for await (const { cid, bytes, uncompressedSize, flush } of blocks) {
    if (uncompressedSize !== undefined) parts.push(Uint8Array.of(FRAME_TAG), varintBytes(uncompressedSize))
    const prefix = [varintBytes(cid.bytes.length + bytes.length), cid.bytes]
    parts.push(...prefix)
    buffered += cid.bytes.length
    if (bytes.length < COALESCE_BYTES) {
      parts.push(bytes)
      buffered += bytes.length
      if (buffered < COALESCE_BYTES && flush !== true) continue
    }
    yield concat(parts)
    parts = []
    buffered = 0
    if (bytes.length >= COALESCE_BYTES) yield bytes
  }
  if (parts.length > 0) yield concat(parts)
}

/** The length of the CAR that `carOf` makes of blocks of these sizes. */
export function carLength(roots: readonly CID[], blocks: readonly { cid: CID; size: number }[]): number {
  const header = encodeHeader(roots).length
  return blocks.reduce((sum, { cid, size }) => {
    const section = cid.bytes.length + size
    return sum + varintBytes(section).length + section
  }, varintBytes(header).length + header)
}

export interface ReadCarOptions {
  /** Allocates uninitialized memory for a large section. By default, a new array. */
  memory?: (length: number) => Uint8Array
  /** The source may overwrite a piece once the next is requested, so blocks are copied. */
  reused?: boolean
  /** Replaces `verifyBlock`. Callers that verify elsewhere get blocks before they are known to be good. */
  verify?: (cid: CID, bytes: Uint8Array) => void
  /** Accepts a compressed CAR. Its frames bypass `verify`: the caller must decompress and verify them. */
  compressed?: boolean
}

export interface Car {
  readonly version: 1 | 2
  readonly roots: readonly CID[]
  /** The blocks in the order of the file, to be read once. Each went through `verify`. */
  readonly blocks: AsyncGenerator<CarSection, void>
}

/**
 * Reads the header, and then the blocks on demand. A block's bytes may be a view of the source's pieces or of
 * `memory`: copy them to keep them.
 * @throws CairnError BAD_CAR; while blocks are read also BLOCK_CORRUPT, BAD_CID
 */
export async function readCar(source: ByteSource, options: ReadCarOptions = {}): Promise<Car> {
  const input = new Input(source, options)
  try {
    const first = await input.header()
    if (!equalBytes(first, V2_PRAGMA))
      return { version: 1, roots: decodeHeader(first), blocks: sections(input, options) }
    const header = await input.take(V2_HEADER_BYTES)
    const view = new DataView(header.buffer, header.byteOffset, header.length)
    const offset = view.getBigUint64(16, true)
    const size = view.getBigUint64(24, true)
    const skip = offset - BigInt(V2_PRAGMA_BYTES + V2_HEADER_BYTES)
    if (skip < 0n || size < 1n || offset + size > BigInt(Number.MAX_SAFE_INTEGER))
      badCar('its header has an invalid data offset')
    await input.skip(Number(skip))
    input.remaining = Number(size)
    return { version: 2, roots: decodeHeader(await input.header()), blocks: sections(input, options) }
  } catch (error) {
    await input.close()
    throw error
  }
}

async function* sections(
  input: Input,
  { verify = verifyBlock, compressed = false }: ReadCarOptions
): AsyncGenerator<CarSection, void> {
  try {
    while (!(await input.isAtEnd())) {
      const size = compressed && input.skipIf(FRAME_TAG) ? await input.varint() : undefined
      const block = input.bufferedBlock() ?? (await nextBlock(input))
      if (block.cid.multihash.code !== HASHES['sha2-256']) await loadHashOf(block.cid)
      if (size === undefined) verify(block.cid, block.bytes)
      yield size === undefined ? block : frameSection(block, size)
    }
  } finally {
    await input.close()
  }
}

function frameSection({ cid, bytes }: Block, uncompressedSize: number): CarSection {
  if (uncompressedSize <= bytes.length || uncompressedSize > BLOCK_BYTES_MAX)
    badCar(`a frame of ${bytes.length} bytes states a block of ${uncompressedSize} bytes`)
  return { cid, bytes, uncompressedSize }
}

async function nextBlock(input: Input): Promise<Block> {
  const length = await input.varint()
  if (length > SECTION_BYTES_MAX)
    badCar(`a section of ${length} bytes exceeds the limit of ${SECTION_BYTES_MAX}`)
  return await input.block(length)
}

function blockIn(section: Uint8Array): Block {
  // Copy, because a CID retains the buffer that it was parsed from. `Buffer.slice` would not copy.
  const common = defaultCid(new Uint8Array(section.subarray(0, DEFAULT_CID_BYTES)))
  if (common !== undefined) return { cid: common, bytes: section.subarray(DEFAULT_CID_BYTES) }
  const start = new Uint8Array(section.subarray(0, CID_BYTES_MAX))
  let cid: CID
  let rest: Uint8Array
  try {
    ;[cid, rest] = CID.decodeFirst(start)
  } catch (cause) {
    return badCar('a section does not start with a CID', cause)
  }
  const length = start.length - rest.length
  // Parsing encodes the CID again, so a different length means that it was not minimally encoded.
  if (cid.bytes.length !== length) badCar('a CID is not minimally encoded')
  return { cid, bytes: section.subarray(length) }
}

function badCar(what: string, cause?: unknown): never {
  throw new CairnError('BAD_CAR', `not a usable CAR: ${what}`, {
    ...(cause === undefined ? {} : { cause }),
    hint: 'the file is damaged or truncated: download or export it again'
  })
}

/** Exact reads from a source of pieces of any size. */
class Input {
  readonly #pieces: AsyncIterator<Uint8Array> | Iterator<Uint8Array>
  #piece: Uint8Array = new Uint8Array(0)
  /** The piece after the current one, when it was read ahead and not joined. */
  #next: Uint8Array | undefined
  readonly #memory: ((length: number) => Uint8Array) | undefined
  readonly #reused: boolean
  /** Blocks from this length on are copied out of the pieces into memory of their own. */
  readonly #copied: number
  /** The number of bytes that may still be read. */
  remaining = Number.POSITIVE_INFINITY

  constructor(source: ByteSource, { memory, reused = false }: ReadCarOptions) {
    this.#memory = memory
    this.#reused = reused
    this.#copied = memory === undefined && !reused ? Number.POSITIVE_INFINITY : COALESCE_BYTES
    this.#pieces = Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]()
  }

  async #read(): Promise<Uint8Array | undefined> {
    const { done, value } = await this.#pieces.next()
    return done === true ? undefined : pieceBytes(value)
  }

  /** Joins the next piece to the current one if they are contiguous in memory. Returns whether they were. */
  async #join(): Promise<boolean> {
    const { buffer, byteOffset, length } = this.#piece
    if (length === 0 || this.#next !== undefined) return false
    const next = await this.#read()
    if (next === undefined) return false
    const follows = next.buffer === buffer && next.byteOffset === byteOffset + length
    if (follows) this.#piece = new Uint8Array(buffer, byteOffset, length + next.length)
    else this.#next = next
    return follows
  }

  /** Advances to the next non-empty piece. Returns false at the end. */
  async #fill(): Promise<boolean> {
    while (this.#piece.length === 0) {
      const next = this.#next ?? (await this.#read())
      this.#next = undefined
      if (next === undefined) return false
      this.#piece = next
    }
    return true
  }

  async isAtEnd(): Promise<boolean> {
    if (this.remaining === 0) return true
    if (await this.#fill()) return false
    return this.remaining === Number.POSITIVE_INFINITY || badCar('it is truncated')
  }

  /** Skips the next byte if it has this value. Call it after `isAtEnd`, which buffers that byte. */
  skipIf(byte: number): boolean {
    if (this.#piece[0] !== byte) return false
    this.remaining--
    this.#consume(1)
    return true
  }

  /** Synchronous fast path for a small block that is completely buffered. */
  bufferedBlock(): Block | undefined {
    const piece = this.#piece
    let length = 0
    let at = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = piece[at++]
      if (byte === undefined || at > SMALL_PREFIX_BYTES_MAX) return undefined
      length += (byte & 127) * scale
      if (byte < 128) break
    }
    const end = at + length
    if (length >= COALESCE_BYTES || end > piece.length || end > this.remaining) return undefined
    this.remaining -= end
    this.#piece = piece.subarray(end)
    return blockIn(this.#reused ? new Uint8Array(piece.subarray(at, end)) : piece.subarray(at, end))
  }

  /** The block of a section. A copied one gets memory of exactly its length. */
  async block(length: number): Promise<Block> {
    if (length < this.#copied) return blockIn(await this.take(length))
    const start = await this.take(Math.min(length, CID_BYTES_MAX))
    const { cid, bytes: head } = blockIn(start)
    const bytes = this.#memoryFor(length - start.length + head.length)
    if (length - start.length > this.remaining) badCar('it is truncated')
    this.remaining -= length - start.length
    bytes.set(head)
    await this.#readInto(bytes, head.length)
    return { cid, bytes }
  }

  async take(length: number): Promise<Uint8Array> {
    if (length > this.remaining) badCar('it is truncated')
    this.remaining -= length
    if (this.#reused) return this.#readInto(new Uint8Array(length))
    while (this.#piece.length < length && (await this.#join())) {}
    if (this.#piece.length >= length) return this.#consume(length)
    const parts: Uint8Array[] = []
    for (let missing = length; missing > 0;) {
      if (!(await this.#fill())) badCar('it is truncated')
      const part = this.#consume(Math.min(missing, this.#piece.length))
      parts.push(part)
      missing -= part.length
    }
    return concat(parts)
  }

  #memoryFor(length: number): Uint8Array {
    return (length < COALESCE_BYTES ? undefined : this.#memory?.(length)) ?? new Uint8Array(length)
  }

  async #readInto(target: Uint8Array, from = 0): Promise<Uint8Array> {
    for (let at = from; at < target.length;) {
      if (!(await this.#fill())) badCar('it is truncated')
      const part = this.#consume(Math.min(target.length - at, this.#piece.length))
      copyInto(target, part, at)
      at += part.length
    }
    return target
  }

  #consume(length: number): Uint8Array {
    const part = this.#piece.subarray(0, length)
    this.#piece = this.#piece.subarray(length)
    return part
  }

  async skip(length: number): Promise<void> {
    for (let missing = length; missing > 0;) {
      if (!(await this.#fill())) badCar('it is truncated')
      missing -= this.#consume(Math.min(missing, this.#piece.length)).length
    }
  }

  async varint(): Promise<number> {
    let value = 0
    let scale = 1
    for (let i = 0; i < 5; i++) {
      // Reads without awaiting each byte, which would cost more than the hash.
      const inPiece = this.remaining > 0 && this.#piece.length > 0
      if (inPiece) this.remaining--
      const byte = (inPiece ? this.#consume(1) : await this.take(1))[0] as number
      value += (byte & 127) * scale
      if (byte < 128) return value
      scale *= 128
    }
    return badCar('invalid section length')
  }

  async header(): Promise<Uint8Array> {
    const length = await this.varint()
    if (length < 1 || length > HEADER_BYTES_MAX) badCar(`a header of ${length} bytes`)
    return await this.take(length)
  }

  async close(): Promise<void> {
    await this.#pieces.return?.()
  }
}

// The header is DAG-CBOR: {"roots": [CIDs], "version": 1}, keys in this order. That is all of CBOR we need.

const ROOTS = Uint8Array.of(0xa2, 0x65, ...utf8.encode('roots'))
const VERSION_1 = Uint8Array.of(0x67, ...utf8.encode('version'), 0x01)
/** Tag 42, a byte string, whose first byte 0 says that a binary CID follows. */
const CID_TAG = [0xd8, 0x2a]

function encodeHeader(roots: readonly CID[]): Uint8Array {
  const parts = [ROOTS, cborHead(4, roots.length)]
  for (const { bytes } of roots) {
    parts.push(Uint8Array.of(...CID_TAG), cborHead(2, bytes.length + 1), Uint8Array.of(0), bytes)
  }
  return concat([...parts, VERSION_1])
}

function cborHead(major: number, value: number): Uint8Array {
  if (value < 24) return Uint8Array.of((major << 5) | value)
  if (value < 256) return Uint8Array.of((major << 5) | 24, value)
  return Uint8Array.of((major << 5) | 25, value >> 8, value & 255)
}

function decodeHeader(header: Uint8Array): CID[] {
  const at = { offset: 0 }
  if (!startsWith(header, at, ROOTS)) badCar('its header is not {roots, version}')
  const count = readHead(header, at, 4)
  if (count > CAR_ROOTS_MAX) badCar(`${count} roots exceed the limit of ${CAR_ROOTS_MAX}`)
  const roots: CID[] = []
  for (let i = 0; i < count; i++) roots.push(readRoot(header, at))
  if (!startsWith(header, at, VERSION_1) || at.offset !== header.length)
    badCar('its version is neither 1 nor 2')
  return roots
}

function readRoot(header: Uint8Array, at: { offset: number }): CID {
  if (!startsWith(header, at, Uint8Array.of(...CID_TAG))) badCar('a root is not a CID')
  const length = readHead(header, at, 2)
  const bytes = header.subarray(at.offset, at.offset + length)
  at.offset += length
  if (bytes.length !== length || bytes[0] !== 0) badCar('a root is not a CID')
  try {
    return CID.decode(bytes.slice(1))
  } catch (cause) {
    return badCar('a root is not a CID', cause)
  }
}

function startsWith(bytes: Uint8Array, at: { offset: number }, expected: Uint8Array): boolean {
  const found = equalBytes(bytes.subarray(at.offset, at.offset + expected.length), expected)
  at.offset += expected.length
  return found
}

function readHead(bytes: Uint8Array, at: { offset: number }, major: number): number {
  const first = bytes[at.offset++] ?? 0
  if (first >> 5 !== major) badCar('its header is not DAG-CBOR')
  const short = first & 31
  if (short < 24) return short
  let value = 0
  const width = short === 24 ? 1 : short === 25 ? 2 : badCar('its header is not DAG-CBOR')
  for (let i = 0; i < width; i++) value = value * 256 + (bytes[at.offset++] ?? badCar('it is truncated'))
  return value
}
