/**
 * Pauses of a node's commits to a bucket. A busy leader starts each commit as the last one ends, so any other
 * update of the ref would always lose. A pause only reduces contention, and ends by itself.
 */
import { type Runtime, suspend, type Task } from '../base/task.ts'

/** Longest pause, ms: enough to close a log and to vote, and far below the timeouts of S3 clients. */
const PAUSE_MS_MAX = 5_000
/** Serial requests of an update: drain, read, seal, store, and two votes. */
const PAUSE_REQUESTS = 6

export interface CommitPauses {
  /** Runs a commit once the bucket is not paused. */
  run<T>(name: string, commit: () => Task<T>): Task<T>
  /** Starts or renews a pause. Ends once the commits in flight have, or with the pause. */
  pause(name: string, id: string): Task<void>
  resume(name: string, id: string): void
}

interface Gate {
  /** Cancels the timer of each pause. */
  readonly pauses: Map<string, () => void>
  /** The callers of `run`, and those of `pause`. */
  readonly waiting: (() => void)[]
  readonly draining: (() => void)[]
  running: number
}

/** @param slackMs what to add to the timeout of one request, because the nodes are far apart */
export function createCommitPauses(runtime: Pick<Runtime, 'after'>, slackMs = () => 0): CommitPauses {
  /** Only buckets with a commit or a pause have a gate. */
  const gates = new Map<string, Gate>()

  function gateOf(name: string): Gate {
    const gate = gates.getOrInsertComputed(name, () => ({
      pauses: new Map(),
      waiting: [],
      draining: [],
      running: 0
    }))
    return gate
  }
  function advance(name: string, gate: Gate): void {
    const isOpen = gate.pauses.size === 0
    const admitted = isOpen ? gate.waiting.splice(0) : []
    const drained = isOpen || gate.running === 0 ? gate.draining.splice(0) : []
    gate.running += admitted.length
    if (isOpen && gate.running === 0) gates.delete(name)
    for (const wake of [...drained, ...admitted]) wake()
  }
  function resume(name: string, id: string): void {
    const gate = gateOf(name)
    gate.pauses.get(id)?.()
    gate.pauses.delete(id)
    advance(name, gate)
  }
  return {
    resume,
    *run(name, commit) {
      const gate = gateOf(name)
      if (gate.pauses.size === 0) gate.running++
      else yield* suspend<void>((resolve) => void gate.waiting.push(resolve))
      try {
        return yield* commit()
      } finally {
        gate.running--
        advance(name, gate)
      }
    },
    *pause(name, id) {
      const gate = gateOf(name)
      gate.pauses.get(id)?.()
      const cancel = runtime.after(PAUSE_MS_MAX + PAUSE_REQUESTS * slackMs(), () => resume(name, id))
      gate.pauses.set(id, cancel)
      if (gate.running > 0) yield* suspend<void>((resolve) => void gate.draining.push(resolve))
    }
  }
}
