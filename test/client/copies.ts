/** Changing the replication factor of a running network: stored data follows, and every node adopts it. */
// limit: 180 s
// beside others

import { until } from '@cairn/cli'
import { changeCopies } from '@cairn/client/internal'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const LIMIT = { limitMs: 60_000, everyMs: 200 }
const config = { repairDelayMs: 100 }

const copies = suite('copies')

copies(
  'a new replication factor applies to existing names and pins, and to later puts through any node',
  async () => {
    const nodes: CairnNode[] = []
    try {
      const first = await createNode({ home: ':memory:', create: { open: false, replicas: 1 }, config })
      nodes.push(first)
      for (const _ of [2, 3]) nodes.push(await createNode({ home: ':memory:', join: first.invite(), config }))
      const { client } = first
      const named = await client.put('by name', { ref: { name: 'notes' } })
      const pinned = await client.put('by itself')
      const copiesOf = async (cid: typeof named.cid) => {
        const { byCopies, wanted } = await client.status(cid)
        return [byCopies.findLastIndex((blocks) => blocks > 0), wanted].join(' of ')
      }
      const becomes = async (what: string) => {
        for (const { cid } of [named, pinned]) {
          const seen = await until(async () => ((await copiesOf(cid)) === what ? true : undefined), LIMIT)
          assert.ok(seen, `${await copiesOf(cid)}, not ${what}`)
        }
        const wanted = Number(what.slice(-1))
        const reported = () => (nodes.every(({ network }) => network.replicas === wanted) ? true : undefined)
        assert.ok(await until(reported, LIMIT), 'a member has not heard of it')
      }
      assert.is(await copiesOf(named.cid), '1 of 1')

      assert.is((await changeCopies(client, 3)).changed, 2)
      await becomes('3 of 3')
      const later = await (nodes[2] as CairnNode).client.put('later')
      assert.is(await copiesOf(later.cid), '3 of 3')

      assert.is((await changeCopies(client, 2)).changed, 3)
      await becomes('2 of 2')
      assert.is((await changeCopies(client, 2)).changed, 0)
    } finally {
      await Promise.all(nodes.map((node) => node.stop()))
    }
  }
)

copies.run()
