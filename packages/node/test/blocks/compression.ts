/** Compression between nodes: the setting, the forms that peers get, and damaged frames. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, cidOf, keyOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { flipBlock } from '../support/flip.ts'
import { eventsOf, eventually, openNodes, sameBytes, shellOf, uploadOn } from '../support/nodes.ts'
import { until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const compression = suite('compression between nodes')

function textBlock(seed: number, lines: number): Block {
  const bytes = Buffer.from(Array.from({ length: lines }, (_, i) => `row ${i} of table ${seed}\n`).join(''))
  return { cid: cidOf(bytes), bytes }
}

async function storedOn(node: CairnNode, { cid }: Block) {
  return (await shellOf(node).store.read([keyOf(cid)]))[0]
}

async function fetched(by: CairnNode, from: CairnNode, { cid }: Block) {
  const sizes: (number | undefined)[] = []
  await shellOf(by).transport.fetchBlocks(from.id, [keyOf(cid)], {
    onBlock: ({ bytes, uncompressedSize }) => void sizes.push(bytes?.length, uncompressedSize)
  })
  return sizes
}

compression(
  'blocks travel compressed, and a damaged frame is repaired',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [a, b, c] = [net.at(0), net.at(1), net.at(2)]
    assert.equal(
      net.nodes.map(({ network }) => network.compression),
      [true, true, true]
    )
    const blocks = [textBlock(1, 100), textBlock(2, 20_000)] as const
    const { bytes, savedBytes = 0 } = await uploadOn(b).put(blocks)
    assert.ok(savedBytes > bytes / 2)
    assert.ok(b.flow().pushedBytes < bytes, 'two copies take less than one uncompressed')
    assert.equal((await a.usage()).stored, {
      nodes: 3,
      bytes: 3 * (bytes - savedBytes),
      savedBytes: 3 * savedBytes
    })
    assert.equal(await fetched(c, a, blocks[1]), [
      (await storedOn(a, blocks[1]))?.bytes.length,
      blocks[1].bytes.length
    ])

    const events = [eventsOf(a), eventsOf(c)]
    for (const i of [0, 2]) assert.ok(await flipBlock(net.home(i), keyOf(blocks[1].cid)))
    for (const node of [a, c]) assert.ok(sameBytes(await node.get(blocks[1].cid), blocks[1].bytes))
    await until(
      () => events.every((some) => some.some(({ type }) => type === 'block-lost')),
      'both report it'
    )
    for (const node of [a, c]) {
      await eventually(
        async () => (await shellOf(node).store.get(keyOf(blocks[1].cid))) !== undefined,
        'repair'
      )
      assert.is(node.stored().savedBytes, savedBytes)
    }
  })
)

compression(
  'an existing network stores uncompressed until one node turns it on, for offline nodes too',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    await net.stopAll()
    for (const i of [0, 1]) await rm(join(net.home(i), 'compression.json'))
    const [a, b] = [await net.restart(0), await net.restart(1)]
    await net.gathered()
    const [first, second] = [textBlock(1, 100), textBlock(2, 100)]
    await uploadOn(a).put([first])
    assert.equal([a.stored().savedBytes, b.stored().savedBytes], [undefined, undefined])
    await b.setCompression(true)
    await until(() => a.network.compression === true, 'the other node has the setting')
    await uploadOn(a).put([second])
    for (const node of [a, b])
      assert.is((await storedOn(node, second))?.uncompressedSize, second.bytes.length)
    await b.stop()
    await a.setCompression(false)
    const back = await net.restart(1)
    await until(() => back.network.compression === false, 'the returning node has the setting')
    assert.ok(sameBytes(await back.get(second.cid), second.bytes))
  })
)

compression.run()
