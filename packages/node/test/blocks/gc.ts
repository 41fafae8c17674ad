// limit: 480 s
/** Collecting on whole nodes: what is no longer pinned leaves every disk, and what is put again stays. */
import type { CoreAction } from '@cairn/core'
import type { Store } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Block } from '../../src/api/node.ts'
import { perform as performHonestly } from '../../src/perform.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { blocksOf, copiesIn, eventually, type Nodes, openNodes, sameBytes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const BLOCKS = 12
/** What a slow holder was stood in for with goes soon too, or the copies could not be counted. */
const release = { trimAfterMs: 1_000, trimIntervalMs: 200, trimRetryMs: 1_000 }
const config = { collectGraceMs: 1_000, collectIntervalMs: 200, ...release }

const collect = suite('collecting')

let uploads = 0
const upload = (net: Nodes, i: number) => net.at(i).upload((++uploads).toString(16).padStart(32, '0'))

/** Each block a pin of its own, so that nothing needs to be walked. */
async function pin(net: Nodes, i: number, blocks: readonly Block[]): Promise<void> {
  const one = async (block: Block): Promise<void> => {
    const its = upload(net, i)
    await its.put([block])
    await its.finish(block.cid, { bytes: block.bytes.length, blocks: 1 })
  }
  await Promise.all(blocks.map(one))
}

collect(
  'unpinned blocks are collected from every disk, named ones stay, and the nodes converge',
  scoped(async (use) => {
    const net = use(await openNodes(4, { config }))
    const [mine, shared] = [blocksOf(BLOCKS), blocksOf(BLOCKS)]
    await pin(net, 0, [...mine, ...shared])
    await Promise.all(shared.map(({ cid }, n) => net.at(1).refs.set(`kept${n}`, { root: cid })))
    for (const { cid } of [...mine, ...shared]) await net.at(0).unpin(cid)
    await eventually(async () => (await copiesIn(net)) === 3 * BLOCKS, 'half of it is collected')
    const healthy = async () => {
      const { verdict, blocks, byCopies } = await net.at(2).status()
      return verdict === 'healthy' && blocks === BLOCKS && byCopies.at(-1) === BLOCKS
    }
    await eventually(healthy, 'the rest is whole')
    for (const { cid, bytes } of shared) assert.ok(sameBytes(await net.at(3).get(cid), bytes))
  })
)

collect(
  'a node that was offline learns the tombstones and resurrects nothing',
  scoped(async (use) => {
    const net = use(await openNodes(4, { config }))
    const blocks = blocksOf(BLOCKS)
    await pin(net, 0, blocks)
    await eventually(async () => (await copiesIn(net)) === 3 * BLOCKS, 'three copies of each')
    const away = net.at(3)
    const held = (await away.status()).usage.blocks
    assert.ok(held > 0)
    await away.stop()
    const seen = () =>
      net
        .at(0)
        .peers()
        .find(({ id }) => id === away.id)?.state
    await eventually(async () => seen() === 'dead', 'it is known to be gone')
    for (const { cid } of blocks) await net.at(0).unpin(cid)
    const others = async () => {
      const usages = await Promise.all([0, 1, 2].map(async (i) => (await net.at(i).status()).usage.blocks))
      return usages.every((count) => count === 0)
    }
    await eventually(others, 'the others have collected it')
    await net.restart(3, { config })
    await net.gathered()
    await eventually(async () => (await copiesIn(net)) === 0, 'it collects its own')
  })
)

collect(
  'collection on demand skips the grace period and reports the amount',
  scoped(async (use) => {
    const patient = { ...config, collectGraceMs: 3_600_000 }
    const net = use(await openNodes(1, { config: patient }))
    for (let i = 1; i < 3; i++) await net.add({ config: patient })
    await net.gathered()
    const blocks = blocksOf(BLOCKS)
    await pin(net, 0, blocks)
    for (const { cid } of blocks) await net.at(0).unpin(cid)
    const bytes = blocks.reduce((sum, block) => sum + block.bytes.length, 0)
    const finished = async () => (await net.at(1).gc()).blocks === BLOCKS
    await eventually(finished, 'what was unpinned elsewhere is known to have ended')
    assert.equal(await net.at(1).gc(), { blocks: BLOCKS, bytes, collected: 0 })
    assert.equal((await net.at(1).usage()).garbage, { blocks: BLOCKS, bytes })
    assert.equal(await net.at(1).gc({ now: true }), { blocks: BLOCKS, bytes, collected: BLOCKS })
    assert.equal(await net.at(1).gc(), { blocks: 0, bytes: 0, collected: 0 })
    assert.is(await copiesIn(net), 2 * BLOCKS, 'the others give it its grace')
  })
)

collect(
  'in a full cluster, unpinning frees space and puts resume without a command',
  scoped(async (use) => {
    const small = { config, capacity: 40 * 1024 * 1024 }
    const net = use(await openNodes(1, small))
    for (let i = 1; i < 3; i++) await net.add(small)
    await net.gathered()
    const first = blocksOf(10, 1_000_000)
    await pin(net, 0, first)
    const last = blocksOf(5, 1_000_000)
    const put = (blocks: Block[]) => codeOf(upload(net, 1).put(blocks))
    const filled = async () => {
      const peers = net.at(1).peers()
      if (peers.every(({ full }) => full)) return true
      await put(blocksOf(5, 1_000_000))
      return false
    }
    await eventually(filled, 'all are full')
    assert.is(await put(last), 'FULL')
    for (const { cid } of first) await net.at(2).unpin(cid)
    await eventually(async () => (await put(last)) === 'resolved', 'there is room again')
  })
)

collect(
  'a block that is put again during its collection is retained',
  scoped(async (use) => {
    const net = use(await openNodes(4, { config }))
    const blocks = blocksOf(BLOCKS)
    await pin(net, 0, blocks)
    for (const { cid } of blocks) await net.at(0).unpin(cid)
    const some = async () => (await copiesIn(net)) < 3 * BLOCKS
    await eventually(some, 'collecting is under way, or was')
    const outcome = await upload(net, 1).put(blocks)
    assert.is(outcome.replicas, 3)
    await eventually(async () => (await copiesIn(net)) === 3 * BLOCKS, 'all of it is here again')
    await new Promise((resolve) => setTimeout(resolve, 3 * config.collectGraceMs))
    for (const { cid, bytes } of blocks) assert.ok(sameBytes(await net.at(2).get(cid), bytes))
    assert.ok((await copiesIn(net)) >= 3 * BLOCKS, 'nothing of it goes')
  })
)

collect(
  'tombstones reach the holders and eventually expire',
  scoped(async (use) => {
    const ends = { forgetMs: 3_000, keepEndedMs: 4_000, collectedTellMs: 500 }
    const net = use(await openNodes(1, { config: { ...config, ...ends } }))
    const stores = new Map<string, Store>()
    const perform = (shell: Shell, action: CoreAction): void => {
      stores.set(shell.core.self, shell.store)
      performHonestly(shell, action)
    }
    for (let i = 0; i < 2; i++) await net.addLiar({ perform }, { config: { ...config, ...ends } })
    await net.gathered()
    const known = async (): Promise<number> => {
      const options = { collected: true, fromSlot: 0, limit: 1_000 }
      const pages = await Promise.all([...stores.values()].map((store) => store.ended(options)))
      return pages.reduce((sum, { blocks }) => sum + blocks.length, 0)
    }
    const [mine, kept] = [blocksOf(BLOCKS), blocksOf(1)]
    await pin(net, 1, [...mine, ...kept])
    for (const { cid } of mine) await net.at(1).unpin(cid)
    await eventually(async () => (await known()) > 0, 'what was collected is known')
    await eventually(async () => (await copiesIn(net)) === 3, 'only what is kept is left')
    await eventually(async () => (await known()) === 0, 'and in the end that is not known either')
    for (const { cid, bytes } of kept) assert.ok(sameBytes(await net.at(2).get(cid), bytes))
  })
)

collect.run()
