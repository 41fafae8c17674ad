/** Tests against a real node that lives in memory and is reached by its URL. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { createClient } from 'cairn-client'
import { createNode, serveNode } from 'cairn-store'
import { increment } from './counter.js'

const node = await createNode({ home: ':memory:' })
const { url, close } = await serveNode(node)
const counters = createClient({ url, token: node.token }).bucket('counters')

after(async () => {
  await close()
  await node.stop()
})

test('a counter starts at one', async () => {
  assert.equal(await increment(counters, 'first'), 1)
})

test('concurrent increments are all counted', async () => {
  const values = await Promise.all([1, 2, 3].map(() => increment(counters, 'visits')))
  assert.deepEqual(values.sort(), [1, 2, 3])
})
