// limit: 600 s
// beside others
// release only
/**
 * A rolling upgrade from the real code of the last release, under a load of backups, while one machine is
 * suspended. That one wakes on the old release, and is upgraded last. Needs the git history and npm.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { checkOut, OLDEST_COMMIT } from '../support/earlier.ts'
import { eventually } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  healed,
  met,
  type Node,
  signal,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'

const MACHINES = 5
const FILE_BYTES = 300_000
const WAIT_MS = 120_000
/** The exit codes of a saved backup: with all copies, and with fewer. */
const SAVED: readonly unknown[] = [0, 6]
const FLAGS = ['--capacity', '2GB']

/** One machine's folder, with the files that its backups have acknowledged. */
interface Owner {
  node: Node
  readonly name: string
  readonly folder: string
  readonly files: Map<string, Buffer>
}

const run = ({ home, options }: Node, ...args: string[]) => cairn(['--home', home, ...args], options)

/** A run may fail while a voter restarts. It then counts as not acknowledged. */
async function backUpNewFile({ node, name, folder, files }: Owner): Promise<void> {
  const [file, content] = [`file-${files.size}`, randomBytes(FILE_BYTES)]
  await writeFile(join(folder, file), content)
  await eventually(`${name} is backed up`, WAIT_MS, async (report) => {
    const { exit, stderr } = await run(node, 'backup', folder, '--name', name, '--keep-last', '2')
    report(stderr)
    return SAVED.includes(exit) || undefined
  })
  files.set(file, content)
}

/** Backs up during the step, and once more after it. */
async function underLoad(owners: readonly Owner[], step: () => Promise<void>): Promise<void> {
  let isDone = false
  const backUp = async (owner: Owner): Promise<void> => {
    while (!isDone) await backUpNewFile(owner)
    await backUpNewFile(owner)
  }
  const stepped = step().finally(() => {
    isDone = true
  })
  await Promise.all([stepped, ...owners.map(backUp)])
}

async function assertRestores(world: World, { node, name, files }: Owner): Promise<void> {
  const target = await mkdtemp(join(world.folder, 'restored-'))
  const { exit, stderr } = await run(node, 'restore', name, '--target', target)
  assert.is(exit, 0, stderr)
  assert.equal((await readdir(target)).sort(), [...files.keys()].sort(), name)
  for (const [file, content] of files)
    assert.ok(content.equals(await readFile(join(target, file))), `${name}/${file}`)
}

async function formNetwork(world: World, main: string, founding: readonly string[]): Promise<Owner[]> {
  const first = await world.start('n1', { main, flags: [...FLAGS, ...founding] })
  const nodes = [first]
  while (nodes.length < MACHINES) {
    const invite = await clientOf([first]).invite()
    nodes.push(await world.start(`n${nodes.length + 1}`, { main, flags: FLAGS, join: invite }))
  }
  await met(nodes)
  const owners: Owner[] = []
  for (const [i, node] of nodes.entries()) {
    const owner = { node, name: `folder-${i}`, folder: join(world.folder, `folder-${i}`), files: new Map() }
    await mkdir(owner.folder)
    // Among friends, a backup is refused until the phrase has been shown.
    assert.is((await run(node, 'key', 'phrase')).exit, 0)
    await backUpNewFile(owner)
    owners.push(owner)
  }
  await healed(nodes, WAIT_MS)
  return owners
}

async function upgradeAroundSleeper(world: World, founding: readonly string[]): Promise<void> {
  const earlier = checkOut(OLDEST_COMMIT, join(world.folder, 'earlier'))
  if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
  const owners = await formNetwork(world, earlier.main, founding)
  const [sleeper, awake] = [owners.at(-1) as Owner, owners.slice(0, -1)]
  const upgrade = async (owner: Owner, online: readonly Owner[]): Promise<void> => {
    const writers = online.filter((other) => other !== owner).slice(0, 2)
    await underLoad(writers, async () => {
      await stop([owner.node])
      owner.node = await world.restart(owner.node, { flags: FLAGS })
      await met(online.map(({ node }) => node))
    })
    await backUpNewFile(owner)
    for (const one of online) await assertRestores(world, one)
  }

  signal([sleeper.node], 'SIGSTOP')
  await met(awake.map(({ node }) => node))
  for (const owner of awake) await upgrade(owner, awake)

  signal([sleeper.node], 'SIGCONT')
  await met(owners.map(({ node }) => node))
  await assertRestores(world, sleeper)
  await backUpNewFile(sleeper)
  await upgrade(sleeper, owners)
  await healed(world.nodes(), WAIT_MS)
  for (const { node } of owners) await assertConsistent(clientOf([node]).admin)
}

test(
  'a private network saves and restores backups at each step',
  withNodes((world) => upgradeAroundSleeper(world, []))
)

test(
  'a network of friends saves and restores backups at each step',
  withNodes((world) => upgradeAroundSleeper(world, ['--friends']))
)

test.run()
