/** Three homes and a relay that offers no space, in a private and in a public network. */
import { type BlockKey, SEAT_RULES, storingNodeCount } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  type ClusterOptions,
  copiesOf,
  diskOf,
  endPut,
  feed,
  freshKeys,
  kill,
  LAN,
  peerOf,
  put,
  runTo,
  runUntil,
  simulateCluster
} from '../../src/index.ts'

const RELAY = 0
const LIMIT_MS = 120_000
const config = { repairDelayMs: 3_000, collectGraceMs: 3_000, trimShortMs: 2_000 }

function start(options: Partial<ClusterOptions> = {}): Cluster {
  const capacity = (node: number) => (node === RELAY ? 0 : 2 ** 40)
  const cluster = simulateCluster({ seed: 1, nodes: 4, link: LAN, config, capacity, ...options })
  for (let node = 1; node < 4; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(RELAY)] })
  within(cluster, 'all have met', () => cluster.cores.every(({ holders }) => holders.everyone.size === 4))
  return cluster
}

function within(cluster: Cluster, what: string, holds: () => boolean): void {
  assert.ok(runUntil(cluster, LIMIT_MS, holds) !== undefined, what)
}

const areOn = (cluster: Cluster, keys: readonly BlockKey[], nodes: readonly number[]): boolean =>
  keys.every((key) => `${copiesOf(cluster, key)}` === `${nodes}`)

function switchOff(cluster: Cluster, node: number): void {
  kill(cluster, node)
  within(
    cluster,
    'it has lost its place',
    () => cluster.cores[1]?.holders.standing.has(peerOf(node)) === false
  )
}

const relaying = suite('a node that offers no space')

for (const [kind, options] of [
  ['private', {}],
  ['public', { seats: { ...SEAT_RULES, ageingMs: 20_000, roundMs: 5_000 } }]
] as const) {
  relaying(`stands in for no home of a ${kind} network, and the last home still frees space`, () => {
    const cluster = start(options)
    const [old, late] = [freshKeys(cluster, 20), freshKeys(cluster, 20)]
    const record = put(cluster, RELAY, old)
    within(cluster, 'the homes have the blocks', () => areOn(cluster, old, [1, 2, 3]))
    switchOff(cluster, 3)
    switchOff(cluster, 2)
    assert.equal(cluster.cores.slice(0, 2).map(storingNodeCount), [3, 3])
    put(cluster, 1, late)
    endPut(cluster, 1, record, old)
    within(cluster, 'the deleted blocks are gone', () => areOn(cluster, old, []))
    assert.ok(areOn(cluster, late, [1]))
    assert.is(diskOf(cluster, RELAY).blocks.size, 0)
  })
}

relaying('a home that is cut off from the relay too deletes nothing', () => {
  const cluster = start()
  const keys = freshKeys(cluster, 20)
  const record = put(cluster, 1, keys)
  within(cluster, 'the homes have the blocks', () => areOn(cluster, keys, [1, 2, 3]))
  for (const node of [3, 2, RELAY]) switchOff(cluster, node)
  endPut(cluster, 1, record, keys)
  runTo(cluster, cluster.nowMs + LIMIT_MS)
  assert.ok(areOn(cluster, keys, [1]))
})

relaying.run()
