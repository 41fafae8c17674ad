import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BOOTS_MAX, newBallot } from '../../../src/refs/rules/ballot.ts'
import {
  includesMark,
  type Mark,
  RUNS_MAX,
  recordBoot,
  withMark
} from '../../../src/refs/rules/rollback-detection.ts'

const detection = suite('rollback detection')

detection('a history includes the marks of its runs, and no later or foreign one', () => {
  const history = [
    { start: 'a', count: 3 },
    { start: 'c', count: 9 }
  ]
  const includes = (start: string, count: number) => includesMark(history, { start, count })
  assert.equal([includes('a', 1), includes('a', 3), includes('c', 9)], [true, true, true])
  assert.not(includes('a', 4), 'a snapshot of a running node')
  assert.not(includes('b', 4), 'a lost run, however often the node has started since')
  assert.not(includes('b', 1), 'a wiped disk')
})

detection('a mark from before a full history is no sign of a rollback', () => {
  let history: Mark[] = []
  for (let count = 1; count <= RUNS_MAX + 5; count++)
    history = withMark(history, { start: `${count}`, count })
  assert.is(history.length, RUNS_MAX)
  assert.ok(includesMark(history, { start: '2', count: 2 }))
  assert.not(includesMark(history, { start: 'lost', count: 20 }))
})

detection('the highest boot counter is stored, the previous one returned, and the oldest evicted', () => {
  const ballot = newBallot()
  let start = 0
  const record = (peer: string, boot: number) =>
    recordBoot(ballot, peer as PeerId, { boot, start: `${++start}` })
  assert.is(record('b', 3), 0)
  assert.is(record('b', 2), 3)
  assert.is(record('b', 4), 3)
  for (let i = 0; i < BOOTS_MAX; i++) record(`p${i}`, 1)
  assert.equal([ballot.boots.size, ballot.bootReplies.size], [BOOTS_MAX, BOOTS_MAX])
  assert.not(ballot.boots.has('b' as PeerId))
})

detection('a repeated question gets the same answer; another start with the same counter does not', () => {
  const ballot = newBallot()
  const record = (boot: number, start: string) => recordBoot(ballot, 'b' as PeerId, { boot, start })
  assert.is(record(3, 'one'), 0)
  assert.is(record(3, 'one'), 0, 'its first question is no other life of it')
  assert.is(record(3, 'put back'), 3)
  assert.is(record(3, 'put back'), 3)
})

detection.run()
