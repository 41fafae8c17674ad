/** A backup after a small change, and the removal of a state, cost the same for ten times the files. */
// limit: 600 s
// beside others
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { mock } from 'node:test'
import { serveNode } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../packages/cli/test/support/run.ts'
import { inProcess } from '../packages/cli/test/support/scope.ts'
import { type Cost, costOf, excessCost, quiet } from '../packages/node/test/support/cost.ts'
import { eventually, type Nodes, openNodes, shellOf } from '../packages/node/test/support/nodes.ts'

const test = suite('cost of backups')
const [FEW, MANY] = [200, 2_000]
const FILES_PER_FOLDER = 20
/** Files that changed more recently are read again by the next backup. */
const RACY_MS = 2_600
/** Work that depends on timing: rounds of anti-entropy, padded group commits, and a periodic sweep. */
const SLACK = {
  ...{ blocksRead: 30, indexRowsRead: 200, indexRowsWritten: 30, bytesAppended: 80_000 },
  ...{ messagesSent: 80, messageBytesSent: 40_000, signaturesMade: 10, signaturesVerified: 20 }
}
/**
 * A changed block rewrites two random paths of an encrypted tree's block set, and the states count each link
 * on them: 128 links for the few files, whose set has 4 directories, and 303 for the many, whose set has 64.
 * That grows with the logarithm of the tree. Each link is one row that is written, and read twice.
 */
const EXCESS_LINKS = 303 - 1.5 * 128
const ENCRYPTED_SLACK = {
  ...SLACK,
  indexRowsRead: SLACK.indexRowsRead + 2 * EXCESS_LINKS,
  indexRowsWritten: SLACK.indexRowsWritten + EXCESS_LINKS
}
/**
 * A round of anti-entropy that overtakes a write lists the write's slots. The index reads through short gaps
 * between them, so each costs up to this many rows, in a store of any size.
 */
const ROWS_PER_LISTED_SLOT = 128
const LISTED_SLOTS_MAX = 200

interface Measured {
  cost: Cost
  listedSlots: number
}

async function measure({ nodes }: Nodes, operation: () => Promise<unknown>): Promise<Measured> {
  await quiet(nodes)
  const spies = nodes.map((node) => mock.method(shellOf(node).store, 'lists'))
  const cost = await costOf(nodes, operation)
  const listedSlots = spies.flatMap((spy) => spy.mock.calls.flatMap((call) => call.arguments[0])).length
  mock.restoreAll()
  assert.ok(listedSlots <= LISTED_SLOTS_MAX, `${listedSlots} slots were listed`)
  return { cost, listedSlots }
}

const pathOf = (tree: string, i: number) =>
  join(tree, `${i % 15}`, `${Math.floor(i / 15 / FILES_PER_FOLDER)}`, `${i}`)

async function writeTree(tree: string, files: number): Promise<void> {
  for (let i = 0; i < files; i++) {
    await mkdir(dirname(pathOf(tree, i)), { recursive: true })
    await writeFile(pathOf(tree, i), `${i}`.padEnd(200))
  }
  const settledMs = Date.now() + RACY_MS
  await eventually(async () => Date.now() > settledMs, 'the files have settled')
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
    return { backup, removal: await measure(net, () => cairn('rm', `${oldest?.name}`)) }
  } finally {
    await server.close()
    await net[Symbol.asyncDispose]()
  }
}

test('plain and encrypted', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-backup-cost-'))
  try {
    await Promise.all([writeTree(join(folder, 'few'), FEW), writeTree(join(folder, 'many'), MANY)])
    // With a fixed key and no times, the changed blocks fall into the same set directories in every run.
    for (const flags of [[], ['--encrypt', '--no-preserve']]) {
      const [few, many] = [
        await costsOf(join(folder, 'few'), flags),
        await costsOf(join(folder, 'many'), flags)
      ]
      const slack = flags.length > 0 ? ENCRYPTED_SLACK : SLACK
      for (const step of ['backup', 'removal'] as const) {
        const indexRowsRead = slack.indexRowsRead + ROWS_PER_LISTED_SLOT * many[step].listedSlots
        const excess = excessCost(few[step].cost, many[step].cost, { ...slack, indexRowsRead })
        assert.equal(excess, [], `${step} ${flags}`)
      }
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

test.run()
