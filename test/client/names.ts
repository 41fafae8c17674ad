/** Names in a private network are shared: any node can read and update them, whichever node is offline. */
// limit: 120 s
// beside others
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { eventually } from '../support/eventually.ts'

const names = suite('network names')

interface Context {
  nodes: readonly CairnNode[]
  /** A client that uses only node i. */
  client(i: number): ReturnType<typeof createClient>
  /** A client that uses all nodes, in order. */
  clientOfAll(): ReturnType<typeof createClient>
}

function withThree(body: (context: Context) => Promise<void>): () => Promise<void> {
  return async () => {
    const all = await openNodes(3)
    const servers = await Promise.all(all.nodes.map((node) => serveNode(node, { onStop: () => {} })))
    try {
      await all.gathered()
      const client = (i: number) =>
        createClient({ url: servers[i]?.url as string, token: all.at(i).token as string })
      const urls = servers.map(({ url }, i) => ({ url, token: all.at(i).token as string }))
      await body({ nodes: all.nodes, client, clientOfAll: () => createClient({ urls }) })
    } finally {
      for (const server of servers) await server.close()
      await all.stopAll()
      await all[Symbol.asyncDispose]()
    }
  }
}

names(
  'any node reads and updates a name, even after the original node is gone',
  withThree(async ({ nodes, client }) => {
    const first = await client(0).put('one')
    const made = await client(0).refs.set('photos', first.cid)
    assert.is(made.owner, nodes[0]?.network.owner)
    assert.is(made.owner, nodes[1]?.network.owner)
    await nodes[0]?.stop()
    const second = await client(1).put('two')
    const moved = await client(1).refs.set('photos', second.cid, { ifMatch: first.cid })
    assert.match(moved.replaced?.pin?.name ?? '', /^photos@\d$/, 'nothing of it is left in the new content')
    assert.is(moved.replaced?.pin?.lifetimeMs, 30 * 86_400_000)
    assert.is((await client(1).refs.set('photos', first.cid)).replaced, undefined, 'back to an earlier one')
    await client(1).refs.set('photos', second.cid)
    const read = await client(2).refs.get('photos', { latest: true })
    assert.is(`${read.root}`, `${second.cid}`)
    assert.is(await (await client(2).get('photos')).text(), 'two')
    assert.equal(
      (await client(2).refs.list()).map(({ name }) => name),
      ['photos']
    )
  })
)

names(
  'a client with several nodes fails over for name operations',
  withThree(async ({ nodes, clientOfAll }) => {
    const before = clientOfAll()
    const { ref } = await before.put('one', { ref: { name: 'notes/today' } })
    await nodes[0]?.stop()
    for (const client of [before, clientOfAll()]) {
      assert.is(await (await client.get('notes/today')).text(), 'one')
      assert.equal(
        (await client.refs.list()).map(({ name }) => name),
        ['notes/today']
      )
    }
    const { ref: next } = await clientOfAll().put('two', { ref: { name: 'notes/today' } })
    assert.equal([next?.owner, next?.sequence], [ref?.owner, 2])
    assert.is(await (await before.get('notes/today')).text(), 'two')
    await before.refs.rm('notes/today')
    assert.equal(await clientOfAll().refs.list(), [])
  })
)

names(
  'a node refuses blocks in the request for a name, after which a client of 0.6.0 uploads them',
  withThree(async ({ nodes, client }) => {
    const [node] = nodes as [CairnNode]
    const { cid } = await client(0).put('one')
    const server = await serveNode(node, { onStop: () => {} })
    try {
      const response = await fetch(`${server.url}/v1/refs/${node.network.owner}/one`, {
        method: 'POST',
        headers: { authorization: `Bearer ${node.token}`, 'content-type': 'application/json' },
        body: JSON.stringify({ root: `${cid}`, car: '00' })
      })
      assert.is(((await response.json()) as { error: { code: string } }).error.code, 'BAD_REQUEST')
      assert.equal(await client(0).refs.list(), [])
    } finally {
      await server.close()
    }
  })
)

names(
  'a name may have spaces, accents and slashes, typed on any system',
  withThree(async ({ client }) => {
    const { cid } = await client(0).put('x')
    const typed = 'Été 2024/été @ la mer'
    const made = await client(0).refs.set(typed, cid)
    assert.is(made.name, typed)
    const elsewhere = await client(1).refs.get(typed.normalize('NFD'), { latest: true })
    assert.is(elsewhere.name, typed)
    assert.is(`${(await client(1).refs.resolve(typed)).root}`, `${cid}`)
    assert.equal((await client(1).refs.list({ name: typed })).length, 1)
  })
)

names(
  'a name owned by one node keeps working, and other nodes can resolve it',
  withThree(async ({ nodes, client }) => {
    const { cid } = await client(0).put('old')
    await nodes[0]?.refs.set('photos', { root: cid })
    const updated = await client(0).refs.set('photos', cid)
    assert.equal([updated.owner, updated.sequence], [nodes[0]?.id, 2])
    const found = await eventually('the other node hears of it', 20_000, async () =>
      client(1)
        .refs.get('photos')
        .catch(() => undefined)
    )
    assert.is(found.owner, nodes[0]?.id)
  })
)

names(
  'concurrent compare-and-swap updates through all nodes each apply exactly once',
  withThree(async ({ client }) => {
    const roots = await Promise.all(Array.from({ length: 4 }, (_, i) => client(0).put(`root ${i}`)))
    await client(0).refs.set('counter', roots[0]?.cid as never)
    const won: number[] = []
    const EACH = 5
    const work = async (i: number): Promise<void> => {
      const own = client(i)
      for (let done = 0; done < EACH;) {
        const { sequence } = await own.refs.get('counter', { latest: true })
        try {
          const next = roots[(sequence + i) % roots.length]?.cid as never
          won.push((await own.refs.set('counter', next, { ifSequence: sequence })).sequence)
          done++
        } catch (error) {
          if (!CairnError.is(error, 'REF_STALE')) throw error
        }
      }
    }
    await Promise.all([work(0), work(1), work(2)])
    assert.is(new Set(won).size, 3 * EACH, `two won the same: ${won.sort((a, b) => a - b).join(' ')}`)
  })
)

names.run()
