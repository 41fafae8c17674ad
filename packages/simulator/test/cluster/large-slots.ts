/** Anti-entropy and status in slots with many blocks, and the switch between the fingerprint schemes. */
// limit: 180 s
import {
  type BlockKey,
  type CoreAction,
  encodeMessage,
  isGossip,
  isInRange,
  type SlotQuery,
  slotOf,
  type Tally
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  addClaims,
  type Cluster,
  type ClusterOptions,
  copiesOf,
  diskOf,
  erase,
  feed,
  freshKeys,
  kill,
  LAN,
  peerOf,
  put,
  reopenDisk,
  reportChanges,
  restart,
  runTo,
  runUntil,
  simulateCluster,
  store
} from '../../src/index.ts'

const SLOTS = [3, 300, 30_000, 60_000]
const NODES = [0, 1, 2]
const CLAIM = { claimant: '01'.repeat(33), sequence: 1, live: true, replicas: 3, proof: new Uint8Array(1) }
const PERIODIC = ['compare', 'compare-sums', 'agree', 'ref-compare', 'ref-mark', 'ref-marked']
/** The version of a node that cannot compute sums, as while its store is converted. */
const OLD = '0.6.0+'
/** Longer than a change counts as recent. */
const SETTLE_MS = 40_000

function keyIn(cluster: Cluster, slot: number): BlockKey {
  const key = freshKeys(cluster, 1)[0] as BlockKey
  return `${key.slice(0, 4)}${slot.toString(16).padStart(4, '0')}${key.slice(8)}` as BlockKey
}

const oneKeyPerSlot = (cluster: Cluster) => SLOTS.map((slot) => keyIn(cluster, slot))

/** Changes the disks of these nodes behind the write path. */
function onDisks(
  cluster: Cluster,
  nodes: readonly number[],
  change: (disk: ReturnType<typeof diskOf>) => void
) {
  for (const node of nodes) {
    change(diskOf(cluster, node))
    reportChanges(cluster, node)
  }
}

function storeOn(cluster: Cluster, nodes: readonly number[], keys: readonly BlockKey[]): void {
  onDisks(cluster, nodes, (disk) => {
    for (const key of keys) store(disk, key, 100, [CLAIM])
  })
}

/** Three nodes that are in sync, with this many blocks in each of `SLOTS`. */
function filled(blocks: number, options: Partial<ClusterOptions> = {}) {
  const config = { auditIntervalMs: 3_600_000, repairDelayMs: 600_000 }
  const cluster = simulateCluster({ seed: 1, nodes: 3, link: LAN, config, ...options })
  const keys = Array.from({ length: blocks }, () => oneKeyPerSlot(cluster)).flat()
  storeOn(cluster, NODES, keys)
  for (const node of [1, 2]) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, SETTLE_MS)
  return { cluster, keys }
}

/** The rows that all nodes read and the messages that they send, from the operation until they are quiet. */
function costOf(cluster: Cluster, operation: () => void) {
  const cost = { rows: 0, messages: 0, bytes: 0 }
  const { observe } = cluster.options
  const count = (node: number, action: CoreAction, nowMs: number): void => {
    if (action.type === 'look-up' || action.type === 'look-up-claims') cost.rows += action.keys.length
    const queries: readonly SlotQuery[] = action.type === 'list-slots' ? action.slots : []
    for (const { slot, keys, ranges } of queries) {
      const all = keys ?? [...(diskOf(cluster, node).slots.get(slot) ?? [])]
      cost.rows += all.filter((key) => ranges?.some((range) => isInRange(key, range)) ?? true).length
    }
    if (action.type === 'send' && !isGossip(action.message) && !PERIODIC.includes(action.message.type)) {
      cost.messages++
      cost.bytes += encodeMessage(action.message).length
    }
    observe?.(node, action, nowMs)
  }
  Object.assign(cluster.options, { observe: count })
  operation()
  runTo(cluster, cluster.nowMs + SETTLE_MS)
  Object.assign(cluster.options, { observe })
  return cost
}

function survey(cluster: Cluster, node = 0): Tally {
  const request = cluster.nextId++
  feed(cluster, node, { type: 'survey', request, verified: true })
  assert.ok(runUntil(cluster, 20_000, () => cluster.surveys.has(request), 10))
  return cluster.surveys.get(request)?.tally as Tally
}

function restartNode(cluster: Cluster, node: number): void {
  kill(cluster, node)
  restart(cluster, node)
  reopenDisk(cluster, node)
  feed(cluster, node, { type: 'join', addresses: [peerOf((node + 1) % 3)] })
}

/** Node 2 misses a change, and the others restart before it returns, so that nobody remembers the keys. */
function whileAway(cluster: Cluster, change: () => void): void {
  kill(cluster, 2)
  change()
  runTo(cluster, cluster.nowMs + SETTLE_MS)
  for (const node of NODES) restartNode(cluster, node)
}

const schemesOf = ({ cores }: Cluster) => cores.map(({ reconciler }) => reconciler.scheme)
const isEverywhere = (cluster: Cluster, keys: readonly BlockKey[]) =>
  keys.every((key) => copiesOf(cluster, key).length === 3)

function assertInSync({ cores }: Cluster): void {
  const [first, ...others] = cores.map(({ reconciler }) => [...reconciler.mine].sort(([a], [b]) => a - b))
  assert.equal(others, [first, first])
}

const large = suite('large slots')

const OPERATIONS: Record<string, (cluster: Cluster, old: readonly BlockKey[]) => void> = {
  'a put': (cluster) => void put(cluster, 0, oneKeyPerSlot(cluster), { size: 100 }),
  'the repair of a write that one node missed': (cluster) => storeOn(cluster, [0, 1], oneKeyPerSlot(cluster)),
  'the repair of a write that two nodes missed': (cluster) => storeOn(cluster, [2], oneKeyPerSlot(cluster)),
  'a claim that one node missed': (cluster, old) =>
    onDisks(cluster, [0, 1], (disk) => addClaims(disk, old[0] as BlockKey, [{ ...CLAIM, sequence: 2 }])),
  'a delete that one node missed': (cluster, old) =>
    onDisks(cluster, [0, 1], (disk) => addClaims(disk, old[0] as BlockKey, [{ ...CLAIM, live: false }])),
  'status right after a put': (cluster) => {
    put(cluster, 0, oneKeyPerSlot(cluster), { size: 100 })
    assert.ok(runUntil(cluster, 1_000, () => cluster.cores[0]?.reconciler.recentKeys.size === 4, 1))
    assert.equal(survey(cluster).short, [])
  },
  'a restart': (cluster) => restartNode(cluster, 1),
  'the return of a node that missed a write': (cluster) =>
    whileAway(cluster, () => storeOn(cluster, [0, 1], oneKeyPerSlot(cluster))),
  'the return of a node that missed a claim and a delete': (cluster, [claimed, deleted]) =>
    whileAway(cluster, () =>
      onDisks(cluster, [0, 1], (disk) => {
        addClaims(disk, claimed as BlockKey, [{ ...CLAIM, sequence: 2 }])
        addClaims(disk, deleted as BlockKey, [{ ...CLAIM, live: false }])
      })
    )
}

for (const [name, operation] of Object.entries(OPERATIONS)) {
  large(`with ten times the blocks, ${name} costs at most 1.5 times as much`, () => {
    const [small, big] = [30, 300].map((blocks) => {
      const { cluster, keys } = filled(blocks)
      const cost = costOf(cluster, () => operation(cluster, keys))
      assertInSync(cluster)
      return cost
    }) as [ReturnType<typeof costOf>, ReturnType<typeof costOf>]
    for (const count of ['rows', 'messages', 'bytes'] as const) {
      assert.ok(big[count] <= 1.5 * small[count], `${count}: ${small[count]}, then ${big[count]}`)
    }
  })
}

large('an old block that is lost is reported and repaired, although its slot never stops changing', () => {
  const { cluster, keys } = filled(30)
  const lost = keys[0] as BlockKey
  const write = (): void => {
    storeOn(cluster, NODES, [keyIn(cluster, slotOf(lost))])
    runTo(cluster, cluster.nowMs + 300)
  }
  const { written } = diskOf(cluster, 2)
  written.push = () => 0
  write()
  onDisks(cluster, [2], (disk) => erase(disk, lost))
  for (let i = 0; i < 10; i++) write()
  assert.equal(survey(cluster).short, [{ copies: 2, blocks: 1, bytes: 100 }])
  written.push = Array.prototype.push
  for (let i = 0; i < 100 && !isEverywhere(cluster, [lost]); i++) write()
  assert.ok(isEverywhere(cluster, [lost]))
})

large('old differences are repaired where the block counts are equal', () => {
  const { cluster } = filled(30)
  const keys = NODES.map((node) => {
    const key = keyIn(cluster, 3)
    kill(cluster, node)
    store(diskOf(cluster, node), key, 100, [CLAIM])
    return key
  })
  for (const node of NODES) restartNode(cluster, node)
  assert.ok(runUntil(cluster, 20_000, () => isEverywhere(cluster, keys)))
})

large('a difference that the range sums hide is repaired by a full listing', () => {
  const { cluster } = filled(30)
  const hidden = keyIn(cluster, 3)
  const { mine } = (cluster.cores[0] as Cluster['cores'][number]).reconciler
  const set = mine.set.bind(mine)
  mine.set = (partition, value) => {
    return set(partition, Object.assign(value, { rangeSums: mine.get(partition)?.rangeSums }))
  }
  storeOn(cluster, [0], [hidden])
  assert.not(runUntil(cluster, 3_000, () => copiesOf(cluster, hidden).length > 1))
  assert.ok(runUntil(cluster, 20_000, () => isEverywhere(cluster, [hidden])))
})

large('differences that overflow a page of ranges are repaired', () => {
  const { cluster } = filled(0)
  const keys = NODES.map(() => Array.from({ length: 300 }, () => keyIn(cluster, 3)))
  for (const node of NODES) storeOn(cluster, [node], keys[node] ?? [])
  assert.ok(runUntil(cluster, 20_000, () => isEverywhere(cluster, keys.flat())))
})

large('a rolling upgrade and a downgrade switch the scheme without a shortage or a listing', () => {
  const versions = new Map(NODES.map((node) => [node, OLD]))
  const { cluster } = filled(30, { version: (node) => versions.get(node) })
  const step = (node: number, version: string | undefined, scheme: string): void => {
    const cost = costOf(cluster, () => {
      feed(cluster, node, { type: 'describe', metadata: { version: version ?? `${OLD}f` } })
      for (let i = 0; i < 30; i++) {
        assert.equal(survey(cluster, i % 3).short, [])
        runTo(cluster, cluster.nowMs + 20)
      }
    })
    assert.equal([cost.rows, schemesOf(cluster)], [0, [scheme, scheme, scheme]])
    const keys = oneKeyPerSlot(cluster)
    storeOn(cluster, [node], keys)
    runTo(cluster, cluster.nowMs + SETTLE_MS)
    assert.ok(isEverywhere(cluster, keys))
  }
  step(0, undefined, 'sorted')
  step(1, undefined, 'sorted')
  step(2, undefined, 'sum')
  step(1, OLD, 'sorted')
})

large('an old node that returns is repaired, and receives only messages that it knows', () => {
  const { cluster } = filled(30, { version: (node) => (node === 2 ? OLD : undefined) })
  const { observe } = cluster.options
  const received = new Set<string>()
  const record = (node: number, action: CoreAction, nowMs: number): void => {
    if (action.type === 'send' && action.to === peerOf(2)) received.add(action.message.type)
    observe?.(node, action, nowMs)
  }
  Object.assign(cluster.options, { observe: record })
  kill(cluster, 2)
  runTo(cluster, cluster.nowMs + SETTLE_MS)
  assert.equal(schemesOf(cluster).slice(0, 2), ['sum', 'sum'])
  const keys = oneKeyPerSlot(cluster)
  storeOn(cluster, [0], keys)
  restartNode(cluster, 2)
  assert.ok(runUntil(cluster, 20_000, () => isEverywhere(cluster, keys)))
  assert.equal(
    ['compare-sums', 'list-ranges', 'range-listing'].filter((type) => received.has(type)),
    []
  )
})

large('a scheme that changes back before the store has answered blocks no round', () => {
  const { cluster } = filled(30)
  for (const version of [OLD, `${OLD}f`]) feed(cluster, 0, { type: 'describe', metadata: { version } })
  const keys = oneKeyPerSlot(cluster).slice(0, 1)
  storeOn(cluster, [0], keys)
  assert.ok(runUntil(cluster, 20_000, () => isEverywhere(cluster, keys)))
})

large.run()
