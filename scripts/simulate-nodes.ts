/**
 * `npm run simulate:nodes`: plays random runs of the shipped node, one seed after the other. Results go to
 * stdout and progress to stderr. It exits with 1 if a seed fails, and with 2 for invalid options.
 */
import { parseArgs } from 'node:util'
import { drawPlan, type Plan } from '../test/simulation/random/plan.ts'
import { type Failure, play } from '../test/simulation/random/play.ts'
import { shrink } from '../test/simulation/random/shrink.ts'

const HELP = `npm run simulate:nodes -- [options]

  --seeds N        number of seeds to run (default 10)
  --first-seed S   first seed (default 1)
  --steps LIST     play only these steps of each seed, such as 3,17,20, or none
  --shrink RUNS    runs to spend on shrinking each failure (default 30)

CAIRN_TRACE=steps prints each step as it is played, and CAIRN_TRACE=all the output of the nodes too.`

const OPTIONS = {
  seeds: { type: 'string', default: '10' },
  'first-seed': { type: 'string', default: '1' },
  steps: { type: 'string' },
  shrink: { type: 'string', default: '30' },
  help: { type: 'boolean' }
} as const

function count(text: string): number {
  if (!/^\d+$/.test(text)) throw new RangeError(`expected a whole number, but got "${text}"`)
  return Number(text)
}

function readOptions() {
  try {
    const { values } = parseArgs({ options: OPTIONS })
    return {
      seeds: count(values.seeds),
      firstSeed: count(values['first-seed']),
      steps: values.steps === 'none' ? [] : values.steps?.split(',').map(count),
      shrinkRuns: count(values.shrink),
      help: values.help
    }
  } catch (error) {
    console.error(`error: ${(error as Error).message}\n\n${HELP}`)
    return process.exit(2)
  }
}

async function shrunkReport(plan: Plan, failure: Failure, runs: number): Promise<string> {
  let { report } = failure
  const stillFails = async (steps: Plan['steps']): Promise<boolean> => {
    console.error(`shrinking seed ${plan.seed}: trying ${steps.length} steps`)
    const result = await play({ ...plan, steps })
    if (result?.kind === failure.kind) report = result.report
    return result?.kind === failure.kind
  }
  const steps = await shrink(plan.steps, stillFails, runs)
  const list =
    steps.length === drawPlan(plan.seed).steps.length
      ? ''
      : ` --steps ${steps.map(({ id }) => id).join(',') || 'none'}`
  const nodes = plan.nodes.map((node, i) => `n${i}: ${JSON.stringify(node)}`)
  const replay = `replay: npm run simulate:nodes -- --first-seed ${plan.seed} --seeds 1 --shrink 0${list}`
  return [report, ...nodes, replay].join('\n')
}

async function main(): Promise<void> {
  const { seeds, firstSeed, steps, shrinkRuns, help } = readOptions()
  if (help) return console.log(HELP)
  let failed = 0
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const drawn = drawPlan(seed)
    const plan = { ...drawn, steps: drawn.steps.filter(({ id }) => steps?.includes(id) ?? true) }
    const failure = await play(plan)
    console.log(`seed ${seed}: ${failure === undefined ? 'passed' : `FAILED, ${failure.kind}`}`)
    if (failure === undefined) continue
    failed++
    console.log(await shrunkReport(plan, failure, shrinkRuns))
  }
  console.log(`${seeds - failed} passed, ${failed} failed`)
  process.exitCode = failed > 0 ? 1 : 0
}

await main()
