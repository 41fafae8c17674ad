// limit: 120 s
import { type Block, cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf, eventually, type Nodes, openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'

const pins = suite('pins that outlive their voters')
const block = { cid: cidOf(Uint8Array.of(1)), bytes: Uint8Array.of(1) }

/** The voters of the only pin according to one node, and a node that is not a voter. */
async function votersOf({ nodes }: Nodes, by: CairnNode): Promise<{ voters: CairnNode[]; other: CairnNode }> {
  const [ref] = await by.refs.list()
  const electorate = new Set(ref?.electorate.map(({ peer }) => peer))
  const voters = nodes.filter(({ id }) => electorate.has(id))
  return { voters, other: nodes.find(({ id }) => !electorate.has(id)) as CairnNode }
}

const during = (body: (net: Nodes) => Promise<void>) => async () => {
  const net = await openNodes(5)
  try {
    const upload = net.at(0).upload('ab'.repeat(16))
    await upload.put([block])
    await upload.finish(block.cid, { blocks: 1, bytes: 1 })
    await body(net)
  } finally {
    await net[Symbol.asyncDispose]()
  }
}

pins(
  'a pin is reconfigured as its voters fail one after another, whichever node made it',
  during(async (net) => {
    const { voters, other } = await votersOf(net, net.at(0))
    const gone = voters[0] as CairnNode
    await gone.stop()
    await eventually(async () => {
      const now = await votersOf(net, other)
      return now.voters.length === 3 && !now.voters.includes(gone)
    }, 'another votes in its place')
  })
)

pins(
  'a pin that has lost its quorum can be removed',
  during(async (net) => {
    const { voters, other } = await votersOf(net, net.at(0))
    await Promise.all(voters.slice(0, 2).map((node) => node.stop()))
    await other.unpin(block.cid)
    assert.equal(await other.pins(), [])
  })
)

/** The sorted pin labels that a node lists. */
const labelsAt = async (node: CairnNode) => (await node.pins()).map(({ name }) => name ?? '-').sort()

pins('each label retains the content until it is removed, through any node', async () => {
  const net = await openNodes(3)
  try {
    const [one, two] = [net.at(0), net.at(1)]
    const content = blocksOf(1)
    const { cid } = content[0] as Block
    const putAs = async (node: CairnNode, id: string, name?: string) => {
      const upload = node.upload(id.repeat(16))
      await upload.put(content)
      await upload.finish(cid, { blocks: 1, bytes: 10_000, ...(name === undefined ? {} : { name }) })
    }
    await putAs(one, 'a1', 'anna')
    await putAs(two, 'b2', 'ben')
    await putAs(two, 'b3', 'ben')
    assert.equal(await labelsAt(one), ['anna', 'ben'], 'put again under its label it is the same pin')
    assert.is(await codeOf(one.unpin(cid)), 'BAD_REQUEST', 'somebody else may need it')
    assert.is(await codeOf(one.unpin(cid, { name: 'carl' })), 'NOT_FOUND')

    const reported: object[] = []
    await one.unpin(cid, { name: 'anna' }, { onProgress: (progress) => reported.push(progress) })
    assert.equal(reported.at(-1), { blocks: 1, of: 1 }, 'how far it is')
    assert.equal(await labelsAt(two), ['ben'])
    const garbage = await net.at(2).gc({ now: true })
    assert.is(garbage.blocks, 0, 'what ben keeps is no garbage')
    assert.is((await two.statusOf(cid)).byCopies[3], 1)

    await one.pin(cid, { name: 'carl', lifetimeMs: 3_600_000 })
    await putAs(one, 'a4')
    assert.equal(await labelsAt(two), ['-', 'ben', 'carl'])
    assert.equal((await two.pins()).map(({ lifetimeMs }) => lifetimeMs).sort(), [0, 0, 3_600_000])
    await two.unpin(cid)
    assert.equal(await labelsAt(one), ['ben', 'carl'], 'no label means the pin without one')
    await one.unpin(cid, { name: 'carl' })
    await two.unpin(cid)
    assert.equal(await labelsAt(one), [], 'and else the only one')
    await eventually(async () => (await net.at(2).gc({ now: true })).blocks === 0, 'then it goes')
    await eventually(async () => (await two.status()).blocks === 0, 'and nobody counts it')
  } finally {
    await net[Symbol.asyncDispose]()
  }
})

pins.run()
