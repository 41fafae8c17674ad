/** Every API reports a name exactly as the user typed it. */
// beside others
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

test('a name with a space and a slash reads the same in every list', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  try {
    const { client } = node
    const typed = 'my pics/été'
    await client.refs.set(typed, (await client.put('hello')).cid)
    const { names } = await client.admin.usage()
    assert.ok(names.some(({ name, kind }) => name === typed && kind === 'ref'))
    assert.is((await client.mirrors.add(typed)).name, typed)
    assert.is((await client.mirrors.list())[0]?.name, typed)
    assert.is((await client.mirrors.get(typed)).name, typed)
    assert.is((await client.mirrors.rm(typed)).name, typed)
    assert.equal([...(await client.mirrors.list())], [])
  } finally {
    await node.stop()
  }
})

test.run()
