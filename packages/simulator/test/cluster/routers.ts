/** Full cores behind NAT routers. */
// limit: 180 s
import { type Core, type Member, members, onlineRelaysOf, SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { copiesOf, freshKeys, put, reopenDisk, simulateCluster } from '../../src/cluster/cluster.ts'
import { restartRouter } from '../../src/cluster/routers.ts'
import { type Cluster, type ClusterOptions, joinOthers } from '../../src/cluster/state.ts'
import { LAN } from '../../src/engine/network.ts'
import { kill, nodeOf, restart, runTo, runUntil } from '../../src/engine/simulation.ts'
import {
  CHUNK_BYTES,
  download,
  finishUploads,
  simulateSites,
  startUpload
} from '../../src/experiments/sites.ts'

const SERVER = undefined

/** @param routers the router of each node */
function gathered(routers: (number | undefined)[], options: Partial<ClusterOptions> = {}): Cluster {
  const router = (node: number) => routers[node]
  const cluster = simulateCluster({ seed: 1, nodes: routers.length, link: LAN, router, ...options })
  for (const node of routers.keys()) joinOthers(cluster, node)
  runTo(cluster, 20_000)
  return cluster
}

const membershipOf = ({ cores }: Cluster, node: number) => (cores[node] as Core).membership
const recordOf = (cluster: Cluster, node: number) => members(membershipOf(cluster, node))[0] as Member
const relaysOf = (cluster: Cluster, node: number) =>
  onlineRelaysOf(membershipOf(cluster, node), recordOf(cluster, node)).map(nodeOf)

function expectWithin(cluster: Cluster, ms: number, what: string, condition: () => boolean): void {
  assert.is.not(runUntil(cluster, ms, condition, 100), undefined, what)
}

/** Lets a change take effect, and then puts blocks, which must get all their receipts. */
function expectStored(cluster: Cluster, node: number) {
  runTo(cluster, cluster.nowMs + 30_000)
  const keys = freshKeys(cluster, 30)
  const done = put(cluster, node, keys, { size: 1_000 })
  expectWithin(cluster, 2_000, 'the put ends', () => done.settled !== undefined)
  assert.ok(done.settled?.every(({ receipts }) => receipts.length >= 3))
  return keys
}

function restartNode(cluster: Cluster, node: number): void {
  restart(cluster, node)
  reopenDisk(cluster, node)
  joinOthers(cluster, node)
}

const routers = suite('routers')

routers('a home keeps two relays, and outlives the loss of one, of all, and of its address', () => {
  const cluster = gathered([SERVER, SERVER, SERVER, 1, 2, 3])
  assert.equal(
    [0, 3, 4, 5].map((node) => relaysOf(cluster, node).length),
    [0, 2, 2, 2]
  )
  const [lost = 0] = relaysOf(cluster, 3)
  kill(cluster, lost)
  expectStored(cluster, 3)
  assert.equal(
    relaysOf(cluster, 3).sort(),
    [0, 1, 2].filter((node) => node !== lost)
  )
  restartRouter(cluster, 1, 9)
  expectStored(cluster, 4)
  assert.is(recordOf(cluster, 3).zone, 'site 11.0.9.1')
  for (const node of [0, 1, 2]) kill(cluster, node)
  runTo(cluster, cluster.nowMs + 90_000)
  restartNode(cluster, lost)
  expectStored(cluster, 5)
  assert.equal(
    [3, 4, 5].flatMap((node) => relaysOf(cluster, node)),
    [lost, lost, lost]
  )
})

routers('the nodes of one home form a zone, although they are the majority and reach each other', () => {
  const cluster = gathered([SERVER, 1, 1, 1, 1, 2], { zone: (node) => (node === 5 ? 'cabin' : undefined) })
  for (const key of expectStored(cluster, 1)) {
    const zones = copiesOf(cluster, key).map((node) => recordOf(cluster, node).zone)
    assert.equal(zones, [undefined, 'site 11.0.1.1', 'cabin'])
  }
})

routers(
  'homes get seats by the address of their router, four at most, from a single dialable witness',
  () => {
    const seats = { ...SEAT_RULES, ageingMs: 60_000, roundMs: 10_000 }
    const cluster = gathered([SERVER, 1, 2, 3, 3, 3, 3, 3], { seats })
    runTo(cluster, 120_000)
    for (const { holders } of cluster.cores) {
      const ranges = [...(holders.seating?.members.values() ?? [])].map(({ zone }) => zone)
      assert.equal(ranges.sort(), [
        '10.0.0.0/24',
        ...[1, 2, 3, 3, 3, 3].map((router) => `11.0.${router}.0/24`)
      ])
    }
  }
)

routers('a relay that holds a block receives it once, and sends its own copy', () => {
  const HOME = [10, 50] as const
  const sites = (count: number) =>
    simulateSites({ lines: [[100, 100], ...Array(count).fill(HOME)], router: (node) => node || SERVER })
  const receivedBy = ({ network }: Cluster) => (network.receivedBytes[0] ?? 0) / CHUNK_BYTES
  const three = sites(2)
  assert.is(finishUploads(three, [startUpload(three, 1, 12), startUpload(three, 0, 12)]).failed, 0)
  assert.ok(receivedBy(three) < 12.5, `${receivedBy(three)}`)

  const four = sites(3)
  const upload = startUpload(four, 1, 24)
  assert.is(finishUploads(four, [upload]).failed, 0)
  const before = receivedBy(four)
  const { blocks, failed } = download(four, 2, upload.keys)
  assert.ok(blocks > 2 && failed === 0)
  assert.ok(receivedBy(four) - before < 1, `${receivedBy(four) - before} of ${blocks}`)
})

routers.run()
