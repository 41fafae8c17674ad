/** What the scheduler needs from its node. Each call rejects if its signal aborts. */
import type { Reporter } from '../api/context.ts'
import type { Pending, Schedule } from '../policy/schedules.ts'

export interface Progress {
  doneBytes: number
  totalBytes?: number | undefined
  bytesPerSecond: number
}

export interface Jobs {
  /** Runs the backup between the schedule's commands. */
  backUp(
    schedule: Schedule & { paths: string[] },
    options: Pick<Runner, 'signal' | 'onProgress'>
  ): Promise<{ error: string } | { isIncomplete: boolean; hasAllCopies: boolean }>
  isLatestSafe(schedule: Schedule, signal: AbortSignal): Promise<boolean>
  /** Undefined if the test is inconclusive. */
  restoreSample(schedule: Schedule, signal: AbortSignal): Promise<{ error: string | undefined } | undefined>
  /** Resolves with the reason of a failure. The lack of a quorum is none. */
  publish(pending: Pending, signal: AbortSignal): Promise<string | undefined>
  ping(url: string): Promise<unknown>
}

export interface Runner {
  home: string
  jobs: Jobs
  out: Pick<Reporter, 'info' | 'warn'>
  signal: AbortSignal
  onProgress?(progress: Progress): void
}
