// limit: 120 s
import { dropRef, type RefRecord, resolvingForks } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  fiveNodes,
  minorityCreation,
  OUTAGE_MS,
  readName,
  replacedVoters,
  splitVote,
  twoVotersLost,
  writeName
} from '../../src/experiments/name-quorums.ts'
import { type Cluster, feed, heal, kill, partition, peerOf, restart, runTo } from '../../src/index.ts'

const quorums = suite('quorums of names in a private network')

quorums('a minority neither denies nor creates a name, however long the partition lasts', () => {
  for (let seed = 1; seed <= 6; seed++) assert.is(minorityCreation(seed), undefined, `seed ${seed}`)
})

quorums('a name survives the loss of any two of five nodes', () => {
  for (let seed = 1; seed <= 5; seed++) assert.is(twoVotersLost(seed), undefined, `seed ${seed}`)
})

quorums('nodes that were replaced do not return as voters', () => {
  for (const seed of [1, 2]) assert.is(replacedVoters(seed), undefined, `seed ${seed}`)
})

quorums('a settlement does not supersede an acknowledged write', () => {
  for (let seed = 1; seed <= 3; seed++) assert.is(splitVote(seed), undefined, `seed ${seed}`)
})

quorums('without a directory, two of five nodes create only pins until the others are forgotten', () => {
  const cluster = fiveNodes(1, false)
  const members = [0, 1, 2, 3, 4].map((node) => ({ id: peerOf(node), addresses: [peerOf(node)] }))
  for (const node of members.keys()) kill(cluster, node)
  for (const node of [0, 1]) {
    restart(cluster, node)
    feed(cluster, node, { type: 'remember', members })
  }
  runTo(cluster, cluster.nowMs + 2 * OUTAGE_MS)
  assert.is(readName(cluster, 0), 'unknown')
  assert.is(writeName(cluster, 0, 1)?.type, 'too-few')
  assert.is(writeName(cluster, 0, 1, { name: 'pin', anew: true })?.type, 'acknowledged')
  feed(cluster, 0, { type: 'ref-forget-nodes', ids: [2, 3, 4].map(peerOf) })
  assert.is(readName(cluster, 0), 'absent')
  assert.is(writeName(cluster, 0, 1)?.type, 'acknowledged')
})

quorums('a node can propose a record although it has handed the name over since the draft', () => {
  const cluster = fiveNodes(1)
  writeName(cluster, 0, 1)
  cluster.refs.onHold = (node, { id }, propose) => {
    cluster.refs.onHold = (_node, _record, proposeAtOnce) => proposeAtOnce()
    dropRef(cluster.cores[node]!.refs.table, id)
    propose()
  }
  assert.is(writeName(cluster, 0, 2)?.type, 'acknowledged')
})

function forksAt(cluster: Cluster, node: number): RefRecord[] {
  const held = [...(cluster.cores[node]?.refs.table.stored.values() ?? [])]
  return held.flatMap(({ entry }) => entry.forks.map(({ record }) => record))
}

quorums('a fork outlasts later updates and restarts, until it is resolved', () => {
  const cluster = fiveNodes(1)
  const rejoin = (node: number) => feed(cluster, node, { type: 'join', addresses: [peerOf(4)] })
  const everywhere = () =>
    [0, 1, 2, 3, 4].map((node) => forksAt(cluster, node).map(({ root }) => root?.at(-1)))
  const settle = () => runTo(cluster, cluster.nowMs + 15_000)
  writeName(cluster, 0, 1)
  partition(cluster.network, [
    [0, 1],
    [2, 3, 4]
  ])
  settle()
  assert.is(writeName(cluster, 0, 2, { recover: true })?.type, 'acknowledged')
  assert.is(writeName(cluster, 2, 3)?.type, 'acknowledged')
  heal(cluster.network)
  rejoin(0)
  settle()
  for (let value = 10; value < 30; value++) assert.is(writeName(cluster, 0, value)?.type, 'acknowledged')
  // A second recovery moves the start of the epoch past the fork, so that no record shows it any more.
  assert.is(writeName(cluster, 0, 30, { recover: true })?.type, 'acknowledged')
  settle()
  restart(cluster, 1)
  rejoin(1)
  settle()
  assert.equal(everywhere(), [[3], [3], [3], [3], [3]])
  const value = resolvingForks({}, forksAt(cluster, 0))['resolved-forks']
  writeName(cluster, 0, 31, { metadata: [{ key: 'resolved-forks', value }] })
  writeName(cluster, 0, 32, { metadata: [] })
  settle()
  assert.equal(everywhere(), [[], [], [], [], []])
})

quorums.run()
