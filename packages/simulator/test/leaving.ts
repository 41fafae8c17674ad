// limit: 180 s
/** Concurrent graceful leaves: every block must keep N replicas on the remaining members. */
// campaign
import { type Random, seeded, shuffle } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  beginLeaving,
  type Cluster,
  copiesOf,
  feed,
  freshKeys,
  goOnLeaving,
  kill,
  LAN,
  type Leaving,
  LOSSY,
  peerOf,
  put,
  runTo,
  runUntil,
  simulateCluster
} from '../src/index.ts'
import { seedsOr } from './support/seeds.ts'

const N = 3
const POLL_MS = 100
const LIMIT_MS = 90_000
/** Slow gossip, so that a member may finish its handoff before it hears that another is leaving. */
const SLOW_NEWS = { newsIntervalMs: 8_000, probeIntervalMs: 4_000, suspicionMinMs: 8_000 }

/** Starts leaves of these nodes in quick succession, and returns those that left. */
function leaveAtOnce(cluster: Cluster, nodes: readonly number[], random: Random): number[] {
  const leaving = new Set<Leaving>()
  const waiting = [...nodes]
  const gone: number[] = []
  const endMs = cluster.nowMs + LIMIT_MS
  while ((waiting.length > 0 || leaving.size > 0) && cluster.nowMs < endMs) {
    runTo(cluster, cluster.nowMs + POLL_MS)
    for (const one of leaving) {
      const now = goOnLeaving(cluster, one)
      if (now !== 'waits') leaving.delete(one)
      if (now === 'gone') gone.push(one.node)
    }
    while (waiting.length > 0 && random() < 0.3) {
      const begun = beginLeaving(cluster, waiting.pop() as number)
      if (begun !== undefined) leaving.add(begun)
    }
  }
  assert.is(leaving.size, 0, `seed ${cluster.options.seed}: somebody waits for ever`)
  runTo(cluster, cluster.nowMs + POLL_MS)
  for (const node of gone) kill(cluster, node)
  return gone
}

const leaving = suite('leaving')

leaving('concurrent leaves keep N replicas of every block on the remaining members', () => {
  const [first, last] = seedsOr(6, 30)
  for (let seed = first; seed <= last; seed++) {
    const nodes = N + 1 + (seed % 3)
    const cluster = simulateCluster({ seed, nodes, link: seed % 2 === 0 ? LAN : LOSSY, config: SLOW_NEWS })
    for (let node = 1; node < nodes; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
    const met = () => cluster.cores.every(({ holders }) => holders.placement.size === nodes)
    assert.ok(runUntil(cluster, 60_000, met) !== undefined, `seed ${seed}: they have met`)
    const keys = freshKeys(cluster, 40)
    const done = put(cluster, 0, keys)
    assert.ok(runUntil(cluster, 60_000, () => done.settled !== undefined) !== undefined)
    runTo(cluster, cluster.nowMs + 10_000)
    const random = seeded(seed)
    const gone = leaveAtOnce(cluster, shuffle(random, [...cluster.cores.keys()]), random)
    assert.ok(gone.length <= nodes - N, `seed ${seed}: ${gone.length} of ${nodes} left`)
    for (const key of keys) {
      const copies = copiesOf(cluster, key).filter((node) => !gone.includes(node)).length
      assert.ok(copies >= N, `seed ${seed}: ${gone} left, and ${key} has ${copies} copies`)
    }
    assert.ok(gone.length > 0, `seed ${seed}: nobody could leave`)
  }
})

leaving('a leaving member does not confirm that it is staying', () => {
  const four = simulateCluster({ seed: 1, nodes: 4, link: LAN })
  for (let node = 1; node < 4; node++) feed(four, node, { type: 'join', addresses: [peerOf(0)] })
  assert.ok(runUntil(four, 60_000, () => four.cores.every((core) => core.holders.placement.size === 4)))
  for (const node of [1, 2]) feed(four, node, { type: 'leave' })
  feed(four, 1, { type: 'inquire', request: 7, keys: [] })
  assert.is(
    runUntil(four, 900, () => four.inquiries.has(7)),
    undefined
  )
  const [inquiry] = four.cores[1]?.surveys.open.values() ?? []
  assert.equal([...(inquiry?.waiting ?? [])], [peerOf(2)])
  // The inquiry ends without it only once it is known to be leaving.
  assert.ok(runUntil(four, 10_000, () => four.inquiries.has(7)) !== undefined)
  assert.not.ok(four.cores[1]?.holders.standing.has(peerOf(2)))
})

leaving.run()
