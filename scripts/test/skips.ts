/** The CI rule for skipped tests: a skip is a failure, unless no installation could make the test run. */
import type { Outcome } from './run.ts'

/** Reasons that follow from the kind of machine, not from a missing tool or privilege. */
const EXPECTED = [
  /would install a node here/, // systemd is running, so the test would change the machine
  /features of x64/
]

export function withSkipsAsFailures(outcome: Outcome): Outcome {
  const unexpected = outcome.skipped.filter((reason) => !EXPECTED.some((pattern) => pattern.test(reason)))
  return {
    ...outcome,
    failed: outcome.failed + unexpected.length,
    skipped: outcome.skipped.filter((reason) => !unexpected.includes(reason)),
    problems: [...outcome.problems, ...unexpected.map((reason) => `skipped unexpectedly: ${reason}`)]
  }
}
