/** The runs of a node's scheduler as a browser sees and directs them. This state is only in memory. */
import type { Progress } from './jobs.ts'

/** An option of `cairn backup` for one run. */
export type RunOption = 'allow-shrink' | 'no-cache'

/** `cancelled` counts as an attempt, so the next run is at its usual time. `suspended` leaves the run due. */
export type StopReason = 'cancelled' | 'suspended'

export interface ActiveRun {
  /** Aborts with a `StopReason`, and otherwise at the end. */
  readonly signal: AbortSignal
  /** What the user has requested for this run only. */
  readonly option: RunOption | undefined
  progress?: Progress | undefined
  /** The size of all its files, which stands for the total until the run knows that. */
  estimate?: { bytes?: number }
  end(): void
}

export interface RunControl {
  /** Has the scheduler run a backup that is not due. It does nothing for one that is running. */
  request(name: string, option?: RunOption): void
  isRequested(name: string): boolean
  /** Aborts at the next request, to end the scheduler's waits. */
  nextRequest(): AbortSignal
  /** For the scheduler. It fulfils the request. */
  begin(name: string): ActiveRun
  active(name: string): ActiveRun | undefined
  /** Whether the user has cancelled the last run. */
  isCancelled(name: string): boolean
  /** Withdraws the request, and resolves once the run has finished. */
  stop(name: string, reason: StopReason): Promise<void>
}

export function createRunControl(): RunControl {
  const requested = new Map<string, RunOption | undefined>()
  const cancelled = new Set<string>()
  const runs = new Map<string, { run: ActiveRun; stop: AbortController; finished: Promise<void> }>()
  let next = new AbortController()
  return {
    request(name, option) {
      if (runs.has(name)) return
      requested.set(name, option)
      next.abort()
      next = new AbortController()
    },
    isRequested: (name) => requested.has(name),
    nextRequest: () => next.signal,
    begin(name) {
      const stop = new AbortController()
      const { promise: finished, resolve } = Promise.withResolvers<void>()
      const end = (): void => {
        runs.delete(name)
        stop.abort()
        resolve()
      }
      const run = { signal: stop.signal, option: requested.get(name), end }
      requested.delete(name)
      cancelled.delete(name)
      runs.set(name, { run, stop, finished })
      return run
    },
    active: (name) => runs.get(name)?.run,
    isCancelled: (name) => cancelled.has(name),
    async stop(name, reason) {
      if (reason === 'cancelled' && (requested.has(name) || runs.has(name))) cancelled.add(name)
      requested.delete(name)
      runs.get(name)?.stop.abort(reason)
      await runs.get(name)?.finished
    }
  }
}
