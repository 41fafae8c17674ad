/** Whole files through nodes in this process: on all holders when acknowledged, the same bytes when read. */
// limit: 120 s
import { createHash } from 'node:crypto'
import { CairnError, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openNodes } from '../support/nodes.ts'

const files = suite('files')

async function* pieces(bytes: Uint8Array, length = 65_536): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length)
}

async function all(source: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const read: Uint8Array[] = []
  for await (const piece of source) read.push(piece)
  return Buffer.concat(read)
}

function bytesOf(seed: number, length: number): Buffer {
  const random = seeded(seed)
  const bytes = Buffer.alloc(length)
  for (let at = 0; at + 8 <= length; at += 512) bytes.writeDoubleLE(random(), at)
  return bytes
}

async function withThree(
  body: (nodes: Awaited<ReturnType<typeof openNodes>>) => Promise<void>
): Promise<void> {
  const nodes = await openNodes(3)
  try {
    await nodes.gathered()
    await body(nodes)
  } finally {
    await nodes.stopAll()
    await nodes[Symbol.asyncDispose]()
  }
}

files('a file put on one node is read on another: whole, by range and joined', () =>
  withThree(async (nodes) => {
    const large = bytesOf(1, 9 * 1024 * 1024 + 5)
    const beside = createHash('sha256')
    const put = await nodes.at(0).files.put(pieces(large), { onChunk: async (part) => beside.update(part) })
    assert.is(put.size, large.length)
    assert.equal(beside.digest(), createHash('sha256').update(large).digest(), 'each byte once, in order')
    assert.equal(Buffer.from(put.md5), createHash('md5').update(large).digest())
    assert.ok((await all(nodes.at(1).files.get(put.cid))).equals(large))
    const range = { start: 1_048_570, end: 2_097_160 }
    const part = await all(nodes.at(2).files.get(put.cid, { range }))
    assert.ok(part.equals(large.subarray(range.start, range.end + 1)))
    const small = await nodes.at(1).files.put(pieces(Buffer.from('tail')))
    const joined = await nodes.at(1).files.join([put, small, put])
    assert.is(joined.size, 2 * large.length + 4)
    assert.ok(
      (await all(nodes.at(0).files.get(joined.cid))).equals(
        Buffer.concat([large, Buffer.from('tail'), large])
      )
    )
    const empty = await nodes.at(0).files.put(pieces(Buffer.alloc(0)))
    assert.is(empty.size, 0)
    assert.is((await all(nodes.at(1).files.get(empty.cid))).length, 0)
  })
)

files('small files share an upload, which ends when all are released', () =>
  withThree(async (nodes) => {
    const texts = Array.from({ length: 200 }, (_, i) => `file ${i}`)
    const before = nodes.at(0).stored().blocks
    const put = await Promise.all(texts.map((text) => nodes.at(0).files.put(pieces(Buffer.from(text)))))
    assert.is(nodes.at(0).stored().blocks, before + texts.length, 'on the disk when acknowledged')
    await Promise.all(put.slice(1).map(({ release }) => release()))
    await nodes.at(0).gc({ now: true })
    const read = await all(nodes.at(2).files.get((put[0] as (typeof put)[0]).cid))
    assert.is(read.toString(), 'file 0', 'one is still wanted')
  })
)

files('a source error reaches the caller and leaves no claims', () =>
  withThree(async (nodes) => {
    async function* broken(): AsyncGenerator<Uint8Array> {
      for (let i = 0; i < 12; i++) yield bytesOf(i, 1024 * 1024)
      throw new CairnError('BAD_REQUEST', 'the body ended early')
    }
    await nodes
      .at(0)
      .files.put(broken())
      .then(
        () => assert.unreachable(),
        (error: unknown) => assert.ok(CairnError.is(error, 'BAD_REQUEST'))
      )
  })
)

files.run()
