/**
 * The walk that claims again whatever the user's names retain and do not claim. It follows a rescue by the
 * mark, a miscount and a loss of blocks, and where nodes sleep any event that may have cost a disk. In a
 * network without marks it also runs periodically.
 */
import { CairnError, claimSequence, LISTING_KEYS, type Retention } from '@cairn/core'
import { type CheckedName, claimantsOf } from '../claims/checked-names.ts'
import type { Finding } from '../claims/findings.ts'
import { type RestoreClaimsDeps, restoreClaims } from '../claims/restore-claims.ts'
import { titleOf } from '../health/name-status.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { ownKeyIds } from '../shell/own-keys.ts'
import { CURRENT_KEYS } from '../shell/ref-pages.ts'
import { type ClaimRepair, checkName, isClaimedHere, type Walk } from './name-check.ts'
import { type NameWalkDeps, walkOwnNames, walkTogether } from './name-walk.ts'

export type ClaimWalkDeps = NameWalkDeps & RestoreClaimsDeps

/** It also finds the lost blocks. */
export function restoreAllClaims(shell: ClaimWalkDeps, options: WalkOptions): Promise<WalkResult> {
  return walkGroupsFirst(shell, options, (walk, names) =>
    checkClaims(shell, walk, names, async (_, keys) => new Set(keys))
  )
}

/**
 * The same for the claims that no inventory lists, so that only those are requested from their holders. The
 * names of an absent sibling are left to their renewal, which also ends the claims that it has made.
 */
export function restoreUnlistedClaims(shell: ClaimWalkDeps, options: WalkOptions): Promise<WalkResult> {
  return walkGroupsFirst(shell, options, async (walk, names) => {
    await walkTogether(walk, names) // otherwise each name would send inquiries of its own
    await checkClaims(shell, walk, names, async ({ record }, keys) => {
      if (!isClaimedHere(shell, record)) return new Set()
      const { protecting } = claimantsOf(shell, record, ownKeyIds(shell))
      return await shell.sleepers.withoutListedClaim(keys, protecting)
    })
  })
}

/** A claim group only repeats the trees of its pins, but it has their claims, so it comes first. */
function walkGroupsFirst(
  shell: ClaimWalkDeps,
  options: WalkOptions,
  visit: (walk: Walk, names: readonly Retention[]) => Promise<void>
): Promise<WalkResult> {
  const groupKeys = [LISTING_KEYS.names]
  return walkOwnNames(shell, options, [groupKeys, CURRENT_KEYS], (walk, names, keys) =>
    visit(
      walk,
      names.filter(({ kind }) => (kind === 'claim-group') === (keys === groupKeys))
    )
  )
}

async function checkClaims(
  shell: ClaimWalkDeps,
  walk: Walk,
  names: readonly Retention[],
  doubtfulAmong: ClaimRepair['doubtfulAmong']
): Promise<void> {
  const repair: ClaimRepair = {
    doubtfulAmong,
    claim: (name, blocks) => claimAgain(shell, walk.result, name, blocks),
    onMissingInGroup: (group, blocks) => passTombstones(shell, group, blocks)
  }
  for (const { record } of names) await checkName(walk, record, repair)
}

/** A failure does not end the walk. */
async function claimAgain(
  shell: ClaimWalkDeps,
  result: WalkResult,
  name: CheckedName,
  blocks: readonly Finding[]
): Promise<boolean> {
  const what = `${blocks.length} of the blocks of ${titleOf(name.record.name)} had no claim`
  try {
    const isComplete = await restoreClaims(shell, name, blocks)
    if (name.state === 'no-quorum')
      result.gap ??= `${what}, and the name has no quorum. Start the offline nodes`
    else shell.log('warn', `${what}, and could have been collected; they are protected again`)
    return isComplete
  } catch (error) {
    if (!CairnError.is(error)) throw error
    const failure = `${what}, and could not be claimed: ${error.message}`
    result.gap ??= failure
    shell.log('error', `${failure}; run cairn fsck --repair`)
    return false
  }
}

/**
 * A backup that stores lost blocks again claims them at its group's sequence, and a tombstone wins a tie. So
 * an empty commit takes the group past the tombstones under which they were collected.
 */
async function passTombstones(
  { claimer, refs }: ClaimWalkDeps,
  { record, state }: CheckedName,
  missing: readonly Finding[]
): Promise<void> {
  const isTied = missing.some(({ tombstone }) => tombstone?.sequence === claimSequence(record))
  if (isTied && state === 'stable' && record.owner === claimer.id) await refs.raiseHorizon(record)
}
