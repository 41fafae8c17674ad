/**
 * The simulator's CLI (`npm run simulate`): runs seeds, a churn trace, a saved scenario or the mutation
 * tests. Results go to stdout and progress to stderr. It exits with 1 if an invariant is violated, a mutant
 * survives, or a trace or saved scenario loses data.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { CairnError } from '@cairn/core'
import { playBuckets } from './buckets/chaos.ts'
import { PLANNED, quietNetwork, tryAttack } from './experiments/attacks.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { draw, testMutants } from './mutants/mutation-testing.ts'
import { playAll, threadsOf } from './mutants/worker-pool.ts'
import { type Outcome, play } from './scenario/play.ts'
import { drawScenario, type Scenario } from './scenario/scenario.ts'
import { shrink } from './scenario/shrink.ts'
import { readTrace, traceScenario } from './scenario/trace.ts'

const HELP = `npm run simulate -- [options]

  --seeds K        number of seeds to run (default 100)
  --first-seed S   first seed (default 1)
  --nodes M        nodes per run (default 12)
  --minutes T      virtual time per run (default 3)
  --days D         virtual time per run, in days
  --whole          simulate quiet periods between faults in full instead of 40 s of each
  --trace FILE     replay seconds,node,event lines (events: up, down, lost, join, leave)
                   to their end, or for --days or --minutes
  --replicas N     replication factor for --trace (default 3)
  --scenario FILE  replay a saved scenario
  --keep FILE      shrink the first failing scenario and save it to FILE
  --teeth          mutation testing: each deliberate bug must be found within --seeds
  --buckets        check bucket histories for linearizability, in one thread; one seed also prints its log
  --strangers      attack a public network of --nodes (300) for --days (90), with and without each defence
  --ci             run 500 seeds of one hour, the mutation tests and a determinism check
  --threads T      worker threads (default: one per CPU core)
  --json           print one line of JSON per result
`

const OPTIONS = {
  seeds: { type: 'string' },
  'first-seed': { type: 'string' },
  nodes: { type: 'string' },
  minutes: { type: 'string' },
  days: { type: 'string' },
  replicas: { type: 'string' },
  trace: { type: 'string' },
  scenario: { type: 'string' },
  keep: { type: 'string' },
  threads: { type: 'string' },
  whole: { type: 'boolean' },
  teeth: { type: 'boolean' },
  buckets: { type: 'boolean' },
  strangers: { type: 'boolean' },
  ci: { type: 'boolean' },
  json: { type: 'boolean' },
  help: { type: 'boolean' }
} as const

interface Settings {
  first: number
  seeds: number
  nodes: number
  minutes: number
  whole: boolean
  threads: number
}

function numberOf(text: string | undefined, otherwise: number, what: string): number {
  const value = text === undefined ? otherwise : Number(text)
  if (Number.isFinite(value) && value > 0) return value
  throw new CairnError('BAD_REQUEST', `--${what} must be a number above 0, not ${text}`, {
    hint: 'see --help'
  })
}

type Values = ReturnType<typeof read>

function read(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: OPTIONS }).values
  } catch (cause) {
    throw new CairnError('BAD_REQUEST', (cause as Error).message, { cause, hint: 'see --help' })
  }
}

function settingsOf(values: Values): Settings {
  const days = values.days === undefined ? undefined : numberOf(values.days, 1, 'days')
  return {
    first: numberOf(values['first-seed'], 1, 'first-seed'),
    seeds: numberOf(values.seeds, values.ci || values.teeth ? 500 : 100, 'seeds'),
    nodes: numberOf(values.nodes, 12, 'nodes'),
    minutes: days === undefined ? numberOf(values.minutes, values.ci ? 60 : 3, 'minutes') : days * 1_440,
    whole: values.whole === true,
    threads: threadsOf(values.threads === undefined ? undefined : numberOf(values.threads, 1, 'threads'))
  }
}

function progress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r${text}\u001b[K`)
}

/** The seconds since the start. */
function seconds(): number {
  return Math.round(performance.now() / 1_000)
}

function print(values: Values, result: object, text: string): void {
  progress('')
  process.stdout.write(`${values.json ? JSON.stringify(result) : text}\n`)
}

function formatOutcome({ seed, hash, broken, lost, acknowledged, repaired, atMs }: Outcome): string {
  const verdict = broken === undefined ? 'holds' : `BROKEN: ${broken}`
  const counts = `${acknowledged} acknowledged, ${lost} lost, ${repaired} repaired`
  return `seed ${seed}  ${hash}  ${Math.round(atMs / 60_000)} min  ${counts}  ${verdict}`
}

/** Prints the replay command and the shrunk steps of a failure. */
function explain(values: Values, settings: Settings, scenario: Scenario): void {
  const { nodes, minutes } = settings
  const size = `--nodes ${nodes} --minutes ${minutes}${settings.whole ? ' --whole' : ''}`
  const isGenerated = values.trace === undefined && values.scenario === undefined
  const short = shrink(scenario, (smaller) => play(smaller).broken !== undefined)
  const again = play(short)
  const replay = isGenerated
    ? `npm run simulate -- --first-seed ${scenario.seed} --seeds 1 ${size}`
    : 'the same command again'
  process.stderr.write(
    `replay: ${replay}\n${short.steps.length} of ${scenario.steps.length} steps are enough`
  )
  process.stderr.write(` for: ${again.broken}\n`)
  for (const step of short.steps) process.stderr.write(`  ${JSON.stringify(step)}\n`)
  if (values.keep !== undefined) writeFileSync(values.keep, `${JSON.stringify(short, null, 1)}\n`)
}

/** @returns the number of runs that violated an invariant, or lost data in a trace or saved scenario */
async function playSeeds(values: Values, settings: Settings, scenarios: Iterator<Scenario>): Promise<number> {
  const failed: Scenario[] = []
  let [done, losses] = [0, 0]
  const { threads } = settings
  // Random faults may destroy all replicas of a block. For a recorded trace, data loss is the result to
  // report.
  const isConfigured = values.trace !== undefined || values.scenario !== undefined
  await playAll(scenarios, { threads, mutant: undefined }, (outcome, scenario) => {
    done++
    progress(`${done} seeds, ${failed.length} broken`)
    if (outcome.broken !== undefined) failed.push(scenario)
    else if (isConfigured && outcome.lost > 0) losses++
    if (values.json || isConfigured || outcome.broken !== undefined || settings.seeds <= 20) {
      const { log, ...rest } = outcome
      print(values, rest, formatOutcome(outcome))
    }
    return false
  })
  const lost = isConfigured ? `, ${losses} with losses` : ''
  if (!values.json) print(values, {}, `${done} seeds, ${failed.length} broken${lost}, after ${seconds()} s`)
  if (failed[0] !== undefined) explain(values, settings, failed[0])
  return failed.length + losses
}

/** Seeds available to find a mutant, however few CI runs otherwise. */
const MUTANT_SEEDS = 500

/** @returns the number of surviving mutants plus seeds that fail without one */
async function playMutants(values: Values, settings: Settings): Promise<number> {
  let [done, missed] = [0, 0]
  const unsound = new Set<number>()
  const seeds = values.ci ? Math.max(settings.seeds, MUTANT_SEEDS) : settings.seeds
  await testMutants(MUTANTS, { ...settings, seeds, minutes: Math.min(settings.minutes, 3) }, (found) => {
    progress(`${++done} of ${MUTANTS.length} mutants`)
    if (found.seed === undefined) missed++
    for (const seed of found.unsound) unsound.add(seed)
    const how = found.seed === undefined ? 'NOT FOUND' : `found by seed ${found.seed}: ${found.broken}`
    print(values, found, `${found.name.padEnd(60)} ${how}`)
  })
  const alone = unsound.size > 0 ? `; seeds that also fail without a mutant: ${[...unsound].join()}` : ''
  const summary = `${MUTANTS.length - missed} of ${MUTANTS.length} found${alone}, after ${seconds()} s`
  print(values, { planted: MUTANTS.length, missed, unsound: [...unsound] }, summary)
  return missed + unsound.size
}

/** @returns the number of attacks that succeed despite all defences, or fail with their defence disabled */
function playAttacks(values: Values, { first }: Settings): number {
  const [days, honest] = [numberOf(values.days, 90, 'days'), numberOf(values.nodes, 300, 'nodes')]
  const size = { seed: first, days, honest, slots: 256 }
  progress('without an attack')
  const quiet = quietNetwork(size)
  print(values, { name: 'no attack', ...quiet.metrics }, `no attack: ${JSON.stringify(quiet.metrics)}`)
  let missed = 0
  for (const planned of PLANNED) {
    for (const isComplete of [true, false]) {
      progress(planned.name)
      const { name, broken, ...summary } = tryAttack(planned, size, { quiet, isComplete })
      if ((broken === undefined) !== isComplete) missed++
      const how = isComplete ? name : '  with its defence disabled'
      print(
        values,
        { name, isWhole: isComplete, broken, ...summary },
        `${how}: ${broken ?? 'holds'} ${JSON.stringify(summary)}`
      )
    }
  }
  return missed
}

/** @returns the number of seeds that violated a guarantee */
async function playBucketSeeds(values: Values, { first, seeds }: Settings): Promise<number> {
  const sum = { seeds, broken: 0, operations: 0, unknown: 0 }
  for (let seed = first; seed < first + seeds; seed++) {
    const { log, ...outcome } = await playBuckets(seed)
    const { nodes, kind, broken } = outcome
    sum.operations += outcome.operations
    sum.unknown += outcome.unknown
    if (broken !== undefined) sum.broken++
    progress(`${seed - first + 1} seeds, ${sum.broken} broken`)
    if (seeds === 1) process.stderr.write(`${log().join('\n')}\n`)
    if (!values.json && broken === undefined) continue
    const replay = `npm run simulate -- --buckets --first-seed ${seed} --seeds 1`
    print(values, outcome, `seed ${seed}  ${nodes} nodes  ${kind}  BROKEN: ${broken}\n  replay: ${replay}`)
  }
  const operations = `${sum.operations} operations, ${sum.unknown} with an unknown outcome`
  print(values, sum, `${seeds} seeds, ${sum.broken} broken, ${operations}, after ${seconds()} s`)
  return sum.broken
}

function checkDeterminism(values: Values, { first, nodes, minutes, whole }: Settings): number {
  const scenario = drawScenario({ seed: first, nodes, minutes, whole })
  const [one, two] = [play(scenario), play(scenario)]
  if (one.hash === two.hash) return 0
  print(
    values,
    { seed: first, hashes: [one.hash, two.hash] },
    `seed ${first} is not deterministic: two runs differ`
  )
  return 1
}

function scenariosOf(values: Values, settings: Settings): Iterator<Scenario> {
  const { first, seeds, nodes, minutes, whole } = settings
  if (values.scenario !== undefined) {
    return [JSON.parse(readFileSync(values.scenario, 'utf8')) as Scenario].values()
  }
  if (values.trace === undefined) return draw(first, seeds, { nodes, minutes, whole })
  const trace = readTrace(readFileSync(values.trace, 'utf8'))
  const replicas = numberOf(values.replicas, 3, 'replicas')
  const ofTrace = values.days === undefined && values.minutes === undefined ? undefined : minutes
  const each = Array.from({ length: values.seeds === undefined ? 1 : seeds }, (_, i) => {
    return traceScenario(trace, {
      seed: first + i,
      replicas,
      nodes: Number(values.nodes ?? 1),
      minutes: ofTrace
    })
  })
  return each.values()
}

async function main(): Promise<void> {
  const values = read(process.argv.slice(2))
  if (values.help) {
    process.stdout.write(HELP)
    return
  }
  const settings = settingsOf(values)
  if (values.strangers) {
    process.exitCode = playAttacks(values, settings) > 0 ? 1 : 0
    return
  }
  if (values.buckets) {
    process.exitCode = (await playBucketSeeds(values, settings)) > 0 ? 1 : 0
    return
  }
  let broken = 0
  if (!values.teeth) broken += await playSeeds(values, settings, scenariosOf(values, settings))
  if (values.ci) broken += checkDeterminism(values, settings)
  if (values.ci || values.teeth) broken += await playMutants(values, settings)
  process.exitCode = broken > 0 ? 1 : 0
}

await main().catch((error: unknown) => {
  const known = CairnError.is(error) ? error : undefined
  process.stderr.write(`error: ${known?.message ?? (error as Error).stack}\n`)
  if (known?.hint !== undefined) process.stderr.write(`hint: ${known.hint}\n`)
  process.exitCode = known?.exit ?? 1
})
