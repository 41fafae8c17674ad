/** Files that vanish under a running node are no longer counted, are reported, and are re-replicated. */
// limit: 180 s
// beside others
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectCopies, makeTree, putTree, readAll, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, type Node, stop, withNodes } from '../support/nodes.ts'

/** The documented guarantee: a node notices within a minute. */
const NOTICE_MS = 60_000
const REPAIR_MS = 60_000

const missing = suite('files that vanish under a node')

/** Whether the node has logged a matching line. */
const reportedOf = ({ events }: Node, what: RegExp): true | undefined =>
  events.some(({ event, level, text }) => event === 'log' && level === 'error' && what.test(`${text}`)) ||
  undefined

missing(
  'removed segments and an unmounted store are detected, reported, discounted and repaired',
  withNodes(async ({ folder, network }) => {
    const nodes = await network(4, { flags: ['--repair-delay', '1s'] })
    const [first, second, careless, unmounted] = nodes as [Node, Node, Node, Node]
    const tree = await treeOf(await makeTree(join(folder, 'tree'), { mebibytes: 6, small: 60 }))
    const { size } = await putTree(clientOf(nodes), tree.path)
    await healed(nodes, REPAIR_MS)

    const store = join(careless.home, 'store')
    for (const name of await readdir(store)) if (name.endsWith('.car')) await rm(join(store, name))
    await rename(join(unmounted.home, 'store'), join(folder, 'elsewhere'))
    await eventually('both nodes notice', NOTICE_MS, () => {
      return reportedOf(careless, /the disk lost data/) && reportedOf(unmounted, /the disk is gone/)
    })
    const { damage } = await clientOf([careless]).status()
    assert.ok(damage.found > 0, 'the damage is counted')
    await eventually('nothing counts that is on no disk', NOTICE_MS, async () => {
      const { usage } = await clientOf([unmounted]).status()
      return (usage.blocks === 0 && usage.readOnly) || undefined
    })

    const again = await putTree(clientOf([first]), tree.path)
    assert.is(again.replicas, 3)
    assert.not.ok(again.holders.some(({ peer }) => peer === unmounted.id))
    const others = [first, second, careless]
    await healed(others, REPAIR_MS)
    assert.is(await readAll(clientOf([unmounted]), tree.root), size, 'it gives what the others have')
    const status = await cairn(['status', '--home', unmounted.home])
    console.log(status.stdout)
    await stop(others)
    await expectCopies(
      others.map(({ home }) => home),
      tree.keys,
      3
    )
  })
)

missing.run()
