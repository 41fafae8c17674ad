import { bestRef, LISTING_KEYS, type RefRecord, type RefSelection, readRef, refSlot } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hasAllNames, wakingRule } from '../../src/refs/archive-waking.ts'
import { isRefCollector } from '../../src/refs/gc.ts'
import { REMOVED_MS } from '../../src/refs/gc-state.ts'
import { isPartitionStoredBy, isStoredBy } from '../../src/refs/learners.ts'
import { classOf } from '../../src/refs/rules/partitions.ts'
import { refusalOf, storedRef } from '../../src/refs/table.ts'
import { archivedNode, named, pin, removalOf } from '../support/archived-node.ts'
import { become, holdersOf, peer } from '../support/data.ts'
import { cryptoOf, NETWORK } from '../support/refs.ts'

type Node = ReturnType<typeof archivedNode>

const pins = (count: number): RefRecord[] => Array.from({ length: count }, (_, i) => pin(`pin-${i}`))

function withRecords(cacheMax: number, records: readonly RefRecord[]): Node {
  const node = archivedNode(cacheMax)
  for (const one of records) node.learn(one)
  return node
}

function startListing(node: Node, selection: RefSelection): void {
  node.reported.length = 0
  node.dispatch({
    type: 'ref-list',
    request: 1,
    owner: undefined,
    currentOnly: true,
    isLocal: true,
    selection
  })
}

function listed({ reported }: Node): { ids: string[]; next: string | undefined } {
  const answer = reported.find((one) => one.type === 'refs-listed')
  assert.ok(answer, 'the listing has ended')
  const ids = answer.records.map(({ bytes }) => readRef(bytes, NETWORK, cryptoOf('reader')).id)
  return { ids: ids.sort(), next: answer.next }
}

const archives = suite('the archive of refs')

archives('idle pins and removed names leave memory, and are still found; current names stay', () => {
  const [one, name, former] = [pin('a'), named('photos'), named('old')]
  const node = withRecords(100, [one, name, former, removalOf(former)])
  node.pass(30_000)
  assert.is(node.refs.table.stored.size, 3)
  node.dispatch({
    type: 'ref-collected',
    id: former.id,
    hash: removalOf(former).hash,
    expired: false,
    failed: false
  })
  node.pass(REMOVED_MS + 60_000)
  assert.equal([...node.refs.table.stored.keys()], [name.id])
  assert.equal([bestRef(node.refs, one.id)?.hash, bestRef(node.refs, former.id)?.sequence], [one.hash, 2])
  assert.is(node.refs.table.stored.size, 1, 'a read loads nothing for good')
})

archives('beyond the cache, the oldest leave within seconds, but none before the archive has it', () => {
  const all = pins(30)
  const node = withRecords(10, all)
  node.pass(20_000, { writes: false })
  assert.is(node.refs.table.stored.size, 30)
  node.pass(2_000)
  assert.equal(
    [...node.refs.table.stored.keys()],
    all.slice(20).map(({ id }) => id)
  )
})

archives('a change of an archived pin is stored, and a repetition of its record is not', () => {
  const one = pin('a')
  const node = withRecords(0, [one])
  node.pass(6_000)
  node.learn(one)
  assert.is(node.refs.table.stored.size, 0)
  node.learn(removalOf(one))
  node.pass(6_000)
  assert.equal(
    [node.refs.table.stored.size, node.rows.get(one.id)?.row?.keys],
    [0, [LISTING_KEYS.removedPins]]
  )
})

archives('pages of a listing have each pin once, whether it is in memory or archived', () => {
  const all = pins(700)
  const node = withRecords(100, all)
  node.pass(6_000)
  const ids: string[] = []
  let after: string | undefined
  do {
    startListing(node, { keys: [LISTING_KEYS.pins], after, limit: 300 })
    const page = listed(node)
    ids.push(...page.ids)
    after = page.next
  } while (after !== undefined)
  assert.equal(ids, all.map(({ id }) => id).sort())
})

archives('a pin that is archived during a scan stays in memory until that has ended', () => {
  const [early, late] = [pin('early'), pin('late')]
  const node = withRecords(0, [early])
  node.pass(6_000)
  node.learn(late)
  node.state.holdsScans = true
  startListing(node, { keys: [LISTING_KEYS.pins] })
  node.pass(10_000)
  node.finishScans()
  assert.equal(listed(node).ids, [early.id, late.id].sort())
})

archives('an archive that cannot be read fails listings and updates, instead of looking empty', () => {
  const one = pin('a')
  const node = withRecords(0, [one])
  node.pass(6_000)
  node.state.isAvailable = false
  startListing(node, { keys: [LISTING_KEYS.pins] })
  assert.ok(node.reported.some(({ type }) => type === 'refs-unlisted'))
  assert.is(refusalOf(node.refs.table, one)?.code, 'BUSY')
})

archives('a removal that has left memory is collected at its due time, and then has none', () => {
  const probe = archivedNode(0)
  const one = pins(20).find((some) =>
    isRefCollector(probe.refs.gc, probe.refs.table, probe, some)
  ) as RefRecord
  const removal = removalOf(one)
  const node = withRecords(0, [one, removal])
  node.pass(REMOVED_MS + 2_000)
  const collections = () => node.reported.filter(({ type }) => type === 'collect-ref').length
  assert.equal([collections(), node.rows.get(one.id)?.row?.dueMs], [0, 1 + REMOVED_MS])
  node.dispatch({ type: 'ref-wake', ids: [one.id] })
  node.pass(2_000)
  assert.is(collections(), 1)
  node.dispatch({ type: 'ref-collected', id: one.id, hash: removal.hash, expired: false, failed: false })
  node.pass(6_000)
  assert.equal([node.refs.table.stored.size, node.rows.get(one.id)?.row?.dueMs], [0, undefined])
})

archives('the pins that an older peer stores stay in memory while it is online', () => {
  const node = withRecords(0, pins(5))
  node.state.hasOlderPeer = true
  node.pass(120_000)
  assert.is(node.refs.table.stored.size, 5)
  node.state.hasOlderPeer = false
  node.pass(2_000)
  assert.is(node.refs.table.stored.size, 0)
})

archives('a node that has lost state loads its removed names, which need floors, and no pins', () => {
  const former = named('old')
  const node = withRecords(0, [pin('a'), former, removalOf(former)])
  node.pass(12_000)
  assert.equal([node.refs.table.stored.size, hasAllNames(node.refs)], [0, false])
  node.dispatch({ type: 'ref-archive-damaged' })
  node.pass(2_000)
  assert.equal([[...node.refs.table.stored.keys()], hasAllNames(node.refs)], [[former.id], true])
})

archives('a partition is stored by the same nodes as each of its refs', () => {
  const all = pins(40)
  const node = withRecords(0, all)
  node.pass(6_000)
  const holders = holdersOf(8)
  for (const { id } of all) {
    const local = storedRef(node.refs.table, id)
    assert.ok(local)
    const { entry, ballot } = local
    const partition = { slot: refSlot(id), refClass: classOf(entry, ballot) }
    for (const other of holders.standing.keys())
      assert.is(
        isPartitionStoredBy(node.refs.table, holders, partition, other),
        isStoredBy(node.refs.table, holders, id, other)
      )
  }
})

archives('the partitions of a lost voter are woken once another node can replace it, and not before', () => {
  const node = withRecords(0, pins(40))
  node.pass(6_000)
  const partitions = [...node.rows.values()].flatMap(({ id, row }) =>
    row ? { slot: refSlot(id), refClass: row.refClass } : []
  )
  const woken = () => partitions.filter(wakingRule(node.refs, node.context())).length
  become(node.holders, 2, { state: 'left' })
  assert.is(woken(), 0)
  become(node.holders, 3, {})
  assert.ok(node.holders.standing.has(peer(3)) && woken() > 0)
})

archives.run()
