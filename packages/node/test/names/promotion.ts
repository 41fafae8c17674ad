// limit: 120 s
/** The data that a promoted name inherits while all other nodes are offline. */
import { CHUNK_BYTES } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { fileOf } from '../support/file.ts'
import { eventually, onDisk, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const promotion = suite('promotion on nodes')

const someFile = () => fileOf([], 3)

async function mirrored(node: CairnNode, ref: { owner: CairnNode['id']; name: string }, sequence: number) {
  await node.mirrors.add(ref, { lagMs: 1_000 })
  const isThere = async () => {
    const [one] = await node.mirrors.list()
    return one?.whole?.sequence === sequence && one.phase === 'following'
  }
  await eventually(isThere, 'the mirror is whole')
}

promotion(
  'the earlier root and both digest records are retained at once, without any other node',
  scoped(async (use) => {
    const net = use(await openNodes(4, { create: { open: false, replicas: 1 } }))
    const [one, ...others] = net.nodes as [CairnNode, ...CairnNode[]]
    const mirror = others.pop() as CairnNode
    const files = [await someFile(), await someFile(), await someFile(), await someFile()] as const
    const [older, olderDigests, newer, newerDigests] = files
    for (const { blocks } of files) await one.upload('cd'.repeat(16)).put(blocks)
    await one.refs.set('photos', { root: older.root, metadata: { digests: `${olderDigests.root}` } })
    const digests = `${newerDigests.root} ${olderDigests.root}`
    await one.refs.set('photos', { root: newer.root, metadata: { digests } })
    await mirrored(mirror, { owner: one.id, name: 'photos' }, 2)
    await Promise.all([one, ...others].map((node) => node.stop()))
    await mirror.mirrors.promote({ owner: one.id, name: 'photos' }, { name: 'photos' })
    const ref = await mirror.refs.get({ owner: mirror.network.owner!, name: 'photos' })
    assert.equal([`${ref?.history[0]?.root}`, ref?.metadata.digests], [`${older.root}`, digests])
    await eventually(async () => (await mirror.mirrors.list()).length === 0, 'the mirror ends')
    await mirror.stop()
    for (const { blocks } of files) {
      const held = await onDisk(net.home(3), blocks)
      assert.ok(held.every((stat) => stat?.claims.some(({ live }) => live)))
    }
  })
)

promotion(
  'in an open network a promoted pin is retained under its new name',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: true, replicas: 1 } }))
    const [one, mirror] = net.nodes as [CairnNode, CairnNode]
    const { root, blocks } = await someFile()
    const upload = one.upload('cd'.repeat(16))
    await upload.put(blocks)
    await upload.finish(root, { bytes: 3 * CHUNK_BYTES, blocks: blocks.length })
    const pin = { owner: one.id, name: `${root}` }
    await mirrored(mirror, pin, 1)
    await one.stop()
    const promoted = await mirror.mirrors.promote(pin, { name: 'photos' })
    assert.ok(promoted.type === 'promoted')
    assert.is(promoted.ref.metadata.pin, undefined)
    await mirror.stop()
    const held = await onDisk(net.home(1), blocks)
    assert.ok(held.every((stat) => stat?.claims.some(({ live }) => live)))
  })
)

promotion.run()
