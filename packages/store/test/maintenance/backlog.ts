import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BacklogTrend } from '../../src/maintenance/backlog.ts'

const test = suite('backlog trend')

/** The verdict in each second of ten minutes. */
function verdicts(blocksAt: (second: number) => number): boolean[] {
  const trend = new BacklogTrend()
  return Array.from({ length: 600 }, (_, second) => trend.isShrinking(blocksAt(second), 1_000 * second))
}

test('compaction waits from soon after a mass collection begins until it ends', () => {
  const waits = verdicts((second) => Math.max(0, 100_000 - 500 * Math.max(0, second - 100)))
  assert.equal([waits.indexOf(true), waits.indexOf(false, 103), waits.lastIndexOf(true)], [103, 298, 297])
})

test('a backlog that is small, stuck or growing never delays compaction', () => {
  for (const blocksAt of [(s: number) => 1_000 - s, () => 100_000, (s: number) => 500 * s]) {
    assert.not.ok(verdicts(blocksAt).includes(true))
  }
})

test('under steady churn, compaction runs in each cycle of the backlog', () => {
  const waits = verdicts((second) => 500_000 - 1_000 * (second % 60))
  for (let from = 0; from < 600; from += 60) assert.ok(waits.slice(from, from + 60).includes(false))
})

test.run()
