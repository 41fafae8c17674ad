// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { collectorChaos, collectorCrashes } from '../../src/experiments/collector.ts'
import { seedsOr } from '../support/seeds.ts'

const collector = suite('the collector against a brute-force mark')

collector('concurrent collectors with faulty indexes end exactly the claims that are not retained', () => {
  const [first, last] = seedsOr(9)
  for (let seed = first; seed <= last; seed++) assert.is(collectorChaos(seed), undefined, `seed ${seed}`)
})

collector('any node finishes a collection that crashed at any step', () => {
  const [first, last] = seedsOr(1)
  for (let seed = first; seed <= last; seed++) assert.is(collectorCrashes(seed), undefined, `seed ${seed}`)
})

collector.run()
