/** Forwarded writes between real nodes. The writer's upload limit makes its bandwidth scarce. */
// limit: 180 s
import { keyOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fetchForwarded } from '../../src/blocks/forwarded.ts'
import type { OutEntry } from '../../src/channels/frame.ts'
import { swaps } from '../support/liars.ts'
import { blocksOf, type Nodes, openNodes, shellOf, uploadOn } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const BLOCK_BYTES = 200_000
const RATE = 400_000
/** No timeout decides a route, however busy the machine is. */
const config = { standInLeastMs: 20_000, standInAfterMs: 30_000, settleMs: 60_000, suspicionMinMs: 60_000 }

/** Puts three blocks through the first node. Returns how many copies it has sent of each. */
async function putThree({ nodes, at }: Nodes): Promise<number> {
  const blocks = blocksOf(3, BLOCK_BYTES)
  const { replicas, holders } = await uploadOn(at(0)).put(blocks, { receipts: true })
  assert.equal([replicas, holders.length], [3, 3])
  for (const node of nodes) for (const { cid } of blocks) assert.ok(await shellOf(node).store.get(keyOf(cid)))
  return Math.round(at(0).flow().pushedBytes / BLOCK_BYTES) / blocks.length
}

const forwarded = suite('forwarded writes')

forwarded(
  'a limited writer sends each block once, and its limit survives a restart',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    assert.is(await codeOf(net.at(0).setUploadRate(600)), 'BAD_REQUEST')
    await net.at(0).setUploadRate(RATE)
    assert.is(await putThree(net), 1)
    assert.ok(
      net
        .at(0)
        .peers()
        .some(({ bytesPerSecond = 0 }) => bytesPerSecond > 0)
    )
    await net.at(0).stop()
    const again = await net.restart(0)
    assert.is(again.lending().bytesPerSecond, RATE)
    await again.setUploadRate(0)
    assert.is(again.lending().bytesPerSecond, undefined)
    await again.stop()
    assert.is(await codeOf(net.restart(0, { uploadRate: 600 })), 'BAD_CONFIG')
    assert.is((await net.restart(0, { uploadRate: RATE })).lending().bytesPerSecond, RATE)
  })
)

forwarded(
  'if forwarders send wrong bytes, the writer sends the copies itself',
  scoped(async (use) => {
    const deeds = { lies: 0 }
    const net = use(await openNodes(3, { config }, swaps(deeds)))
    await net.at(0).setUploadRate(10 * RATE)
    assert.is(await putThree(net), 2)
    assert.ok(deeds.lies > 0)
  })
)

forwarded(
  'a holder keeps no more bytes in memory than the writer has announced',
  scoped(async (use) => {
    const net = use(await openNodes(2, { config }))
    const blocks = blocksOf(40, 1_000)
    await uploadOn(net.at(0)).put(blocks, { replicas: 1 })
    const claims = blocks.map(({ cid }): OutEntry => ({ key: keyOf(cid), proofs: [] }))
    const from = { forwarder: net.at(0).id, bytes: 2_500 }
    const entries = await fetchForwarded(shellOf(net.at(1)), claims, from, new AbortController().signal)
    assert.is(entries.filter(({ bytes }) => bytes !== undefined).length, 2)
  })
)

forwarded.run()
