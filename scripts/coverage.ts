/**
 * `npm run coverage [-- ARGUMENTS]`: runs tests as `npm test` does, and reports the lines of the packages
 * that they have run. It measures the processes of the test files, with their simulated nodes, but not the
 * processes that those start.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const REPORT = join('dist', 'coverage')
const scratch = mkdtempSync(join(tmpdir(), 'cairn-coverage-'))
/** c8 reads every file in it. The simulated program is written beside it. */
const samples = join(scratch, 'samples')

function runNode(args: readonly string[], env: NodeJS.ProcessEnv = {}): number {
  const options = { cwd: root, stdio: 'inherit', env: { ...process.env, ...env } } as const
  return spawnSync(process.execPath, args, options).status ?? 1
}

try {
  const test = [...process.execArgv, 'scripts/test.ts', '--no-check', ...process.argv.slice(2)]
  const testStatus = runNode(test, { TEST_COVERAGE: samples })
  const reportStatus = runNode([
    join('node_modules', 'c8', 'bin', 'c8.js'),
    'report',
    `--temp-directory=${samples}`,
    `--reports-dir=${REPORT}`,
    '--include=packages/*/src/**/*.ts',
    '--exclude=packages/page/**',
    '--exclude-after-remap',
    '--merge-async',
    '--all',
    '--reporter=lcov',
    '--reporter=text-summary'
  ])
  if (reportStatus === 0) console.log(`the report is in ${join(REPORT, 'lcov-report', 'index.html')}`)
  process.exitCode = testStatus || reportStatus
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
