/**
 * Every command and route that changes something, in random order, beside writers and garbage collection, and
 * with some commands disturbed. `CAIRN_SEEDS=20` runs twenty seeds, and `17-17` one. A seed fixes the order,
 * the nodes and the disturbances, but not the timing.
 */
// limit: 600 s
// beside others
import { pick, seeded } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { scoped, type Use } from '../../packages/node/test/support/scope.ts'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { assertReadable, assertReplicated } from './checks.ts'
import { unclassified } from './coverage.ts'
import { DATA_STEPS } from './data-steps.ts'
import { openNetwork, type Server } from './network.ts'
import { NODE_STEPS } from './node-steps.ts'
import { operatorOf } from './operator.ts'
import { S3_STEPS } from './s3-steps.ts'
import { SETTING_STEPS } from './setting-steps.ts'
import { BUSY_BUCKETS, createWriters, type Expected } from './writers.ts'

const STEPS = { ...SETTING_STEPS, ...DATA_STEPS, ...NODE_STEPS, ...S3_STEPS }
/** Writes per node during one step. */
const WRITES = 3

async function play(use: Use, seed: number, trace: string[]): Promise<void> {
  const random = seeded(seed)
  const network = await openNetwork(use)
  const nodes = network.servers.map(({ node }) => node)
  const expected: Expected = new Map()
  const writers = createWriters(nodes, expected, seeded(seed + 1))
  const anyOperator = () => {
    const server = network.servers[pick(random, nodes.length)] as Server
    return operatorOf({ network, writers, expected, trace }, server, seeded(pick(random, 2 ** 30)))
  }
  const operator = anyOperator()
  for (const name of BUSY_BUCKETS) await operator.run(`s3 bucket ${name} --no-encrypt`)
  await operator.s3.putBucketVersioning({
    Bucket: 'versioned',
    VersioningConfiguration: { Status: 'Enabled' }
  })

  const steps = Object.entries(STEPS).map(([name, step]) => ({ name, step, rank: random() }))
  for (const { name, step } of steps.sort((a, b) => a.rank - b.rank)) {
    trace.push(`step: ${name}`)
    await writers.beside(WRITES, () => step(anyOperator()))
  }

  await Promise.all(nodes.map((node) => node.gc({ now: true })))
  await assertReadable(operator)
  await assertReplicated(operator)
  await assertConsistent(operator.node)
  assert.equal(network.bugs, [])
  const { acknowledged, failed } = writers.counts
  assert.ok(acknowledged > 10 * failed, `${failed} writes failed, and ${acknowledged} were acknowledged`)
  assert.equal(unclassified(network.used), [], 'run each of these in a step, or list it in coverage.ts')
}

const [first, last] = seedsOr(1)
for (let seed = first; seed <= last; seed++) {
  test(`no command loses an acknowledged write or a copy, seed ${seed}`, async () => {
    const trace: string[] = []
    try {
      await scoped((use) => play(use, seed, trace))()
    } catch (error) {
      console.log(`${trace.join('\n')}\nreplay: CAIRN_SEEDS=${seed}-${seed} npm test -- administration`)
      throw error
    }
  })
}

test.run()
