/**
 * The test runner. `npm test` runs the formatter, the linter, the type checker, ten simulator seeds and
 * every quick test; `npm run test:all` adds the long tests. No test is retried. The last line is the total.
 *
 * npm test -- PART_OF_A_PATH ...   only the matching files, long ones included, without the checks
 * --all, --rest                    every test but those of a release; only those that `npm test` leaves out
 * --release                        the campaigns in full, and the quick tests
 * --node PATH                      the binary of Node that runs the test files
 * --no-check                       the test files only
 * --no-skips                       a test that skips fails, and so does a fallback to another Node
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { currentBundle, ensureBundle } from './cli-bundle.mjs'
import { pinnedVersion } from './runtimes.mjs'
import { ARM64_CHECK, CHECKS, type Check, runChecks } from './test/check.ts'
import { batched, type Choice, choose } from './test/choose.ts'
import { findTests, type TestFile } from './test/find.ts'
import { killAll, type Owner, processesOf } from './test/leaks.ts'
import { lastLine, report, slowest, sum } from './test/report.ts'
import { type Outcome, runFiles } from './test/run.ts'
import { runJobs, watchCpus } from './test/schedule.ts'
import { withSkipsAsFailures } from './test/skips.ts'

/** Number of test files that run concurrently. More start while these leave the CPU idle. */
const AT_ONCE = availableParallelism() + 1
const AT_ONCE_MAX = AT_ONCE + availableParallelism()
/** Time limit of a whole campaign, and of a file that gets only the CPU time that others leave. */
const EXTENDED_LIMIT_MS = 3_600_000

const USAGE = 'npm test -- [--all | --rest | --release] [PATH ...]'

/** Tests in these directories start nodes through the CLI. */
const WITH_NODES = ['test/', 'packages/cli/', 'packages/client/']

const root = fileURLToPath(new URL('..', import.meta.url))
const { node, checks, choice, noSkips, filters } = options()
const running = new Set<Owner>()
const outcomes: Outcome[] = []

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    for (const owner of running) {
      killAll(processesOf(owner))
      rmSync(owner.tmp, { recursive: true, force: true })
    }
    const { passed, failed, skipped } = sum(outcomes)
    process.stdout.write(`\nstopped by ${signal}\n\n${lastLine({ passed, failed: failed + 1, skipped })}\n`)
    process.exit(1)
  })
}

const all = findTests(root)
const unmatched = filters.filter((filter) => !all.some(({ path }) => path.includes(filter)))
if (unmatched.length > 0) wrong(`no test file has ${unmatched.join(' or ')} in its path`)
const isNamed = ({ path }: TestFile) => filters.some((part) => path.includes(part))
const chosen = filters.length > 0 ? all.filter(isNamed) : choose(all, choice)

if (noSkips && process.versions.node !== pinnedVersion())
  wrong(
    `this run must use Node ${pinnedVersion()}, and this is Node ${process.versions.node}`,
    'run it through npm, on Linux with libatomic (libatomic1 on Debian)'
  )
const version = execFileSync(node, ['--print', 'process.versions.node'], { encoding: 'utf8' }).trim()
process.stdout.write(`testing on Node ${version}\n`)

// tsc and esbuild are Go programs. They need less CPU time with fewer garbage collections.
process.env.GOGC ??= '300'
if (chosen.some(({ path }) => WITH_NODES.some((folder) => path.startsWith(folder))))
  ensureBundle(process.execPath, process.execArgv)
const bundle = currentBundle()
if (bundle !== undefined) process.env.TEST_BUNDLE = bundle

if (choice === 'release') process.env.CAIRN_RELEASE = '1'
// For what several test files need, such as the packed package. No later run finds it.
const shared = mkdtempSync(join(tmpdir(), 'cairn-run-'))
process.env.TEST_RUN_FOLDER = shared
process.on('exit', () => rmSync(shared, { recursive: true, force: true }))

const exclusive = jobsOf(chosen.filter((file) => file.exclusive))
const untimed = chosen.filter((file) => file.untimed && !file.exclusive)
const queue = [
  () => runAll(filters.length > 0 || checks === CHECKS.release ? [] : checks),
  ...jobsOf(chosen.filter((file) => !file.untimed && !file.exclusive))
]
const concurrency = { min: AT_ONCE, max: AT_ONCE_MAX, watchLoad: watchCpus }
const fixed = (count: number) => ({ ...concurrency, min: count, max: count })
// Files that only compute use the CPU while others wait: throughout a long run, or at the end of a short one.
if (exclusive.length === 0) {
  await runJobs([...queue, ...jobsOf(untimed)], concurrency)
} else {
  await Promise.all([
    runJobs(exclusive, fixed(choice === 'release' ? 1 : availableParallelism())).then(() =>
      runJobs(queue, concurrency)
    ),
    runJobs(jobsOf(untimed, { background: true }), fixed(availableParallelism()))
  ])
}
if (checks === CHECKS.release && filters.length === 0) {
  await runAll([ARM64_CHECK])
  await runJobs(
    checks.map((check) => () => runAll([check])),
    fixed(availableParallelism())
  )
}
finish()

async function runAll(some: readonly Check[]): Promise<void> {
  for await (const outcome of runChecks(root, some)) show(outcome)
}

function jobsOf(files: readonly TestFile[], { background = false } = {}): (() => Promise<void>)[] {
  const isExtended = background || choice === 'release' || process.env.TEST_COVERAGE !== undefined
  return batched(files).map((batch) => async () => {
    const limited = batch.map((file) => (isExtended ? { ...file, limitMs: EXTENDED_LIMIT_MS } : file))
    for await (const outcome of runFiles(limited, { root, node, running, background }))
      show(noSkips ? withSkipsAsFailures(outcome) : outcome)
  })
}

function show(outcome: Outcome): void {
  outcomes.push(outcome)
  process.stdout.write(`${report(outcome)}\n`)
}

function finish(): void {
  if (filters.length === 0) process.stdout.write(`\n${slowest(outcomes, process.uptime())}\n`)
  const failing = outcomes.filter(({ problems }) => problems.length > 0)
  if (failing.length > 0) {
    process.stdout.write(`\nfailed:\n${failing.map(({ name }) => `  ${name}\n`).join('')}`)
  }
  const total = sum(outcomes)
  process.exitCode = total.failed > 0 || total.passed === 0 ? 1 : 0
  process.stdout.write(`\n${lastLine(total)}\n`)
}

interface Options {
  node: string
  checks: readonly Check[]
  choice: Choice
  noSkips: boolean
  filters: string[]
}

function options(): Options {
  try {
    const { values, positionals } = parseArgs({
      options: {
        node: { type: 'string' },
        'no-check': { type: 'boolean', default: false },
        all: { type: 'boolean', default: false },
        rest: { type: 'boolean', default: false },
        release: { type: 'boolean', default: false },
        'no-skips': { type: 'boolean', default: false }
      },
      allowPositionals: true
    })
    const { node = process.execPath } = values
    if (!existsSync(node)) throw new Error(`no Node at ${node}`)
    const choice = (['release', 'all', 'rest'] as const).find((name) => values[name]) ?? 'quick'
    return {
      node,
      checks: values['no-check'] ? [] : CHECKS[choice],
      choice,
      noSkips: values['no-skips'],
      filters: positionals
    }
  } catch (error) {
    return wrong((error as Error).message)
  }
}

function wrong(message: string, hint = USAGE): never {
  process.stderr.write(`error: ${message}\nhint: ${hint}\n`)
  process.exit(2)
}
