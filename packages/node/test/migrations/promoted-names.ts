// limit: 180 s
/** Names that a promotion of version 0.6.0 gave to the key of one node. */
import { signRef } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

/** Commits the first record that such a promotion made. */
async function promoteAsBefore(node: CairnNode, name: string, text: string): Promise<void> {
  const { cid } = await node.client.put(text)
  const { id, network, crypto, refs } = shellOf(node)
  const body = {
    network: network.id,
    owner: id,
    name,
    root: CID.parse(`${cid}`).bytes,
    replicas: 2,
    lifetimeMs: 0,
    keep: 1,
    epoch: 0,
    since: 1,
    sequence: 1,
    predecessors: [],
    history: [],
    electorate: [id],
    voters: [[id]],
    metadata: [
      { key: 'promoted.name', value: 'site' },
      { key: 'alone', value: id }
    ]
  }
  assert.is((await refs.propose(signRef(body, crypto).bytes)).type, 'acknowledged')
}

const textOf = async ({ client }: CairnNode, target: string) => (await client.get(target)).text()

const stored = suite('stored promoted names')

stored(
  'the network takes them over, except a split one, which all nodes report until it is removed',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 } }))
    const other = net.at(0)
    await other.client.put('before the outage', { ref: 'site' })
    await promoteAsBefore(net.at(2), 'site', 'after the promotion')
    await promoteAsBefore(net.at(2), 'rescued', 'a copy')
    await net.at(2).stop()
    const node = await net.restart(2)
    await net.gathered()

    const ownersOf = async (name: string) =>
      (await other.client.refs.list({ all: true, name })).map(({ owner }) => owner)
    await eventually(
      async () => `${await ownersOf('rescued')}` === other.network.owner,
      'the copy is handed over'
    )
    assert.is(await textOf(other, `${node.id}/rescued`), 'a copy')
    await other.client.put('changed elsewhere', { ref: 'rescued' })
    assert.is(
      `${(await node.client.refs.get('rescued', { latest: true })).root}`,
      `${(await other.client.refs.get('rescued')).root}`
    )
    await other.client.refs.rm('rescued')
    assert.equal(await ownersOf('rescued'), [])

    for (const { client } of [other, node]) {
      const { verdict, nameProblems = [] } = await client.status()
      assert.equal(
        [verdict, nameProblems.map(({ owner, name }) => [owner, name])],
        ['at-risk', [[node.id, 'site']]]
      )
    }
    assert.equal(
      [await textOf(other, 'site'), await textOf(node, 'site')],
      ['before the outage', 'after the promotion']
    )
    assert.match(await node.leave().then(String, (error: Error) => error.message), 'the promoted site')

    await node.client.refs.rm('site')
    assert.equal((await other.client.status()).nameProblems, [])
    assert.is(await textOf(node, 'site'), 'before the outage')
  })
)

stored.run()
