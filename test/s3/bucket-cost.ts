/** On three nodes, requests cost the same in a bucket of many times the size, anti-entropy included. */
// limit: 600 s
// release only
// campaign
// beside others
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertScales, measure } from '../../packages/node/test/support/cluster-cost.ts'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { loadObjects, putAt, putObjects } from '../../packages/node/test/support/objects.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'
import { sampleOf } from '../support/campaign.ts'

const test = suite('cost of a replicated bucket')

test(
  'a DELETE with its collection, a PUT, a page of a listing, and status',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const node = net.at(0)
    await node.buckets.create('b')
    const costsAt = async (stored: number, count: number) => {
      await loadObjects(node, 'b', stored, count)
      await Promise.all(net.nodes.map((one) => one.scrub())) // otherwise its first pass could begin meanwhile
      const { key, object } = putAt(count / 2)
      const deletion = await measure(net, () => node.buckets.change('b', [{ key }]))
      assert.equal(await node.sizes([object.cid]), [undefined])
      const write = await measure(net, () => putObjects(node, 'b', { [key]: Buffer.alloc(4_096, key) }))
      const page = await measure(net, async () => {
        assert.is((await node.buckets.page('b', { limit: 500, after: key })).entries.length, 500)
      })
      const status = await measure(net, async () => assert.ok((await node.status()).blocks > count))
      return { deletion, write, page, status }
    }
    const [small, large] = [await costsAt(0, 2_500), await costsAt(2_500, sampleOf(10_000, 25_000))]
    for (const step of ['deletion', 'write', 'page', 'status'] as const)
      assertScales(small[step], large[step], step)
    await assertConsistent(node)
  })
)

test.run()
