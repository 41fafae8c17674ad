/** The schedule of this node's sweeps. */
import { setTimeout as wait } from 'node:timers/promises'
import { counted, isSweepDue, type SweepHistory, sweepDelayMs } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { runPeriodically } from '../base/periodic.ts'
import { type AllPeersDeps, knowsAllPeers } from '../health/all-peers.ts'
import { titleOf } from '../health/name-status.ts'
import { readSweepHistory, writeSweepHistory } from '../home/sweep-file.ts'
import type { Shell } from '../shell/shell.ts'
import { handOver, type LeakHandoverDeps, serveLeakHandovers } from './leak-handover.ts'
import { remindOwners, servePoolReminders } from './pool-reminders.ts'
import type { PoolReviewDeps } from './pool-review.ts'
import type { FoundLeak } from './suspects.ts'
import { runSweep, type SweepDeps } from './sweep.ts'

type SweepsDeps = SweepDeps & AllPeersDeps & LeakHandoverDeps & PoolReviewDeps & Pick<Shell, 'during'>

const ORPHANS_ADVICE = 'Unless an upload is running, cairn fsck --repair frees their space'

/** A sweep often becomes due while the machine sleeps. Its connections need this long to return, ms. */
const RECONNECT_MS = 10_000

/** Returns the function that stops the sweeps. */
export function startSweeps(shell: SweepsDeps): () => void {
  if (!knowsAllPeers(shell)) return () => undefined
  const { checkClaimsMs: intervalMs, collectedTellMs: pollMs } = shell.core.config
  const abort = new AbortController()
  const { signal } = abort
  let history: SweepHistory | undefined
  /** They are offered at each poll, because their owner or quorum may be offline for hours. */
  let leaks: FoundLeak[] = []

  const sweepIfDue = async (): Promise<void> => {
    if (shell.store.usage().blocks === 0) return
    history ??= await readSweepHistory(shell.home.path)
    if (!isSweepDue(history, Date.now(), intervalMs)) return
    const last = history
    // A sweep that fails is repeated like one that has found something.
    history = { ...last, dueMs: Date.now() + sweepDelayMs(intervalMs, { durationMs: 0, isClean: false }) }
    await wait(Math.min(RECONNECT_MS, pollMs), undefined, { signal, ref: false })
    const startedMs = performance.now()
    const { suspects, isClean, orphans, ...found } = await runSweep(shell, last, signal)
    const outcome = { durationMs: performance.now() - startedMs, isClean }
    history = { dueMs: Date.now() + sweepDelayMs(intervalMs, outcome), suspects }
    leaks = [...found.leaks.values()]
    if (orphans > 0)
      shell.log('warn', `the sweep has found ${counted(orphans, 'claim')} of no name. ${ORPHANS_ADVICE}`)
    await shell.during(writeSweepHistory(shell.home.path, history))
    await remindOwners(shell, found.pooled)
  }
  const logFailure = (what: string) => (error: unknown) => {
    if (!signal.aborted) shell.log('warn', `${what}, and will be repeated: ${asCairnError(error).message}`)
  }
  const poll = async (): Promise<void> => {
    await sweepIfDue().catch(logFailure('the sweep for leaked claims failed'))
    const handovers = forEachDespiteFailures(leaks, (leak) => handOverAndLog(shell, leak))
    await handovers.catch(logFailure('the release of leaked claims failed'))
    leaks = leaks.filter(({ keys }) => keys.length > 0)
  }

  serveLeakHandovers(shell)
  servePoolReminders(shell)
  const stop = runPeriodically(pollMs, poll, logFailure('the sweep for leaked claims failed'))
  return () => {
    abort.abort()
    stop()
  }
}

async function handOverAndLog(shell: SweepsDeps, leak: FoundLeak): Promise<void> {
  const { name, keys } = leak
  const before = keys.length
  try {
    await handOver(shell, leak)
  } finally {
    if (name !== undefined && keys.length < before) {
      const [blocks, title] = [counted(before - keys.length, 'block'), titleOf(name.record.name)]
      shell.log('warn', `the sweep has passed ${blocks} to the collector: ${title} no longer retains them`)
    }
  }
}
