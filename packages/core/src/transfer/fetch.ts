/**
 * Fetch scheduler for reads and repairs: requests, hedging, retries and timeouts. A read also asks the next
 * member when the first is slow (`hedge.ts`) or silent. Repairs run within a window, blocks with the fewest
 * known replicas first. This is the entry point; the `fetch-*.ts` files are its parts.
 */
import type { Holders } from '../placement/holders.ts'
import { assignWants } from './fetch-assignment.ts'
import { abortTransfer, bypassLate } from './fetch-replies.ts'
import type { FetchAction, Fetches } from './fetch-state.ts'
import { abandonAtMs, currentTimeouts, failedAtMs, lateAtMs, silentAtMs } from './fetch-timeouts.ts'
import { raiseLatency } from './peer-load.ts'
import { updateThrottle } from './repair-throttle.ts'
import { wantsDeadline } from './want-list.ts'

export { fetchForget, onFetchEnd, onFetched } from './fetch-replies.ts'
export {
  cancelQueuedRepairs,
  cancelRead,
  hasRepairCapacity,
  onWantStored,
  want
} from './fetch-requests.ts'
export { createFetches, type FetchAction, type Fetches } from './fetch-state.ts'

/** Starts fetches, hedges silent transfers and cancels those that timed out. */
export function fetchTick(fetches: Fetches, holders: Holders, nowMs: number): FetchAction[] {
  const actions: FetchAction[] = []
  updateThrottle(fetches.throttle, fetches.repairing > 0, nowMs)
  const timeouts = currentTimeouts(fetches)
  for (const transfer of fetches.transfers.values()) {
    if (nowMs >= abandonAtMs(timeouts, transfer)) {
      abortTransfer(fetches, transfer, { outcome: 'silent', reason: 'no answer in time' }, nowMs)
      actions.push({ type: 'cancel-fetch', transfer: transfer.id })
    } else if (!transfer.silent && nowMs >= silentAtMs(timeouts, transfer)) {
      transfer.silent = true
      transfer.hedged = nowMs < failedAtMs(timeouts, transfer)
      raiseLatency(fetches.loads, transfer.from, nowMs - transfer.startedMs)
      fetches.wakeMs = nowMs
    }
    if (!transfer.late && nowMs >= lateAtMs(timeouts, transfer)) bypassLate(fetches, transfer, nowMs)
  }
  if (Math.min(fetches.wakeMs, wantsDeadline(fetches.wants)) > nowMs) return actions
  fetches.wakeMs = Number.POSITIVE_INFINITY
  actions.push(...assignWants(fetches, holders, nowMs))
  updateThrottle(fetches.throttle, fetches.repairing > 0, nowMs)
  return actions
}

export function fetchDeadline(fetches: Fetches): number {
  let next = Math.min(fetches.wakeMs, wantsDeadline(fetches.wants))
  const timeouts = currentTimeouts(fetches)
  for (const transfer of fetches.transfers.values()) {
    next = Math.min(next, transfer.silent ? abandonAtMs(timeouts, transfer) : silentAtMs(timeouts, transfer))
    if (!transfer.late) next = Math.min(next, lateAtMs(timeouts, transfer))
  }
  return next
}
