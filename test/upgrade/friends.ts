/**
 * The network of friends of each release, upgraded at once, and that of the last one also node by node. `a`
 * and `a2` share a phrase, as did the expelled machine that made the backup `laptop`. `a` and `b` each have a
 * backup named `documents`, and `c` stores nothing of its own. Needs the git history and npm.
 */
// limit: 600 s
// campaign
// beside others
import { hash } from 'node:crypto'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { sampleOf } from '../support/campaign.ts'
import { checkOut, OLDEST_COMMIT } from '../support/earlier.ts'
import {
  cairn,
  clientOf,
  healed,
  kill,
  met,
  type Node,
  type StartOptions,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'
import { type Content, contentOf, secretsOf, startHomes, unpackRelease } from '../support/released.ts'

const MACHINES = ['a', 'b', 'a2', 'c'] as const
const HEAL_MS = 90_000

interface Friends {
  world: World
  /** By `MACHINE NAME`, where the machine is one that can read the name. */
  contents: Map<string, Content>
}

async function startFriends(world: World, commit: string, options: StartOptions = {}): Promise<Friends> {
  const { contents } = await unpackRelease(world, `${commit}-friends`)
  assert.is(contents.size, 6)
  await startHomes(world, 'homes', MACHINES, options)
  return { world, contents }
}

function nodeOf(world: World, machine: string): Node {
  const node = world.nodes().find(({ name }) => name === machine)
  assert.ok(node, `${machine} is not running`)
  return node
}

/** @param readerOf chooses another machine than the one that the manifest names */
async function readAll({ world, contents }: Friends, readerOf = (machine: string) => machine): Promise<void> {
  for (const [title, content] of contents) {
    const [machine = '', where = ''] = title.split(' ')
    const node = nodeOf(world, readerOf(machine))
    const client = clientOf([node], { secrets: await secretsOf(node.home) })
    assert.equal(await contentOf(client, where), content, `${where} from ${node.name}`)
  }
}

/** Replaces the content of a name, with the CLI of the version that the machine runs. */
async function update(
  { world, contents }: Friends,
  machine: string,
  command: 'backup' | 'put',
  name: string
): Promise<void> {
  const { home, options } = nodeOf(world, machine)
  const folder = await mkdtemp(join(world.folder, 'changed-'))
  const text = `written in ${folder}\n`
  await writeFile(join(folder, 'today.txt'), text)
  const { exit, stderr } = await cairn(['--home', home, command, folder, '--name', name], options)
  assert.is(exit, 0, stderr)
  contents.set(`${machine} ${name}`, [`${hash('sha256', text)}  today.txt`])
}

async function assertHealthy(world: World): Promise<void> {
  await healed(world.nodes(), HEAL_MS)
  for (const machine of ['a', 'b']) await assertConsistent(clientOf([nodeOf(world, machine)]).admin)
}

const upgrade = suite('upgrade of a network of friends')

for (const commit of sampleOf(['210c0ced'], ['0c7e2c9b', '210c0ced']))
  upgrade(
    `${commit}: every person reads and updates their names, and the loss of a machine loses nothing`,
    withNodes(async (world) => {
      const friends = await startFriends(world, commit)
      await readAll(friends)
      await update(friends, 'a', 'backup', 'laptop')
      await update(friends, 'a', 'put', 'photos')
      for (const machine of ['a', 'b']) await update(friends, machine, 'backup', 'documents')
      await assertHealthy(world)
      await kill([nodeOf(world, 'a')])
      await readAll(friends, (machine) => (machine === 'a' ? 'a2' : machine))
    })
  )

upgrade(
  `${OLDEST_COMMIT}, node by node: backups succeed and everything is readable after each step`,
  withNodes(async (world) => {
    const earlier = checkOut(OLDEST_COMMIT, join(world.folder, 'earlier'))
    if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
    const friends = await startFriends(world, OLDEST_COMMIT, earlier)
    for (const machine of MACHINES) {
      const node = nodeOf(world, machine)
      await (machine === 'b' ? kill : stop)([node])
      // Without `--listen`, it keeps the port that its peers know.
      await world.restart(node, { flags: ['--repair-delay', '1s'] })
      await met(world.nodes())
      for (const owner of ['a', 'b']) await update(friends, owner, 'backup', 'documents')
      await readAll(friends)
    }
    await assertHealthy(world)
  })
)

upgrade.run()
