/** Worker thread that runs scenarios, optionally applying a mutant before it loads the core. */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parentPort, workerData } from 'node:worker_threads'
import type { Scenario } from '../scenario/scenario.ts'
import type { Mutant } from './mutants.ts'

const { mutant } = workerData as { mutant: Mutant | undefined }
if (mutant !== undefined) plant(mutant)
const { play } = await import('../scenario/play.ts')
const { EXPERIMENTS } = await import('./mutants.ts')
const experiment = mutant?.experiment && EXPERIMENTS[mutant.experiment]
parentPort?.on('message', async (scenario: Scenario) => {
  const { seed } = scenario
  parentPort?.postMessage(
    experiment === undefined ? play(scenario) : { seed, broken: await experiment(seed) }
  )
})

function plant({ file, find, put, name }: Mutant): void {
  const path = fileURLToPath(new URL(`../../../${file}`, import.meta.url))
  const text = readFileSync(path, 'utf8')
  if (text.split(find).length !== 2)
    throw new RangeError(`mutant "${name}": its pattern must occur exactly once in ${file}`)
  registerHooks({
    load(url, context, next) {
      if (!url.startsWith('file:') || fileURLToPath(url) !== path) return next(url, context)
      return { format: 'module-typescript', source: text.replace(find, () => put), shortCircuit: true }
    }
  })
}
