import { createHash } from 'node:crypto'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { INLINE_FILE_BYTES_MAX } from '../../src/api/files.ts'
import { inlinedFile, readIfInlinable } from '../../src/files/inline.ts'

const short = suite('short files')

const bytesOf = (length: number) => Uint8Array.from({ length }, (_, i) => i % 251)

/** Gives each piece in the same memory, and notes that it was closed. */
function sourceOf(bytes: Uint8Array, pieceBytes: number) {
  const capacity = new Uint8Array(pieceBytes)
  const source = { closed: false, pieces: pieces() }
  async function* pieces(): AsyncGenerator<Uint8Array> {
    try {
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        const piece = bytes.subarray(at, at + pieceBytes)
        capacity.set(piece)
        yield capacity.subarray(0, piece.length)
        capacity.fill(0)
      }
    } finally {
      source.closed = true
    }
  }
  return source
}

short('small files are returned whole, with their checksums', async () => {
  for (const length of [0, 1, 4_096, INLINE_FILE_BYTES_MAX]) {
    const bytes = bytesOf(length)
    const read = await readIfInlinable(sourceOf(bytes, 1_000).pieces, INLINE_FILE_BYTES_MAX)
    assert.ok('complete' in read, `${length} bytes are short`)
    const beside: Uint8Array[] = []
    const file = await inlinedFile(read.complete, { onChunk: async (part) => beside.push(part) })
    assert.equal(file.bytes, bytes)
    assert.equal(Buffer.concat(beside), Buffer.from(bytes))
    assert.equal(`${file.cid}`, `${cidOf(bytes)}`)
    assert.equal(await readIfInlinable([bytes], INLINE_FILE_BYTES_MAX), { complete: bytes })
    assert.equal(Buffer.from(file.md5), createHash('md5').update(bytes).digest())
  }
})

short('larger files are replayed from the start, and their source is closed on abort', async () => {
  const bytes = bytesOf(INLINE_FILE_BYTES_MAX + 1)
  const read = await readIfInlinable(sourceOf(bytes, 5_000).pieces, INLINE_FILE_BYTES_MAX)
  assert.ok('longer' in read)
  const parts: Uint8Array[] = []
  for await (const part of read.longer) parts.push(Uint8Array.from(part))
  assert.equal(Buffer.concat(parts), Buffer.from(bytes))
  const source = sourceOf(bytesOf(3 * INLINE_FILE_BYTES_MAX), 5_000)
  const supplied = await readIfInlinable(source.pieces, INLINE_FILE_BYTES_MAX)
  assert.ok('longer' in supplied)
  for await (const _ of supplied.longer) break
  assert.ok(source.closed)
})

short.run()
