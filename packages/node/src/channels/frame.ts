/**
 * Framing of `/cairn/bulk/1`: a four-byte length, a header, then the proofs and bytes of each entry that the
 * header lists. The header carries all lengths, so every limit is checked before allocation and a block is
 * read directly into its own buffer.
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
  RECEIPT_BYTES_MAX,
  struct,
  text,
  union,
  varint
} from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import type { ByteChannel } from './channel.ts'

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
const LENGTH_BYTES = 4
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
  /** Claim parts, at most 8, at most 4 KiB each. */
  proofs: readonly Uint8Array[]
}

const OUTCOMES = ['held', 'absent', 'full', 'refused', 'failed'] as const
export type Outcome = (typeof OUTCOMES)[number]

const listing = list(
  struct({ key: blockKeyCodec, size: optional(varint), proofs: list(varint, PROOFS_MAX) }),
  FRAME_ENTRIES_MAX
)
export type Listing = Decoded<typeof listing>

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
    pull: struct({ id: varint, keys: list(blockKeyCodec, WANT_KEYS_MAX) })
  },
  { push: 1, answer: 2, want: 3, blocks: 4, credit: 5, cancel: 6, failed: 7, ask: 8, pull: 9 }
)
export type Message = Decoded<typeof message>

export function malformed(what: string): CairnError {
  return new CairnError('BAD_MESSAGE', `malformed bulk message: ${what}`)
}

/** An error's message as printable ASCII, truncated to fit a frame. */
export function reasonOf(cause: unknown): string {
  const message = isError(cause) ? cause.message : String(cause)
  return message.replace(/[^\x20-\x7e]/g, '?').slice(0, REASON_BYTES_MAX)
}

export function encodeHeader(value: Message): Uint8Array {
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
  const headers = entries.map(({ key, bytes: block, proofs }) => ({
    key,
    size: block?.length,
    proofs: proofs.map((proof) => proof.length)
  }))
  const parts = [encodeHeader({ type, id, entries: headers })]
  for (const { bytes: block, proofs } of entries) {
    parts.push(...proofs)
    if (block !== undefined) parts.push(block)
  }
  return parts
}

/** The next header. Undefined at the end. @throws CairnError BAD_MESSAGE */
export async function readMessage(channel: ByteChannel): Promise<Message | undefined> {
  const length = new Uint8Array(LENGTH_BYTES)
  if (!(await channel.fill(length, true))) return undefined
  const bytesToCome = new DataView(length.buffer).getUint32(0)
  if (bytesToCome > HEADER_BYTES_MAX) throw malformed(`a header of ${bytesToCome} bytes`)
  const header = new Uint8Array(bytesToCome)
  await channel.fill(header)
  const value = decode(message, header)
  if (value.type === 'push' || value.type === 'blocks') checkListing(value.entries)
  return value
}

function checkListing(entries: Listing): void {
  for (const { size, proofs } of entries) {
    if (size !== undefined && size > BLOCK_BYTES_MAX) throw malformed(`a block of ${size} bytes`)
    const long = proofs.find((length) => length > PROOF_BYTES_MAX)
    if (long !== undefined) throw malformed(`a proof of ${long} bytes`)
  }
  const total = bytesOf(entries)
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

/** Reads the entries after a validated header. Once stored, blocks may be returned to `blockBuffers`. */
export async function readEntries(channel: ByteChannel, entries: Listing): Promise<OutEntry[]> {
  const lengths = entries.flatMap(({ size, proofs }) => (size === undefined ? proofs : [...proofs, size]))
  const parts = await readParts(channel, lengths)
  let at = 0
  return entries.map(({ key, size, proofs: { length } }) => {
    const proofs = parts.slice(at, at + length)
    at += length
    return size === undefined ? { key, proofs } : { key, bytes: parts[at++] as Uint8Array, proofs }
  })
}

/**
 * Reads parts of the given lengths. Adjacent small parts are read into one buffer, which avoids a read and a
 * promise for every proof and every 4 KiB block.
 */
async function readParts(channel: ByteChannel, lengths: readonly number[]): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = []
  for (let from = 0; from < lengths.length; ) {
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

/** Bytes that an entry adds to a frame. */
export function entryBytes({ bytes: block, proofs }: OutEntry): number {
  return proofs.reduce((sum, proof) => sum + proof.length, block?.length ?? 0)
}
