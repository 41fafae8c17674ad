/** Test report: one line per finished file, the full output of each failing file, and the total last. */
import type { Outcome } from './run.ts'

/** Rows in the table of the slowest files. */
const SLOWEST_FILES = 15

export interface Sum {
  passed: number
  failed: number
  skipped: number
}

export function lineOf({ name, passed, failed, skipped, seconds, cpuSeconds, problems }: Outcome): string {
  const mark = problems.length === 0 ? 'ok  ' : 'FAIL'
  const count = `${passed}/${passed + failed + skipped.length}`
  const cpu = cpuSeconds ? `, ${cpuSeconds.toFixed(1)} s CPU` : ''
  return `${mark} ${name}  ${count}  ${seconds.toFixed(1)} s${cpu}`
}

/** One line for a file that passed. For a file that failed, also its problems and output. */
export function report(outcome: Outcome): string {
  const skips = outcome.skipped.map((why) => `     skipped: ${why}`)
  if (outcome.problems.length === 0) return [lineOf(outcome), ...skips].join('\n')
  const problems = outcome.problems.map((problem) => `     ${problem}`)
  const output = outcome.output
    .trimEnd()
    .split('\n')
    .map((line) => `     | ${line}`)
  return [lineOf(outcome), ...problems, ...skips, ...output].join('\n')
}

/** The files with the most wall and CPU time together, and the totals of a run that took `runSeconds`. */
export function slowest(outcomes: readonly Outcome[], runSeconds: number): string {
  const cost = ({ seconds, cpuSeconds = 0 }: Outcome) => seconds + cpuSeconds
  const cell = (seconds = 0) => (seconds > 0 ? seconds.toFixed(1) : '-').padStart(8)
  const rows = outcomes.toSorted((a, b) => cost(b) - cost(a)).slice(0, SLOWEST_FILES)
  const total = outcomes.reduce((all, { cpuSeconds = 0 }) => all + cpuSeconds, 0)
  return [
    'slowest files:',
    '  wall s   CPU s',
    ...rows.map(({ name, seconds, cpuSeconds }) => `${cell(seconds)}${cell(cpuSeconds)}  ${name}`),
    `${cell(runSeconds)}${cell(total)}  the whole run`
  ].join('\n')
}

export function sum(outcomes: readonly Outcome[]): Sum {
  const total = { passed: 0, failed: 0, skipped: 0 }
  for (const { passed, failed, skipped } of outcomes) {
    total.passed += passed
    total.failed += failed
    total.skipped += skipped.length
  }
  return total
}

export function lastLine({ passed, failed, skipped }: Sum): string {
  return `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`
}
