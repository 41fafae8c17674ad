import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  act,
  alwaysHolds,
  copiesOf,
  createWorld,
  diskOf,
  erase,
  LAN,
  nodeOf,
  runTo,
  runUntil,
  type Scenario,
  type World
} from '../../src/index.ts'

const SCENARIO: Scenario = {
  seed: 1,
  nodes: 6,
  replicas: 3,
  outside: [],
  skewed: [],
  steps: [],
  untilMs: 0,
  cutOff: undefined,
  zones: new Array<null>(6).fill(null),
  config: { replicas: 3, repairDelayMs: 2_000 },
  link: LAN
}

/** Six nodes with one block, acknowledged by three of them. */
function withBlock(): { world: World; key: BlockKey; signers: number[] } {
  const world = createWorld(SCENARIO)
  runTo(world.cluster, 8_000)
  act(world, { type: 'put', node: 0, count: 1, size: 1_000, ack: 'all', replicas: 3 })
  const record = world.puts[0]?.record as World['puts'][0]['record']
  assert.ok(runUntil(world.cluster, 10_000, () => record.settled !== undefined) !== undefined)
  const [{ key, receipts }] = record.settled as [NonNullable<typeof record.settled>[0]]
  return { world, key, signers: receipts.map(nodeOf) }
}

const check = suite('invariants')

check('detects a loss even after all original signers were replaced by repair', () => {
  const { world, key, signers } = withBlock()
  const { cluster } = world
  alwaysHolds(world)
  for (const node of signers) {
    act(world, { type: 'replace-disk', node })
    assert.ok(runUntil(cluster, 60_000, () => copiesOf(cluster, key).length >= 3) !== undefined, 'repaired')
    alwaysHolds(world)
  }
  for (const node of copiesOf(cluster, key)) erase(diskOf(cluster, node), key)
  assert.throws(() => alwaysHolds(world), /node \d+ lost \w+ without a fault/)
})

check('excuses a replica that a fault destroyed', () => {
  const { world, signers } = withBlock()
  alwaysHolds(world)
  for (const node of signers) act(world, { type: 'replace-disk', node })
  alwaysHolds(world)
})

check('excuses a claim that a lying disk lost in a power cut, but no other', () => {
  const { world, key, signers } = withBlock()
  const { cluster } = world
  const [liar, honest] = signers as [number, number]
  act(world, { type: 'lie', node: liar, forMs: 60_000 })
  act(world, { type: 'put-again', node: honest, put: 0, ack: 'all', replicas: 3 })
  const again = world.puts[1]?.record as World['puts'][0]['record']
  assert.ok(runUntil(cluster, 10_000, () => again.settled !== undefined) !== undefined)
  act(world, { type: 'power-cut', node: liar })
  const claimsAt = (node: number) => diskOf(cluster, node).blocks.get(key)?.claims ?? []
  assert.equal([claimsAt(liar).length, claimsAt(honest).length], [1, 2])
  alwaysHolds(world)
  const disk = diskOf(cluster, honest)
  claimsAt(honest).pop()
  disk.version++
  assert.throws(() => alwaysHolds(world), /node \d+ lost a claim on \w+ without a fault/)
})

check.run()
