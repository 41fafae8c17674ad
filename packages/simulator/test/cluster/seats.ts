/** A public network of full cores, with an ageing time of minutes. */
// limit: 180 s
import { actingHolders, type CoreAction, isUncounted, type KeptMember, SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { copiesOf, freshKeys, put, simulateCluster } from '../../src/cluster/cluster.ts'
import { type Cluster, joinOthers } from '../../src/cluster/state.ts'
import { LAN } from '../../src/engine/network.ts'
import { feed, kill, peerOf, restart, runTo, runUntil } from '../../src/engine/simulation.ts'

const MINUTE_MS = 60_000
const RULES = { ...SEAT_RULES, ageingMs: 2 * MINUTE_MS, roundMs: 20_000 }

const seatedIn = (cluster: Cluster, node: number) => cluster.cores[node]?.holders.seating?.members.size ?? 0

const publicNetwork = (nodes: number) => simulateCluster({ seed: 3, nodes, link: LAN, seats: RULES })

/** The members that each node has saved last, from now on. */
function savedMembers(cluster: Cluster): Map<number, KeptMember[]> {
  const kept = new Map<number, KeptMember[]>()
  const { observe } = cluster.options
  cluster.options.observe = (node: number, action: CoreAction, atMs: number) => {
    if (action.type === 'persist-members') kept.set(node, action.members)
    observe(node, action, atMs)
  }
  return kept
}

/** Joins the first nodes, and waits until they all have a seat. */
function establish(cluster: Cluster, founders: number): Cluster {
  for (let node = 1; node < founders; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const all = Array.from({ length: founders }, (_, node) => node)
  const isComplete = () => all.every((node) => seatedIn(cluster, node) === founders)
  assert.ok(runUntil(cluster, 10 * MINUTE_MS, isComplete), 'all have a seat')
  return cluster
}

const seats = suite('seats')

seats('founders get their seats within 90 s, and a put then has three counted replicas', () => {
  const cluster = establish(publicNetwork(8), 8)
  assert.ok(cluster.nowMs < 1.5 * MINUTE_MS, `${cluster.nowMs} ms`)
  const keys = freshKeys(cluster, 40)
  const done = put(cluster, 5, keys)
  assert.ok(runUntil(cluster, MINUTE_MS, () => done.settled !== undefined))
  assert.ok(done.settled?.every(({ receipts }) => receipts.length === 3))
})

seats('a newcomer can put at once, holds uncounted replicas, and gets a seat after ageing', () => {
  const cluster = establish(publicNetwork(9), 8)
  feed(cluster, 8, { type: 'join', addresses: [peerOf(3)] })
  const keys = freshKeys(cluster, 200)
  const done = put(cluster, 8, keys)
  assert.ok(
    runUntil(cluster, 15_000, () => done.settled !== undefined),
    'it is acknowledged within seconds'
  )
  assert.ok(done.settled?.every(({ receipts }) => receipts.length === 3 && !receipts.includes(peerOf(8))))
  const holders = cluster.cores[0]?.holders
  assert.ok(holders)
  const isNewcomer = () => holders !== undefined && isUncounted(holders, peerOf(8))
  assert.ok(runUntil(cluster, MINUTE_MS, isNewcomer), 'it was vouched for')
  const mine = () => cluster.disks[8]?.blocks.size ?? 0
  assert.ok(
    runUntil(cluster, MINUTE_MS, () => mine() > 30),
    'it fetches the blocks that it will hold'
  )
  assert.ok(runUntil(cluster, 5 * MINUTE_MS, () => seatedIn(cluster, 0) === 9 && seatedIn(cluster, 8) === 9))
  const held = keys.filter((key) => copiesOf(cluster, key).includes(8)).length
  assert.is(mine(), held)
  for (const slot of [1, 2, 3]) {
    assert.equal(
      actingHolders(cluster.cores[0]!.holders, slot, 3),
      actingHolders(cluster.cores[8]!.holders, slot, 3)
    )
  }
})

seats('a network restores its seats after a complete shutdown', () => {
  const cluster = publicNetwork(4)
  const kept = savedMembers(cluster)
  establish(cluster, 4)
  runTo(cluster, cluster.nowMs + 2 * MINUTE_MS)
  for (let node = 0; node < 4; node++) kill(cluster, node)
  for (let node = 0; node < 4; node++) {
    restart(cluster, node)
    feed(cluster, node, { type: 'remember', members: kept.get(node) ?? [] })
    joinOthers(cluster, node)
  }
  const isComplete = () => [0, 1, 2, 3].every((node) => seatedIn(cluster, node) === 4)
  assert.ok(isComplete(), 'before any round')
})

seats('a restart at any time of a round changes no elder, and all members agree soon after it', () => {
  const nodes = 6
  const rules = { ...RULES, ageingMs: 3 * MINUTE_MS, roundMs: MINUTE_MS }
  const link = { ...LAN, delayMsMin: 20, delayMsMax: 200 }
  const cluster = simulateCluster({ seed: 3, nodes, link, seats: rules })
  const kept = savedMembers(cluster)
  for (let node = 1; node < nodes; node++) {
    runTo(cluster, 2_000 * node)
    feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  }
  const viewOf = (node: number) => {
    const { members = [], elders = [] } = cluster.cores[node]?.holders.seating ?? {}
    return {
      members: [...members].map(([id, { weight }]) => `${id} ${weight}`).sort(),
      elders: [...elders].sort()
    }
  }
  for (let minute = 6; minute < 14; minute++) {
    const node = minute % 2
    runTo(cluster, minute * MINUTE_MS - (minute % 4 < 2 ? 15_000 : -1_000))
    kill(cluster, node)
    runTo(cluster, cluster.nowMs + 20_000)
    assert.ok(viewOf(nodes - 1).elders.includes(peerOf(node)), `minute ${minute}`)
    restart(cluster, node)
    feed(cluster, node, { type: 'remember', members: kept.get(node) ?? [] })
    joinOthers(cluster, node)
    runTo(cluster, cluster.nowMs + 15_000)
    for (let other = 1; other < nodes; other++) assert.equal(viewOf(other), viewOf(0), `minute ${minute}`)
  }
})

seats('a lone founder keeps its seat across a restart, and does not bootstrap from a newcomer', () => {
  const cluster = simulateCluster({ seed: 5, nodes: 2, link: LAN, seats: RULES })
  const kept = savedMembers(cluster)
  runTo(cluster, 5_000)
  kill(cluster, 0)
  restart(cluster, 0)
  feed(cluster, 0, { type: 'remember', members: kept.get(0) ?? [] })
  feed(cluster, 1, { type: 'join', addresses: [peerOf(0)] })
  const done = put(cluster, 1, freshKeys(cluster, 3))
  assert.ok(runUntil(cluster, 15_000, () => done.settled !== undefined))
  assert.ok(done.settled?.every(({ receipts }) => receipts.includes(peerOf(0))))
  assert.is(cluster.cores[0]?.rounds?.bootstrap, undefined)
})

seats.run()
