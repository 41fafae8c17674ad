// limit: 120 s
import { randomBytes } from 'node:crypto'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const large = suite('large changes of a bucket')

function put(key: string, size: number) {
  const bytes = new Uint8Array(randomBytes(size))
  return { key, bytes, object: { cid: cidOf(bytes), size, etag: '0'.repeat(32), modifiedMs: 1 } }
}

large(
  'a change of several megabytes is committed through every node while the leader is busy',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await net.at(0).buckets.create('busy')
    let isOver = false
    const writers = net.nodes.map(async ({ buckets }, i) => {
      while (!isOver) await buckets.change('busy', [put(`small-${i}`, 10)])
    })
    try {
      for (const [i, { buckets }] of net.nodes.entries()) {
        const changes = Array.from({ length: 500 }, (_, n) => put(`large-${i}-${n}`, 4_096))
        await buckets.change('busy', changes)
        const { key, bytes, object } = changes[499] as (typeof changes)[0]
        const other = net.at((i + 1) % 3)
        assert.is(`${(await other.buckets.get('busy', key))?.cid}`, `${object.cid}`)
        assert.ok(Buffer.from(bytes).equals(await other.get(object.cid)))
      }
    } finally {
      isOver = true
      await Promise.all(writers)
    }
  })
)

large.run()
