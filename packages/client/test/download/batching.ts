import { carOf, cidOf } from '@cairn/blocks'
import { ASLEEP_PREFIX, concat, toUtf8 } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createFetchBlock } from '../../src/download/fetch-blocks.ts'
import { createNodes } from '../../src/nodes/nodes.ts'

const test = suite('batching')

/** The sizes of the requests for 100 blocks, after 100 others of the same size have been read. */
async function batchesFor(length: number): Promise<number[]> {
  const bytes = toUtf8('x'.repeat(length))
  const block = { cid: cidOf(bytes), bytes }
  const batches: number[] = []
  const nodes = createNodes([{ url: 'http://node.invalid' }], async (_url, init) => {
    const { cids } = JSON.parse(`${init?.body}`) as { cids: string[] }
    batches.push(cids.length)
    const pieces: Uint8Array[] = []
    for await (const piece of carOf([], Array(cids.length).fill(block))) pieces.push(piece)
    return new Response(new Uint8Array(concat(pieces)))
  })
  const fetchBlock = createFetchBlock(nodes, { direct: false, stallMs: 60_000 })
  const readAll = () => Promise.all(Array.from({ length: 100 }, () => fetchBlock(block.cid)))
  await readAll()
  await new Promise(setImmediate) // the last requests end
  batches.length = 0
  await readAll()
  return batches
}

test('small blocks share one request, and large ones are spread over several', async () => {
  assert.equal(await batchesFor(200), [100])
  assert.ok((await batchesFor(64 * 1024)).length > 1)
})

test('a block that the node skips fails with its reason, and the others need no second request', async () => {
  const blockOf = (text: string) => ({ cid: cidOf(toUtf8(text)), bytes: toUtf8(text) })
  const blocks = Array.from({ length: 40 }, (_, i) => blockOf(`block ${i}`))
  const error = { code: 'NO_PROVIDER', message: `${ASLEEP_PREFIX}ann` }
  const skipped = blockOf(JSON.stringify({ type: 'skipped', error }))
  const answers = new Map(blocks.map((block, i) => [`${block.cid}`, i % 3 === 0 ? skipped : block]))
  const requested: string[] = []
  const nodes = createNodes([{ url: 'http://node.invalid' }], async (_url, init) => {
    const { cids } = JSON.parse(`${init?.body}`) as { cids: string[] }
    requested.push(...cids)
    const pieces: Uint8Array[] = []
    for await (const piece of carOf(
      [],
      cids.map((cid) => answers.get(cid)!)
    ))
      pieces.push(piece)
    return new Response(new Uint8Array(concat(pieces)))
  })
  const fetchBlock = createFetchBlock(nodes, { direct: false, stallMs: 60_000 })
  const outcomes = blocks.map(({ cid }) =>
    fetchBlock(cid).then(
      () => 'read',
      ({ message }) => message
    )
  )
  assert.equal(
    await Promise.all(outcomes),
    blocks.map((_, i) => (i % 3 === 0 ? error.message : 'read'))
  )
  assert.is(requested.length, blocks.length)
})

test.run()
