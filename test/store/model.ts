/**
 * The disk store against a plain model, through deletions, compactions, restarts and crashes. A seed fixes
 * the calls up to the first crash, but not their timing against compaction, so replay a failure a few times.
 */
// limit: 600 s
// campaign
// beside others
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { type Counts, playSeed } from '../../packages/store/test/maintenance/random-run.ts'

const [FIRST, LAST] = seedsOr(4, 300)
const played: Counts[] = []

for (let seed = FIRST; seed <= LAST; seed++)
  test(`CAIRN_SEEDS=${seed}-${seed}: every block is as the model says`, async () => {
    played.push(await playSeed(seed))
  })

// A single seed may lack either.
if (LAST - FIRST >= 3)
  test('the seeds have compacted segments and interrupted calls', () => {
    const sum = (name: keyof Counts) => played.reduce((all, counts) => all + counts[name], 0)
    assert.ok(sum('compactedSegments') > played.length)
    assert.ok(sum('interruptedCalls') > 0)
  })

test.run()
