import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { machinesFor, machinesText } from '../../src/restore/sleepers.ts'

const machinesOf = (groups: string[][]) =>
  machinesFor(groups.map((machines) => ({ cid: undefined, machines })))

test('a wait names every machine that would do', () => {
  const textOf = (...groups: string[]) => machinesText(machinesOf(groups.map((group) => group.split(' '))))
  assert.is(textOf('nas laptop'), 'laptop or nas')
  assert.is(textOf('ann', 'ann dan', 'bob cat'), 'ann and either bob or cat (dan also has copies)')
})

test('any one machine of each choice has all blocks', () => {
  const groups = fc.array(fc.subarray([...'abcde'], { minLength: 1 }), { minLength: 1 })
  const property = fc.property(groups, fc.nat(), (holders, pick) => {
    const online = machinesOf(holders).oneOfEach.map((names) => names[pick % names.length])
    return holders.every((names) => names.some((name) => online.includes(name)))
  })
  fc.assert(property, { seed: 3 })
})

test.run()
