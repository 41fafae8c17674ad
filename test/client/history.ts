/** A program lists the history of a name, compares its states, rolls it back, and asks what is stored. */
// beside others
import { cidOf } from '@cairn/blocks'
import { type Client, type ClientOptions, createClient, newSeed, refKey } from '@cairn/client'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { failureOf } from './support/world.ts'

const history = suite('history')

async function withClient(
  options: ClientOptions,
  body: (client: Client, url: string) => Promise<void>
): Promise<void> {
  const node = await createNode({ home: ':memory:', create: { replicas: 1 } })
  const { url, close } = await serveNode(node, { onStop: () => {} })
  try {
    await body(createClient({ url, token: node.token, ...options }), url)
  } finally {
    await close()
    await node.stop()
  }
}

const putFiles = (client: Client, files: Record<string, string>) =>
  client.putDir(
    Object.entries(files).map(([path, content]) => ({ path, content })),
    { ref: 'site' }
  )

const changesOf = async (...args: [Client, ...Parameters<Client['refs']['diff']>]) => {
  const [client, ...states] = args
  return (await client.refs.diff(...states)).map(({ what, path }) => `${what} ${path}`)
}

const CLIENTS: Record<string, () => Promise<ClientOptions>> = {
  'a plain name': async () => ({}),
  'an encrypted name': async () => ({ secrets: [newSeed()], encrypt: true }),
  'a name with its own key': async () => ({ key: await refKey(newSeed()) })
}

for (const [kind, optionsOf] of Object.entries(CLIENTS)) {
  history(`${kind} has times, differences and a rollback`, async () =>
    withClient(await optionsOf(), async (client) => {
      const marks = [Date.now()]
      const roots: string[] = []
      for (const files of [{ a: '0' }, { a: '1', 'd/b': '1' }, { a: '2', 'd/c': '2' }]) {
        roots.unshift(`${(await putFiles(client, files)).cid}`)
        marks.unshift(Date.now())
      }
      const entries = await client.refs.history('site')
      assert.equal(
        entries.map(({ type, sequence, root }) => [type, sequence, `${root}`]),
        roots.map((root, age) => [age === 0 ? 'current' : 'earlier', 3 - age, root])
      )
      assert.ok(entries[1]?.isRetained)
      for (const [age, { timeMs = 0 }] of entries.entries())
        assert.ok(timeMs >= Number(marks[age + 1]) && timeMs <= Number(marks[age]), `${age}: ${timeMs}`)

      const lastEdit = ['changed a', 'removed d/b', 'added d/c']
      assert.equal(await changesOf(client, 'site'), lastEdit)
      assert.equal(await changesOf(client, 'site@2'), lastEdit)
      assert.equal(await changesOf(client, 'site/d', 'site@2/d'), ['added b', 'removed c'])
      assert.equal(await changesOf(client, entries[0]?.root ?? '', 'site'), [])

      await client.refs.set('site', 'same') // as a change of voters does
      const back = await client.refs.rollback('site')
      assert.is(back.type === 'state' && back.restoredSequence, 2)
      assert.is(await (await client.get('site/d/b')).text(), '1')
      const [current, renewed] = await client.refs.history('site')
      assert.ok(Number(current?.timeMs) >= Number(marks[0]))
      assert.is(renewed?.timeMs, entries[0]?.timeMs)
      await client.refs.rollback('site', { sequence: 3 })
      assert.is(await (await client.get('site/a')).text(), '2')
    })
  )
}

history('a rollback undoes a deletion from the trash, and brings back a removed name', () =>
  withClient({}, async (client) => {
    await putFiles(client, { a: '1', 'd/b': '1', 'd/c': '1' })
    await client.trash.delete('site', ['d/'])
    assert.equal(await changesOf(client, 'site'), ['removed d/b', 'removed d/c'])
    const undone = await client.refs.rollback('site')
    assert.is(undone.type === 'trash' && undone.result.restored, 2)
    await client.refs.rm('site')
    assert.is((await client.refs.history('site'))[0]?.root, undefined)
    await client.refs.rollback('site')
    assert.is(await (await client.get('site/d/c')).text(), '1')
  })
)

history('a name that ends like a sequence is compared with its own past', () =>
  withClient({}, async (client) => {
    for (const a of ['1', '2']) await putFiles(client, { a })
    for (const path of ['x', 'y']) await client.putDir([{ path, content: '' }], { ref: 'site@1' })
    assert.equal(await changesOf(client, 'site@1'), ['removed x', 'added y'])
  })
)

history('a token for one name serves its history', () =>
  withClient({}, async (owner, url) => {
    for (const a of ['1', '2']) await putFiles(owner, { a })
    const { token } = await owner.admin.tokens.add({ may: ['read:site', 'name:site'] })
    const client = createClient({ url, token })
    assert.is((await client.refs.history('site')).length, 2)
    assert.equal(await changesOf(client, 'site'), ['changed a'])
    await client.refs.rollback('site')
    assert.is(await (await client.get('site/a')).text(), '1')
  })
)

history('a state that does not exist is an error, and changes nothing', () =>
  withClient({}, async (client) => {
    await putFiles(client, { a: '1' })
    const { refs } = client
    for (const call of [
      () => refs.history('never'),
      () => refs.diff('site'),
      () => refs.diff('site@7'),
      () => refs.rollback('site'),
      () => refs.rollback('site', { sequence: 7 })
    ])
      assert.is((await failureOf(call())).code, 'NOT_FOUND', `${call}`)
    assert.is((await refs.get('site')).sequence, 1)
  })
)

history('has says no only if every node has answered', async () => {
  const network = await openNodes(3)
  try {
    await network.gathered()
    const { client } = network.at(0)
    const absent = cidOf(new TextEncoder().encode('never put'))
    const { cid } = await putFiles(client, { a: '1' })
    assert.equal([await client.has(cid), await client.has(`${absent}`)], [true, false])
    assert.is((await failureOf(client.has('site'))).code, 'BAD_CID')
    await network.at(2).stop()
    assert.is(await client.has(cid), true)
    assert.is((await failureOf(client.has(absent))).code, 'UNREACHABLE')
  } finally {
    await network.stopAll()
    await network[Symbol.asyncDispose]()
  }
})

history.run()
