// limit: 180 s
import { type CoreAction, isInline, type RefRecord, type RefResult } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readRefAt } from '../../src/cluster/refs.ts'
import { heal, partition } from '../../src/engine/network.ts'
import { feed, freeze, kill, runTo, thaw } from '../../src/engine/simulation.ts'
import {
  durableOn,
  type InlineWorld,
  inlineCommits,
  keysOf,
  startInlineWorld,
  write
} from '../../src/experiments/inline-commits.ts'
import { seedsOr } from '../support/seeds.ts'

const [FIRST, LAST] = seedsOr(2)

/** Commits one write, and returns its record and duration. */
function commit(world: InlineWorld, node: number): { record: RefRecord; ms: number } {
  const { cluster } = world
  const startedMs = cluster.nowMs
  const results: RefResult[] = []
  write(world, node, false, (result) => results.push(result))
  while (results.length === 0 && cluster.nowMs < startedMs + 20_000) runTo(cluster, cluster.nowMs + 1)
  const [result] = results
  if (result?.type !== 'acknowledged') throw new Error(`the write ended with ${result?.type}`)
  return { record: result.record, ms: cluster.nowMs - startedMs }
}

const wait = ({ cluster }: InlineWorld, ms: number): void => runTo(cluster, cluster.nowMs + ms)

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

inline('the voters of an inline proposal log its blocks, and the next writer builds on it', () => {
  const world = startInlineWorld(2, 3)
  write(world, 0, true)
  wait(world, 100)
  write(world, 1, false)
  wait(world, 5_000)
  const record = [...world.committed.values()].find(isInline) as RefRecord
  for (const key of keysOf(world, record)) assert.equal(durableOn(world.cluster, key), [0, 1, 2])
  assert.is(commit(world, 1).record.sequence, record.sequence + 1)
})

inline('a proposal whose blocks were lost with its proposer does not block the name', () => {
  const world = startInlineWorld(5, 3)
  const { cluster } = world
  partition(cluster.network, [[0]])
  write(world, 0, true)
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
