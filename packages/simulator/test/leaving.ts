// limit: 180 s
/** Concurrent graceful leaves: every block must keep N replicas on the remaining members. */
// campaign
import { pick, type Random, seeded, shuffle } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  beginLeaving,
  type Cluster,
  claimAgain,
  copiesOf,
  diskOf,
  endPut,
  feed,
  freshKeys,
  goOnLeaving,
  kill,
  LAN,
  type Leaving,
  LOSSY,
  type Put,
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

/** Garbage and surplus replicas are deleted at once, as during `gc --now`. */
const EAGER_GC = { collectGraceMs: 500, collectIntervalMs: 250, trimAfterMs: 0, trimIntervalMs: 250 }
/** After this time without progress, a real node gives up. */
const STALL_MS = 60_000
/** The leaving member offers a block under an outdated factor, and a holder trims it before confirming. */
const OUTDATED_FACTOR_SEEDS = [304, 343, 550]
/** The new holder has merged the claims once, trimmed the block, and stored it again under other claims. */
const TRIMMED_CLAIMS_SEEDS = [935, 1175]

/** Adds and ends claims on shared blocks and changes their factors, through the first N nodes. */
function claimChanger(cluster: Cluster, random: Random) {
  const blocks = freshKeys(cluster, 30)
  const live: Put[] = []
  const keysOf = ({ claims }: Put) => [...claims.keys()]
  const changeOne = (): void => {
    const [at, kind, replicas] = [pick(random, live.length), random(), 1 + pick(random, N)]
    const [earlier, node] = [live[at], pick(random, N)]
    if (earlier === undefined || kind < 0.35) {
      const keys = blocks.filter(() => random() < 0.3)
      live.push(put(cluster, node, keys, { replicas, size: 1_000 }))
    } else if (kind < 0.75) {
      live.splice(at, 1)
      endPut(cluster, node, earlier, keysOf(earlier))
    } else live[at] = claimAgain(cluster, node, earlier, { keys: keysOf(earlier), live: true, replicas })
    runTo(cluster, cluster.nowMs + 2_000 * random() ** 3)
  }
  return {
    claimed: () => live.flatMap(({ claims }) => [...claims]),
    change(times: number): void {
      for (let i = 0; i < times; i++) changeOne()
    }
  }
}

leaving('a handoff finishes and loses no claim while claims end and replication factors change', () => {
  const [first, last] = seedsOr(3, 200)
  const seeds = Array.from({ length: last - first + 1 }, (_, i) => first + i)
  for (const seed of [...OUTDATED_FACTOR_SEEDS, ...TRIMMED_CLAIMS_SEEDS, ...seeds]) {
    const four = simulateCluster({ seed, nodes: N + 1, link: LAN, config: EAGER_GC })
    for (let node = 1; node <= N; node++) feed(four, node, { type: 'join', addresses: [peerOf(0)] })
    assert.ok(runUntil(four, 60_000, () => four.cores.every((core) => core.holders.placement.size > N)))
    const random = seeded(seed)
    const claims = claimChanger(four, random)
    claims.change(25)
    const leave = beginLeaving(four, N) as Leaving
    claims.change(pick(random, 10))
    const tookMs = runUntil(four, STALL_MS, () => goOnLeaving(four, leave) === 'gone')
    assert.ok(tookMs !== undefined, `seed ${seed}: the handoff stalls`)
    kill(four, N)
    for (const [key, { claimant }] of claims.claimed()) {
      const stored = copiesOf(four, key).flatMap((node) => diskOf(four, node).blocks.get(key)?.claims ?? [])
      assert.ok(
        stored.some((one) => one.claimant === claimant && one.live),
        `seed ${seed}: ${key} is lost`
      )
    }
  }
})

leaving.run()
