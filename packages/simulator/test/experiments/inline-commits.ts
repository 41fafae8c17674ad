// limit: 180 s
import { actingHolders, type CoreAction, isInline, type RefRecord, type RefResult, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readRefAt } from '../../src/cluster/refs.ts'
import { type Cluster, diskOf } from '../../src/cluster/state.ts'
import { cut, heal, partition } from '../../src/engine/network.ts'
import { feed, freeze, kill, nodeOf, peerOf, runTo, thaw } from '../../src/engine/simulation.ts'
import {
  durableOn,
  type InlineWorld,
  inlineCommits,
  keysOf,
  startInlineWorld,
  writeInline
} from '../../src/experiments/inline-commits.ts'
import { seedsOr } from '../support/seeds.ts'

const [FIRST, LAST] = seedsOr(2)

/** Commits one write, and returns its record and duration. */
function commit(world: InlineWorld, node: number): { record: RefRecord; ms: number } {
  const { cluster } = world
  const startedMs = cluster.nowMs
  const results: RefResult[] = []
  writeInline(world, node, (result) => results.push(result))
  while (results.length === 0 && cluster.nowMs < startedMs + 20_000) runTo(cluster, cluster.nowMs + 1)
  const [result] = results
  if (result?.type !== 'acknowledged') throw new Error(`the write ended with ${result?.type}`)
  return { record: result.record, ms: cluster.nowMs - startedMs }
}

const wait = ({ cluster }: InlineWorld, ms: number): void => runTo(cluster, cluster.nowMs + ms)

function holdersOf(cluster: Cluster, key: Parameters<typeof slotOf>[0]): number[] {
  const { holders } = cluster.cores[0] as Cluster['cores'][0]
  return actingHolders(holders, slotOf(key), 3).map(nodeOf).sort()
}

/** Counts all nodes' syncs, uploads, ref messages and signature work from now on, but not anti-entropy. */
function countActions({ cluster }: InlineWorld): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { refs } of cluster.cores) {
    const { crypto } = refs.table
    const counted =
      (name: 'sign' | 'verify') =>
      (...all: never[]) => {
        counts[name] = (counts[name] ?? 0) + 1
        return (crypto[name] as (...all: never[]) => unknown)(...all)
      }
    Object.assign(refs.table, { crypto: { ...crypto, sign: counted('sign'), verify: counted('verify') } })
  }
  const { observe } = cluster.options
  cluster.options.observe = (node: number, action: CoreAction, nowMs: number) => {
    const name = action.type === 'send' ? action.message.type : action.type
    const isSync = action.type === 'persist-ref' && action.awaited
    const isCounted =
      action.type === 'send' ? /^ref-(?!compare|page|want)/.test(name) : isSync || name === 'send-blocks'
    if (isCounted) counts[name] = (counts[name] ?? 0) + 1
    observe?.(node, action, nowMs)
  }
  return counts
}

const inline = suite('inline commits')

inline(
  'a commit on three nodes is one round trip, one sync and one signed vote on each, and no verification',
  () => {
    const world = startInlineWorld(1, 3)
    const counts = countActions(world)
    const { record } = commit(world, 0)
    assert.equal(counts, { sign: 3, 'persist-ref': 3, 'ref-inline': 2, 'ref-vote': 2, 'ref-committed': 2 })
    for (const key of keysOf(world, record)) assert.equal(durableOn(world.cluster, key), [0, 1, 2])
  }
)

inline(
  'a quorum read on three nodes is one round trip to one node, with no sync and no signature work',
  () => {
    for (const node of [0, 1]) {
      const world = startInlineWorld(1, 3)
      const { record } = commit(world, 0)
      wait(world, 100)
      const counts = countActions(world)
      const read: unknown[] = []
      readRefAt(world.cluster, node, { id: record.id, latest: true }, ({ best }, quorum, begun) =>
        read.push(best?.record.hash, best?.receipts.size, quorum, begun)
      )
      wait(world, 100)
      assert.equal(read, [record.hash, 3, true, []])
      assert.equal(counts, { 'ref-check': 1, 'ref-unchanged': 1 })
    }
  }
)

inline('on 5 and 9 nodes all holders have a block when it is acknowledged, and no voter retains it', () => {
  for (const nodes of [5, 9]) {
    const world = startInlineWorld(2, nodes)
    const { cluster } = world
    const counts = countActions(world)
    const keys = Array.from({ length: 10 }, () => {
      const own = keysOf(world, commit(world, 0).record)
      for (const key of own)
        assert.ok(holdersOf(cluster, key).every((node) => diskOf(cluster, node).blocks.has(key)))
      return own
    })
    assert.equal([counts['send-blocks'], counts['ref-propose']], [undefined, undefined])
    wait(world, 10_000)
    for (const key of keys.flat()) assert.equal(durableOn(cluster, key), holdersOf(cluster, key))
  }
})

inline('an unreachable holder delays one commit by a second, and is awaited again when it is back', () => {
  const world = startInlineWorld(3, 3)
  cut(world.cluster.network, 0, 2)
  const [first, second] = [commit(world, 0), commit(world, 0)]
  assert.ok(first.ms >= 1_000 && first.ms < 1_100, `${first.ms} ms`)
  assert.ok(second.ms < 100, `${second.ms} ms`)
  heal(world.cluster.network)
  wait(world, 3_000)
  commit(world, 0)
  wait(world, 100)
  for (const key of keysOf(world, commit(world, 0).record)) assert.is(durableOn(world.cluster, key).length, 3)
})

inline('a vote that confirms a commit without its blocks does not count as a copy', () => {
  const world = startInlineWorld(6, 5)
  const { cluster } = world
  const { observe } = cluster.options
  let released = 0
  cluster.options.observe = (node: number, action: CoreAction, nowMs: number) => {
    if (action.type === 'release-blocks') released++
    observe?.(node, action, nowMs)
  }
  // Two of five voters never get the blocks from node 0, but node 1 has them vote.
  for (const node of [3, 4]) cut(cluster.network, 0, node)
  const latest = () => [...world.committed.values()].at(-1) as RefRecord
  const receiptsAt = (node: number): Uint8Array[] => {
    const best = cluster.cores[node]?.refs.table.stored.get(latest().id)?.entry.best
    return [...(best?.receipts.values() ?? [])].map(({ bytes }) => bytes)
  }
  const before = { record: latest().bytes, receipts: receiptsAt(0) }
  writeInline(world, 0, () => undefined)
  wait(world, 100)
  const record = latest()
  const from = peerOf(1)
  for (const node of [3, 4]) {
    const proposal = { token: 0, record: record.bytes, receipts: receiptsAt(0), chain: [before] }
    feed(cluster, node, { type: 'message', from, message: { type: 'ref-propose', ...proposal } })
    wait(world, 100)
    const entry = { records: [{ record: record.bytes, receipts: receiptsAt(node) }] }
    feed(cluster, 0, { type: 'message', from, message: { type: 'ref-push', token: undefined, entry } })
  }
  wait(world, 1_500)
  assert.is(receiptsAt(0).length, 5)
  const holders = keysOf(world, record).flatMap((key) => holdersOf(cluster, key))
  assert.ok(holders.includes(3) || holders.includes(4))
  assert.is(released, 0)
})

inline('blocks are stored before the proposal while a node is short of space', () => {
  const world = startInlineWorld(4, 3)
  feed(world.cluster, 2, { type: 'ref-space', hasSpace: false })
  assert.equal([isInline(commit(world, 0).record), isInline(commit(world, 0).record)], [true, false])
  feed(world.cluster, 2, { type: 'ref-space', hasSpace: true })
  wait(world, 3_000)
  assert.equal([isInline(commit(world, 0).record), isInline(commit(world, 0).record)], [false, true])
})

inline('a leaving node uploads its blocks first, so that it gains none to hand over', () => {
  const world = startInlineWorld(4, 5)
  feed(world.cluster, 0, { type: 'leave' })
  wait(world, 1_000)
  const { record } = commit(world, 0)
  assert.not.ok(isInline(record))
  for (const key of keysOf(world, record)) assert.not.ok(durableOn(world.cluster, key).includes(0))
})

inline('a proposal whose blocks were lost with its proposer does not block the name', () => {
  const world = startInlineWorld(5, 3)
  const { cluster } = world
  partition(cluster.network, [[0]])
  writeInline(world, 0, () => undefined)
  wait(world, 100)
  heal(cluster.network)
  // Node 1 learns of the proposal by a read, without its blocks.
  feed(cluster, 1, {
    type: 'ref-read',
    request: cluster.nextId++,
    id: [...world.committed.values()][0]?.id ?? '',
    latest: true
  })
  freeze(cluster, 2)
  wait(world, 200)
  const rivals = [...(cluster.cores[1]?.refs.table.stored.values() ?? [])].flatMap(
    ({ entry }) => entry.rivals
  )
  assert.is(rivals.length, 1)
  kill(cluster, 0)
  thaw(cluster, 2)
  assert.is(commit(world, 1).record.sequence, rivals[0]?.record.sequence)
  assert.equal(world.violations, [])
})

inline(`committed blocks are durable under crashes and partitions, seeds ${FIRST} to ${LAST}`, () => {
  for (let seed = FIRST; seed <= LAST; seed++) assert.is(inlineCommits(seed), undefined, `seed ${seed}`)
})

inline.run()
