// limit: 120 s
/** Reads through a node that fetches its blocks over a slow or long line. */
// beside others
import { type Block, cidOf } from '@cairn/blocks'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { askBlocks, during } from '../../packages/gateway/test/support/served.ts'
import { clientOf, failureOf, randomBytes, until, type World, withWorld } from './support/world.ts'

const blocksOf = (count: number, size: number): Block[] =>
  Array.from({ length: count }, (_, i) => randomBytes(size, i + 1)).map((bytes) => ({
    cid: cidOf(bytes),
    bytes
  }))

/** A node whose reads end only after its client has received several heartbeats. */
async function slowNode(world: World) {
  const { node, url } = await world.node({ patience: { linesMs: 0, blanksMs: 0, signMs: 1 } })
  const seen = { requests: 0, pieces: 0 }
  const { get } = node
  node.get = async (...args) => {
    const before = seen.pieces
    await until(() => seen.pieces > before + 5)
    return get(...args)
  }
  const counting = async (input: string, init?: RequestInit): Promise<Response> => {
    seen.requests++
    const response = await fetch(input, init)
    const counter = new TransformStream({
      transform(piece, next) {
        seen.pieces++
        next.enqueue(piece)
      }
    })
    return new Response(response.body?.pipeThrough(counter), response)
  }
  return { node, seen, client: clientOf([[url, node]], { fetch: counting }) }
}

test(
  'after heartbeats the same response brings the block, or the reason why it is missing',
  withWorld(async (world) => {
    const { node, seen, client } = await slowNode(world)
    const [stored, missing] = blocksOf(2, 100_000) as [Block, Block]
    await node.upload('x').put([stored])
    assert.is(Buffer.compare(await client.getBlock(stored.cid), stored.bytes), 0)
    assert.is((await failureOf(client.getBlock(missing.cid))).code, 'NO_PROVIDER')
    assert.is(seen.requests, 2)
  })
)

test(
  'a node that only sends heartbeats is left for the next, and asked again if that lacks the block',
  withWorld(async (world) => {
    const one = await world.node({ patience: { linesMs: 0, blanksMs: 0, signMs: 10 } })
    const two = await world.node()
    const [block] = blocksOf(1, 1_000) as [Block]
    await one.node.upload('x').put([block])
    const second = await world.proxy(two.url, { type: 'none' })
    const { get } = one.node
    one.node.get = (...args) => until(() => second.paths.length > 0).then(() => get(...args))
    const client = clientOf([
      [one.url, one.node],
      [second.url, two.node]
    ])
    assert.is(Buffer.compare(await client.getBlock(block.cid), block.bytes), 0)
  })
)

for (const [title, size] of [
  ['256 small remote blocks cost one round trip', 1_000],
  ['remote blocks beyond the memory for prefetching are read again', 100_000]
] as const) {
  test(
    title,
    during(async (at) => {
      const blocks = blocksOf(256, size)
      await at.node.upload('x').put(blocks)
      const expected = Buffer.from(await (await askBlocks(at, blocks)).arrayBuffer())
      const { get } = at.node
      const roundTrip = Promise.withResolvers<void>()
      let reads = 0
      at.node.sizes = async (cids) => cids.map(() => undefined)
      at.node.get = async (cid) => {
        reads++
        await roundTrip.promise
        return get(cid)
      }
      const response = askBlocks(at, blocks)
      await until(() => reads === blocks.length).finally(roundTrip.resolve)
      assert.ok(expected.equals(Buffer.from(await (await response).arrayBuffer())))
      assert.is(reads > blocks.length, size > 1_000)
    })
  )
}

test.run()
