// limit: 180 s
// campaign
import { DIRECTORY_NAME } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { SHARED, setRef } from '../../src/cluster/refs.ts'
import type { Cluster } from '../../src/cluster/state.ts'
import { heal, partition } from '../../src/engine/network.ts'
import { feed, kill, nodeOf, peerOf, restart, runTo, runUntil } from '../../src/engine/simulation.ts'
import {
  directoryChurn,
  divergedRosters,
  forget,
  idOf,
  join,
  phaseAt,
  range,
  read,
  startNetwork,
  write
} from '../../src/experiments/directory.ts'
import { sampleOf } from '../support/seeds.ts'

const pass = (cluster: Cluster, ms: number) => runTo(cluster, cluster.nowMs + ms)
const directoryAt = ({ cores }: Cluster, node: number) =>
  cores[node]?.refs.table.stored.get(idOf(DIRECTORY_NAME))?.entry.best?.record
const storing = ({ refs }: Cluster, nodes: readonly number[], name: string) =>
  nodes.filter((node) => refs.disks[node]?.states.has(idOf(name))).length

test('rosters that differ by many joins and removals fork a name only without the directory', () => {
  assert.is(divergedRosters(1, false), 'the minority creates the name')
  assert.is(divergedRosters(1), undefined)
})

test('no name is created twice or denied while nodes join, fail and are cut off', () => {
  for (const seed of sampleOf([1], [1, 2])) assert.is(directoryChurn(seed), undefined, `seed ${seed}`)
})

test('names, also removed ones, outlive all nodes that created them', () => {
  const cluster = startNetwork({ seed: 1, nodes: 6 }, 3)
  assert.is(write(cluster, 0, { name: 'kept', value: 1 }), 'acknowledged')
  assert.is(write(cluster, 0, { name: 'removed', value: 1 }), 'acknowledged')
  assert.is(write(cluster, 0, { name: 'removed' }), 'acknowledged')
  for (const node of range(0, 3)) {
    join(cluster, [node + 3], node)
    kill(cluster, node)
    pass(cluster, 20_000)
    forget(cluster, range(node + 1, node + 4), [node])
  }
  assert.equal(directoryAt(cluster, 5)?.electorate.map(nodeOf).sort(), [3, 4, 5])
  assert.equal(
    ['kept', 'removed', 'other'].map((name) => read(cluster, 5, name)),
    [1, 'removed', 'absent']
  )
  assert.is(write(cluster, 4, { name: 'removed', value: 2 }), 'acknowledged')
})

/** Node 2 of three crashes once a registrar has its first record for `photos`, before any vote. */
function afterAbandonedCreation(): Cluster {
  const cluster = startNetwork({ seed: 1, nodes: 6 }, 3)
  const want = { owner: SHARED, name: 'photos', root: Uint8Array.of(1, 0x55, 0x12, 1) }
  setRef(cluster, 2, want, () => assert.unreachable('the creator has crashed'))
  const entryAt = (node: number) => cluster.cores[node]?.refs.table.stored.get(idOf('photos'))?.entry
  runUntil(cluster, 1_000, () => entryAt(0) !== undefined, 1)
  kill(cluster, 2)
  pass(cluster, 5_000)
  assert.equal([entryAt(0)?.best, entryAt(0)?.rivals.length], [undefined, 1])
  return cluster
}

test('a creator that crashes after the registration leaves a name that the next writer can use', () => {
  const cluster = afterAbandonedCreation()
  assert.is(read(cluster, 1, 'photos'), 'absent')
  assert.is(write(cluster, 1, { name: 'photos', value: 2 }), 'acknowledged')
  assert.is(read(cluster, 0, 'photos'), 2)
})

test('an abandoned creation is withdrawn, and does not block the name once its voters are gone', () => {
  const cluster = afterAbandonedCreation()
  pass(cluster, 20_000)
  assert.is(read(cluster, 1, 'photos'), 'removed')
  join(cluster, [3], 0)
  for (const node of [0, 1]) {
    join(cluster, [node + 4], 3)
    pass(cluster, 10_000)
    kill(cluster, node)
    pass(cluster, 20_000)
  }
  assert.is(write(cluster, 5, { name: 'photos', value: 2 }), 'acknowledged')
})

test('new registrars adopt more names than fit one page before they take over', () => {
  const cluster = startNetwork({ seed: 1, nodes: 3 }, 1)
  const names = range(0, 1_100).map((n) => `name-${n}`)
  for (const name of names) assert.is(write(cluster, 0, { name, value: 1 }), 'acknowledged')
  for (const node of [1, 2]) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  const isSettled = () =>
    directoryAt(cluster, 0)?.electorate.length === 3 && phaseAt(cluster, 0) === 'settled'
  assert.ok(runUntil(cluster, 3_000, isSettled), 'quicker than anti-entropy, which takes 64 names a round')
  assert.equal(
    names.filter((name) => storing(cluster, [0, 1, 2], name) < 2),
    []
  )
})

test('an older network creates one directory, once every node is upgraded or forgotten', () => {
  const cluster = startNetwork(
    {
      seed: 1,
      nodes: 8,
      directory: (node, runId) => (node === 7 ? 'joined' : runId > 0 ? 'founder' : 'outdated')
    },
    7
  )
  const signed: string[] = []
  cluster.refs.onSigned = ({ name, sequence, hash }) => {
    if (name === DIRECTORY_NAME && sequence === 1) signed.push(hash)
  }
  const names = range(0, 20).map((n) => `old-${n}`)
  for (const name of names) assert.is(write(cluster, 0, { name, value: 1 }), 'acknowledged')
  for (const node of range(0, 6)) {
    restart(cluster, node)
    pass(cluster, 3_000)
  }
  pass(cluster, 40_000)
  assert.is(phaseAt(cluster, 0), 'absent', 'one node is outdated')
  kill(cluster, 6)
  join(cluster, [7], 0)
  pass(cluster, 40_000)
  assert.is(phaseAt(cluster, 0), 'absent', 'one node is offline')
  assert.is(write(cluster, 7, { name: 'meanwhile', value: 1 }), 'acknowledged', 'by the roster')
  const nodes = [...range(0, 6), 7]
  forget(cluster, nodes, [6])
  assert.ok(runUntil(cluster, 20_000, () => nodes.some((node) => phaseAt(cluster, node) === 'settled')))
  const registrars = nodes.flatMap((node) => directoryAt(cluster, node)?.electorate ?? []).slice(0, 5)
  for (const name of [...names, 'meanwhile'])
    assert.ok(storing(cluster, registrars.map(nodeOf), name) >= 3, name)
  pass(cluster, 20_000)
  assert.is(signed.length, 1)
  assert.equal(new Set(nodes.map((node) => phaseAt(cluster, node))), new Set(['settled']))
})

test('a node that has not reached its network creates neither a directory nor a name', () => {
  const cluster = startNetwork({ seed: 1, nodes: 2 }, 1)
  partition(cluster.network, [[0], [1]])
  join(cluster, [1], 0)
  pass(cluster, 60_000)
  assert.is(write(cluster, 1, { name: 'photos', value: 1 }), 'too-few')
  assert.is(phaseAt(cluster, 1), 'unknown')
  heal(cluster.network)
  assert.ok(runUntil(cluster, 120_000, () => phaseAt(cluster, 1) === 'settled'))
})

test('two founders with the same secret that meet end up with one directory and the names of both', () => {
  const cluster = startNetwork({ seed: 1, nodes: 2, directory: () => 'founder' }, 1)
  for (const node of [0, 1]) assert.is(write(cluster, node, { name: `of-${node}`, value: 1 }), 'acknowledged')
  join(cluster, [1], 0)
  pass(cluster, 20_000)
  assert.is(directoryAt(cluster, 0)?.hash, directoryAt(cluster, 1)?.hash)
  assert.equal([phaseAt(cluster, 0), directoryAt(cluster, 0)?.electorate.length], ['settled', 2])
  assert.equal([read(cluster, 0, 'of-1'), read(cluster, 1, 'of-0')], [1, 1])
})

test('lost registrars are replaced by a recovery, but not by forgetting them', () => {
  const cluster = startNetwork({ seed: 1, nodes: 3 }, 3)
  assert.is(write(cluster, 0, { name: 'photos', value: 1 }), 'acknowledged')
  pass(cluster, 1_000)
  for (const node of [0, 1]) kill(cluster, node)
  pass(cluster, 20_000)
  forget(cluster, [2], [0, 1])
  pass(cluster, 5_000)
  assert.is(write(cluster, 2, { name: 'new', value: 1 }), 'too-few')
  assert.is(write(cluster, 2, { name: DIRECTORY_NAME, recover: true }), 'acknowledged')
  assert.is(write(cluster, 2, { name: 'new', value: 1 }), 'acknowledged')
  assert.is(read(cluster, 2, 'photos'), 'unknown', 'it exists, and has lost its own quorum')
  assert.ok(runUntil(cluster, 5_000, () => phaseAt(cluster, 2) === 'settled') !== undefined)
})

test.run()
