// limit: 240 s
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { MUTANTS, testMutant } from '../../src/index.ts'

/** A fixed sample from every area. `npm run test:release` tests all mutants. */
const PLAYED = [
  'a receipt is sent before the sync',
  'a replica is trimmed on N - 1 promises',
  'dead nodes leave the roster',
  'a commit is reported before it is final',
  'a batch that deduplication has forgotten counts as new',
  'a full cluster refuses deletes',
  'a node that is referenced again is collapsed',
  'a commit waits for every holder that gossip calls alive',
  'an entry is acknowledged by the leader alone',
  "a restored voter's answer counts for a read",
  'a name has only N voters'
]
const SIZE = { first: 1, seeds: 100, nodes: 12, minutes: 3 }

const mutants = suite('mutants')

mutants('there are at least twenty mutants, and each pattern occurs exactly once in its file', () => {
  assert.ok(MUTANTS.length >= 20)
  assert.is(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length)
  for (const { name, file, find, put } of MUTANTS) {
    const text = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
    assert.is(text.split(find).length, 2, `${name}: not once in ${file}; if that changed, change the mutant`)
    assert.is.not(find, put)
  }
})

for (const name of PLAYED) {
  mutants(`found: ${name}`, async () => {
    const mutant = MUTANTS.find((one) => one.name === name)
    assert.ok(mutant !== undefined)
    const found = await testMutant(mutant, SIZE)
    assert.ok(found.seed !== undefined, `not found in ${found.seeds} seeds`)
  })
}

mutants.run()
