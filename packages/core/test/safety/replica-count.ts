// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onView } from '../../src/anti-entropy/reconciler.ts'
import { peerOf } from '../../src/anti-entropy/state.ts'
import type { PeerId } from '../../src/base/block.ts'
import { decode, encode } from '../../src/base/codec.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import {
  addTallies,
  atRiskPartitions,
  safeInMs,
  type Tally,
  takersIn,
  tally,
  tallyCodec
} from '../../src/safety/replica-count.ts'
import { createFetches } from '../../src/transfer/fetch.ts'
import { compareFor, type Node, node, retain } from '../support/anti-entropy.ts'
import { become, CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

function group(count: number): Node[] {
  return Array.from({ length: count }, (_, n) => node(n, holdersOf(count)))
}

function tallyOf({ id, state, holders }: Node, without?: ReadonlySet<PeerId>, nowMs = 0): Tally {
  return tally({ reconciler: state, holders, fetches: createFetches(id, CONFIG) }, { nowMs, without })
}

const sumOf = (nodes: readonly Node[], without?: ReadonlySet<PeerId>) =>
  addTallies(nodes.map((one) => tallyOf(one, without)))

const safety = suite('safety')

safety('when idle, the tallies count every block once, with N replicas', () => {
  const six = group(6)
  const keys = Array.from({ length: 120 }, (_, i) => keyIn(i * 500, i % 3))
  for (const one of six)
    retain(
      one,
      keys.filter((key) => actingHolders(one.holders, slot(key), 3).includes(one.id)).map((key) => ({ key }))
    )
  compareFor(six, 40_000)
  const { blocks, bytes, short, unconfirmed } = sumOf(six)
  assert.equal(
    { blocks, bytes, short, unconfirmed },
    { blocks: 120, bytes: 120_000, short: [], unconfirmed: { blocks: 0, bytes: 0 } }
  )
})

const slot = (key: string) => Number.parseInt(key.slice(4, 8), 16)

safety('no replica counts before anti-entropy has confirmed it', () => {
  const three = group(3)
  for (const one of three) retain(one, [{ key: keyIn(5) }])
  assert.is(sumOf(three).short.length, 1, 'nobody knows of anybody')
  compareFor(three, 20_000)
  assert.equal(sumOf(three).short, [])
  retain(three[0] as Node, [{ key: keyIn(5, 1) }])
  const after = tallyOf(three[0] as Node)
  const teller = actingHolders((three[0] as Node).holders, 5, 3)[0] === peer(0)
  if (teller) assert.is(after.unconfirmed.blocks, 2, 'the slot changed')
  assert.is(peerOf((three[0] as Node).state, peer(1)).changed.size, 1)
})

safety('new blocks that every holder reports are counted once after a recount finds them sound', () => {
  const three = group(3)
  compareFor(three, 20_000)
  const keys = Array.from({ length: 50 }, (_, i) => ({ key: keyIn(8 * i) }))
  for (const one of three) retain(one, keys, 20_000)
  assert.equal(sumOf(three).short, [{ copies: 1, blocks: 150, bytes: 150_000 }], 'the estimate')
  const sample = { partitions: new Map(), copiesMin: Number.POSITIVE_INFINITY }
  const tallies = three.map(({ id, state, holders }) =>
    tally({ reconciler: state, holders, fetches: createFetches(id, CONFIG) }, { nowMs: 21_000, sample })
  )
  const { blocks, short } = addTallies(tallies)
  assert.equal([blocks, short], [50, []])
})

safety('after a partition, blocks are not healthy until the holders on the other side have them', () => {
  const five = group(5)
  const sides = [five.slice(0, 3), five.slice(3)] as [Node[], Node[]]
  const seeOthers = (state: 'left' | 'alive'): void => {
    for (const [i, one] of five.entries()) {
      for (const other of i < 3 ? [3, 4] : [0, 1, 2]) become(one.holders, other, { state })
      onView(one.state, one.holders)
    }
  }
  const shortAt = (nowMs: number) => addTallies(five.map((one) => tallyOf(one, undefined, nowMs))).short
  seeOthers('left')
  const keys = Array.from({ length: 4_000 }, (_, i) => ({ key: keyIn(16 * i) }))
  for (const one of sides[0]) retain(one, keys, 0)
  compareFor(sides[0], 2_000)
  assert.equal(shortAt(2_000), [])
  seeOthers('alive')
  for (let nowMs = 2_000; nowMs < 5_000; nowMs += 500) {
    assert.ok(shortAt(nowMs).length > 0, `after ${nowMs} ms`)
    compareFor(five, 500, { fromMs: nowMs, fetch: false })
  }
  assert.equal(shortAt(compareFor(five, 60_000, { fromMs: 5_000 }).nowMs), [])
})

safety('with fewer than N nodes every block is under-replicated', () => {
  const two = group(2)
  for (const one of two) retain(one, [{ key: keyIn(5) }, { key: keyIn(900) }])
  compareFor(two, 20_000)
  assert.equal(sumOf(two).short, [{ copies: 2, blocks: 2, bytes: 2_000 }])
})

safety('blocks that a holder lacks are under-replicated, with their actual replica count', () => {
  const three = group(3)
  const keys = [0, 1, 2, 3].map((i) => ({ key: keyIn(5, i) }))
  retain(three[0] as Node, keys)
  retain(three[1] as Node, keys)
  retain(three[2] as Node, keys.slice(0, 1))
  compareFor(three, 20_000, { fetch: false })
  const { blocks, short } = sumOf(three)
  assert.is(blocks, 4)
  assert.equal(short, [{ copies: 2, blocks: 3, bytes: 3_000 }])
})

safety('holders with equal counts but different blocks are never reported as healthy', () => {
  const three = group(3)
  for (const [i, one] of three.entries()) retain(one, [{ key: keyIn(5) }, { key: keyIn(5, i + 1) }])
  compareFor(three, 20_000, { fetch: false })
  const { short } = sumOf(three)
  assert.ok((short[0]?.blocks ?? 0) >= 1)
})

safety('a block with N replicas is healthy even if a full holder lacks it', () => {
  const five = group(5)
  for (const one of five) become(one.holders, 0, { full: true })
  const slotOf0 = Array.from({ length: 100 }, (_, i) => i).find((i) => {
    return actingHolders((five[1] as Node).holders, i, 3).includes(peer(0))
  }) as number
  for (const one of five) {
    const acts = actingHolders(one.holders, slotOf0, 3).includes(one.id)
    if (acts && one.id !== peer(0)) retain(one, [{ key: keyIn(slotOf0) }])
  }
  compareFor(five, 60_000, { fetch: false })
  assert.equal([sumOf(five).blocks, sumOf(five).short], [1, []])
})

safety('a block held only by a non-holder is reported by it as one copy', () => {
  const four = group(4)
  const holders = actingHolders((four[0] as Node).holders, 8, 3)
  const stray = four.find(({ id }) => !holders.includes(id)) as Node
  retain(stray, [{ key: keyIn(8) }])
  compareFor(four, 20_000, { fetch: false })
  assert.equal(sumOf(four).short, [{ copies: 1, blocks: 1, bytes: 1_000 }])
  compareFor(four, 60_000, { fromMs: 20_000 })
  assert.equal([sumOf(four).blocks, sumOf(four).short], [1, []])
})

safety('with N=1 a surplus replica is enough', () => {
  const four = group(4)
  const holders = actingHolders((four[0] as Node).holders, 8, 1)
  const stray = four.find(({ id }) => !holders.includes(id)) as Node
  retain(stray, [{ key: keyIn(8), replicas: 1 }])
  compareFor(four, 20_000, { fetch: false })
  const { blocks, short, unconfirmed } = sumOf(four)
  assert.equal([blocks, short, unconfirmed.blocks], [1, [], 1])
  assert.equal(sumOf(four, new Set([stray.id])).short, [{ copies: 0, blocks: 1, bytes: 1_000 }])
})

safety('fully replicated blocks are counted by replication factor', () => {
  const three = group(3)
  const one = actingHolders((three[0] as Node).holders, 8, 1)[0]
  for (const each of three) retain(each, [{ key: keyIn(5) }])
  retain(three.find(({ id }) => id === one) as Node, [{ key: keyIn(8), replicas: 1 }])
  compareFor(three, 20_000)
  const { blocks, short, enough } = sumOf(three)
  assert.equal([blocks, short], [2, []])
  assert.equal(
    enough.sort((a, b) => a.copies - b.copies),
    [1, 3].map((copies) => ({ copies, blocks: 1, bytes: 1_000 }))
  )
})

safety('at-risk placement groups are listed, including those with surplus replicas', () => {
  const four = group(4)
  const holders = actingHolders((four[0] as Node).holders, 8, 3)
  const stray = four.find(({ id }) => !holders.includes(id)) as Node
  for (const one of four) retain(one, [{ key: keyIn(8) }])
  compareFor(four, 60_000)
  const named = (...lost: PeerId[]) =>
    four.map(({ id, state, holders }) => {
      return atRiskPartitions(
        { reconciler: state, holders, fetches: createFetches(id, CONFIG) },
        new Set(lost)
      )
    })
  assert.equal(named(...holders.slice(1)).flat(), [])
  assert.equal(named(...holders).flat(), [3 * 65_536 + 8], 'by one of them')
  assert.is(named(...holders)[four.indexOf(stray)]?.length, 0)
})

safety('tallies add up field by field and survive the wire', () => {
  const one: Tally = {
    blocks: 5,
    bytes: 50,
    wanted: 1,
    unconfirmed: { blocks: 2, bytes: 20 },
    rate: 9,
    waitMs: 7,
    short: [{ copies: 2, blocks: 1, bytes: 10 }],
    enough: [{ copies: 32, blocks: 4, bytes: 40 }]
  }
  const two: Tally = { ...one, short: [{ copies: 1, blocks: 3, bytes: 30 }, ...one.short] }
  const sum = addTallies([one, two])
  assert.equal(sum.short, [
    { copies: 1, blocks: 3, bytes: 30 },
    { copies: 2, blocks: 2, bytes: 20 }
  ])
  assert.equal(sum.enough, [{ copies: 32, blocks: 8, bytes: 80 }])
  assert.equal([sum.blocks, sum.wanted, sum.unconfirmed.blocks, sum.rate], [10, 2, 4, 18])
  assert.is(sum.waitMs, 7, 'the longest wait')
  assert.equal(decode(tallyCodec, encode(tallyCodec, two)), two)
})

safety('a what-if tally counts the copies on the remaining nodes, and each block once', () => {
  const six = group(6)
  const keys = Array.from({ length: 120 }, (_, i) => keyIn(i * 500, i % 3))
  const holdersOfKey = (one: Node, key: string) => actingHolders(one.holders, slot(key), 3)
  for (const one of six) {
    const own = keys.filter((key) => holdersOfKey(one, key).includes(one.id))
    retain(
      one,
      own.map((key) => ({ key }))
    )
  }
  compareFor(six, 40_000)
  for (const lost of [[0], [1, 4], [0, 2, 5], [0, 1, 2, 3, 4, 5]]) {
    const without = new Set(lost.map(peer))
    const left = keys.map((key) => holdersOfKey(six[0] as Node, key).filter((id) => !without.has(id)).length)
    const expected = [0, 1, 2].flatMap((copies) => {
      const blocks = left.filter((count) => count === copies).length
      return blocks === 0 ? [] : [{ copies, blocks, bytes: 1_000 * blocks }]
    })
    const sum = sumOf(six, without)
    assert.equal([sum.blocks, sum.short], [120, expected], `without ${lost}`)
  }
})

safety('the ETA adds the repair delay, anti-entropy and the transfer time', () => {
  const four = holdersOf(4)
  const config = { replicas: 3, settleMs: 2_000, compareChangedMs: 1_000, compareIntervalMs: 250 }
  const none = {
    blocks: 9,
    bytes: 9_000,
    enough: [],
    unconfirmed: { blocks: 0, bytes: 0 },
    wanted: 0,
    rate: 0,
    waitMs: 0
  }
  const short = [{ copies: 1, blocks: 5, bytes: 5_000_000 }]
  assert.is(safeInMs(four, config, { ...none, short: [] }), 0)
  assert.is(
    safeInMs(four, config, { ...none, short, rate: 1_000_000, waitMs: 9_000 }),
    9_000 + 2_000 + 10_000
  )
  const sooner = safeInMs(four, config, { ...none, short }) ?? 0
  assert.ok(sooner > 4_000 && sooner < 5_000, 'assumed, as long as nothing has come')
  const many = safeInMs(holdersOf(97), config, { ...none, short }) ?? 0
  assert.ok(many > 14_000 && many < 15_000, 'each of 96 others has its turn, before and after')
  for (const n of [0, 1]) become(four, n, { full: true })
  assert.equal(takersIn(four), [peer(2), peer(3)])
  assert.is(safeInMs(four, config, { ...none, short }), undefined, 'two can take what three must have')
})

safety('the ETA includes the wait until dead nodes are replaced', () => {
  const [one] = group(4) as [Node]
  become(one.holders, 3, { state: 'dead' })
  assert.is(tallyOf(one).waitMs, CONFIG.repairDelayMs)
  assert.is(tallyOf(node(1, holdersOf(4))).waitMs, 0)
})

safety.run()
