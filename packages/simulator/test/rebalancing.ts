// limit: 120 s
/**
 * Data movement after joins, departures, and changes of capacity, zone or replication factor. It may be at
 * most 1.1 times the minimum, which is one transfer per replica that must be somewhere new.
 */
import { type BlockKey, type Core, type MemberMetadata, pendingHandoff, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  claimAgain,
  copiesOf,
  diskOf,
  feed,
  freshKeys,
  kill,
  LAN,
  nodeOf,
  type Put,
  peerOf,
  put,
  runTo,
  runUntil,
  simulateCluster
} from '../src/index.ts'

const BLOCKS = 400
const BYTES = 2 ** 18
/** The allowed ratio to the minimum. */
const MOST = 1.1
const LIMIT_MS = 600_000
/** Observation time in which repeated transfers would show. */
const AFTER_MS = 30_000

/** The time between two updates of a name that several writers change. */
const CLAIM_EVERY_MS = 150
/** Half of a leaving member's timeout. Without concurrent claims, a handoff takes 5 s. */
const LEFT_MS = 30_000

const QUICK = { repairDelayMs: 5_000, trimAfterMs: 20_000 }

/** Ten members with blocks at N = 3. The `extra` nodes are up but have not joined. */
function tenWith(seed: number, extra = 0): { ten: Cluster; keys: BlockKey[]; done: Put } {
  const ten = simulateCluster({ seed, nodes: 10 + extra, link: LAN, config: QUICK, capacity: () => 2 ** 38 })
  for (let node = 1; node < 10; node++) feed(ten, node, { type: 'join', addresses: [peerOf(0)] })
  const met = () => ten.cores.slice(0, 10).every(({ holders }) => holders.placement.size === 10)
  assert.ok(runUntil(ten, 60_000, met) !== undefined, 'they have met')
  const keys = freshKeys(ten, BLOCKS)
  const done = put(ten, 0, keys, { size: BYTES })
  assert.ok(runUntil(ten, 60_000, () => done.settled !== undefined) !== undefined, 'the put settles')
  runTo(ten, ten.nowMs + 10_000)
  return { ten, keys, done }
}

/** The number of missing replicas under node 0's current placement. */
function lacking(cluster: Cluster, keys: readonly BlockKey[], wanted: number): number {
  let copies = 0
  const { placement } = (cluster.cores[0] as Cluster['cores'][0]).holders
  for (const key of keys) {
    for (const id of placement.order(slotOf(key), wanted))
      if (!diskOf(cluster, nodeOf(id)).blocks.has(key)) copies++
  }
  return copies
}

/** Applies a change and waits for rebalancing. `changed` is true once all members have seen it. */
function moved(
  ten: Cluster,
  keys: readonly BlockKey[],
  { change, changed, wanted = 3 }: { change: () => void; changed: () => boolean; wanted?: number }
): { least: number; copies: number } {
  const before = ten.repaired
  change()
  assert.ok(runUntil(ten, LIMIT_MS, changed) !== undefined, 'they see it')
  const least = lacking(ten, keys, wanted) + (ten.repaired - before)
  assert.ok(
    runUntil(ten, LIMIT_MS, () => lacking(ten, keys, wanted) === 0) !== undefined,
    'every replica is in place'
  )
  runTo(ten, ten.nowMs + AFTER_MS)
  for (const key of keys) assert.ok(copiesOf(ten, key).length >= wanted, `${key} has ${wanted} copies`)
  return { least, copies: ten.repaired - before }
}

function judge(what: string, { least, copies }: { least: number; copies: number }): void {
  assert.ok(least > 0, `${what}: something must move`)
  assert.ok(copies <= MOST * least, `${what}: ${copies} copies moved where ${least} had to`)
  console.log(`${what}: ${copies} copies moved, ${(copies / least).toFixed(3)} of the least`)
}

const sizes = (ten: Cluster, size: number) => () =>
  ten.cores.slice(0, size).every((core, node) => !ten.nodes[node]?.up || core.holders.placement.size === size)

const moves = suite('rebalancing')

moves('a join moves only the share of the new member', () => {
  const { ten, keys } = tenWith(1, 1)
  const change = () => feed(ten, 10, { type: 'join', addresses: [peerOf(0)] })
  judge('a join', moved(ten, keys, { change, changed: sizes(ten, 11) }))
})

moves('a leave or a death moves each replica once', () => {
  const { ten, keys } = tenWith(2)
  const nine = () => ten.cores.slice(0, 9).every(({ holders }) => holders.placement.size === 9)
  const leave = () => feed(ten, 9, { type: 'leave' })
  judge('a member that leaves', moved(ten, keys, { change: leave, changed: nine }))
  const eight = () => ten.cores.slice(0, 8).every(({ holders }) => holders.placement.size === 8)
  feed(ten, 9, { type: 'left-now' })
  runTo(ten, ten.nowMs + 1_000)
  kill(ten, 9)
  judge('a death', moved(ten, keys, { change: () => kill(ten, 8), changed: eight }))
})

moves('a handoff finishes in time while its blocks are claimed again continuously', () => {
  const { ten, keys, done } = tenWith(5)
  const held = keys.filter((key) => diskOf(ten, 9).blocks.has(key)).slice(0, 4)
  feed(ten, 9, { type: 'leave' })
  let last = done
  const startedMs = ten.nowMs
  do {
    last = claimAgain(ten, 0, last, { keys: held, live: true })
    runTo(ten, ten.nowMs + CLAIM_EVERY_MS)
  } while (pendingHandoff(ten.cores[9] as Core).blocks > 0 && ten.nowMs < startedMs + LIMIT_MS)
  const tookMs = ten.nowMs - startedMs
  console.log(`handed over in ${tookMs} ms`)
  assert.ok(tookMs <= LEFT_MS, `${tookMs} ms`)
})

moves('a change of capacity or zone moves only the affected replicas', () => {
  const { ten, keys } = tenWith(3)
  const reported = (nodes: readonly number[], what: (output: MemberMetadata) => boolean) => () =>
    ten.cores.every(({ membership: { table } }) =>
      nodes.every((node) => what(table.known.get(peerOf(node))?.member as MemberMetadata))
    )
  const grow = () => feed(ten, 4, { type: 'describe', metadata: { capacity: 2 ** 39 } })
  const grown = reported([4], ({ capacity }) => capacity === 2 ** 39)
  judge('twice the capacity', moved(ten, keys, { change: grow, changed: grown }))
  const attic = [4, 5, 6]
  const zone = () => {
    for (const node of attic) feed(ten, node, { type: 'describe', metadata: { zone: 'attic' } })
  }
  const zoned = reported(attic, (output) => output.zone === 'attic')
  judge('three members in one zone', moved(ten, keys, { change: zone, changed: zoned }))
})

moves('raising N moves only the added replicas, and lowering it moves none', () => {
  const { ten, keys, done } = tenWith(4)
  let last = done
  const pinAgain = (wanted: number) => {
    const change = () => {
      last = claimAgain(ten, 0, last, { keys, live: true, replicas: wanted })
    }
    return moved(ten, keys, { change, changed: () => last.settled !== undefined, wanted })
  }
  judge('five copies in place of three', pinAgain(5))
  assert.equal(pinAgain(3), { least: 0, copies: 0 })
  const isThree = () => keys.every((key) => copiesOf(ten, key).length === 3)
  assert.ok(runUntil(ten, LIMIT_MS, isThree, 1_000) !== undefined, 'the surplus replicas are trimmed')
})

moves.run()
