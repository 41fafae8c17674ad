import { type Core, levelHeldBackBy, networkLevel, peerLevel, withFeatures } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { feed, heal, kill, LAN, partition, peerOf, restart, runTo, simulateCluster } from '../../src/index.ts'

const OLD = withFeatures('0.3.0', 'delivery-reports')
const SETTLE_MS = 20_000

/** Four nodes, of which the first `joined` form a network of 0.3.0. */
function oldNetwork(seed: number, joined = 3) {
  const old = new Set([0, 1, 2].slice(0, joined))
  const version = (node: number) => (old.has(node) ? OLD : undefined)
  const cluster = simulateCluster({ seed, nodes: 4, link: LAN, directory: true, version })
  const join = (node: number) => feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const levels = (): string => {
    runTo(cluster, cluster.nowMs + SETTLE_MS)
    return cluster.cores.map(networkLevel).join('')
  }
  const upgrade = (...nodes: number[]): void => {
    for (const node of nodes) {
      kill(cluster, node)
      old.delete(node)
      restart(cluster, node)
    }
  }
  for (let node = 1; node < joined; node++) join(node)
  assert.is(levels(), '3333')
  return { cluster, join, levels, upgrade, first: () => cluster.cores[0] as Core }
}

const level = suite('protocol level')

level('the last upgrade raises it, and a node that joins before does not', () => {
  for (const seed of [1, 2, 3]) {
    const { join, levels, upgrade, first } = oldNetwork(seed)
    upgrade(0, 1)
    join(3)
    assert.is(levels(), '3333')
    assert.equal(levelHeldBackBy(first()), [peerOf(2)])
    assert.equal([peerLevel(first(), peerOf(1)), peerLevel(first(), peerOf(2))], [4, 3])
    upgrade(2)
    assert.is(levels(), '4444')
  }
})

level('an absent node holds it back until it is forgotten, also for a node that never heard of it', () => {
  const { cluster, join, levels, upgrade, first } = oldNetwork(1)
  kill(cluster, 2)
  upgrade(0, 1)
  join(3)
  assert.is(levels(), '3333')
  assert.equal(levelHeldBackBy(first()), [peerOf(2)])
  for (const node of [0, 1]) feed(cluster, node, { type: 'ref-forget-nodes', ids: [peerOf(2)] })
  assert.is(levels(), '4434')
})

level('no side of a partition raises it; once raised, it survives restarts and reaches new nodes', () => {
  const { cluster, join, levels, upgrade } = oldNetwork(1)
  partition(cluster.network, [[0, 1, 3], [2]])
  upgrade(0, 1, 2)
  assert.is(levels(), '3333')
  heal(cluster.network)
  join(2)
  assert.is(levels(), '4443')
  kill(cluster, 2)
  upgrade(0, 1)
  join(3)
  assert.is(levels(), '4444')
})

level('the only node of a network raises it, and a node that has met nobody does not', () => {
  const { levels, upgrade } = oldNetwork(1, 1)
  upgrade(0)
  assert.is(levels(), '4333')
})

level.run()
