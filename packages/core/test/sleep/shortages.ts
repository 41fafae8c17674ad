import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { applyMember } from '../../src/placement/holders.ts'
import { allowSleep, endSleep } from '../../src/placement/sleepers.ts'
import { addToCensus, blocksOfSlot, type CensusEntry } from '../../src/sleep/census.ts'
import {
  hasSpaceToStandIn,
  inRepairOrder,
  lacksShortBlocks,
  overloadedSources,
  type Shortage,
  shortagesOfSlot
} from '../../src/sleep/shortages.ts'
import { holdersOf, member, peer } from '../support/data.ts'

const SLOT = 7
const BYTES = 100

/** Five members that may sleep, named by their places in the slot's preference list, and one block. */
function network(listing: readonly number[], { unclaimed = [] as number[] } = {}) {
  const holders = holdersOf(5)
  allowSleep(
    holders,
    [0, 1, 2, 3, 4].map((n) => member(n))
  )
  const order = holders.placement.order(SLOT, 5)
  const rows = listing.map((source) => {
    return { source, sequence: 1, parts: [{ replicas: 3, bytes: BYTES, ids: [1] }], unclaimed }
  })
  const census = new Map<string, CensusEntry>()
  addToCensus(census, blocksOfSlot(rows).values(), 1)
  const viewOf = (place: number) => ({ self: order[place]!, holders, origins: new Map(order.entries()) })
  const change = (place: number, statement: object) =>
    applyMember(holders, member(0, { id: order[place]!, ...statement }), 0)
  const isOnline = (place: number) => holders.standing.get(order[place]!)?.online === true
  const findAt = (place: number, mayStandIn = true, isRecent = false) =>
    shortagesOfSlot({ ...viewOf(place), mayStandIn }, SLOT, rows, isRecent)
  return {
    census,
    viewOf,
    change,
    findAt,
    sleep: (place: number) => change(place, { state: 'dead' }),
    lose(place: number) {
      change(place, { state: 'left' })
      endSleep(holders, order[place]!)
    },
    fetchers: () => [0, 1, 2, 3, 4].filter((place) => isOnline(place) && findAt(place).due.length > 0)
  }
}

const shortages = suite('shortages')

shortages(
  'a missing copy is the duty of its holder, or of the next member with space while it sleeps',
  () => {
    const net = network([0, 1])
    assert.equal(net.fetchers(), [2])
    net.sleep(2)
    assert.equal(net.fetchers(), [3])
    assert.equal(net.findAt(3, false), { due: [], isWaiting: true })
    net.change(3, { full: true })
    assert.equal(net.fetchers(), [4])
  }
)

shortages('nobody stands in for a sleeper that has its copy, or whose copy a stand-in has', () => {
  for (const listing of [
    [0, 1, 2],
    [0, 1, 4]
  ]) {
    const net = network(listing)
    net.sleep(2)
    assert.equal(net.fetchers(), [])
    assert.not(lacksShortBlocks(net.viewOf(3), net.census))
  }
})

shortages('the copy of a node that is gone is replaced although the new holder sleeps', () => {
  const net = network([0, 1, 2])
  net.sleep(3)
  net.lose(0)
  assert.equal(net.fetchers(), [4])
  assert.ok(net.findAt(4).due[0]?.hasLostCopy)
  assert.ok(lacksShortBlocks(net.viewOf(4), net.census))
})

shortages('the third copy of a new block is left to its sleeping holder, but not the second', () => {
  const isDueWith = (listing: number[]) => {
    const net = network(listing)
    for (const place of [1, 2]) net.sleep(place)
    return net.findAt(3, true, true).due.length > 0
  }
  assert.equal([isDueWith([0, 1]), isDueWith([0])], [false, true])
})

shortages('a block waits while all its copies sleep, and garbage is no shortage', () => {
  const asleep = network([0])
  asleep.sleep(0)
  assert.equal(asleep.findAt(1), { due: [], isWaiting: true })
  assert.equal(network([0, 1], { unclaimed: [1] }).findAt(2), { due: [], isWaiting: false })
})

shortages('a stand-in leaves space for its own share of the missing copies, and for its headroom', () => {
  const { viewOf, census } = network([0, 1])
  const hasSpaceWith = (freeBytes: number) =>
    hasSpaceToStandIn(viewOf(3), census, { freeBytes, capacity: 1_000 })
  assert.ok(hasSpaceWith(100 + BYTES / 2))
  assert.not(hasSpaceWith(100 + BYTES / 4))
})

shortages('the fewest copies go first, then lost ones, then those that need a laptop, then its own', () => {
  const [steady, other, laptop] = [peer(1), peer(2), peer(3)]
  const shortage = (copies: number, sources: PeerId[], isStandIn = false): Shortage => {
    return { slot: SLOT, id: 0, replicas: 3, copies, sources, isStandIn, hasLostCopy: false }
  }
  const inOrder = [
    shortage(1, [steady], true),
    { ...shortage(2, [steady], true), hasLostCopy: true },
    shortage(2, [laptop], true),
    shortage(2, [steady, other], true),
    shortage(2, [steady]),
    shortage(2, [steady], true)
  ]
  assert.equal(inRepairOrder(holdersOf(4), inOrder.toReversed(), [steady, other]), inOrder)
})

shortages('a block that two steady peers have comes from the one with less else to send', () => {
  const { viewOf, census } = network([0, 1])
  const view = viewOf(2)
  const sources = [view.origins.get(0)!, view.origins.get(1)!]
  assert.equal(overloadedSources(view, census, sources)({ sources }), [])
  addToCensus(census, network([0, 4]).census.values(), 1)
  assert.equal(overloadedSources(view, census, sources)({ sources }), sources.slice(0, 1))
})

shortages.run()
