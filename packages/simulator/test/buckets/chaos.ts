// limit: 120 s
// campaign
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { playBuckets } from '../../src/buckets/chaos.ts'
import { seedsOr } from '../support/seeds.ts'

const chaos = suite('bucket histories')

chaos('are linearizable under random faults, and every node serves afterwards', async () => {
  const [first, last] = seedsOr(7, 15) // the first seven draw every kind of bucket
  let completed = 0
  for (let seed = first; seed <= last; seed++) {
    const { broken, operations, unknown } = await playBuckets(seed)
    assert.is(broken, undefined, `seed ${seed}`)
    completed += operations - unknown
  }
  assert.ok(completed >= 6 * (last - first + 1), `only ${completed} operations completed`)
})

chaos('depend on the seed alone', async () => {
  const [one, two] = [await playBuckets(2), await playBuckets(2)]
  assert.is(one.hash, two.hash)
  assert.equal(one.log(), two.log())
})

chaos.run()
