// limit: 180 s
/** Verified surveys under continuous writes, deletes and garbage collection, with summaries seconds late. */
import { actingHolders, type BlockKey, enqueue, pick, seeded, slotOf, type Tally } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { simulateSites } from '../../src/experiments/sites.ts'
import {
  type Cluster,
  copiesOf,
  createDisk,
  diskOf,
  endPut,
  erase,
  feed,
  freshKeys,
  hash256,
  kill,
  LAN,
  peerOf,
  put,
  reportChanges,
  restart,
  runTo,
  runUntil,
  simulateCluster
} from '../../src/index.ts'
import { seedsOr } from '../support/seeds.ts'

const CONFIG = { collectGraceMs: 1_000, repairDelayMs: 600_000 }

/** Runs `run` every `ms`, for ever. */
function repeat(cluster: Cluster, ms: number, run: () => void): void {
  enqueue(cluster.queue, cluster.nowMs + ms, () => {
    run()
    repeat(cluster, ms, run)
  })
}

/** Each node summarises its changes at its own interval, as real nodes do while writes never pause. */
function delaySummaries(cluster: Cluster, node: number): void {
  const { changed } = diskOf(cluster, node)
  const pending = new Set<number>()
  changed.add = (slot) => pending.add(slot)
  repeat(cluster, 2_100 + 1_700 * node, () => {
    for (const slot of pending) Set.prototype.add.call(changed, slot)
    pending.clear()
    reportChanges(cluster, node)
  })
}

interface Load {
  seed: number
  nodes?: number
  /** Blocks per write. Every write deletes half of an earlier one. */
  blocks?: number
}

/** A cluster that takes four writes a second, into so few slots that most of them change again and again. */
function loaded({ seed, nodes = 3, blocks = 2 }: Load): Cluster {
  const cluster = simulateCluster({ seed, nodes, link: LAN, config: CONFIG })
  for (let node = 1; node < nodes; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runUntil(cluster, 60_000, () => cluster.cores.every(({ holders }) => holders.placement.size === nodes))
  for (let node = 0; node < nodes; node++) delaySummaries(cluster, node)
  const random = seeded(seed)
  const earlier: { record: ReturnType<typeof put>; keys: BlockKey[] }[] = []
  repeat(cluster, 250, () => {
    const keys = freshKeys(cluster, blocks).map((key) => intoSlot(key, slotOf(key) % (32 * blocks ** 2)))
    const record = put(cluster, pick(random, 2), keys, { ack: 'quorum', size: 20_000 })
    earlier.push({ record, keys: keys.slice(blocks / 2) })
    const [old] = earlier.length > 12 ? earlier.splice(pick(random, 6), 1) : []
    if (old !== undefined) endPut(cluster, pick(random, 2), old.record, old.keys)
  })
  repeat(cluster, 3_000, () => feed(cluster, pick(random, 2), { type: 'collect-now' }))
  runTo(cluster, cluster.nowMs + 8_000)
  return cluster
}

function intoSlot(key: BlockKey, slot: number): BlockKey {
  return `${key.slice(0, 4)}${slot.toString(16).padStart(4, '0')}${key.slice(8)}` as BlockKey
}

function survey(cluster: Cluster, { node = 0, verified = true, without = [] as number[] } = {}): Tally {
  const request = cluster.nextId++
  feed(cluster, node, { type: 'survey', request, verified, without: without.map(peerOf) })
  runUntil(cluster, 20_000, () => cluster.surveys.has(request), 50)
  const result = cluster.surveys.get(request)
  assert.equal(result?.silent, [], 'the survey ends, and all nodes answer')
  return result?.tally as Tally
}

/** The replica counts that each of several surveys reports as too low. */
function shortages(cluster: Cluster, surveys: number, options?: Parameters<typeof survey>[1]): number[][] {
  return Array.from({ length: surveys }, (_, i) => {
    runTo(cluster, cluster.nowMs + 900)
    return survey(cluster, { node: i % 2, ...options }).short.map(({ copies }) => copies)
  })
}

const always = (surveys: number, copies: number[]) => Array.from({ length: surveys }, () => copies)

/** The node acknowledges these blocks, and its disk discards them. */
function discard(cluster: Cluster, node: number, isDiscarded: (key: BlockKey) => boolean): void {
  const { written } = diskOf(cluster, node)
  written.push = (one) => (isDiscarded(one.key) ? 0 : Array.prototype.push.call(written, one))
}

const status = suite('status under load')
const [first, last] = seedsOr(1)

for (let seed = first; seed <= last; seed++) {
  status(`seed ${seed}: sound nodes are healthy every time, although their summaries differ`, () => {
    for (const nodes of [3, 5]) {
      const cluster = loaded({ seed, nodes })
      assert.ok(shortages(cluster, 3, { verified: false }).flat().length > 0, 'the estimate is too low')
      assert.equal(shortages(cluster, 10), always(10, []))
      assert.equal(shortages(cluster, 3, { without: [1] }), always(3, [2]))
      assert.ok(cluster.collected.length > 0, 'garbage was collected')
    }
  })

  status(`seed ${seed}: a dead node leaves two copies, and never one`, () => {
    const cluster = loaded({ seed })
    kill(cluster, 2)
    runUntil(cluster, 60_000, () => cluster.deaths.length === 2)
    assert.equal(shortages(cluster, 6), always(6, [2]))
  })

  status(`seed ${seed}: a lost disk is reported until it is refilled`, () => {
    const cluster = loaded({ seed })
    const keys = freshKeys(cluster, 20)
    put(cluster, 0, keys)
    runTo(cluster, cluster.nowMs + 8_000)
    kill(cluster, 2)
    cluster.disks[2] = createDisk(hash256)
    let isRefused = true
    discard(cluster, 2, (key) => isRefused && keys.includes(key))
    restart(cluster, 2)
    feed(cluster, 2, { type: 'join', addresses: [peerOf(0)] })
    runTo(cluster, cluster.nowMs + 3_000)
    assert.equal(shortages(cluster, 4), always(4, [2]))
    isRefused = false
    assert.ok(runUntil(cluster, 60_000, () => keys.every((key) => copiesOf(cluster, key).length === 3)))
    assert.equal(shortages(cluster, 2), always(2, []))
  })

  status(`seed ${seed}: nodes that stop storing are reported for as long as the writes go on`, () => {
    const cluster = loaded({ seed })
    discard(cluster, 2, () => true)
    runTo(cluster, cluster.nowMs + 5_000)
    assert.equal(shortages(cluster, 6), always(6, [2]))
    discard(cluster, 1, () => true)
    runTo(cluster, cluster.nowMs + 5_000)
    assert.equal(shortages(cluster, 2), always(2, [1, 2]))
  })

  status(`seed ${seed}: one missing copy is found in a slot that never stops changing`, () => {
    const cluster = loaded({ seed })
    const [key] = freshKeys(cluster, 1).map((one) => intoSlot(one, 7)) as [BlockKey]
    discard(cluster, 2, (one) => one === key)
    put(cluster, 0, [key], { size: 123 })
    repeat(cluster, 700, () => put(cluster, 1, [intoSlot(freshKeys(cluster, 1)[0] as BlockKey, 7)]))
    runTo(cluster, cluster.nowMs + 12_000)
    for (let i = 0; i < 4; i++) {
      runTo(cluster, cluster.nowMs + 1_300)
      const { short } = survey(cluster)
      assert.equal(
        short.map(({ copies, blocks, bytes }) => [copies, bytes / blocks]),
        [[2, 123]]
      )
    }
  })
}

status('with more suspects than a recount reads, only a real shortage is reported', () => {
  const cluster = loaded({ seed: 1 })
  const [key] = freshKeys(cluster, 1) as [BlockKey]
  put(cluster, 0, [key], { size: 123 })
  runTo(cluster, cluster.nowMs + 35_000)
  const burst = (): void => {
    put(cluster, 0, freshKeys(cluster, 3_000), { size: 100 })
    runTo(cluster, cluster.nowMs + 2_500)
  }
  burst()
  const estimate = survey(cluster, { verified: false }).short.reduce((sum, { blocks }) => sum + blocks, 0)
  assert.ok(estimate > 2_048, `${estimate} blocks are suspect`)
  assert.equal(survey(cluster).short, [])
  discard(cluster, 2, (one) => one === key)
  erase(diskOf(cluster, 2), key)
  runTo(cluster, cluster.nowMs + 8_000)
  burst()
  assert.equal(survey(cluster).short, [{ copies: 2, blocks: 1, bytes: 123 }])
})

/** Three nodes with old blocks are joined by three whose disks store nothing, so no block ever moves. */
function joined(replicas: number, blocks: number): { cluster: Cluster; keys: BlockKey[] } {
  const cluster = simulateCluster({ seed: 1, nodes: 6, link: LAN, config: { ...CONFIG, replicas } })
  const join = (nodes: number[]): void => {
    for (const node of nodes) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
    const count = Math.max(...nodes) + 1
    const knowsAll = ({ holders }: Cluster['cores'][0]) => holders.placement.size === count
    assert.ok(runUntil(cluster, 60_000, () => cluster.cores.slice(0, count).every(knowsAll)))
  }
  join([1, 2])
  const keys = freshKeys(cluster, blocks)
  put(cluster, 0, keys, { size: 100, replicas })
  runTo(cluster, cluster.nowMs + 40_000)
  for (const node of [3, 4, 5]) discard(cluster, node, () => true)
  join([3, 4, 5])
  return { cluster, keys }
}

status('after a join, the copies on former holders count, unless they are lost or unclaimed', () => {
  const { cluster, keys } = joined(3, 200)
  assert.equal(shortages(cluster, 4), always(4, []))
  assert.equal(shortages(cluster, 1, { without: [0] }), [[2]])
  const holdersOf = (key: BlockKey) => actingHolders(cluster.cores[0]!.holders, slotOf(key), 3)
  const [lost, unclaimed] = keys.filter((key) => !holdersOf(key).includes(peerOf(2))) as [BlockKey, BlockKey]
  const lacking = () => survey(cluster).short.map(({ copies }) => copies)
  const { blocks } = diskOf(cluster, 2)
  const block = blocks.get(unclaimed)!
  blocks.set(unclaimed, { ...block, claims: [] })
  assert.equal(lacking(), [2])
  blocks.set(unclaimed, block)
  assert.equal(lacking(), [])
  erase(diskOf(cluster, 2), lost)
  assert.equal(lacking(), [2])
})

status('after a join, no single copy is assumed for the blocks that a recount does not read', () => {
  const { cluster } = joined(2, 6_000)
  assert.equal(shortages(cluster, 2), always(2, []))
  kill(cluster, 2)
  runUntil(cluster, 60_000, () => cluster.deaths.length === 5)
  assert.equal(shortages(cluster, 1), [[1]])
})

status('on slow lines, copies in flight are no shortage, and those that never arrive are', () => {
  const lines = [20, 10, 5, 1, 1].map((up) => [up, 20] as [number, number])
  const cluster = simulateSites({ lines })
  let writes = 0
  repeat(cluster, 3_000, () => {
    const [blocks, size] = writes % 3 === 0 ? [3, 500_000] : [1, 60_000]
    put(cluster, writes++ % lines.length, freshKeys(cluster, blocks), { ack: 'quorum', size })
  })
  assert.equal(shortages(cluster, 40), always(40, []))
  discard(cluster, 2, () => true)
  runTo(cluster, cluster.nowMs + 20_000)
  assert.equal(shortages(cluster, 4), always(4, [2]))
})

status.run()
