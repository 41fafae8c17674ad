/**
 * Upload batch: blocks are appended to a pooled buffer that forms the CAR request body. Reuse matters,
 * because touching fresh memory costs more than the copy.
 */
import { type Block, carOf, copyInto, textOfCid } from '@cairn/blocks'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'

/** Block bytes per batch. The node returns one group of receipts for each. An estimate. */
export const BATCH_BYTES = 6 * 1024 * 1024
export const BATCH_BLOCKS = 1_024
/** Space for a section's length and CID: at most 5 + 77 bytes. */
const PREFIX_BYTES = 96
const BUFFER_BYTES = BATCH_BYTES + BLOCK_BYTES_MAX + BATCH_BLOCKS * PREFIX_BYTES
/** Initial buffer size. Most puts need no more, and zeroing a full buffer would take longer than the put. */
const INITIAL_BYTES = 64 * 1024

export interface Batch {
  readonly cids: CID[]
  /** Where each block's section ends in the buffer. */
  readonly ends: number[]
  /** Bytes of the blocks alone. */
  bytes: number
  /** The file bytes among them, for progress reporting. */
  fileBytes: number
  /** The number and size of auxiliary blocks, such as the digest record. */
  auxiliaryBlocks: number
  auxiliaryBytes: number
  buffer: Uint8Array
  readonly headerBytes: number
}

export interface Buffers {
  take(): Uint8Array
  give(buffer: Uint8Array): void
}

export function createBuffers(): Buffers {
  const free: Uint8Array[] = []
  return {
    take: () => free.pop() ?? new Uint8Array(INITIAL_BYTES),
    give: (buffer) => void free.push(buffer)
  }
}

const HEADER = emptyCar()

/** The bytes of a CAR without roots and blocks. */
async function emptyCar(): Promise<Uint8Array> {
  for await (const bytes of carOf([], [])) return bytes
  throw new RangeError('a CAR without a header')
}

export async function newBatch(buffers: Buffers): Promise<Batch> {
  const header = await HEADER
  const buffer = buffers.take()
  buffer.set(header)
  return {
    cids: [],
    ends: [],
    bytes: 0,
    fileBytes: 0,
    auxiliaryBlocks: 0,
    auxiliaryBytes: 0,
    buffer,
    headerBytes: header.length
  }
}

export function isFull(batch: Batch): boolean {
  return batch.bytes >= BATCH_BYTES || batch.cids.length >= BATCH_BLOCKS
}

/** Copies the block in. Its bytes may change afterwards. */
export function addBlock(batch: Batch, { cid, bytes }: Block): void {
  const length = cid.bytes.length + bytes.length
  let at = batch.ends.at(-1) ?? batch.headerBytes
  if (at + length + PREFIX_BYTES > batch.buffer.length) {
    const larger = new Uint8Array(BUFFER_BYTES)
    larger.set(batch.buffer.subarray(0, at))
    batch.buffer = larger
  }
  const { buffer } = batch
  varint.encodeTo(length, buffer, at)
  at += varint.encodingLength(length)
  buffer.set(cid.bytes, at)
  copyInto(buffer, bytes, at + cid.bytes.length)
  batch.cids.push(cid)
  batch.ends.push(at + length)
  batch.bytes += bytes.length
}

/** The CAR of the blocks in `only`, or of all. Valid until the buffer is given back. */
export function carBody(batch: Batch, only?: ReadonlySet<string>): Uint8Array {
  const end = batch.ends.at(-1) ?? batch.headerBytes
  if (only === undefined || only.size === batch.cids.length) return batch.buffer.subarray(0, end)
  const body = new Uint8Array(end)
  body.set(batch.buffer.subarray(0, batch.headerBytes))
  let at = batch.headerBytes
  for (const [i, cid] of batch.cids.entries()) {
    if (!only.has(textOfCid(cid.bytes))) continue
    const section = batch.buffer.subarray(batch.ends[i - 1] ?? batch.headerBytes, batch.ends[i])
    body.set(section, at)
    at += section.length
  }
  return body.subarray(0, at)
}

/** The blocks in `only`, or all. Valid until the buffer is given back. */
export function blocksOf({ cids, ends, buffer, headerBytes }: Batch, only?: ReadonlySet<string>): Block[] {
  return cids.flatMap((cid, i) => {
    if (only?.has(textOfCid(cid.bytes)) === false) return []
    const start = ends[i - 1] ?? headerBytes
    const [, prefixBytes] = varint.decode(buffer, start)
    return { cid, bytes: buffer.subarray(start + prefixBytes + cid.bytes.length, ends[i]) }
  })
}
