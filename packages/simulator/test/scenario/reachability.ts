// limit: 300 s
// campaign
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { playReachability } from '../../src/scenario/reachability.ts'
import { seedsOr } from '../support/seeds.ts'

const reachability = suite('reachability')

const [first, last] = seedsOr(4, 200)
for (let seed = first; seed <= last; seed++) {
  reachability(`seed ${seed}: every pair finds its best path again, and votes pass or fail in time`, () => {
    assert.is(playReachability(seed), undefined)
  })
}

reachability('an update fails in time if it is the first request of a node that is cut off', () => {
  assert.is(playReachability(89), undefined)
})

reachability.run()
