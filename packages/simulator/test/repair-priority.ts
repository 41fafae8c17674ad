// limit: 180 s
/** Repair priority in a large network: blocks with one replica left are repaired first. */
import { type BlockKey, type Core, safeInMs, type Tally } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  copiesOf,
  feed,
  freshKeys,
  kill,
  LAN,
  peerOf,
  put,
  runTo,
  runUntil,
  simulateCluster
} from '../src/index.ts'

const MEMBERS = 100
const BLOCKS = 3_000
/** Time limit after the deaths are known: one anti-entropy round, a listing and a fetch. */
const SECOND_COPY_MS = 1_000

/** A quiescent network of a hundred members, each sharing blocks with nearly all others. */
function hundred(): { cluster: Cluster; keys: BlockKey[] } {
  const cluster = simulateCluster({ seed: 1, nodes: MEMBERS, link: LAN })
  for (let node = 1; node < MEMBERS; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const met = () => cluster.cores.every(({ holders }) => holders.placement.size === MEMBERS)
  assert.ok(runUntil(cluster, 60_000, met, 100) !== undefined, 'they have met')
  const keys = freshKeys(cluster, BLOCKS)
  const done = put(cluster, 0, keys, { size: 1_000 })
  assert.ok(runUntil(cluster, 60_000, () => done.settled !== undefined, 100) !== undefined, 'it settles')
  runTo(cluster, cluster.nowMs + 30_000)
  return { cluster, keys }
}

/** The two members that share the most blocks, and those blocks. */
function closest(cluster: Cluster, keys: readonly BlockKey[]): { pair: number[]; shared: BlockKey[] } {
  const byPair = new Map<string, { pair: number[]; shared: BlockKey[] }>()
  for (const key of keys) {
    const [a = 0, b = 0, c = 0] = copiesOf(cluster, key)
    for (const pair of [
      [a, b],
      [a, c],
      [b, c]
    ]) {
      const known = byPair.get(`${pair}`) ?? { pair, shared: [] }
      known.shared.push(key)
      byPair.set(`${pair}`, known)
    }
  }
  const all = [...byPair.values()].sort((a, b) => b.shared.length - a.shared.length)
  return all[0] as { pair: number[]; shared: BlockKey[] }
}

function surveyed(cluster: Cluster, by: number): Tally {
  const request = cluster.nextId++
  feed(cluster, by, { type: 'survey', request })
  assert.ok(runUntil(cluster, 4_000, () => cluster.surveys.has(request)) !== undefined)
  return cluster.surveys.get(request)?.tally as Tally
}

const urgency = suite('repair priority')

urgency('when two of a hundred members die, last replicas are copied within a second', () => {
  const { cluster, keys } = hundred()
  const { pair, shared } = closest(cluster, keys)
  assert.ok(shared.length >= 5, `${shared.length} blocks on both`)
  for (const node of pair) kill(cluster, node)
  const online = cluster.cores.filter((_, node) => !pair.includes(node))
  const isDead = ({ holders }: Core) =>
    pair.every((node) => holders.standing.get(peerOf(node))?.online !== true)
  assert.ok(runUntil(cluster, 60_000, () => online.every(isDead)) !== undefined, 'all know')
  const isBack = () => shared.every((key) => copiesOf(cluster, key).length >= 2)
  const tookMs = runUntil(cluster, 60_000, isBack)
  assert.ok((tookMs ?? Infinity) <= SECOND_COPY_MS, `the last of ${shared.length} after ${tookMs} ms`)

  const { holders, config } = online[0] as Core
  const by = cluster.cores.indexOf(online[0] as Core)
  assert.ok(runUntil(cluster, 60_000, () => holders.placement.size === MEMBERS - 2) !== undefined)
  const loggedMs = safeInMs(holders, config, surveyed(cluster, by)) ?? 0
  const healedMs = runUntil(cluster, 120_000, () => surveyed(cluster, by).short.length === 0, 1_000) ?? 0
  const reported = `${loggedMs} ms said, ${healedMs} ms took`
  assert.ok(loggedMs > healedMs / 2 && loggedMs < healedMs * 2, reported)
  console.log(`${shared.length} last copies: ${tookMs} ms; the rest: ${reported}`)
})

urgency.run()
