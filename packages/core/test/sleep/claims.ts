/** The claims in the rows that nodes publish, and the counts that follow from them. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import { decode, encode } from '../../src/base/codec.ts'
import type { Register } from '../../src/claims/claim.ts'
import { addToCensus, blocksOfSlot, type CensusEntry, countDurable } from '../../src/sleep/census.ts'
import type { SlotRows } from '../../src/sleep/listed-copies.ts'
import { changedRow } from '../../src/sleep/own-rows.ts'
import { rowCodec } from '../../src/sleep/row.ts'

const KEY = `1220${'ab'.repeat(32)}` as BlockKey
/** The first digit of a claimant is its owner. */
const [ANN, ANN_OTHER, BOB] = ['a1', 'a2', 'b1']
const live = (claimant: string, sequence = 1): Register => ({ claimant, sequence, live: true })
const ended = (claimant: string, sequence = 1): Register => ({ claimant, sequence, live: false })

/** The inventories of one block. All nodes are asleep. */
function inventories() {
  let rows: SlotRows = []
  return {
    /** Returns whether the node has published a row. */
    publish(source: number, claims: Register[], { isCollected = false } = {}): boolean {
      const block = { key: KEY, size: 10, replicas: 3, claims }
      const owners = new Map(claims.map(({ claimant }) => [claimant, claimant.charCodeAt(0)]))
      const [heads, collected] = isCollected ? [[], [block]] : [[block], []]
      const row = changedRow({ slot: 0, heads, collected, owners }, rows, source)
      if (row === undefined) return false
      const others = rows.filter((one) => one.source !== source)
      rows = [...others, { ...decode(rowCodec, encode(rowCodec, row)), source, sequence: 1 }]
      return true
    },
    copies(): number | 'garbage' {
      const census = new Map<string, CensusEntry>()
      addToCensus(census, blocksOfSlot(rows).values(), 1)
      const { blocks, short } = countDurable(census, new Map(rows.map(({ source }) => [source, 'asleep'])))
      return blocks === 0 ? 'garbage' : (short[0]?.copies ?? 3)
    }
  }
}

function onThreeNodes(...claims: Register[]) {
  const network = inventories()
  for (const source of [1, 2, 3]) network.publish(source, claims)
  assert.is(network.copies(), 3)
  return network
}

const claims = suite('claims in inventories')

claims('a block counts with the copies of the owner who has the fewest', () => {
  const { publish, copies } = onThreeNodes(live(BOB))
  for (const source of [1, 2, 3]) {
    publish(source, [live(ANN), live(BOB)])
    assert.is(copies(), source)
  }
})

claims('a tombstone ends the claims that it outranks, and no later one', () => {
  for (const isCollected of [false, true]) {
    for (const again of [live(ANN, 3), live(ANN_OTHER), live(BOB)]) {
      const { publish, copies } = onThreeNodes(live(ANN))
      publish(1, [ended(ANN, 2)], { isCollected })
      assert.is(copies(), 'garbage')
      publish(4, [again])
      assert.is(copies(), 1)
      publish(1, [ended(ANN, 2)], { isCollected })
      assert.is(copies(), 1, 'also if the tombstone is published last')
    }
  }
})

claims("an owner's removal leaves the copies of another, and is no shortage", () => {
  const { publish, copies } = onThreeNodes(live(ANN), live(BOB))
  publish(1, [ended(ANN), live(BOB)])
  assert.is(copies(), 3)
  assert.not(publish(1, [live(BOB)]), 'the row keeps a tombstone that the store has dropped')
})

claims('a sleeper keeps its copy while one claim of an owner replaces another', () => {
  const { publish, copies } = onThreeNodes(live(ANN))
  publish(1, [ended(ANN), live(ANN_OTHER)])
  assert.is(copies(), 3)
})

claims('a block with very many claims counts for each of their owners', () => {
  const many = Array.from({ length: 2_000 }, (_, i) => live(`a${i}`))
  const { publish, copies } = onThreeNodes(...many)
  publish(1, [...many, live(BOB)])
  assert.is(copies(), 1)
})

claims.run()
