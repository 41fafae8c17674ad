/**
 * Framing of `/cairn/bulk/1`: a four-byte length, a header, then the proofs and bytes of each entry that the
 * header lists. The header carries all lengths, so every limit is checked before allocation and a block is
 * read directly into its own buffer. Limits and credit count a compressed block at its full size, so they
 * also bound the memory after decompression.
 */
import {
  BLOCK_BYTES_MAX,
  type BlockKey,
  blockKeyCodec,
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  isError,
  list,
  oneOf,
  optional,
  type PeerId,
  peerIdCodec,
  RECEIPT_BYTES_MAX,
  struct,
  text,
  union,
  varint
} from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import type { ByteChannel } from './channel.ts'
import { packProofs, UNPACKED_BYTES_MAX, unpackProofs } from './packed-proofs.ts'

/** Entries in one frame. A single block with all its proofs always fits. */
export const FRAME_ENTRIES_MAX = 1_024
export const FRAME_BYTES_MAX = 4 * 1024 * 1024
/** Keys of one request. */
export const WANT_KEYS_MAX = 256
/** Proofs of one entry, and bytes of each. */
export const PROOFS_MAX = 8
export const PROOF_BYTES_MAX = 4_096
/** A header of 1,024 entries with 66-byte keys and 8 proofs takes 90 KiB; an answer with reasons, 205 KiB. */
const HEADER_BYTES_MAX = 256 * 1024
const REASON_BYTES_MAX = 200
export const SUBJECT_BYTES_MAX = 32
const LENGTH_BYTES = 4
/**
 * A client of `OLDEST_RELEASE` sends `packed` frames only after a `working` message with this id. No request
 * has it, so other clients ignore it.
 */
export const ACCEPTS_PACKED_ID = 0
/**
 * Small parts up to this total share one buffer, so retaining one retains all. A larger block gets its own
 * buffer, which hashing workers can access.
 */
const SHARED_BUFFER_BYTES_MAX = 64 * 1024 - 1

/** A block to send, or only claims on it. */
export interface OutEntry {
  key: BlockKey
  /** Absent if only claims are sent. Must not change until the call settles. */
  bytes?: Uint8Array
  /** If present, `bytes` is a zstd frame of a block of this size. */
  uncompressedSize?: number | undefined
  /** This node has verified the bytes. It is never sent. */
  verified?: true | undefined
  /** Claim parts, at most 8, at most 4 KiB each. */
  proofs: readonly Uint8Array[]
}

const OUTCOMES = ['held', 'absent', 'full', 'refused', 'failed'] as const
export type Outcome = (typeof OUTCOMES)[number]

const ENTRY = { key: blockKeyCodec, size: optional(varint), proofs: list(varint, PROOFS_MAX) }
const listing = list(struct(ENTRY), FRAME_ENTRIES_MAX)
const compressedListing = list(struct({ ...ENTRY, uncompressedSize: optional(varint) }), FRAME_ENTRIES_MAX)
export type Listing = (Decoded<typeof listing>[number] & Pick<OutEntry, 'uncompressedSize'>)[]

const outcome = struct({ outcome: oneOf(OUTCOMES), reason: optional(text(REASON_BYTES_MAX)) })

const message = union(
  {
    /** Request to store blocks and answer once they are durable. */
    push: struct({ id: varint, entries: listing }),
    /** The outcomes of a push, in entry order. */
    answer: struct({
      id: varint,
      outcomes: list(outcome, FRAME_ENTRIES_MAX),
      receipt: optional(bytes(RECEIPT_BYTES_MAX))
    }),
    /** Request for blocks, subject to per-request flow control. */
    want: struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) }),
    /** Blocks of a request. An entry without a size is not held. */
    blocks: struct({ id: varint, entries: listing }),
    /** Flow control: the receiver has consumed this many bytes of a request. */
    credit: struct({ id: varint, bytes: varint }),
    cancel: struct({ id: varint }),
    /** The request cannot be served. */
    failed: struct({ id: varint, reason: text(REASON_BYTES_MAX) }),
    /** Request for the claims on blocks. They arrive as entries without a size, with flow control. */
    ask: struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) }),
    /** Like `want`, for a repair. Readers are served first. */
    pull: struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) }),
    /** A `push` or `blocks` frame with at least one compressed block. */
    compressed: struct({ frame: oneOf(['push', 'blocks']), id: varint, entries: compressedListing }),
    /** An RPC request, and its response. `size` bytes follow the header. */
    call: struct({ id: varint, subject: text(SUBJECT_BYTES_MAX), size: varint }),
    reply: struct({ id: varint, size: varint }),
    /**
     * The first message of a lane with delivery reports. It names the end that sends blocks, and allows the
     * messages below.
     */
    open: struct({ sender: oneOf(['client', 'server']) }),
    /** The receiving end has got this many bytes on the lane, the last at this time of its own clock. */
    report: struct({ bytes: varint, arrivedMs: varint }),
    /** A `push` of claims alone. The server fetches the blocks, of `bytes` in all, from `forwarder`. */
    forward: struct({ id: varint, entries: listing, forwarder: peerIdCodec, bytes: varint }),
    /** Like `pull`, for a block that may be down to its last replica. It has the priority of a `want`. */
    'urgent-pull': struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) }),
    /** Like `want`, but the server refuses the blocks that exceed a small request. */
    'small-want': struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) }),
    /** A request is waiting for other transfers of the server. */
    working: struct({ id: varint }),
    /** A `push` or `forward` whose proofs precede all blocks, as one zstd frame of `packedBytes`. */
    packed: struct({
      id: varint,
      entries: compressedListing,
      packedBytes: varint,
      forward: optional(struct({ forwarder: peerIdCodec, bytes: varint }))
    })
  },
  {
    push: 1,
    answer: 2,
    want: 3,
    blocks: 4,
    credit: 5,
    cancel: 6,
    failed: 7,
    ask: 8,
    pull: 9,
    compressed: 10,
    call: 11,
    reply: 12,
    open: 13,
    report: 14,
    forward: 15,
    'urgent-pull': 16,
    working: 17,
    'small-want': 18,
    packed: 19
  }
)
type Header = Decoded<typeof message>
export type Message = Exclude<Header, { type: 'compressed' | 'packed' }> & { packedBytes?: number }

export function malformed(what: string): CairnError {
  return new CairnError('BAD_MESSAGE', `malformed bulk message: ${what}`)
}

/** An error's message as printable ASCII, truncated to fit a frame. */
export function reasonOf(cause: unknown): string {
  const message = isError(cause) ? cause.message : String(cause)
  return message.replace(/[^\x20-\x7e]/g, '?').slice(0, REASON_BYTES_MAX)
}

export function encodeHeader(value: Header): Uint8Array {
  const header = encode(message, value)
  const framed = new Uint8Array(LENGTH_BYTES + header.length)
  new DataView(framed.buffer).setUint32(0, header.length)
  framed.set(header, LENGTH_BYTES)
  return framed
}

/** A frame with entries, as parts to send. The blocks' bytes are not copied. */
export function encodeEntries(
  type: 'push' | 'blocks',
  id: number,
  entries: readonly OutEntry[]
): Uint8Array[] {
  const isPlain = entries.every(({ uncompressedSize }) => uncompressedSize === undefined)
  const head = isPlain ? { type } : ({ type: 'compressed', frame: type } as const)
  const parts = [encodeHeader({ ...head, id, entries: listingOf(entries) })]
  for (const { bytes: block, proofs } of entries) {
    parts.push(...proofs)
    if (block !== undefined) parts.push(block)
  }
  return parts
}

function listingOf(entries: readonly OutEntry[]) {
  return entries.map(({ key, bytes: block, uncompressedSize, proofs }) => ({
    key,
    size: block?.length,
    uncompressedSize,
    proofs: proofs.map((proof) => proof.length)
  }))
}

/** A `push`, or with a forwarder a `forward`, with packed proofs. Undefined if that saves nothing. */
export function encodePacked(
  id: number,
  entries: readonly OutEntry[],
  forwarder: PeerId | undefined
): Uint8Array[] | undefined {
  const packed = packProofs(entries)
  if (packed === undefined) return undefined
  const forward = forwarder && {
    forwarder,
    bytes: entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
  }
  const sent = forward ? entries.map(({ key, proofs }): OutEntry => ({ key, proofs })) : entries
  const header = encodeHeader({
    type: 'packed',
    id,
    entries: listingOf(sent),
    packedBytes: packed.length,
    forward
  })
  return [header, packed, ...sent.flatMap(({ bytes: block }) => (block === undefined ? [] : [block]))]
}

/** A frame with only the claims of these entries, whose bytes the receiver is to fetch from a forwarder. */
export function encodeForward(id: number, entries: readonly OutEntry[], forwarder: PeerId): Uint8Array[] {
  const headers = entries.map(({ key, proofs }) => ({
    key,
    size: undefined,
    proofs: proofs.map(({ length }) => length)
  }))
  const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0)
  const header = encodeHeader({ type: 'forward', id, entries: headers, forwarder, bytes })
  return [header, ...entries.flatMap(({ proofs }) => proofs)]
}

/** The next header. Undefined at the end. @throws CairnError BAD_MESSAGE */
export async function readMessage(channel: ByteChannel): Promise<Message | undefined> {
  const length = new Uint8Array(LENGTH_BYTES)
  if (!(await channel.fill(length, true))) return undefined
  const bytesToCome = new DataView(length.buffer).getUint32(0)
  if (bytesToCome > HEADER_BYTES_MAX) throw malformed(`a header of ${bytesToCome} bytes`)
  const header = new Uint8Array(bytesToCome)
  await channel.fill(header)
  const value = messageOf(decode(message, header))
  if ('entries' in value) checkListing(value.entries)
  if (value.type === 'forward' && (value.bytes > FRAME_BYTES_MAX || value.bytes < bytesOf(value.entries)))
    throw malformed(`a forward of ${value.bytes} bytes`)
  if ('size' in value && value.size > FRAME_BYTES_MAX)
    throw malformed(`a ${value.type} of ${value.size} bytes`)
  return value
}

function messageOf(header: Header): Message {
  if (header.type === 'compressed') return { type: header.frame, id: header.id, entries: header.entries }
  if (header.type !== 'packed') return header
  const { id, entries, packedBytes, forward } = header
  const proofBytes = proofBytesOf(entries)
  if (packedBytes >= proofBytes || proofBytes > UNPACKED_BYTES_MAX)
    throw malformed(`${proofBytes} bytes of proofs, packed into ${packedBytes}`)
  return forward
    ? { type: 'forward', id, entries, packedBytes, ...forward }
    : { type: 'push', id, entries, packedBytes }
}

export function proofBytesOf(entries: Listing): number {
  return entries.flatMap(({ proofs }) => proofs).reduce((sum, length) => sum + length, 0)
}

/** The content that follows the header of a call or reply. */
export async function readContent(channel: ByteChannel, size: number): Promise<Uint8Array> {
  const content = new Uint8Array(size)
  if (size > 0) await channel.fill(content)
  return content
}

function checkListing(entries: Listing): void {
  for (const { size, uncompressedSize, proofs } of entries) {
    const blockBytes = uncompressedSize ?? size ?? 0
    if (blockBytes > BLOCK_BYTES_MAX) throw malformed(`a block of ${blockBytes} bytes`)
    if (uncompressedSize !== undefined && (size === undefined || size >= uncompressedSize))
      throw malformed('a compressed block that saves nothing')
    const long = proofs.find((length) => length > PROOF_BYTES_MAX)
    if (long !== undefined) throw malformed(`a proof of ${long} bytes`)
  }
  const total = creditOf(entries)
  if (total > FRAME_BYTES_MAX) throw malformed(`a frame of ${total} bytes`)
}

/** How many bytes follow the header of a listing. */
export function bytesOf(entries: Listing): number {
  let total = 0
  for (const { size, proofs } of entries) {
    total += size ?? 0
    for (const length of proofs) total += length
  }
  return total
}

/** The credit that a listing takes: `entryBytes` of all its entries. */
export function creditOf(entries: Listing): number {
  let total = bytesOf(entries)
  for (const { size = 0, uncompressedSize = size } of entries) total += uncompressedSize - size
  return total
}

/** Reads the entries after a validated header. Once stored, blocks may be returned to `blockBuffers`. */
export async function readEntries(
  channel: ByteChannel,
  entries: Listing,
  packedBytes?: number
): Promise<OutEntry[]> {
  const lengths = entries.flatMap(({ size, proofs }) => (size === undefined ? proofs : [...proofs, size]))
  const parts = await (packedBytes === undefined
    ? readParts(channel, lengths)
    : readPacked(channel, entries, packedBytes))
  let at = 0
  return entries.map(({ key, size, uncompressedSize, proofs: { length } }) => {
    const proofs = parts.slice(at, at + length)
    at += length
    if (size === undefined) return { key, proofs }
    const bytes = parts[at++] as Uint8Array
    return uncompressedSize === undefined ? { key, bytes, proofs } : { key, bytes, uncompressedSize, proofs }
  })
}

/** The parts of a packed frame, in the order of a plain one. */
async function readPacked(
  channel: ByteChannel,
  entries: Listing,
  packedBytes: number
): Promise<Uint8Array[]> {
  const unpacked = unpackProofs(await readContent(channel, packedBytes), entries)
  if (unpacked === undefined) throw malformed('proofs that cannot be unpacked')
  const blocks = await readParts(
    channel,
    entries.flatMap(({ size }) => size ?? [])
  )
  let [offset, nextBlock] = [0, 0]
  return entries.flatMap(({ size, proofs }) => {
    // Copies, so that a proof that is retained does not retain all others.
    const parts: Uint8Array[] = proofs.map((length) => {
      offset += length
      return unpacked.slice(offset - length, offset)
    })
    return size === undefined ? parts : [...parts, blocks[nextBlock++] as Uint8Array]
  })
}

/**
 * Reads parts of the given lengths. Adjacent small parts are read into one buffer, which avoids a read and a
 * promise for every proof and every 4 KiB block.
 */
async function readParts(channel: ByteChannel, lengths: readonly number[]): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = []
  for (let from = 0; from < lengths.length;) {
    let to = from
    let together = 0
    while (to < lengths.length && together + (lengths[to] as number) <= SHARED_BUFFER_BYTES_MAX)
      together += lengths[to++] as number
    if (to <= from + 1) parts.push(await filled(channel, lengths[from++] as number))
    else {
      const memory = Buffer.allocUnsafeSlow(together)
      await channel.fill(memory)
      for (let at = 0; from < to; at += lengths[from++] as number)
        parts.push(new Uint8Array(memory.buffer, at, lengths[from] as number))
    }
  }
  return parts
}

async function filled(channel: ByteChannel, length: number): Promise<Uint8Array> {
  const buffer = blockBuffers.take(length)
  await channel.fill(buffer)
  return buffer
}

/** Rejects an oversized entry locally, before the peer reports it as BAD_MESSAGE. */
export function checkEntry({ bytes: block, proofs }: OutEntry): void {
  if (block !== undefined && block.length > BLOCK_BYTES_MAX) throw new RangeError('a block above 2 MiB')
  if (proofs.length > PROOFS_MAX) throw new RangeError(`more than ${PROOFS_MAX} proofs for one block`)
  if (proofs.some((proof) => proof.length > PROOF_BYTES_MAX)) throw new RangeError('a proof above 4 KiB')
}

/** Bytes that an entry counts for in a frame. */
export function entryBytes({ bytes: block, uncompressedSize, proofs }: OutEntry): number {
  return proofs.reduce((sum, proof) => sum + proof.length, uncompressedSize ?? block?.length ?? 0)
}

/** The part of the entries' `entryBytes` that is not sent. */
export function savedBytesOf(entries: readonly OutEntry[]): number {
  let saved = 0
  for (const { bytes: block, uncompressedSize } of entries)
    if (block !== undefined && uncompressedSize !== undefined) saved += uncompressedSize - block.length
  return saved
}
