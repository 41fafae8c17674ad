/** Rolling restart under load, and restart after all nodes crash at once. */
// limit: 480 s
// release only
// campaign
// beside others
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { overAndOver } from '../../packages/node/test/support/rounds.ts'
import { sampleOf } from '../support/campaign.ts'
import { expectCopies, makeTree, putTree, readAll, someBytes, type Tree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import { clientOf, healed, kill, met, type Node, stop, type World, withNodes } from '../support/nodes.ts'

/** Deadline for blocks on stand-ins to reach their holders. A few seconds on an idle machine. */
const REPAIR_MS = 120_000
/** Deadline for a put and two gets during a restart. Normally a second or two. */
const ROUND_MS = 60_000
const FILE_BYTES = 300_000

const restarts = suite('restart')

const homesOf = (nodes: readonly Node[]): string[] => nodes.map(({ home }) => home)

/** Each round puts a file, reads it back, and reads an earlier file. */
function putsAndGets(world: World, nodes: readonly Node[], trees: Tree[]) {
  const client = clientOf(nodes)
  return overAndOver(async (i) => {
    const path = join(world.folder, `file-${i}`)
    await writeFile(path, someBytes(FILE_BYTES, 10_000 + i))
    const tree = await treeOf(path)
    const put = await putTree(client, path)
    assert.is(put.cid.toString(), tree.root.toString())
    trees.push(tree)
    assert.is(await readAll(client, tree.root), FILE_BYTES)
    const before = trees[(i * 7) % trees.length] as Tree
    assert.is(await readAll(client, before.root), FILE_BYTES)
  })
}

async function restartOneByOne(world: World, first: Node[]): Promise<void> {
  let nodes = first
  const trees: Tree[] = []
  const load = putsAndGets(world, nodes, trees)
  for (const [i, node] of nodes.entries()) {
    await stop([node])
    const again = await world.restart(node)
    assert.is(again.id, node.id)
    assert.is(again.url, node.url)
    nodes = nodes.map((one) => (one === node ? again : one))
    await met(nodes)
    await eventually('a round for each restart', ROUND_MS, () => load.rounds.done > i || undefined)
  }
  const { done, errors } = await load.end()
  assert.equal(errors, [], 'operations that failed')
  console.log(`${nodes.length} restarts, ${done} rounds of put and get, none failed`)
  await healed(nodes, REPAIR_MS)
  await stop(nodes)
  const keys = [...new Set(trees.flatMap((tree) => tree.keys))]
  await expectCopies(homesOf(nodes), keys, 3)
}

/** The nodes rejoin without an invite, and have all acknowledged data. */
async function crashAll(world: World, nodes: Node[]): Promise<{ again: Node[]; tree: Tree }> {
  const path = await makeTree(`${world.folder}/tree`, { mebibytes: 4, small: 100 })
  const tree = await treeOf(path)
  const put = await putTree(clientOf(nodes), path)
  assert.is(put.replicas, 3)
  await kill(nodes)
  await expectCopies(homesOf(nodes), tree.keys, 3)
  const startedMs = performance.now()
  const again = await Promise.all(nodes.map((node) => world.restart(node)))
  assert.equal(
    again.map(({ id }) => id),
    nodes.map(({ id }) => id)
  )
  await met(again)
  console.log(`all met again ${((performance.now() - startedMs) / 1_000).toFixed(1)} s after their start`)
  for (const node of again) assert.is(await readAll(clientOf([node]), tree.root), put.size)
  return { again, tree }
}

restarts(
  'a crash of all nodes loses nothing, and a rolling restart under load also fails no operation',
  withNodes(async (world) => {
    const { again, tree } = await crashAll(world, await world.network(sampleOf(4, 5)))
    await restartOneByOne(world, again)
    await expectCopies(homesOf(again), tree.keys, 3)
  })
)

restarts.run()
