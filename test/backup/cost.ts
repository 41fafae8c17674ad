/** A backup after a small change, and the removal of a state, cost the same for ten times the files. */
// limit: 600 s
// release only
// beside others
// campaign
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { serveNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../../packages/cli/test/support/run.ts'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { withSettledFiles } from '../../packages/cli/test/support/settled.ts'
import { assertScales, type Measured, measure } from '../../packages/node/test/support/cluster-cost.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { sampleOf } from '../support/campaign.ts'

const test = suite('cost of backups')
const CASES = [
  { files: 200, flags: [] },
  // The block set of a smaller tree has so few directories that the changed blocks share them. With a fixed
  // key and no times, those blocks fall into the same directories in every run.
  { files: 2_000, flags: ['--encrypt', '--no-preserve'] }
]
const FILES_PER_FOLDER = 20

const pathOf = (tree: string, i: number) =>
  join(tree, `${i % 15}`, `${Math.floor(i / 15 / FILES_PER_FOLDER)}`, `${i}`)

async function writeTree(tree: string, files: number): Promise<void> {
  for (let i = 0; i < files; i++) {
    await mkdir(dirname(pathOf(tree, i)), { recursive: true })
    await writeFile(pathOf(tree, i), `${i}`.padEnd(200))
  }
}

async function costsOf(tree: string, flags: string[]): Promise<Record<'backup' | 'removal', Measured>> {
  const net = await openNodes(2, { create: { open: false, replicas: 2 } })
  const server = await serveNode(net.at(0), { onStop: () => {} })
  const cairn = async (...args: string[]) => {
    const where = ['--home', net.home(0), '--node', server.url]
    const { exit, stdout, stderr } = await inProcess(['--json', ...args, ...where], net.at(0).token)
    assert.is(exit, 0, stderr)
    return jsonLines(stdout)
  }
  let runs = 0
  const backUp = async () => {
    await writeFile(pathOf(tree, 7), `run ${++runs}`.padEnd(1_000))
    await cairn('backup', tree, '--name', 'b', ...flags)
  }
  try {
    if (flags.includes('--encrypt')) {
      await mkdir(join(net.home(0), 'keys'), { recursive: true, mode: 0o700 })
      await writeFile(join(net.home(0), 'keys', 'secret'), '01'.repeat(32), { mode: 0o600 })
    }
    await backUp()
    await backUp() // the first collection of a name counts its references, once
    const backup = await measure(net, backUp)
    const [, , oldest] = await cairn('backup', 'ls', 'b')
    return { backup, removal: await measure(net, () => cairn('rm', `${oldest?.name}`, '--permanent')) }
  } finally {
    await server.close()
    await net[Symbol.asyncDispose]()
  }
}

for (const { files, flags } of sampleOf(CASES.slice(0, 1), CASES)) {
  test(`${files} files and ten times as many ${flags.join(' ')}`, async () => {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-backup-cost-'))
    try {
      await Promise.all([writeTree(join(folder, 'few'), files), writeTree(join(folder, 'many'), 10 * files)])
      const few = await withSettledFiles(() => costsOf(join(folder, 'few'), flags))
      const many = await withSettledFiles(() => costsOf(join(folder, 'many'), flags))
      for (const step of ['backup', 'removal'] as const) assertScales(few[step], many[step], step)
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  })
}

test.run()
