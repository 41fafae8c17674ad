/** Worker pool that runs scenarios in parallel, all with the same mutant or with none. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { Outcome } from '../scenario/play.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Mutant } from './mutants.ts'

/** Young generation size, MiB (V8's default is 16). Most objects are short-lived, so this makes GC rare. */
const YOUNG_MIB = 64
/** Maximum number of threads on any machine. */
const THREADS_MAX = 64

/** The requested number of threads, or one per CPU core. */
export function threadsOf(requested: number | undefined): number {
  return Math.max(1, Math.min(THREADS_MAX, requested ?? availableParallelism()))
}

export interface ScenarioWorker {
  play(scenario: Scenario): Promise<Outcome>
  close(): Promise<void>
}

/** Starts one worker thread, which runs scenarios in order. */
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

/** Runs scenarios on a pool of threads until none is left or `onOutcome` returns true. */
export async function playAll(
  scenarios: Iterator<Scenario>,
  { threads, mutant }: { threads: number; mutant: Mutant | undefined },
  onOutcome: (outcome: Outcome, scenario: Scenario) => boolean | Promise<boolean>
): Promise<void> {
  let isDone = false
  const one = async () => {
    const worker = startWorker(mutant)
    try {
      for (;;) {
        const next = isDone ? undefined : scenarios.next()
        if (next === undefined || next.done === true) return
        if (await onOutcome(await worker.play(next.value), next.value)) isDone = true
      }
    } finally {
      await worker.close()
    }
  }
  await Promise.all(Array.from({ length: threads }, one))
}
