import { type Block, CODECS, cidOf, directoryBlocks, keyOf, type Root, treeBlocks } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { FetchBlock } from '../../src/download/fetch-blocks.ts'
import { getFile, treeFrom } from '../../src/download/get.ts'
import { receiveBuffers } from '../../src/nodes/receive-buffers.ts'

const getting = suite('treeFrom')
const KIB = 1024

/** In-memory blocks, delivered a turn later; `files` counts the requested leaves. */
async function held(source: AsyncGenerator<Block, Root> | Generator<Block, Root>) {
  const blocks = new Map<string, Uint8Array>()
  let next = await source.next()
  for (; next.done !== true; next = await source.next())
    blocks.set(keyOf(next.value.cid), new Uint8Array(next.value.bytes))
  const requested = { files: 0 }
  const fetchBlock: FetchBlock = async (cid) => {
    if (cid.code === CODECS.raw) requested.files++
    await new Promise((resolve) => setImmediate(resolve))
    return blocks.get(keyOf(cid)) ?? (assert.unreachable(`${cid}`) as never)
  }
  return { root: next.value.cid, blocks, requested, fetchBlock }
}

function* files(count: number, length: number) {
  for (let i = 0; i < count; i++)
    yield {
      type: 'file',
      path: [`${i}`],
      content: [new Uint8Array(length).fill(i), Uint8Array.of(i >> 8)]
    } as const
}

getting('small files are prefetched in bounded batches', async () => {
  for (const [count, length, most] of [
    [3_000, 4 * KIB, 1_024 + 256],
    [200, 256 * KIB, 34]
  ] as const) {
    const { root, requested, fetchBlock } = await held(treeBlocks(files(count, length)))
    const entries = treeFrom(fetchBlock, root)
    await entries.next() // the directory
    let got = 0
    let ahead = 0
    for await (const entry of entries) {
      assert.is(entry.type, 'file')
      if (entry.type !== 'file') continue
      for await (const piece of entry.content) assert.is(piece.length, length + 1)
      ahead = Math.max(ahead, requested.files - got++)
    }
    assert.is(got, count)
    assert.ok(ahead > Math.min(256, most / 2) && ahead <= most, `${ahead} of ${most}`)
  }
})

getting('a second range of a small file is correct after its buffer was reused', async () => {
  const bytes = new Uint8Array(300 * KIB).fill(1)
  const fetchBlock: FetchBlock = async () => {
    const memory = receiveBuffers.take(bytes.length)
    memory.set(bytes)
    return memory
  }
  const file = await getFile(fetchBlock, cidOf(bytes), { reuse: true })
  for await (const piece of file) assert.is(piece.length, bytes.length)
  receiveBuffers.take(bytes.length).fill(2) // another response reuses the buffer
  assert.is(Buffer.compare(await file.range({ start: 0 }).bytes(), bytes), 0)
})

getting('invalid entries are reported after all files', async () => {
  const odd = Uint8Array.of(255, 255)
  const good = [0, 1, 2].map((i) => Uint8Array.of(i))
  const entries = [...good.map((bytes) => cidOf(bytes)), cidOf(odd, { codec: 'dag-pb' })].map((cid, i) => {
    return { name: `${i}`, cid, dagSize: 1 }
  })
  const { root, blocks, fetchBlock } = await held(directoryBlocks(entries))
  for (const bytes of [...good, odd]) blocks.set(keyOf(cidOf(bytes)), bytes)
  const found: string[] = []
  try {
    for await (const { path } of treeFrom(fetchBlock, root)) found.push(path.join('/'))
    assert.unreachable('it was passed over in silence')
  } catch (error) {
    assert.ok(CairnError.is(error, 'UNSAFE_PATH'), `${error}`)
  }
  assert.equal(found, ['', '0', '1', '2'])
})

getting.run()
