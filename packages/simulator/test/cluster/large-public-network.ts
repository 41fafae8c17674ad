// limit: 180 s
// release only
/** A public network too large for a full mesh. */
import { actingHolders, type CoreAction, TESTNET_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { freshKeys, put, simulateCluster } from '../../src/cluster/cluster.ts'
import type { Cluster } from '../../src/cluster/state.ts'
import { LAN } from '../../src/engine/network.ts'
import { feed, kill, nodeOf, peerOf, restart, runTo, runUntil } from '../../src/engine/simulation.ts'

const MINUTE_MS = 60_000
const MEMBERS = 70
/** The settings of nodes that share one busy machine. */
const CONFIG = { newsIntervalMs: 1_000, probeIntervalMs: 3_000, suspicionMinMs: 7_500, gapMs: 3_000 }

const members = Array.from({ length: MEMBERS }, (_, node) => node)
const coresOf = (cluster: Cluster) => members.map((node) => cluster.cores[node] as Cluster['cores'][number])

/** The number of peers that each member sends to within a minute. */
function spokenTo(cluster: Cluster): number[] {
  const others = members.map(() => new Set<number>())
  const { observe } = cluster.options
  cluster.options.observe = (node: number, action: CoreAction, atMs: number) => {
    if (action.type === 'send') others[node]?.add(nodeOf(action.to)).add(node)
    observe(node, action, atMs)
  }
  runTo(cluster, cluster.nowMs + MINUTE_MS)
  cluster.options.observe = observe
  return others.map(({ size }) => Math.max(0, size - 1))
}

function knowGone(cluster: Cluster, gone: readonly number[]): boolean {
  return coresOf(cluster).every(({ membership: { table } }, node) => {
    return gone.includes(node) || !gone.some((one) => table.online.includes(peerOf(one)))
  })
}

/** The number of pings sent to these nodes during `act`. */
function pingsTo(cluster: Cluster, nodes: readonly number[], act: () => void): number {
  const { observe } = cluster.options
  let pings = 0
  cluster.options.observe = (node: number, action: CoreAction, atMs: number) => {
    if (action.type === 'send' && action.message.type === 'ping' && nodes.includes(nodeOf(action.to))) pings++
    observe(node, action, atMs)
  }
  act()
  cluster.options.observe = observe
  return pings
}

const many = suite('large public network')

many('members agree on seats, contact mostly neighbours, and detect many deaths cheaply', () => {
  const nodes = MEMBERS + 1
  const cluster = simulateCluster({ seed: 3, nodes, link: LAN, seats: TESTNET_RULES, config: CONFIG })
  kill(cluster, MEMBERS)
  for (const node of members.slice(1)) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const isComplete = () =>
    coresOf(cluster).every(({ membership, holders }) => {
      return membership.table.online.length === MEMBERS && holders.seating?.members.size === MEMBERS
    })
  assert.ok(runUntil(cluster, 5 * MINUTE_MS, isComplete, 1_000), 'all know all, and have a seat')
  for (const slot of [1, 2, 3]) {
    const orders = coresOf(cluster).map(({ holders }) => actingHolders(holders, slot, 3).join())
    assert.is(new Set(orders).size, 1)
  }
  const mean = spokenTo(cluster).reduce((sum, others) => sum + others, 0) / MEMBERS
  assert.ok(mean < 0.7 * MEMBERS, `each speaks to ${mean} others`)

  restart(cluster, MEMBERS)
  feed(cluster, MEMBERS, { type: 'join', addresses: [peerOf(3)] })
  const done = put(cluster, MEMBERS, freshKeys(cluster, 40))
  assert.ok(
    runUntil(cluster, 15_000, () => done.settled !== undefined),
    'a newcomer puts at once'
  )
  assert.ok(done.settled?.every(({ receipts }) => receipts.length === 3))

  const gone = members.slice(10, 17)
  for (const node of gone) kill(cluster, node)
  const pings = pingsTo(cluster, gone, () =>
    assert.ok(
      runUntil(cluster, 5 * MINUTE_MS, () => knowGone(cluster, gone), 1_000),
      'all know who died'
    )
  )
  const each = pings / gone.length / (MEMBERS - gone.length)
  assert.ok(each < 10, `each member has pinged each dead one ${each} times`)
})

many.run()
