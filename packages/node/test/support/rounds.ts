/**
 * Background load for fault tests: repeats an operation and collects its errors. Runs at a 25% duty cycle, so
 * that failures come from the faults and not from CPU starvation.
 */
import { setTimeout as rest } from 'node:timers/promises'

/** A round that takes longer has mostly waited. */
const REST_MS_MAX = 3_000

/** The pause of a load after a round that began at this time. */
export function restAfter(startMs: number): Promise<void> {
  return rest(Math.min(3 * (performance.now() - startMs), REST_MS_MAX))
}

export interface Rounds {
  /** Number of successful rounds. */
  done: number
  errors: string[]
}

/** Starts immediately. `end` waits for the current round and returns the results. */
export function overAndOver(round: (i: number) => Promise<void>): { rounds: Rounds; end(): Promise<Rounds> } {
  const rounds: Rounds = { done: 0, errors: [] }
  let over = false
  const going = (async () => {
    for (let i = 0; !over; i++) {
      const startMs = performance.now()
      try {
        await round(i)
        rounds.done++
      } catch (error) {
        rounds.errors.push(error instanceof Error ? `${error.name}: ${error.message}` : String(error))
      }
      if (!over) await restAfter(startMs)
    }
  })()
  return {
    rounds,
    async end() {
      over = true
      await going
      return rounds
    }
  }
}
