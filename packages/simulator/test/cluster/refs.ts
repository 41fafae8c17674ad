// limit: 120 s
import { type PeerId, type RefResult, refId, toHex } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  feed,
  hash256,
  heal,
  kill,
  LAN,
  nodeOf,
  partition,
  peerOf,
  readRefAt,
  restart,
  runTo,
  runUntil,
  setRef,
  simulateCluster
} from '../../src/index.ts'

const OWNER = 'owner' as PeerId
const root = (n: number) => Uint8Array.of(1, 0x55, 0x12, n)

function together(nodes: number): Cluster {
  const cluster = simulateCluster({ seed: 1, nodes, link: LAN, config: { repairDelayMs: 3_000 } })
  for (let node = 1; node < nodes; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, 5_000)
  return cluster
}

/** Time limit for two writers with the third voter dead: one vote timeout and a few rounds. */
const WRITERS_MS = 5_000
const five = (): Cluster => together(5)

function set(cluster: Cluster, node: number, n: number, more: object = {}): RefResult {
  let result: RefResult | undefined
  setRef(cluster, node, { owner: OWNER, name: 'photos', root: root(n), ...more }, (one) => {
    result = one
  })
  assert.ok(runUntil(cluster, 60_000, () => result !== undefined) !== undefined, 'the update ends')
  return result as RefResult
}

function get(cluster: Cluster, node: number, latest = false) {
  const id = refId({ owner: OWNER, name: 'photos' }, hash256)
  let reported:
    | { root: string | undefined; sequence: number; quorum: boolean; by: string[]; forks: string[] }
    | undefined
  readRefAt(cluster, node, { id, latest }, (entry, quorum) => {
    const { root, sequence = 0, electorate = [] } = entry.best?.record ?? {}
    const forks = entry.forks.map(({ record }) => toHex(record.root as Uint8Array))
    reported = { root: root && toHex(root), sequence, quorum, by: [...electorate], forks }
  })
  assert.ok(runUntil(cluster, 10_000, () => reported !== undefined) !== undefined, 'the read ends')
  return reported as NonNullable<typeof reported>
}

const refs = suite('refs between simulated nodes')

refs('an update through one node is read through every other', () => {
  const cluster = five()
  for (let n = 1; n <= 3; n++) {
    const result = set(cluster, n, n)
    assert.is(result.type, 'acknowledged')
    runTo(cluster, cluster.nowMs + 50)
    for (let node = 0; node < 5; node++) assert.is(get(cluster, node).sequence, n)
    for (let node = 0; node < 5; node++) assert.is(get(cluster, node, true).root, toHex(root(n)))
  }
})

refs('of two concurrent updates one commits, and the other follows it or reports a conflict', () => {
  const cluster = five()
  assert.is(set(cluster, 0, 1).type, 'acknowledged')
  const results: RefResult[] = []
  const want = { owner: OWNER, name: 'photos' }
  setRef(cluster, 1, { ...want, root: root(2) }, (one) => results.push(one))
  setRef(cluster, 2, { ...want, root: root(3) }, (one) => results.push(one))
  runUntil(cluster, 60_000, () => results.length === 2)
  const sequences = results.map((one) => (one.type === 'acknowledged' ? one.record.sequence : one.type))
  assert.is(new Set(sequences).size, results.length, sequences.join())
  assert.ok(sequences.some((one) => typeof one === 'number'))
})

refs('with one of three voters dead, concurrent writers of a name all succeed within seconds', () => {
  for (const sinceDeathMs of [0, 20_000]) {
    const cluster = together(3)
    assert.is(set(cluster, 0, 1).type, 'acknowledged')
    kill(cluster, 2)
    runTo(cluster, cluster.nowMs + sinceDeathMs)
    for (let round = 0; round < 20; round++) {
      const results: string[] = []
      for (const node of [0, 1]) {
        const want = { owner: OWNER, name: 'photos', root: root(2 * round + node), settle: true }
        setRef(cluster, node, want, ({ type }) => results.push(type))
      }
      const tookMs = runUntil(cluster, WRITERS_MS, () => results.length === 2)
      assert.equal(results, ['acknowledged', 'acknowledged'], `round ${round}, ${sinceDeathMs} ms after`)
      assert.ok(tookMs !== undefined)
    }
  }
})

refs('with one voter dead updates go on, and another node replaces it', () => {
  const cluster = together(6)
  assert.is(set(cluster, 0, 1).type, 'acknowledged')
  const [first] = get(cluster, 0)
    .by.map((id) => Number(id.slice(5)))
    .filter((node) => node !== 0)
  kill(cluster, first as number)
  const via = (first as number) === 1 ? 2 : 1
  assert.is(set(cluster, via, 2).type, 'acknowledged')
  runTo(cluster, cluster.nowMs + 20_000)
  assert.is(set(cluster, via, 3).type, 'acknowledged')
  assert.not(get(cluster, via).by.includes(peerOf(first as number)))
})

refs('a minority acknowledges nothing', () => {
  const cluster = five()
  assert.is(set(cluster, 0, 1).type, 'acknowledged')
  const voters = get(cluster, 0).by.map((id) => Number(id.slice(5)))
  partition(cluster.network, [[voters[0] as number]])
  assert.is(set(cluster, voters[0] as number, 9).type, 'too-few')
  assert.is(set(cluster, voters[1] as number, 2).type, 'acknowledged')
  heal(cluster.network)
  runTo(cluster, cluster.nowMs + 30_000)
  for (let node = 0; node < 5; node++) assert.is(get(cluster, node, true).root, toHex(root(2)))
})

refs('acknowledged updates survive a restart of all nodes', () => {
  const cluster = five()
  assert.is(set(cluster, 0, 1).type, 'acknowledged')
  assert.is(set(cluster, 0, 2).type, 'acknowledged')
  for (let node = 0; node < 5; node++) kill(cluster, node)
  for (let node = 0; node < 5; node++) restart(cluster, node)
  for (let node = 1; node < 5; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, cluster.nowMs + 10_000)
  assert.is(get(cluster, 3, true).sequence, 2)
  assert.is(set(cluster, 4, 3).type, 'acknowledged')
  assert.is(get(cluster, 2, true).sequence, 3)
})

/** With ten members, most are not holders of a given name. */
const TEN = [...Array(10).keys()]
/** Long enough for an isolated node to declare all others dead and remove them from placement. */
const CUT_OFF_MS = 90_000

function forgetOthers(cluster: Cluster, node: number): void {
  feed(cluster, node, { type: 'ref-forget-nodes', ids: TEN.filter((other) => other !== node).map(peerOf) })
}

refs('a partitioned owner resumes from its last acknowledged update, and replaces a dead voter', () => {
  for (const node of TEN) {
    const cluster = together(TEN.length)
    const owner = peerOf(node)
    const id = refId({ owner, name: 'photos' }, hash256)
    assert.is(set(cluster, node, 1, { owner }).type, 'acknowledged')
    assert.is(set(cluster, node, 2, { owner }).type, 'acknowledged')
    runTo(cluster, cluster.nowMs + 10_000)
    partition(cluster.network, [[node]])
    runTo(cluster, cluster.nowMs + CUT_OFF_MS)
    assert.is(set(cluster, node, 3, { owner }).type, 'too-few', `${owner} alone`)
    heal(cluster.network)
    runTo(cluster, cluster.nowMs + 30_000)
    const last = set(cluster, node, 4, { owner })
    assert.is(last.type === 'acknowledged' && last.record.sequence, 4, `${owner} back`)
    let renewed = 0
    cluster.refs.onRef = (at, action) => {
      if (action.type === 'renew-ref' && at === node) renewed++
    }
    const voter = last.type === 'acknowledged' && last.record.electorate.find((peer) => peer !== owner)
    kill(cluster, nodeOf(voter as PeerId))
    runTo(cluster, cluster.nowMs + 10_000)
    assert.ok(renewed > 0, `${owner} renews`)
    let forks: number | undefined
    readRefAt(cluster, node, { id, latest: true }, (entry) => {
      forks = entry.forks.length
    })
    assert.ok(runUntil(cluster, 10_000, () => forks !== undefined) !== undefined)
    assert.is(forks, 0)
  }
})

refs(
  'a name created again by a node that forgot all others is a fork, which every node keeps showing',
  () => {
    const cluster = together(TEN.length)
    for (let n = 1; n <= 3; n++) assert.is(set(cluster, 0, n).type, 'acknowledged')
    runTo(cluster, cluster.nowMs + 10_000)
    const id = refId({ owner: OWNER, name: 'photos' }, hash256)
    const apart = TEN.find((node) => !cluster.cores[node]?.refs.table.stored.has(id)) as number
    partition(cluster.network, [[apart]])
    runTo(cluster, cluster.nowMs + CUT_OFF_MS)
    assert.is(set(cluster, apart, 9).type, 'too-few')
    forgetOthers(cluster, apart)
    assert.is(set(cluster, apart, 9).type, 'acknowledged', 'as the first of its name')
    heal(cluster.network)
    runTo(cluster, cluster.nowMs + 30_000)
    for (const node of TEN) {
      const reported = get(cluster, node)
      assert.equal([reported.root, ...reported.forks], [toHex(root(3)), toHex(root(9))], `by way of ${node}`)
    }
    assert.is(set(cluster, apart, 4).type, 'acknowledged')
    assert.is(get(cluster, 0, true).sequence, 4)
    for (let n = 5; n <= 20; n++) set(cluster, 0, n)
    assert.equal(get(cluster, 0).forks, [toHex(root(9))], 'beyond the history of the record')
  }
)

refs('a node that was cut off during many updates cannot create the name again, and catches up', () => {
  const cluster = together(TEN.length)
  for (let n = 1; n <= 20; n++) assert.is(set(cluster, 0, n).type, 'acknowledged')
  const id = refId({ owner: OWNER, name: 'photos' }, hash256)
  runTo(cluster, cluster.nowMs + 10_000)
  const apart = TEN.find((node) => !cluster.cores[node]?.refs.table.stored.has(id)) as number
  partition(cluster.network, [[apart]])
  runTo(cluster, cluster.nowMs + CUT_OFF_MS)
  assert.is(set(cluster, apart, 99).type, 'too-few')
  heal(cluster.network)
  runTo(cluster, cluster.nowMs + 30_000)
  assert.is(get(cluster, apart).sequence, 20)
  assert.is(set(cluster, apart, 21).type, 'acknowledged')
  assert.is(get(cluster, 0, true).sequence, 21)
})

refs.run()
