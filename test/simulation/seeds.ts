// limit: 600 s
// own process
// beside others
// campaign
/** Whole random runs. The sample has a forced recovery and a public network that loses its owner. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { drawPlan } from './random/plan.ts'
import { play } from './random/play.ts'

/** These have found faults that depend on where a record or a root is placed. */
const REGRESSIONS = [23_083, 23_090, 23_129, 25_010, 25_017, 25_025, 25_108, 65_024, 65_037]
const SEEDS = sampleOf([16, 27], [...Array.from({ length: 30 }, (_, i) => i + 1), ...REGRESSIONS])

const runs = suite('random runs')

for (const seed of SEEDS) {
  runs(`seed ${seed}`, async () => {
    const replay = `npm run simulate:nodes -- --first-seed ${seed} --seeds 1`
    assert.is((await play(drawPlan(seed)))?.report, undefined, replay)
  })
}

runs.run()
