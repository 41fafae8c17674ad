/**
 * Wiring of the search for lost blocks: the walk, its schedule, the check of claims, the marker and the
 * lease.
 */
import type { PeerId } from '@cairn/core'
import { type ClaimCheckDeps, startClaimCheck } from './fsck/claim-check.ts'
import { type ClaimWalkDeps, restoreAllClaims, restoreUnlistedClaims } from './fsck/claim-walk.ts'
import { isAnyMirrorOnline, startMirrorRepair } from './fsck/mirror-repair.ts'
import { findLosses } from './fsck/name-walk.ts'
import { type LossDetection, withLeaseWatch } from './health/lease-watch.ts'
import { createLossCheck } from './health/loss-check.ts'
import { createLossMarker } from './health/loss-marker.ts'
import { createWalker, type WalkOptions, type WalkResult } from './health/walker.ts'

type LossDetectionDeps = ClaimCheckDeps &
  ClaimWalkDeps &
  Parameters<typeof createLossCheck>[0] &
  Parameters<typeof withLeaseWatch>[0]

interface Lifetime {
  siblings: { signers(): readonly { id: PeerId }[] }
  closed: Promise<unknown>
}

export function startLossDetection(shell: LossDetectionDeps, lifetime: Lifetime): LossDetection {
  const walk = (options: WalkOptions) => walkNames(shell, options)
  const claimCheck = startClaimCheck(shell, walk)
  shell.claims.onMiscount(claimCheck.request)
  void lifetime.closed.then(claimCheck.stop)
  const walker = createWalker(shell, walk)
  void lifetime.closed.then(walker.stop)
  void lifetime.closed.then(startMirrorRepair(shell, (options) => routineWalk(shell, options)))
  const marker = createLossMarker(shell)
  const watched = withLeaseWatch(shell, { marker, check: createLossCheck(shell, walker, marker) }, lifetime)
  shell.claims.watchLosses(watched.marker.latestLoss)
  return watched
}

/**
 * After a loss, every walk checks claims. A lost block may be stored again through any name, and then lacks
 * the claims of the others. Where nodes sleep, a new claim may be on a single disk although its block has all
 * its copies, so every walk looks for it in the inventories.
 */
async function walkNames(shell: LossDetectionDeps, options: WalkOptions): Promise<WalkResult> {
  const { losses } = shell
  const checksClaims = options.checksClaims || losses.hasLostBlocks
  const result = await (checksClaims ? restoreAllClaims : routineWalk)(shell, options)
  const isAllClaimed = checksClaims && result.gap === undefined
  const hasLostBlocks = result.lost.length > 0 || (losses.hasLostBlocks && !isAllClaimed)
  if (hasLostBlocks !== losses.hasLostBlocks) {
    losses.hasLostBlocks = hasLostBlocks
    await losses.save()
  }
  return result
}

/** It checks claims only where a copy may belong to somebody else: on a sleeper, or on a mirror. */
async function routineWalk(shell: LossDetectionDeps, options: WalkOptions): Promise<WalkResult> {
  if (shell.sleepers.isActive()) return await restoreUnlistedClaims(shell, options)
  return await ((await isAnyMirrorOnline(shell)) ? restoreAllClaims : findLosses)(shell, options)
}
