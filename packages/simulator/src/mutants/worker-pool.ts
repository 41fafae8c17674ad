/** Worker pool that runs scenarios in parallel, all with the same mutant or with none. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { Outcome } from '../scenario/play.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Mutant } from './mutants.ts'

/**
 * The size of the young generation. A thread's objects live shortly, so with a large one the collector seldom
 * runs. V8's default is 16.
 */
const YOUNG_MIB = 64
/** The most threads, whatever the machine. */
const THREADS_MAX = 64

/** The number of threads that was asked for, or else one for each CPU core. */
export function threadsOf(asked: number | undefined): number {
  return Math.max(1, Math.min(THREADS_MAX, asked ?? availableParallelism()))
}

export interface ScenarioWorker {
  play(scenario: Scenario): Promise<Outcome>
  close(): Promise<void>
}

/** Starts one thread. It plays what it is given in order. */
export function startWorker(mutant: Mutant | undefined): ScenarioWorker {
  const worker = new Worker(new URL(import.meta.url.replace(/worker-pool(\.\w+)$/, 'worker$1')), {
    workerData: { mutant },
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MIB }
  })
  const waiting: { resolve: (outcome: Outcome) => void; reject: (error: Error) => void }[] = []
  worker.on('message', (outcome: Outcome) => waiting.shift()?.resolve(outcome))
  worker.on('error', (error: Error) => {
    for (const { reject } of waiting.splice(0)) reject(error)
  })
  return {
    play: (scenario) =>
      new Promise((resolve, reject) => {
        waiting.push({ resolve, reject })
        worker.postMessage(scenario)
      }),
    close: async () => {
      await worker.terminate()
    }
  }
}

/** Plays scenarios until there are no more, or one returns true. Each thread takes the next that is free. */
export async function playAll(
  scenarios: Iterator<Scenario>,
  { threads, mutant }: { threads: number; mutant: Mutant | undefined },
  onOutcome: (outcome: Outcome, scenario: Scenario) => boolean
): Promise<void> {
  let isOver = false
  const one = async () => {
    const crew = startWorker(mutant)
    try {
      for (;;) {
        const next = isOver ? undefined : scenarios.next()
        if (next === undefined || next.done === true) return
        if (onOutcome(await crew.play(next.value), next.value)) isOver = true
      }
    } finally {
      await crew.close()
    }
  }
  await Promise.all(Array.from({ length: threads }, one))
}
