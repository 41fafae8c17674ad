/**
 * Holders that have just returned, among friends. Until anti-entropy has run, such a holder still counts what
 * an owner has removed meanwhile, and lacks what it has added. A holder cannot tell whether it or its peer is
 * behind, so both report that they differ. The owner then relies on those that were there all along.
 */
import type { Core, PeerId } from '@cairn/core'
import { isPeerOnline } from '@cairn/core'

/** A holder is trusted again after this time, ms, because a full one may never agree. An estimate. */
const CATCH_UP_MS_MAX = 600_000

/** Whether anti-entropy has agreed with each online holder since this node last met it. */
export function isReconciled({ reconciler, holders }: Pick<Core, 'reconciler' | 'holders'>): boolean {
  return [...reconciler.peers.values()].every(
    ({ id, shares, agreedVersion }) => agreedVersion >= 0 || !shares || !isPeerOnline(holders, id)
  )
}

/** Whether a holder may have missed this node's latest puts and removals. */
export function hasJustReturned({ self, membership, steppedMs }: Core, holder: PeerId): boolean {
  const { sinceMs = steppedMs } = membership.table.known.get(holder) ?? {}
  return holder !== self && steppedMs - sinceMs < CATCH_UP_MS_MAX
}
