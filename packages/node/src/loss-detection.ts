/**
 * Wiring of the search for lost blocks: the walk, its schedule, the check of claims, the marker and the
 * lease.
 */
import type { PeerId } from '@cairn/core'
import { type ClaimCheckDeps, startClaimCheck } from './fsck/claim-check.ts'
import { walkNames } from './fsck/name-walk.ts'
import { type LossDetection, withLeaseWatch } from './health/lease-watch.ts'
import { createLossCheck } from './health/loss-check.ts'
import { createLossMarker } from './health/loss-marker.ts'
import { createWalker, type WalkOptions } from './health/walker.ts'

type LossDetectionDeps = ClaimCheckDeps &
  Parameters<typeof walkNames>[0] &
  Parameters<typeof createLossCheck>[0] &
  Parameters<typeof withLeaseWatch>[0]

interface Lifetime {
  siblings: { signers(): readonly { id: PeerId }[] }
  closed: Promise<unknown>
}

export function startLossDetection(shell: LossDetectionDeps, lifetime: Lifetime): LossDetection {
  const walk = (options: WalkOptions) => walkNames(shell, lifetime.siblings.signers(), options)
  const claimCheck = startClaimCheck(shell, walk)
  shell.claims.onMiscount(claimCheck.request)
  void lifetime.closed.then(claimCheck.stop)
  const walker = createWalker(shell, walk)
  void lifetime.closed.then(walker.stop)
  const marker = createLossMarker(shell)
  const watched = withLeaseWatch(shell, { marker, check: createLossCheck(shell, walker, marker) }, lifetime)
  shell.claims.watchLosses(watched.marker.latestLoss)
  return watched
}
