/** The exit code and retention of backups on three nodes. The nodes and the CLI run in this process. */
// limit: 300 s
// beside others
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serveNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../../packages/cli/test/support/run.ts'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { eventually, type Nodes, openNodes } from '../../packages/node/test/support/nodes.ts'
import { pausableRepair } from '../../packages/node/test/support/paused-repair.ts'

const test = suite('copies of backups')

interface World {
  net: Nodes
  write(name: string): Promise<void>
  backUp(): ReturnType<typeof inProcess>
  states(): Promise<string[]>
  /** Holds back repair until the returned function is called. */
  pauseRepair(): () => void
}

const contentOf = (name: string): string => `the file ${name}`.padEnd(100)

async function inWorld(use: (world: World) => Promise<void>): Promise<void> {
  const repair = pausableRepair()
  const net = await openNodes(3, {}, repair.hooks)
  const folder = await mkdtemp(join(tmpdir(), 'cairn-copies-'))
  const server = await serveNode(net.at(0), { onStop: () => {} })
  const tree = join(folder, 'tree')
  const cairn = (...args: string[]) =>
    inProcess([...args, '--home', join(folder, 'home'), '--node', server.url], net.at(0).token)
  try {
    await mkdir(tree)
    await use({
      net,
      write: (name) => writeFile(join(tree, name), contentOf(name)),
      backUp: () => cairn('backup', tree, '--name', 'docs', '--keep-last', '1'),
      states: async () =>
        jsonLines((await cairn('--json', 'backup', 'ls', 'docs')).stdout).map(({ name }) => `${name}`),
      pauseRepair: repair.pause
    })
  } finally {
    await server.close()
    await net[Symbol.asyncDispose]()
    await rm(folder, { recursive: true, force: true })
  }
}

test('a state that lacks copies exits with 6 until it has them, and displaces no state that has them', () =>
  inWorld(async ({ net, write, backUp, states, pauseRepair }) => {
    for (const name of ['a', 'b', 'c']) await write(name)
    assert.is((await backUp()).exit, 0)
    const [complete] = await states()

    await net.at(2).stop()
    const isOff = async () =>
      net
        .at(0)
        .peers()
        .some(({ state }) => state === 'dead')
    await eventually(isOff, 'the node is offline')
    await write('night')
    const night = await backUp()
    assert.is(night.exit, 6, night.stderr)
    assert.match(night.stderr, 'no old states were removed')
    assert.is((await states()).length, 2)

    const resumeRepair = pauseRepair()
    await net.restart(2)
    await net.gathered()
    await write('morning')
    const morning = await backUp()
    assert.is(morning.exit, 6, morning.stderr)
    assert.match(morning.stdout, '2/3 replicas')
    assert.match(morning.stderr, `${complete} has expired, but stays`)
    assert.equal((await states()).slice(1), [complete])

    resumeRepair()
    await eventually(async () => (await net.at(0).client.status('docs')).verdict === 'healthy', 'repair')
    await eventually(async () => (await net.at(0).status()).verdict === 'healthy', 'repair of the digests')
    const day = await backUp()
    assert.is(day.exit, 0, day.stderr)
    assert.is((await states()).length, 1)
  }))

test.run()
