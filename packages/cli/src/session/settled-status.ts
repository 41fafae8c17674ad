/**
 * Network status after a short catch-up. A node that has restarted needs a few seconds to fetch the writes
 * that it missed. That is no failure, but until then the next node must not be stopped.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { NodeStatus } from '@cairn/client'

/** The longest wait, ms. A catch-up after a restart took up to eight seconds on a loaded machine. */
const CATCH_UP_MS_MAX = 15_000
const POLL_MS = 500

type Health = Pick<NodeStatus, 'verdict' | 'alive' | 'members' | 'etaSeconds'>

/** Reads again while all nodes are online and the missing copies are expected within the limit. */
export async function settledStatus<T extends Health>(
  read: () => Promise<T>,
  signal: AbortSignal,
  nowMs = () => performance.now()
): Promise<T> {
  const untilMs = nowMs() + CATCH_UP_MS_MAX
  for (;;) {
    const status = await read()
    const { verdict, alive, members, etaSeconds = Number.POSITIVE_INFINITY } = status
    const isCatchingUp =
      verdict === 'under-replicated' && alive === members && 1_000 * etaSeconds <= CATCH_UP_MS_MAX
    if (!isCatchingUp || nowMs() >= untilMs) return status
    await wait(POLL_MS, undefined, { signal })
  }
}
