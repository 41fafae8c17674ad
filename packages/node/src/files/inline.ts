/**
 * Inlined payloads: small files that travel with their bucket commit. They are buffered and hashed in one
 * step, without worker threads, memory shares or chunking.
 */
import { hash } from 'node:crypto'
import type { ByteSource } from '@cairn/blocks'
import { concat, inlinedBytesMax, pieceBytes, toHex } from '@cairn/core'
import { INLINE_FILE_BYTES_MAX, type PutFileOptions, type StoredFile } from '../api/files.ts'
import { payloadCid } from '../base/payload-cid.ts'
import type { Shell } from '../shell/shell.ts'

export function inlineLimit({ core, network }: Pick<Shell, 'core' | 'network'>): number {
  return Math.min(INLINE_FILE_BYTES_MAX, inlinedBytesMax(core, network.replicas))
}

/** Returns a small source whole, or else a stream that replays it from the start. */
export async function readIfInlinable(
  source: ByteSource,
  limit: number
): Promise<{ complete: Uint8Array } | { longer: AsyncIterable<Uint8Array> }> {
  const pieces = Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]()
  const read: Uint8Array[] = []
  let length = 0
  for (let next = await pieces.next(); next.done !== true; next = await pieces.next()) {
    const piece = new Uint8Array(pieceBytes(next.value)) // a copy, since the piece may be overwritten
    read.push(piece)
    length += piece.length
    if (length > limit) return { longer: joined(read, pieces) }
  }
  return { complete: read.length === 1 ? (read[0] as Uint8Array) : concat(read) }
}

async function* joined(
  read: Uint8Array[],
  rest: AsyncIterator<Uint8Array> | Iterator<Uint8Array>
): AsyncGenerator<Uint8Array> {
  try {
    yield* read.splice(0)
    for (let next = await rest.next(); next.done !== true; next = await rest.next()) yield next.value
  } finally {
    await rest.return?.()
  }
}

/** The file is not stored yet: the caller passes its bytes to the bucket commit. */
export async function inlinedFile(
  bytes: Uint8Array,
  { onChunk }: Pick<PutFileOptions, 'onChunk'>
): Promise<StoredFile> {
  const cid = payloadCid(bytes)
  await onChunk?.(bytes, Promise.resolve(toHex(cid.multihash.digest)))
  const md5 = hash('md5', bytes, 'buffer')
  return { cid, size: bytes.length, md5, bytes, release: async () => {} }
}
