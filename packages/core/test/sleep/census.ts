import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  addToCensus,
  blocksOfSlot,
  type CensusEntry,
  countDurable,
  type SourceState
} from '../../src/sleep/census.ts'

/** Counts one slot. Each source has a state, the blocks that it lists, and those that it has seen end. */
function count(...sources: [state: SourceState | 'gone', ids: number[], unclaimed?: number[]][]) {
  const rows = sources.map(([, ids, unclaimed = []], source) => {
    return { source, sequence: 1, parts: [{ replicas: 3, bytes: 10 * ids.length, ids }], unclaimed }
  })
  const census = new Map<string, CensusEntry>()
  addToCensus(census, blocksOfSlot(rows).values(), 1)
  const states = sources.flatMap(([state], source) => (state === 'gone' ? [] : [[source, state] as const]))
  const { blocks, short, unavailable } = countDurable(census, new Map(states))
  return { blocks, short: short.map((one) => [one.copies, one.blocks]), unavailable: unavailable.blocks }
}

const census = suite('census')

census('the copies of sleepers count, and are unavailable only without an online one', () => {
  const counted = count(['online', [1]], ['asleep', [1, 2]], ['asleep', [1, 2]], ['asleep', [2]])
  assert.equal(counted, { blocks: 2, short: [], unavailable: 1 })
})

census('a copy that a sleeper has not listed does not count, nor does one of a node that is gone', () => {
  const counted = count(['online', [1, 2]], ['asleep', [1]], ['gone', [1, 2]])
  assert.equal(counted.short, [
    [1, 1],
    [2, 1]
  ])
})

census('a block that only a sleeper lists is a shortage, unless its claims have ended', () => {
  assert.equal(count(['online', []], ['asleep', [1]]).short, [[1, 1]])
  assert.equal(count(['online', [], [1]], ['asleep', [1]]), { blocks: 0, short: [], unavailable: 0 })
})

census('a block that was claimed again counts, although a sleeper has seen it end', () => {
  assert.equal(count(['online', [1]], ['asleep', [], [1]]).short, [[1, 1]])
})

census('a block of an excluded node is counted without a copy', () => {
  assert.equal(count(['excluded', [1]], ['asleep', []]).short, [[0, 1]])
})

census.run()
