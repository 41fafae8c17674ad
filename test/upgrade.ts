/**
 * Rolling upgrade of a private network. Nodes of the first release and the current code put, read and repair
 * together until the last old node is upgraded. Needs the git history and npm.
 */
// limit: 400 s
// beside others
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { makeTree, putTree, readAll, treeOf } from './support/data.ts'
import { checkOut } from './support/earlier.ts'
import { cairn, clientOf, healed, kill, met, type Node, stop, withNodes } from './support/nodes.ts'

const RELEASED = '3422303'
const REPAIR_MS = 120_000
const FLAGS = ['--repair-delay', '1s']

const upgrade = suite('upgrade')

/** Puts a tree through one node, and reads all of it through each of the others. */
async function putAndRead(nodes: readonly Node[], through: Node, path: string, seed: number): Promise<void> {
  const tree = await treeOf(await makeTree(path, { mebibytes: 4, small: 50, seed }))
  const put = await putTree(clientOf([through]), path)
  assert.is(put.cid.toString(), tree.root.toString())
  assert.is(put.replicas, 3, `${through.name} hears of three copies`)
  for (const node of nodes) assert.is(await readAll(clientOf([node]), tree.root), put.size, node.name)
}

upgrade(
  'old and new nodes put, read and repair together during a rolling upgrade',
  withNodes(async (world) => {
    const earlier = checkOut(RELEASED, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const old = { main: earlier.main, flags: FLAGS }
    const [a, b, c] = await world.network(3, old)
    if (a === undefined || b === undefined || c === undefined) throw new Error('three nodes were started')
    const invite = await clientOf([a]).invite()
    const d = await world.start('d', { join: invite, flags: FLAGS })
    await met([a, b, c, d])
    await putAndRead([a, d], d, `${world.folder}/by-new`, 1)
    await putAndRead([b, d], a, `${world.folder}/by-old`, 2)

    const refused = await cairn(['expel', b.name, '--home', d.home])
    assert.is(refused.exit, 1, refused.stderr)
    assert.match(refused.stderr, /nothing was changed: an older release runs on/)

    await stop([c])
    const upgraded = await world.restart(c, { flags: FLAGS })
    await met([a, b, d, upgraded])
    await kill([b])
    await met([a, d, upgraded])
    await putAndRead([a, d], upgraded, `${world.folder}/while-one-is-lost`, 3)
    await healed([d, upgraded], REPAIR_MS)

    await stop([a])
    const last = await world.restart(a, { flags: FLAGS })
    const nodes = [last, d, upgraded]
    await met(nodes)
    for (const name of ['by-new', 'by-old', 'while-one-is-lost']) {
      const { root } = await treeOf(join(world.folder, name))
      for (const node of nodes) assert.ok((await readAll(clientOf([node]), root)) > 0)
    }
    // The lost node still has the old release, which is no obstacle to expelling it.
    const expelled = await cairn(['expel', b.id, '--home', d.home])
    assert.match(expelled.stdout, /^Expelled .* and replaced the network secret/, expelled.stderr)
    const scrub = await cairn(['scrub', '--home', last.home])
    assert.is(scrub.exit, 0, scrub.stderr)
  })
)

upgrade(
  'a public network tells an old node to update, whether it joins by invite or by address',
  withNodes(async (world) => {
    const earlier = checkOut(RELEASED, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const founder = await world.start('founder', { flags: ['--public', '--testnet', '--local'] })
    const invite = await clientOf([founder]).invite()
    for (const [i, way] of [invite, founder.addresses[0] ?? ''].entries()) {
      const home = join(world.folder, `old-${i}`)
      const { exit, stderr } = await cairn(['join', way, '--home', home], { main: earlier.main })
      assert.is(exit, 1, stderr)
      assert.match(stderr, 'update cairn on this machine')
    }
  })
)

upgrade.run()
