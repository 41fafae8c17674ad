/** An embedded node has the same API and results as a node reached over HTTP. */
// limit: 120 s
// beside others
import { existsSync } from 'node:fs'
import { type Client, createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'

const embedded = suite('embedded')

async function withNode(work: (node: CairnNode) => Promise<void>): Promise<void> {
  const node = await createNode({ home: ':memory:' })
  try {
    await work(node)
  } finally {
    await node.stop()
  }
  assert.not.ok(existsSync(node.home), 'what it kept in memory is gone with it')
}

/** Runs typical calls and returns their results, without the values that vary between runs. */
async function program(client: Client, name: string): Promise<unknown[]> {
  const seen: unknown[] = []
  const put = client.put('first', { ref: { name } })
  let sent = 0
  for await (const { bytes } of put.progress()) sent = bytes
  const first = await put
  seen.push(sent, `${first.cid}`, first.complete, first.ref?.sequence)
  const tree = await client.putDir([{ path: 'a/b.txt', content: new Uint8Array(3_000_000).fill(7) }], {
    name: `tree of ${name}`
  })
  seen.push(`${tree.cid}`, (await client.walk(tree.cid)).length)
  const file = await client.get(`${tree.cid}/a/b.txt`, { range: { start: 2_999_998 } })
  seen.push(file.size, [...(await file.bytes())])
  seen.push(await (await client.get(name)).text(), (await client.stat(tree.cid)).status.verdict)
  await client.refs.set(name, tree.cid, { ifSequence: 1, metadata: { by: 'me' } })
  const ref = await client.refs.get(name, { latest: true })
  seen.push(ref.sequence, ref.metadata.by, ref.receipts.length, `${ref.root}`)
  const stale = await client.refs.set(name, first.cid, { ifSequence: 1 }).catch((error) => error.code)
  seen.push(
    stale,
    (await client.refs.list()).some((one) => one.name === name)
  )
  const car = await client.car.import(await client.car.export(tree.cid), { name: 'again' })
  seen.push(`${car.cid}`, (await client.admin.prove(first.cid)).blocks)
  for (const one of [`tree of ${name}`, 'again']) await client.pins.rm(tree.cid, { name: one })
  await client.refs.rm(name)
  seen.push(await client.get(name).catch((error) => [error.code, CairnError.is(error)]))
  return seen
}

embedded('an embedded client returns the same results as an HTTP client', () =>
  withNode(async (node) => {
    const { url, close } = await serveNode(node, { onStop: () => {} })
    try {
      const inside = await program(node.client, 'notes/a')
      const outside = await program(createClient({ url, token: node.token }), 'notes/b')
      assert.equal(inside, outside)
      assert.is(inside[0], 5)
    } finally {
      await close()
    }
  })
)

embedded.run()
