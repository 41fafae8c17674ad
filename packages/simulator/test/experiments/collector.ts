// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { claimGroupChaos } from '../../src/experiments/claim-groups.ts'
import { collectorChaos, collectorCrashes } from '../../src/experiments/collector.ts'
import { uploadChaos, uploadsClaimOnce } from '../../src/experiments/direct-uploads.ts'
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

collector('direct uploads retain their claims if they are committed, and lose them if not', () => {
  const [first, last] = seedsOr(4)
  for (let seed = first; seed <= last; seed++) assert.is(uploadChaos(seed), undefined, `seed ${seed}`)
})

collector('the horizon overtakes no upload that is shorter than its window', () => {
  const [first, last] = seedsOr(2)
  for (let seed = first; seed <= last; seed++) assert.is(uploadsClaimOnce(seed), undefined, `seed ${seed}`)
})

collector('a claim group protects exactly the states that have joined it', () => {
  const [first, last] = seedsOr(4)
  for (let seed = first; seed <= last; seed++) assert.is(claimGroupChaos(seed), undefined, `seed ${seed}`)
})

collector.run()
