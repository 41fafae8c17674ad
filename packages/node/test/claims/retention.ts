// limit: 180 s
/** Retention and garbage collection of names, pins and uploads on real nodes. */
import { type Block, CHUNK_BYTES, fileBlocks } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import type { RefRequest } from '../../src/api/refs.ts'
import { assertConsistent } from '../support/fsck.ts'
import {
  blocksOf,
  copiesIn,
  eventually,
  type Nodes,
  openNodes,
  sameBytes,
  uploadJournalsOf
} from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const release = { trimAfterMs: 1_000, trimIntervalMs: 200, trimRetryMs: 1_000 }
const config = { collectGraceMs: 500, collectIntervalMs: 200, ...release }

const retains = suite('retention of names')

async function network(count: number): Promise<Nodes> {
  const net = await openNodes(1, { config })
  for (let i = 1; i < count; i++) await net.add({ config })
  await net.gathered()
  return net
}

let uploads = 0
const nextUpload = (): string => (++uploads).toString(16).padStart(32, '0')

/** Puts a five-block file through node i. All such files share three blocks. */
async function putFile(
  net: Nodes,
  i: number,
  mark: number,
  skipped = 0
): Promise<{ root: CID; blocks: Block[]; id: string }> {
  const pieces = async function* () {
    for (const byte of [1, 2, 3, mark]) yield new Uint8Array(CHUNK_BYTES).fill(byte)
  }
  const blocks: Block[] = []
  const writing = fileBlocks(pieces())
  let next = await writing.next()
  for (; next.done !== true; next = await writing.next()) blocks.push(next.value)
  const id = nextUpload()
  await net.at(i).upload(id).put(blocks.slice(skipped))
  return { root: next.value.cid, blocks, id }
}

async function name(net: Nodes, i: number, mark: number, more: object = {}): Promise<CID> {
  const { root, id } = await putFile(net, i, mark)
  await net.at(i).refs.set('photos', { root, ...more })
  await net.at(i).upload(id).end()
  return root
}

retains(
  'a name retains its last K roots, and older blocks are collected whichever node made the updates',
  scoped(async (use) => {
    const net = use(await network(4))
    await name(net, 0, 10)
    await eventually(async () => (await copiesIn(net)) === 15, 'five blocks')
    const second = await name(net, 0, 11)
    await eventually(async () => (await copiesIn(net)) === 21, 'seven: the root before is kept')
    const third = await name(net, 0, 12)
    await eventually(async () => (await copiesIn(net)) === 21, 'what only the first needed is gone')
    for (const root of [second, third]) assert.ok((await net.at(3).get(root)).length > 0)
    await net.at(0).refs.set('photos', { root: 'same', keep: 0 })
    await eventually(async () => (await copiesIn(net)) === 15, 'K = 0 lets go of the second')
    await net.at(0).refs.set('photos', { root: 'same', replicas: 2 })
    await eventually(async () => (await copiesIn(net)) === 10, 'a smaller N lets go of copies')
    await net.at(0).refs.set('photos', { root: undefined })
    await eventually(async () => (await copiesIn(net)) === 0, 'removed, it keeps nothing')
  })
)

retains(
  'other nodes finish the garbage collection of a failed writer, and a lifetime expires',
  scoped(async (use) => {
    const net = use(await network(4))
    const { root, id } = await putFile(net, 3, 10)
    const lifetimeMs = 3_000
    const fromMs = performance.now()
    await net.at(3).pin(root, { lifetimeMs })
    await net.at(3).upload(id).end()
    const open = async () => (await uploadJournalsOf(net.at(3))).length
    await eventually(async () => (await open()) === 0, 'the upload is over')
    await net.at(3).stop()
    const others = async () => {
      const usages = await Promise.all([0, 1, 2].map(async (i) => (await net.at(i).status()).usage.blocks))
      return usages.every((blocks) => blocks === 0)
    }
    const isGone = await others()
    const listed = await net.at(0).pins()
    // The lifetime cannot start before the put. Skip the check if a slow machine has already passed it.
    if (performance.now() - fromMs < lifetimeMs) assert.equal([isGone, listed.length], [false, 1], 'kept')
    await eventually(others, 'its time is over')
    await eventually(async () => (await net.at(0).pins()).length === 0, 'nor is it listed')
  })
)

retains(
  'setting a pin again restarts its lifetime, and putting the same content makes it permanent',
  scoped(async (use) => {
    const net = use(await network(3))
    const { root, id } = await putFile(net, 0, 10)
    const lifetimeMs = 86_400_000
    await net.at(0).pin(root, { lifetimeMs })
    await net.at(0).upload(id).end()
    const sequence = async () => (await net.at(0).refs.list())[0]?.sequence ?? 0
    const before = await sequence()
    assert.is((await net.at(1).pin(root, {})).lifetimeMs, lifetimeMs)
    assert.is(await sequence(), before + 1, 'members count from this record on')
    const again = await putFile(net, 1, 10)
    const put = await net.at(1).upload(again.id).finish(root, { bytes: 1, blocks: 5 })
    assert.is(put.lifetimeMs, 0)
    assert.equal(
      (await net.at(2).pins()).map((pin) => pin.lifetimeMs),
      [0]
    )
  })
)

retains(
  'usage reports the total and exclusive bytes of each name',
  scoped(async (use) => {
    const net = use(await network(3))
    await name(net, 0, 10)
    await name(net, 0, 11)
    const { root, id } = await putFile(net, 1, 12)
    await net.at(1).upload(id).finish(root, { name: 'a.bin', bytes: 1, blocks: 1 })
    const { names, blocks, bytes } = await net.at(2).usage()
    const reported = names.map((one) => [one.name, one.kind, one.roots, one.blocks, one.own.blocks]).sort()
    assert.equal(reported, [
      ['a.bin', 'pin', 1, 5, 2],
      ['photos', 'ref', 2, 7, 4]
    ])
    assert.is(blocks, 9)
    const own = (await net.at(0).usage()).names.find(({ kind }) => kind === 'ref')?.own.bytes ?? 0
    assert.ok(own > 2 * CHUNK_BYTES && own < 2 * CHUNK_BYTES + 1_000, `${own}`)
    assert.ok(bytes > 6 * CHUNK_BYTES && bytes < 6 * CHUNK_BYTES + 1_500, `${bytes}`)
  })
)

retains(
  'every node sees a pin, any node can remove it, and the claims of its upload end with it',
  scoped(async (use) => {
    const net = use(await network(3))
    const blocks = blocksOf(1)
    const { cid, bytes } = blocks[0] as Block
    const upload = net.at(0).upload(nextUpload())
    await upload.put(blocks)
    const options = { name: 'a.bin', bytes: bytes.length, blocks: 1 }
    await Promise.all([upload.finish(cid, options), upload.finish(cid, options)])
    for (const node of net.nodes) {
      assert.equal(
        (await node.pins()).map((pin) => [`${pin.root}`, pin.name, pin.replicas]),
        [[`${cid}`, 'a.bin', 3]]
      )
    }
    const changed = await net.at(1).pin(cid, { replicas: 2 })
    assert.equal([changed.name, changed.replicas, changed.blocks], ['a.bin', 2, 1])
    await eventually(async () => (await copiesIn(net)) === 2, 'a copy is let go of')
    await new Promise((resolve) => setTimeout(resolve, 4 * config.collectGraceMs))
    assert.is(await copiesIn(net), 2, 'it has claims of its own in the place of the upload’s')
    await net.at(2).unpin(cid)
    await eventually(async () => (await net.at(0).pins()).length === 0, 'the others hear of it')
    assert.is(await codeOf(net.at(0).unpin(cid)), 'NOT_FOUND')
    await eventually(async () => (await copiesIn(net)) === 0, 'all is collected')
    assert.is(await codeOf(net.at(0).pin(cid)), 'NO_PROVIDER')
    const again = net.at(1).upload(nextUpload())
    await again.put(blocks)
    await again.finish(cid, options)
    await eventually(async () => (await copiesIn(net)) === 3, 'put again it stays')
    await new Promise((resolve) => setTimeout(resolve, 4 * config.collectGraceMs))
    assert.ok(sameBytes(await net.at(2).get(cid), bytes))
    assert.is((await net.at(0).gc()).blocks, 0)
  })
)

retains(
  'an abandoned upload is released, also after its node restarts',
  scoped(async (use) => {
    const net = use(await network(3))
    await net.at(0).upload(nextUpload()).put(blocksOf(5))
    assert.is(await copiesIn(net), 15)
    const names = () => uploadJournalsOf(net.at(0))
    assert.is((await names()).length, 1)
    await net.at(0).stop()
    await net.restart(0, { config: { ...config, uploadIdleMs: 500 }, join: net.at(1).invite() })
    await eventually(async () => (await copiesIn(net)) === 0, 'nothing is left of it')
    await eventually(async () => (await names()).length === 0, 'nor is it noted')
  })
)

retains(
  'the space of a put that was too large is freed soon',
  scoped(async (use) => {
    const full = { capacity: 40 * 1024 * 1024, config: { ...config, uploadIdleFullMs: 500 } }
    const net = use(await openNodes(1, { create: { open: false, replicas: 1 }, ...full }))
    const upload = net.at(0).upload(nextUpload())
    const refused = async () => codeOf(upload.put(blocksOf(1, 1_000_000)))
    await eventually(async () => (await refused()) === 'FULL', 'it is full')
    await eventually(async () => (await copiesIn(net)) === 0, 'nothing is left of it')
    const taken = async () => (await codeOf(net.at(0).upload(nextUpload()).put(blocksOf(1)))) === 'resolved'
    await eventually(taken, 'others find room')
  })
)

retains(
  'a fork keeps the blocks that were released before it was known',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config: release }))
    const ref = { owner: net.at(0).network.owner as PeerId, name: 'photos' }
    const set = (i: number, requested: RefRequest) => net.at(i).refs.set('photos', requested, ref.owner)
    const move = async (i: number, mark: number, skipped = 0) => {
      const { root, blocks, id } = await putFile(net, i, mark, skipped)
      await set(i, { root, keep: 0 })
      await net.at(i).upload(id).end()
      return blocks
    }
    // A node that stops within a second of a join does not remember that peer, so the dead are not counted.
    const online = (i: number) =>
      net
        .at(i)
        .peers()
        .filter(({ state }) => state !== 'dead')
    await move(0, 10)
    await eventually(async () => (await copiesIn(net)) === 15, 'five blocks on each node')
    await net.at(0).stop()
    await eventually(async () => online(1).length === 2, 'the first node is dead')
    const forked = await move(1, 11, 3) // no upload protects the shared blocks
    await net.stopAll()
    await net.restart(0, { config: release })
    await eventually(async () => online(0).length === 1, 'the first node is alone')
    await set(0, { root: 'same', recover: true })
    const [other] = blocksOf(1) as [Block]
    const id = nextUpload()
    await net.at(0).upload(id).put([other])
    await set(0, { root: undefined }) // an update would retain the earlier state, which has more copies
    await set(0, { root: other.cid })
    await eventually(async () => (await net.at(0).gc()).blocks === 5, 'the shared blocks are released')
    for (const i of [1, 2]) await net.restart(i, { config: release })
    await net.gathered()
    const forksAt = async (node: CairnNode) => (await node.refs.get(ref))?.forks ?? []
    for (const node of net.nodes) await eventually(async () => (await forksAt(node)).length === 1, 'a fork')
    const isCollected = async () => {
      for (const node of net.nodes) await node.gc({ now: true })
      return net.nodes.every((node) => node.stored().blocks === 6)
    }
    await eventually(isCollected, 'the fork and the current block remain')
    for (const { cid, bytes } of forked) assert.ok(sameBytes(await net.at(0).get(cid), bytes))
    await assertConsistent(net.at(1))
  })
)

retains.run()
