import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { pick, seeded, shuffle } from '../../src/base/random.ts'

const random = suite('random')

random('a seed replays the same numbers, on every engine', () => {
  const next = seeded(42)
  const drawn = Array.from({ length: 4 }, () => Math.floor(next() * 2 ** 32))
  assert.equal(drawn, GOLDEN)
  const again = seeded(42)
  for (const value of drawn) assert.is(Math.floor(again() * 2 ** 32), value)
})
/** The first outputs of seed 42. They must never change, or saved seeds would replay differently. */
const GOLDEN: number[] = [1518397874, 271658881, 2061353271, 1466074086]

random('adjacent seeds are uncorrelated', () => {
  for (let seed = -5; seed < 50; seed++) {
    const [a, b] = [seeded(seed), seeded(seed + 1)]
    let alike = 0
    for (let i = 0; i < 1_000; i++) if (Math.floor(a() * 16) === Math.floor(b() * 16)) alike++
    assert.ok(alike > 25 && alike < 120, `seed ${seed}: ${alike} of 1000 alike where 62 are expected`)
  }
})

random('numbers are spread evenly over [0, 1)', () => {
  const next = seeded(7)
  const counts = new Array<number>(16).fill(0)
  for (let i = 0; i < 16_000; i++) {
    const value = next()
    assert.ok(value >= 0 && value < 1)
    const at = Math.floor(value * 16)
    counts[at] = (counts[at] ?? 0) + 1
  }
  for (const count of counts) assert.ok(count > 850 && count < 1_150, `${counts}`)
})

random('pick returns every value below its bound, and no other', () => {
  const next = seeded(1)
  const seen = new Set(Array.from({ length: 200 }, () => pick(next, 7)))
  assert.equal([...seen].sort(), [0, 1, 2, 3, 4, 5, 6])
})

random('shuffle works in place and produces every permutation', () => {
  const next = seeded(1)
  const orders = new Set<string>()
  for (let i = 0; i < 500; i++) orders.add(shuffle(next, ['a', 'b', 'c', 'd']).join(''))
  assert.is(orders.size, 24)
  const items = [1, 2, 3]
  assert.is(shuffle(next, items), items, 'in place')
})

random.run()
