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

reachability.run()
