import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkLinearizable, type Model, type Operation } from '../../src/buckets/linearizability.ts'

const checker = suite('linearizability checker')

/** A register: the command `r` reads it, and any other swaps its value for the command. */
const register: Model<string> = (state, command) => ({
  state: command === 'r' ? state : command,
  result: state
})
type Op = Operation<string>
const op = (command: string, calledAt: number, at?: number, result = ''): Op => {
  return { command, calledAt, returned: at === undefined ? undefined : { at, result } }
}
const verdictOf = (...history: Op[]) => checkLinearizable(history, register, '').type

checker('a read may miss a concurrent write, but not a completed one', () => {
  assert.is(verdictOf(op('a', 0, 3), op('r', 1, 2, '')), 'linearizable')
  assert.is(verdictOf(op('a', 0, 1), op('r', 2, 3, '')), 'violated')
})

checker('a write with an unknown outcome takes effect late, never, but not early or twice', () => {
  const later = [op('a', 0), op('b', 1, 2), op('r', 3, 4, 'a')]
  assert.is(verdictOf(...later), 'linearizable')
  assert.is(verdictOf(op('a', 0), op('r', 1, 2, '')), 'linearizable')
  assert.is(verdictOf(op('r', 0, 1, 'a'), op('a', 2)), 'violated')
  assert.is(verdictOf(...later, op('b', 5, 6, 'a'), op('r', 7, 8, 'a')), 'violated')
})

function hasOrder(state: string, left: readonly Op[]): boolean {
  if (left.every(({ returned }) => returned === undefined)) return true
  return left.some((one) => {
    if (left.some(({ returned }) => returned !== undefined && returned.at < one.calledAt)) return false
    const next = register(state, one.command)
    const rest = left.filter((other) => other !== one)
    return next.result === (one.returned?.result ?? next.result) && hasOrder(next.state, rest)
  })
}

checker('it agrees with a search of all orders on random histories', () => {
  const random = seeded(1)
  const counts = { linearizable: 0, violated: 0, undecided: 0 }
  for (let round = 0; round < 2_000; round++) {
    const history = Array.from({ length: 2 + pick(random, 5) }, () => {
      const calledAt = random()
      const at = pick(random, 3) === 0 ? undefined : calledAt + random() / 2
      return op('rab'.charAt(pick(random, 3)), calledAt, at, 'ab'.charAt(pick(random, 3)))
    })
    const verdict = verdictOf(...history)
    assert.is(verdict, hasOrder('', history) ? 'linearizable' : 'violated', JSON.stringify(history))
    counts[verdict]++
  }
  assert.ok(counts.linearizable > 200 && counts.violated > 200, JSON.stringify(counts))
})

checker.run()
