import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { leavesAhead, sha256Soon } from '../../src/hashing.ts'
import { CHUNK_BYTES, fileBlocks } from '../../src/tree/file.ts'

const ahead = suite('leavesAhead')

const LENGTHS = [0, 1, 70_000, CHUNK_BYTES, CHUNK_BYTES + 1, 6 * CHUNK_BYTES + 100]

async function* cut(bytes: Uint8Array, length: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length)
}

async function reported(blocks: ReturnType<typeof fileBlocks>): Promise<string[]> {
  const all: string[] = []
  for (;;) {
    const { done, value } = await blocks.next()
    if (done === true) return [...all, `${value.cid} ${value.size}`]
    all.push(`${value.cid} ${value.start} ${Buffer.from(value.bytes).toString('base64')}`)
  }
}

ahead('a file has the same blocks in the same order, with or without buffer reuse', async () => {
  for (const length of LENGTHS) {
    const bytes = randomBytes(length)
    const expected = await reported(fileBlocks([bytes]))
    for (const reuse of [true, false]) {
      const leaves = (source: Parameters<typeof fileBlocks>[0]) =>
        leavesAhead(source, { sha256: sha256Soon, reuse })
      assert.equal(
        await reported(fileBlocks(cut(bytes, 300_000), { leaves })),
        expected,
        `${length} ${reuse}`
      )
    }
  }
})

ahead('an error of the source is thrown before blocks that are not hashed yet', async () => {
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield randomBytes(2 * CHUNK_BYTES)
    throw new Error('unplugged')
  }
  const error = await reported(
    fileBlocks(broken(), { leaves: (source) => leavesAhead(source, { sha256: sha256Soon }) })
  ).catch((cause: Error) => cause.message)
  assert.is(error, 'unplugged')
})

ahead.run()
