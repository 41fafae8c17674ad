import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  diskOf,
  fetchBlocks,
  freshKeys,
  LAN,
  peerOf,
  runTo,
  simulateCluster,
  store
} from '../../src/index.ts'

const TRANSFER = 7
const SIZE = 1_048_576
const SLOW = 100 // bytes a millisecond: the block takes ten seconds
const LONG_MS = 60_000

/** Two unconnected nodes, one of which has started to fetch a block from the other. */
function fetching(): { cluster: Cluster; arrived: () => boolean } {
  const cluster = simulateCluster({ seed: 1, nodes: 2, link: LAN })
  const [key] = freshKeys(cluster, 1)
  assert.ok(key)
  const claim = { claimant: '00'.repeat(33), sequence: 1, live: true, replicas: 3, proof: new Uint8Array() }
  store(diskOf(cluster, 1), key, SIZE, [claim])
  cluster.network.rates[0] = SLOW
  const action = { transfer: TRANSFER, from: peerOf(1), keys: [key], yields: false }
  fetchBlocks(cluster, 0, { type: 'fetch-blocks', purpose: 'repair', ...action })
  runTo(cluster, cluster.nowMs + 1_000)
  return { cluster, arrived: () => diskOf(cluster, 0).blocks.has(key) }
}

const bulk = suite('bulk transfers')

bulk('a fetched block arrives after its transfer time', () => {
  const { cluster, arrived } = fetching()
  assert.not(arrived())
  runTo(cluster, LONG_MS)
  assert.ok(arrived())
})

bulk('a block in flight is discarded when its fetch is cancelled', () => {
  const { cluster, arrived } = fetching()
  cluster.cancelled.add(`0 0 ${TRANSFER}`)
  runTo(cluster, LONG_MS)
  assert.not(arrived())
})

bulk.run()
