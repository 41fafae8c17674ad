// limit: 120 s
/** Bucket settings on real nodes. */
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const settings = suite('bucket settings')
const read = async (node: CairnNode, name: string) => (await node.buckets.snapshot(name)).settings()
const tag = (node: CairnNode, name: string, key: string, value = '') =>
  node.buckets.updateSettings(name, (current) => ({ ...current, tags: { ...current.tags, [key]: value } }))

settings(
  'concurrent updates through two nodes all take effect, and vanish with the bucket',
  scoped(async (use) => {
    const secrets = [new Uint8Array(randomBytes(32))]
    const { nodes, at, add, gathered } = use(await openNodes(1, { secrets }))
    await add({ secrets })
    await gathered()
    for (const encrypt of [false, true]) {
      const name = `bucket-${encrypt}`
      await at(0).buckets.create(name, { encrypt })
      const before = await at(0).buckets.snapshot(name)
      assert.is(before.encrypted !== undefined, encrypt)
      await Promise.all(['a', 'b', 'c', 'd'].map((key, i) => tag(at(i % 2), name, key)))
      for (const node of nodes) assert.equal(await read(node, name), { tags: { a: '', b: '', c: '', d: '' } })
      assert.equal(await before.settings(), {})
      if (!encrypt) assert.is(await codeOf(at(0).client.bucket(name).rm('\0settings')), 'BAD_REQUEST')
      assert.equal((await at(1).buckets.page(name, { limit: 1 })).entries, [])
      assert.is(await codeOf(tag(at(1), name, 'long', 'x'.repeat(16_000))), 'TOO_LARGE')
      await at(1).buckets.remove(name)
      assert.is(await codeOf(tag(at(0), name, 'a')), 'NOT_FOUND')
      await at(0).buckets.create(name, { encrypt })
      assert.equal(await read(at(1), name), {})
    }
  })
)

settings.run()
