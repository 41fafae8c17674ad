// limit: 600 s
// own process
// beside others
// release only
/** Mutation test of `everyday-use.ts`: with a fix undone, one of the seeds that CI plays must fail. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { EVERYDAY_MUTANTS } from './everyday/mutants.ts'
import { playEverydayUse, SAMPLE_SEEDS } from './everyday/play.ts'
import { compile, type Program } from './machine/bundle.ts'
import { SimulationFailure } from './scenario/simulate.ts'

async function firstFailure(program: Program): Promise<string | undefined> {
  for (const seed of SAMPLE_SEEDS) {
    try {
      await playEverydayUse(seed, program)
    } catch (error) {
      if (!(error instanceof SimulationFailure)) throw error
      return `seed ${seed}: ${error.message.split('\n')[0]}`
    }
  }
  return undefined
}

for (const [fault, edit] of Object.entries(EVERYDAY_MUTANTS)) {
  test(`a seed fails if ${fault}`, async () => {
    const failure = await firstFailure(await compile([edit]))
    assert.ok(failure, 'all seeds pass')
    console.log(`${fault}: ${failure}`)
  })
}

test.run()
