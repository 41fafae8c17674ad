// own process
// beside others
/** The first episode of two random runs on two nodes: crashes, and the trash beside a second person. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawPlan } from './random/plan.ts'
import { play } from './random/play.ts'

const SEEDS = [282, 356]

const runs = suite('short random runs')

for (const seed of SEEDS) {
  runs(`seed ${seed}`, async () => {
    const plan = drawPlan(seed, 1)
    const steps = plan.steps.map(({ id }) => id).join(',')
    const replay = `npm run simulate:nodes -- --first-seed ${seed} --seeds 1 --steps ${steps}`
    assert.is((await play(plan))?.report, undefined, replay)
  })
}

runs.run()
