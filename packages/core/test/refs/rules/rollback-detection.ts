import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Counter,
  includesCounter,
  RUNS_MAX,
  withCounter
} from '../../../src/refs/rules/rollback-detection.ts'

const detection = suite('rollback detection')

detection('a history includes the counters of its runs, and no later or foreign one', () => {
  const history = [
    { start: 'a', count: 3 },
    { start: 'c', count: 9 }
  ]
  const includes = (start: string, count: number) => includesCounter(history, { start, count })
  assert.equal([includes('a', 1), includes('a', 3), includes('c', 9)], [true, true, true])
  assert.not(includes('a', 4), 'a snapshot of a running node')
  assert.not(includes('b', 4), 'a lost run, however often the node has started since')
  assert.not(includes('b', 1), 'a wiped disk')
})

detection('a counter from before a full history is no sign of a rollback', () => {
  let history: Counter[] = []
  for (let count = 1; count <= RUNS_MAX + 5; count++)
    history = withCounter(history, { start: `${count}`, count })
  assert.is(history.length, RUNS_MAX)
  assert.ok(includesCounter(history, { start: '2', count: 2 }))
  assert.not(includesCounter(history, { start: 'lost', count: 20 }))
})

detection.run()
