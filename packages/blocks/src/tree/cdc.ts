/**
 * Content-defined chunking: FastCDC (Xia et al., 2016) with a 32-bit Gear hash, and tree nodes that end where
 * a child's hash says so. An insertion therefore alters only the chunks around it and their ancestors.
 * The boundaries are a format, specified in docs/internals/chunking.md: any change here stores all
 * backups again.
 */
import { concat, pieceBytes } from '@cairn/core'
import { digest } from '#hash'
import { type ByteSource, CHUNK_BYTES, type Chunker, LINKS_PER_NODE } from './file.ts'

/** Chunk lengths. A boundary is four times as likely from the normal length on. The mean is 460 KiB. */
const BYTES_MIN = 128 * 1024
const NORMAL_BYTES = 512 * 1024
const BYTES_MAX = CHUNK_BYTES
/** The zero bits that make a boundary, below and from the normal length. */
const STRICT_BITS = 19
const LOOSE_BITS = 17
/** The Gear hash depends on this many bytes, because each step shifts it by one bit. */
const WINDOW_BYTES = 32
const GEAR_ENTRIES = 256

/** With a key, the Gear hash only proposes a candidate every 8 KiB, and SHA-256 supplies the other bits. */
const CANDIDATE_BITS = 13
const CANDIDATE_WINDOW_BYTES = 64
/** The distance to the next candidate, at least. It bounds the hashing of repetitive data. */
const CANDIDATE_GAP_BYTES = 256

/** A node ends after one child in `NODE_ODDS`, once it has `LINKS_MIN`. That is about 7 kB. */
const NODE_ODDS = 128
const LINKS_MIN = 16

/** Space for several chunks, so that few bytes are moved to its start. */
const BUFFER_BYTES = 4 * BYTES_MAX

export interface CdcOptions {
  /** Makes the boundaries unpredictable without it. */
  key?: Uint8Array | undefined
}

export interface Cdc {
  /**
   * The chunker of one file.
   * @param isStored whether a fixed-size chunk is already stored. The file's chunks are fixed while it is.
   */
  chunker(isStored?: (chunk: Uint8Array) => boolean): Chunker
}

export function createCdc({ key }: CdcOptions = {}): Cdc {
  const chunkLength = boundaryFinder(key)
  /** The buffer of the previous file. Fresh memory would cost as much as the chunking. */
  let idle: Uint8Array | undefined
  return {
    chunker: (isStored) => ({
      async *chunks(source) {
        const buffer = idle ?? new Uint8Array(BUFFER_BYTES)
        idle = undefined
        let isFixed = isStored !== undefined
        yield* split(source, buffer, (bytes) => {
          isFixed &&= isStored?.(bytes) === true
          return isFixed ? bytes.length : chunkLength(bytes)
        })
        idle = buffer
      },
      endsNode
    })
  }
}

/** Children of fixed chunks end no node early, so that a file of only those has its IPIP-0499 tree. */
const endsNode: Chunker['endsNode'] = (links, { cid, size }) =>
  links === LINKS_PER_NODE ||
  (links >= LINKS_MIN && size % CHUNK_BYTES !== 0 && (cid.at(-1) as number) % NODE_ODDS === 0)

/**
 * Yields views of `buffer`. A source of at most `BYTES_MAX` is one chunk, as with fixed chunks.
 * @param lengthOf receives the next `BYTES_MAX` bytes, or all that remain
 */
async function* split(
  source: ByteSource,
  buffer: Uint8Array,
  lengthOf: (bytes: Uint8Array) => number
): AsyncGenerator<Uint8Array> {
  let [start, end] = [0, 0]
  let isSplit = false
  const next = (): Uint8Array => {
    const from = start
    start += lengthOf(buffer.subarray(from, Math.min(end, from + BYTES_MAX)))
    isSplit = true
    return buffer.subarray(from, start)
  }
  for await (const chunk of source) {
    const piece = pieceBytes(chunk)
    for (let at = 0; at < piece.length;) {
      if (end === buffer.length) {
        buffer.copyWithin(0, start, end)
        end -= start
        start = 0
      }
      const part = piece.subarray(at, at + buffer.length - end)
      buffer.set(part, end)
      end += part.length
      at += part.length
      while (end - start > BYTES_MAX) yield next()
    }
  }
  if (!isSplit) return yield buffer.subarray(0, end)
  while (start < end) yield next()
}

/** Returns a function that gives the length of the first chunk of at most `BYTES_MAX` bytes. */
function boundaryFinder(key: Uint8Array = new Uint8Array(0)): (bytes: Uint8Array) => number {
  /** A domain byte, the key and the input. It is reused, because allocating it costs as much as the hash. */
  const message = concat([Uint8Array.of(0), key, new Uint8Array(CANDIDATE_WINDOW_BYTES)])
  const hashOf = (domain: number, input: Uint8Array): number => {
    message[0] = domain
    message.set(input, 1 + key.length)
    const [a = 0, b = 0, c = 0, d = 0] = digest(
      'sha2-256',
      message.subarray(0, 1 + key.length + input.length)
    )
    return (a << 24) | (b << 16) | (c << 8) | d
  }
  const gear = Int32Array.from({ length: GEAR_ENTRIES }, (_, byte) => hashOf(0, Uint8Array.of(byte)))
  return (bytes) => {
    setGear(gear)
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    if (key.length === 0) {
      const normal = Math.min(NORMAL_BYTES, bytes.length)
      const early = scan(view, BYTES_MIN, normal, STRICT_BITS)
      return early < normal ? early : scan(view, normal, bytes.length, LOOSE_BITS)
    }
    // Observed boundaries reveal even a secret Gear table, so a pseudorandom function makes the decision.
    for (let length = BYTES_MIN; ; length += CANDIDATE_GAP_BYTES) {
      length = scan(view, length, bytes.length, CANDIDATE_BITS)
      if (length === bytes.length) return length
      const bits = (length < NORMAL_BYTES ? STRICT_BITS : LOOSE_BITS) - CANDIDATE_BITS
      if (Math.clz32(hashOf(1, bytes.subarray(length - CANDIDATE_WINDOW_BYTES, length))) >= bits)
        return length
    }
  }
}

const { setGear, scan } = createScanner()

/**
 * As a constant, the table of the current scan needs no bounds checks, which more than doubles the speed. It
 * is in a closure because bundlers turn the constants of a module into variables.
 */
function createScanner() {
  const table = new Int32Array(GEAR_ENTRIES)
  const roll = (hash: number, byte: number): number => ((hash << 1) + (table[byte] as number)) | 0

  /** The least length from `from` and below `to` whose Gear hash begins with `bits` zeros; otherwise `to`. */
  function scan(view: DataView, from: number, to: number, bits: number): number {
    if (from >= to) return to
    const mask = -1 << (32 - bits)
    let hash = 0
    let at = from - WINDOW_BYTES
    for (; at < from; at++) hash = roll(hash, view.getUint8(at))
    for (; at + 4 <= to; at += 4) {
      const four = view.getInt32(at, true)
      if ((hash & mask) === 0) return at
      hash = roll(hash, four & 255)
      if ((hash & mask) === 0) return at + 1
      hash = roll(hash, (four >>> 8) & 255)
      if ((hash & mask) === 0) return at + 2
      hash = roll(hash, (four >>> 16) & 255)
      if ((hash & mask) === 0) return at + 3
      hash = roll(hash, four >>> 24)
    }
    for (; at < to && (hash & mask) !== 0; at++) hash = roll(hash, view.getUint8(at))
    return at
  }
  return { setGear: (gear: Int32Array) => table.set(gear), scan }
}
