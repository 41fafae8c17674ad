/**
 * Scenario shrinking by delta debugging (Zeller and Hildebrandt 2002): removes halves of the steps, then
 * quarters and so on, while the rest still fails. The failure itself may change on the way.
 */
import type { Scenario } from './scenario.ts'

/** Maximum number of runs. Each costs as much as the original failure. */
const RUNS_MAX = 200

export function shrink(
  scenario: Scenario,
  fails: (smaller: Scenario) => boolean,
  runsMax = RUNS_MAX
): Scenario {
  let best = endEarlier(scenario, fails)
  let runs = 1
  for (let parts = 2; best.steps.length > 1 && runs < runsMax;) {
    const size = Math.ceil(best.steps.length / parts)
    let isSmaller = false
    for (let from = 0; from < best.steps.length && runs < runsMax;) {
      const steps = best.steps.filter((_, i) => i < from || i >= from + size)
      runs++
      if (fails({ ...best, steps })) {
        best = { ...best, steps }
        isSmaller = true
      } else from += size
    }
    if (isSmaller) parts = Math.max(2, parts - 1)
    else if (size === 1) break
    else parts = Math.min(2 * parts, best.steps.length)
  }
  return best
}

/** Ends the scenario soon after its last step, if it still fails then. */
function endEarlier(scenario: Scenario, fails: (smaller: Scenario) => boolean): Scenario {
  const lastMs = scenario.steps.at(-1)?.atMs ?? scenario.untilMs
  const sooner = { ...scenario, untilMs: Math.min(scenario.untilMs, lastMs + 1_000) }
  return sooner.untilMs < scenario.untilMs && fails(sooner) ? sooner : scenario
}
