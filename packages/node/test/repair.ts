// limit: 180 s
/** Repair on real nodes: lost replicas are restored, and intact ones are not moved. */
import { cp, readdir, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode, NodeEvent } from '../src/api/node.ts'
import {
  blocksOf,
  copiesIn,
  eventsOf,
  eventually,
  onDisk,
  openNodes,
  uploadJournalsOf,
  uploadOn
} from './support/nodes.ts'
import { codeOf, until } from './support/peers.ts'
import { scoped } from './support/scope.ts'

const repair = suite('repair')

const full = (node: CairnNode, blocks: number) => async () => {
  const { verdict, byCopies } = await node.status()
  return verdict === 'healthy' && byCopies.at(-1) === blocks
}
const repaired = (reported: readonly NodeEvent[]) =>
  reported.reduce((sum, event) => sum + (event.type === 'repair' ? event.blocks : 0), 0)

repair(
  'the replicas of a lost node are restored, and the loss is reported',
  scoped(async (use) => {
    // trim hinted-handoff replicas quickly: with surplus replicas, nothing would need repair
    const config = { trimAfterMs: 1_000, trimIntervalMs: 200, trimRetryMs: 1_000 }
    const net = use(await openNodes(5, { config }))
    const blocks = blocksOf(30)
    await uploadOn(net.at(0)).put(blocks)
    await eventually(full(net.at(0), 30), 'all have three')
    await eventually(async () => (await copiesIn(net)) === 90, 'and no more')
    const reported = net.nodes.map(eventsOf)
    const gone = net.at(4)
    await gone.stop()
    const state = () =>
      net
        .at(0)
        .peers()
        .find(({ id }) => id === gone.id)?.state
    await until(() => state() === 'dead', 'it is known to be dead')
    await until(() => reported.some((events) => repaired(events) > 0), 'repairs are told')
    await eventually(full(net.at(0), 30), 'four make up for the fifth')
    const states = (reported[0] ?? []).flatMap((event) =>
      event.type === 'member' && event.peer === gone.id ? [event.state] : []
    )
    assert.is(states[states.indexOf('dead') - 1], 'suspect')
    const { root, holders, verdict } = await net.at(0).statusOf(blocks[0]?.cid as Block['cid'])
    assert.equal([root, verdict, holders.length >= 3], [blocks[0]?.cid, 'healthy', true])
    await net.stopAll()
    const copies = new Array<number>(30).fill(0)
    for (const i of [0, 1, 2, 3]) {
      const stats = await onDisk(net.home(i), blocks)
      for (const [at, stat] of stats.entries()) copies[at] = (copies[at] as number) + (stat ? 1 : 0)
    }
    assert.ok(
      copies.every((count) => count >= 3),
      `${copies}`
    )
  })
)

repair(
  'a restart within the delay moves nothing; an empty disk is filled again',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config: { repairDelayMs: 60_000 } }))
    const blocks = blocksOf(30)
    await uploadOn(net.at(0)).put(blocks)
    await eventually(full(net.at(0), 30), 'all have three')
    const reported = net.nodes.map(eventsOf)
    await net.at(2).stop()
    await net.restart(2)
    reported.push(eventsOf(net.at(2)))
    await net.gathered()
    await eventually(full(net.at(0), 30), 'all have three again')
    assert.equal(reported.map(repaired), [0, 0, 0, 0])
    await net.at(2).stop()
    await rm(join(net.home(2), 'store'), { recursive: true })
    await net.restart(2)
    await eventually(async () => (await net.at(2).status()).usage.blocks === 30, 'it has all again')
    await eventually(full(net.at(0), 30), 'and is counted')
  })
)

repair(
  'a corrupt replica is reported and fetched again',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const blocks = blocksOf(20, 50_000)
    await uploadOn(net.at(0)).put(blocks)
    await eventually(full(net.at(0), 20), 'all have three')
    await net.at(1).stop()
    const store = join(net.home(1), 'store')
    for (const name of await readdir(store, { recursive: true })) {
      if (name.endsWith('.car')) await truncate(join(store, name), 300_000)
    }
    await net.restart(1)
    await net.gathered()
    for (const { cid } of blocks) await net.at(1).get(cid)
    await eventually(async () => (await net.at(1).status()).usage.blocks === 20, 'it has all again')
    await eventually(full(net.at(1), 20), 'and all are counted')
    await net.stopAll()
    assert.ok((await onDisk(net.home(1), blocks)).every((stat) => stat !== undefined))
  })
)

repair(
  'a node restored from an old backup reports it, loses nothing, and fetches what it lacks',
  scoped(async (use) => {
    const net = use(await openNodes(4))
    const [old, late] = [blocksOf(20), blocksOf(20)]
    await uploadOn(net.at(0)).put(old)
    await eventually(full(net.at(0), 20), 'all have three')
    await net.at(3).stop()
    const backup = `${net.home(3)}-backup`
    await cp(net.home(3), backup, { recursive: true })
    await net.restart(3)
    assert.equal(net.at(3).notes, [], 'the original is no copy')
    await net.gathered()
    await uploadOn(net.at(0)).put(late)
    await eventually(full(net.at(0), 40), 'all have three')
    await net.at(3).stop()
    await rm(net.home(3), { recursive: true })
    await cp(backup, net.home(3), { recursive: true })
    await net.restart(3)
    assert.match(net.at(3).notes.join(), 'restored from a backup')
    await net.gathered()
    for (const node of net.nodes) await eventually(full(node, 40), 'all have three again')
    await net.at(3).stop()
    await net.restart(3)
    assert.equal(net.at(3).notes, [], 'it is told once')
    await net.stopAll()
    const copies = new Array<number>(40).fill(0)
    for (const i of [0, 1, 2, 3]) {
      const stats = await onDisk(net.home(i), [...old, ...late])
      for (const [at, stat] of stats.entries()) copies[at] = (copies[at] as number) + (stat ? 1 : 0)
    }
    assert.ok(Math.min(...copies) >= 3, `${copies}`)
  })
)

repair(
  'an unpin from any node ends the claims on every holder, including those of a repeated upload',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const bytes = new TextEncoder().encode('a leaf, pinned')
    const block = { cid: cidOf(bytes), bytes }
    const upload = uploadOn(net.at(0))
    await upload.put([block])
    const options = { name: 'leaf', bytes: bytes.length, blocks: 1 }
    const pin = await upload.finish(block.cid, options)
    const other = net.at(0).upload('ef'.repeat(16))
    await other.put([block])
    await Promise.all([other.finish(block.cid, options), upload.finish(block.cid, options)])
    assert.equal(
      (await net.at(0).pins()).map(({ root }) => String(root)),
      [String(pin.root)]
    )
    await net.at(1).unpin(block.cid)
    await eventually(async () => (await net.at(0).pins()).length === 0, 'the others hear of it')
    assert.is(await codeOf(net.at(0).unpin(block.cid)), 'NOT_FOUND', 'any member may')
    const open = async () => (await uploadJournalsOf(net.at(0))).length
    await eventually(async () => (await open()) === 0, 'the second upload is over too')
    await net.stopAll()
    for (const i of [0, 1, 2]) {
      const [stat] = await onDisk(net.home(i), [block])
      assert.equal(
        stat?.claims.map(({ live }) => live),
        [false, false, false],
        `node ${i}: both uploads, and the repeated finish, which claims anew`
      )
    }
  })
)

repair.run()
