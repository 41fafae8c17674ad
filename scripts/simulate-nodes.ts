/**
 * `npm run simulate:nodes`: plays random runs of the shipped node, one seed after the other. Results go to
 * stdout and progress to stderr. It exits with 1 if a seed fails or too few mutants are found, and with 2
 * for invalid options.
 */
import { parseArgs } from 'node:util'
import { compile, type Program } from '../test/simulation/machine/bundle.ts'
import { linesBySeverity, type Severity } from '../test/simulation/oracle/violation.ts'
import { canShow, editsOf } from '../test/simulation/random/mutant.ts'
import { MUTANTS } from '../test/simulation/random/mutants.ts'
import { drawPlan } from '../test/simulation/random/plan.ts'
import { type Failure, play } from '../test/simulation/random/play.ts'
import { shrink } from '../test/simulation/random/shrink.ts'
import type { Plan } from '../test/simulation/random/steps.ts'

const HELP = `npm run simulate:nodes -- [options]

  --seeds N        number of seeds to run (default 10)
  --first-seed S   first seed (default 1)
  --steps LIST     play only these steps of each seed, such as 3,17,20, or none
  --shrink RUNS    runs to spend on shrinking each failure (default 30)
  --teeth          play up to N seeds on each mutant, and report how many it takes to find it
  --mutant NAME    play the seeds on this mutant; with --teeth, only on this one

CAIRN_TRACE=steps prints each step as it is played, and CAIRN_TRACE=all the output of the nodes too.`

/** Some fixes have a second line of defence, which hides their mutants. */
const FOUND_SHARE_MIN = 0.75

const OPTIONS = {
  seeds: { type: 'string', default: '10' },
  'first-seed': { type: 'string', default: '1' },
  steps: { type: 'string' },
  shrink: { type: 'string', default: '30' },
  teeth: { type: 'boolean' },
  mutant: { type: 'string' },
  help: { type: 'boolean' }
} as const

function count(text: string): number {
  if (!/^\d+$/.test(text)) throw new RangeError(`expected a whole number, but got "${text}"`)
  return Number(text)
}

function readOptions() {
  try {
    const { values } = parseArgs({ options: OPTIONS })
    if (values.mutant !== undefined && !Object.hasOwn(MUTANTS, values.mutant))
      throw new RangeError(`no such mutant; choose one of ${Object.keys(MUTANTS).join(', ')}`)
    return {
      teeth: values.teeth,
      mutant: values.mutant,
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

type Options = ReturnType<typeof readOptions>

function* plansOf({ seeds, firstSeed, steps }: Options): Generator<Plan> {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const drawn = drawPlan(seed)
    yield { ...drawn, steps: drawn.steps.filter(({ id }) => steps?.includes(id) ?? true) }
  }
}

function replayCommand({ seed, steps }: Plan, mutant: string | undefined): string {
  const words = [`npm run simulate:nodes -- --first-seed ${seed} --seeds 1 --shrink 0`]
  if (steps.length < drawPlan(seed).steps.length)
    words.push(`--steps ${steps.map(({ id }) => id).join(',') || 'none'}`)
  if (mutant !== undefined) words.push(`--mutant ${mutant}`)
  return words.join(' ')
}

async function shrunkReport(
  plan: Plan,
  failure: Failure,
  program: Program | undefined,
  options: Options
): Promise<string> {
  let { report } = failure
  const stillFails = async (steps: Plan['steps']): Promise<boolean> => {
    console.error(`shrinking seed ${plan.seed}: trying ${steps.length} steps`)
    const result = await play({ ...plan, steps }, program)
    if (result?.kind === failure.kind) report = result.report
    return result?.kind === failure.kind
  }
  const steps = await shrink(plan.steps, stillFails, options.shrinkRuns)
  const { nodes, ...network } = plan.network
  return [
    report,
    `network: ${JSON.stringify(network)}`,
    ...nodes.map((node, i) => `n${i}: ${JSON.stringify(node)}`),
    `replay: ${replayCommand({ ...plan, steps }, options.mutant)}`
  ].join('\n')
}

/** Resolves to true if all seeds pass. */
async function playSeeds(options: Options): Promise<boolean> {
  const program = options.mutant === undefined ? undefined : await compile(editsOf(MUTANTS[options.mutant]!))
  const failed = new Map<number, Severity>()
  for (const plan of plansOf(options)) {
    const failure = await play(plan, program)
    const outcome = failure === undefined ? 'passed' : `FAILED (${failure.severity}), ${failure.kind}`
    console.log(`seed ${plan.seed}: ${outcome}`)
    if (failure === undefined) continue
    failed.set(plan.seed, failure.severity)
    console.log(await shrunkReport(plan, failure, program, options))
  }
  console.log(`${options.seeds - failed.size} passed, ${failed.size} failed`)
  for (const line of linesBySeverity(failed)) console.log(`  ${line}`)
  return failed.size === 0
}

const passesBySeed = new Map<number, boolean>()

/** A seed that fails on the shipped program too says nothing about a mutant. */
async function passesUnmutated(plan: Plan): Promise<boolean> {
  if (!passesBySeed.has(plan.seed)) passesBySeed.set(plan.seed, (await play(plan)) === undefined)
  return passesBySeed.get(plan.seed) === true
}

async function findMutant(name: string, options: Options): Promise<string | undefined> {
  const mutant = MUTANTS[name]!
  const program = await compile(editsOf(mutant))
  for (const plan of plansOf(options)) {
    if (!canShow(plan, mutant)) continue
    console.error(`${name}: seed ${plan.seed}`)
    const failure = await play(plan, program)
    if (failure === undefined || !(await passesUnmutated(plan))) continue
    return `found after ${plan.seed - options.firstSeed + 1} seeds, by seed ${plan.seed}: ${failure.kind}`
  }
  return undefined
}

/** Resolves to true if enough mutants are found. */
async function findMutants(options: Options): Promise<boolean> {
  const names = options.mutant === undefined ? Object.keys(MUTANTS) : [options.mutant]
  let found = 0
  for (const name of names) {
    const result = await findMutant(name, options)
    if (result !== undefined) found++
    console.log(`${name}: ${result ?? `NOT FOUND in ${options.seeds} seeds`}`)
  }
  console.log(`${found} of ${names.length} mutants found`)
  return found >= FOUND_SHARE_MIN * names.length
}

const options = readOptions()
if (options.help) console.log(HELP)
else process.exitCode = (await (options.teeth ? findMutants : playSeeds)(options)) ? 0 : 1
