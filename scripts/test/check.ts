/** Checks other than test files: format, lint, types and simulator seeds. Each counts as one test. */
import { execFile } from 'node:child_process'
import type { Choice } from './choose.ts'
import type { Outcome } from './run.ts'

export interface Check {
  name: string
  /** The arguments of Node, with paths relative to the root. */
  args: readonly string[]
}

const simulate = (args: string): Check => ({
  name: `check: simulate ${args}`,
  args: [...process.execArgv, 'packages/simulator/src/main.ts', ...args.split(' ')]
})

/** The entry points of the tools. On Windows, `node_modules/.bin` has batch files, which need a shell. */
const BIOME = 'node_modules/@biomejs/biome/bin/biome'
const TSC = 'node_modules/typescript/bin/tsc'

/** A check that prints more fails. */
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024

/** Further checkers would repeat each other's work, on cores that the tests need. */
const TSC_FLAGS = ['--checkers', '1', '--pretty', 'false']

const QUICK_CHECKS: readonly Check[] = [
  { name: 'check: biome ci (fix with `npm run format`)', args: [BIOME, 'ci', '--colors=off', '.'] },
  { name: 'check: tsc -b', args: [TSC, '-b', ...TSC_FLAGS] },
  simulate('--seeds 10 --nodes 7 --threads 1')
]

/** The types of tests and scripts. Checking them reads all sources a second time. */
const LONG_CHECKS: readonly Check[] = [
  { name: 'check: tsc -p scripts', args: [TSC, '-p', 'scripts', ...TSC_FLAGS] }
]

/** The simulator's campaigns. `--ci` plays seeds of one hour, checks determinism and tests every mutant. */
const RELEASE_CHECKS: readonly Check[] = [
  simulate('--ci --seeds 60'),
  ...Array.from({ length: 5 }, (_, i) => simulate(`--buckets --seeds 1000 --first-seed ${1_000 * i + 1}`)),
  simulate('--seeds 50 --nodes 7')
]

export const CHECKS: Record<Choice, readonly Check[]> = {
  quick: QUICK_CHECKS,
  rest: LONG_CHECKS,
  all: [...QUICK_CHECKS, ...LONG_CHECKS],
  release: RELEASE_CHECKS
}

/** It needs idle cores, because an emulated node must finish its handshakes in the usual time. */
export const ARM64_CHECK: Check = {
  name: 'check: emulated ARM64',
  args: [...process.execArgv, 'scripts/arm64-check.ts']
}

export async function* runChecks(root: string, checks: readonly Check[]): AsyncGenerator<Outcome> {
  for (const { name, args } of checks) {
    const startedMs = performance.now()
    const { problems, output } = await finished(args, root)
    const seconds = (performance.now() - startedMs) / 1_000
    const failed = problems.length
    yield { name, passed: 1 - failed, failed, skipped: [], seconds, problems, output }
  }
}

function finished(args: readonly string[], cwd: string): Promise<{ problems: string[]; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd, maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) =>
      resolve({
        problems: error ? [`exited with ${error.code ?? error.signal}`] : [],
        output: stdout + stderr
      })
    )
  })
}
