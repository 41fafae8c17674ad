/**
 * A year of daily backups among friends: the shipped node, in compressed virtual time (`test/simulation`). It
 * prints one table for each network, with a column for each rule, and its progress to stderr. It exits with 1
 * if a run breaks off, and with 2 for invalid options.
 */
import { compile, type Program } from '../../test/simulation/machine/bundle.ts'
import { type Simulation, SimulationFailure, simulate } from '../../test/simulation/scenario/simulate.ts'
import { flagsOf } from './flags.ts'
import { countAgeing } from './year/ageing.ts'
import { type Member, NETWORKS, storyOf } from './year/calendar.ts'
import { countDailyWork } from './year/daily-work.ts'
import { playYear } from './year/play.ts'
import { AGEING_ROWS, DAILY_WORK_ROWS, type Finding, type Row, YEAR_ROWS } from './year/requirements.ts'
import { RULES, type Rule, SCALE_EDITS } from './year/rules.ts'

/** A failure lists every step of the year. These last lines also have the output of the nodes. */
const FAILURE_LINES = 80

const flags = flagsOf({
  days: 365,
  backups: 1_000,
  seed: 1,
  network: undefined,
  rule: undefined,
  only: undefined,
  dialable: false,
  files: 60,
  'file-kb': 1_000,
  'tiny-files': 1_000,
  'hour-seconds': 4
})

function refuse(problem: string): never {
  console.error(`error: ${problem}`)
  return process.exit(2)
}

function select<T>(flag: 'network' | 'rule' | 'only', all: Readonly<Record<string, T>>): [string, T][] {
  const chosen = Object.entries(all).filter(([name]) => name === (flags[flag] ?? name))
  return chosen.length > 0 ? chosen : refuse(`--${flag} must be one of ${Object.keys(all).join(', ')}`)
}

interface Case {
  readonly members: readonly Member[]
  readonly rule: Rule
  log(line: string): void
}

/** Resolves to undefined if the run breaks off, so that the other columns are still printed. */
async function attempt<T>({ log }: Case, scenario: (sim: Simulation) => Promise<T>, program?: Program) {
  try {
    return await simulate(flags.seed, scenario, program)
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error
    const [cause, steps = ''] = error.message.split(/\nsteps of seed .*\n/)
    log(`the run broke off: ${cause}\n${steps.split('\n').slice(-FAILURE_LINES).join('\n')}`)
    process.exitCode = 1
    return undefined
  }
}

function textOf(finding: Finding | undefined): string {
  if (finding === undefined) return 'the run is too short'
  return finding.holds === undefined
    ? finding.text
    : `**${finding.holds ? 'holds' : 'FAILS'}:** ${finding.text}`
}

const cellsOf = <T>(rows: readonly Row<T>[], measured: T | undefined): string[] =>
  rows.map(({ judge }) => (measured === undefined ? 'the run broke off' : textOf(judge(measured))))

async function measureYear(one: Case): Promise<string[]> {
  const setting = {
    ...one,
    story: storyOf(flags.days),
    files: flags.files,
    hasNat: !flags.dialable,
    fileBytes: 1_000 * flags['file-kb'],
    hourSeconds: flags['hour-seconds']
  }
  return cellsOf(YEAR_ROWS, await attempt(one, (sim) => playYear(sim, setting), await compile(SCALE_EDITS)))
}

async function measureDailyWork(one: Case): Promise<string[]> {
  const count = (files: number) => {
    one.log(`counting the daily work with ${files} files`)
    return attempt(one, (sim) => countDailyWork(sim, { ...one, files }))
  }
  const [small, large] = [await count(flags['tiny-files']), await count(10 * flags['tiny-files'])]
  return cellsOf(DAILY_WORK_ROWS, small && large && ([small, large] as const))
}

async function measureAgeing(one: Case): Promise<string[]> {
  const count = (sim: Simulation) => countAgeing(sim, { ...one, backups: flags.backups })
  return cellsOf(AGEING_ROWS, await attempt(one, count, await compile(SCALE_EDITS)))
}

for (const name of ['days', 'backups', 'seed', 'files', 'file-kb', 'tiny-files', 'hour-seconds'] as const)
  if (!Number.isInteger(flags[name]) || flags[name] < 1) refuse(`--${name} must be a positive whole number`)
const rules = select<Rule>('rule', RULES)
const parts = select('only', {
  year: { rows: YEAR_ROWS, measure: measureYear },
  counts: { rows: DAILY_WORK_ROWS, measure: measureDailyWork },
  ageing: { rows: AGEING_ROWS, measure: measureAgeing }
}).map(([, part]) => part)

for (const [network, members] of select<readonly Member[]>('network', NETWORKS)) {
  const table = parts.flatMap(({ rows }) => rows.map(({ title, required }) => [title, required]))
  for (const [name, rule] of rules) {
    const log = (line: string): void => {
      const { user, system } = process.cpuUsage()
      console.error(`${Math.round((user + system) / 1e6)} s of CPU, ${network}, ${name} rule: ${line}`)
    }
    const cells: string[] = []
    for (const { measure } of parts) cells.push(...(await measure({ members, rule, log })))
    for (const [i, cell] of cells.entries()) table[i]!.push(cell)
  }
  const head = [
    `${network}, ${flags.days} days, seed ${flags.seed}`,
    'required',
    ...rules.map(([name]) => `${name} rule`)
  ]
  for (const row of [head, head.map(() => '---'), ...table]) console.log(`| ${row.join(' | ')} |`)
  console.log()
}
