// limit: 300 s
/** A client that has the URL of one node, while that node is frozen or dead. */
// beside others
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Client, createClient } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { clientOf, MEET_MS, type Node, withNodes } from '../support/nodes.ts'

type Three = [Node, Node, Node]

async function membersFor({ url }: Node, token: string): Promise<unknown[]> {
  const response = await fetch(`${url}/v1/failover`, { headers: { authorization: `Bearer ${token}` } })
  return ((await response.json()) as { members: unknown[] }).members
}

const announced = (node: Node): Promise<boolean> =>
  eventually('the node knows three URLs', MEET_MS, async () =>
    (await membersFor(node, node.token)).length === 3 ? true : undefined
  )

/** Every kind of read and write, one after the other. */
async function use(client: Client, text: string): Promise<void> {
  const { cid } = await client.put(text)
  assert.is(await (await client.get(cid)).text(), text)
  await client.put(text, { ref: 'site' })
  assert.is(await (await client.get('site')).text(), text)
  await client.bucket('notes').put('note', text)
  assert.is(await (await client.bucket('notes').get('note'))?.text(), text)
  await client.bucket('notes').rm('note')
}

test(
  'a frozen node is waited for once, and is used again when it has thawed',
  withNodes(async (world) => {
    const [given, second] = (await world.network(3)) as Three
    await announced(given)
    const sentToGiven: string[] = []
    const recording = (url: string, init?: RequestInit): Promise<Response> => {
      if (url.startsWith(`${given.url}/v1/`)) sentToGiven.push(url)
      return fetch(url, init)
    }
    const { token } = await clientOf([given]).admin.tokens.add({
      may: ['read', 'put', 'name:site', 'name:notes']
    })
    const client = createClient({ url: given.url, token, fetch: recording })
    const reader = createClient({ url: given.url, token })
    await use(client, 'before')
    const { cid } = await reader.put('read later')

    process.kill(given.pid, 'SIGSTOP')
    const listed = clientOf([given, second])
    const [file] = await Promise.all([reader.get(cid), client.peers(), listed.put('1', { ref: 'listed' })])
    assert.is(await file.text(), 'read later')
    sentToGiven.length = 0
    await use(client, 'frozen')
    assert.equal(sentToGiven, [])

    process.kill(given.pid, 'SIGCONT')
    await eventually('the client returns to its node', MEET_MS, async () => {
      await client.peers()
      return sentToGiven.length > 0 ? true : undefined
    })
    assert.is(await (await client.get('site')).text(), 'frozen')
  })
)

test(
  'a put goes on when its node is killed, but calls about that node reach no other',
  withNodes(async (world) => {
    const [given, second] = (await world.network(3)) as Three
    await announced(given)
    const client = createClient({ url: given.url, token: given.token })
    const onlyGiven = clientOf([given])
    await onlyGiven.peers()
    const bytes = randomBytes(24 << 20)
    const put = client.put(bytes, { ref: 'large' })
    for await (const progress of put.progress()) if (progress.bytes > 0) break
    process.kill(given.pid, 'SIGKILL')
    await put
    assert.ok(bytes.equals(await (await clientOf([second]).get('large')).bytes()))
    await use(client, 'dead')
    for (const call of [client.node(), client.admin.stop(), client.admin.gc(), onlyGiven.peers()].map((one) =>
      one.catch(String)
    ))
      assert.match((await call) as string, `${given.url} can't be reached`)
  })
)

test(
  'a token that is valid on one node, or that opens its encryption key, stays with that node',
  withNodes(async (world) => {
    const [node] = (await world.network(1)) as [Node]
    const { tokens } = clientOf([node]).admin
    assert.is((await membersFor(node, node.token)).length, 1)
    assert.equal(await membersFor(node, (await tokens.add({ may: ['read'], local: true })).token), [])
    await mkdir(join(node.home, 'keys'), { recursive: true })
    await writeFile(join(node.home, 'keys', 'secret'), randomBytes(32).toString('hex'))
    assert.equal(await membersFor(node, node.token), [])
    assert.is((await membersFor(node, (await tokens.add({ may: ['add:notes'] })).token)).length, 1)
  })
)

test.run()
