/** Immediate release of the claims that names no longer need, for `gc --now` and `fsck`. */
import { type RefRecord, toEnd } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { ReleaseReport } from '../shell/claims.ts'
import { isCollectorOf } from './collector.ts'
import { releaseLoggedRoots, releaseRecord } from './release.ts'
import type { ReplicaChanges } from './replica-changes.ts'
import type { ClaimingState, ClaimsState } from './state.ts'

/** See `NodeClaims.releaseNow`. */
export async function releaseNow(
  state: ClaimingState,
  replicaChanges: ReplicaChanges,
  scope: 'collector' | 'all'
): Promise<ReleaseReport> {
  const { shell, claimedRoots, fallbacks } = state
  const { uploads } = shell.claims
  let hasFailed = false
  const warn = (error: unknown): void => {
    hasFailed = true
    shell.usable()
    shell.log('warn', `could not release old versions: ${asCairnError(error).message}`)
  }
  fallbacks.expedite()
  if (scope === 'all') await replicaChanges.resume().catch(warn)
  await uploads.releaseAbandoned({ now: true }).catch(warn)

  const uncollected = new Set([...namesWithOldRoots(state), ...(await fallbacks.due())])
  for (const id of new Set([...uncollected, ...(scope === 'all' ? await claimedRoots.due() : [])])) {
    try {
      const outcome = await releaseName(state, id, { withHistory: uncollected.has(id) })
      hasFailed ||= outcome === 'no-quorum' && uncollected.has(id)
      if (typeof outcome === 'object' && uncollected.delete(id)) reportCollected(state, outcome)
    } catch (error) {
      warn(error)
    }
  }
  return {
    pending: [...new Set([...uncollected, ...(await claimedRoots.due()), ...(await uploads.pending())])],
    withFallbacks: await fallbacks.collected(),
    hasFailed
  }
}

/** The names that this node collects, and whose scheduled collection is still to come. */
function namesWithOldRoots({ shell }: ClaimsState): string[] {
  const { table, gc } = shell.core.refs
  const hasOldRoots = (record: RefRecord): boolean => {
    const progress = gc.seen.get(record.id)
    const isCollected = progress?.hash === record.hash && progress.done !== 'no'
    return !isCollected && toEnd(record, false).roots.length > 0
  }
  return [...table.stored.values()]
    .flatMap(({ entry }) => entry.best?.record ?? [])
    .filter((record) => isCollectorOf(shell, record) && hasOldRoots(record))
    .map(({ id }) => id)
}

/** Raises the name's horizon if roots wait for it. Returns the record up to which everything is released. */
async function releaseName(
  state: ClaimsState,
  id: string,
  { withHistory, hasRaised = false }: { withHistory: boolean; hasRaised?: boolean }
): Promise<RefRecord | 'no-quorum' | 'waiting'> {
  const { refs } = state.shell
  const records = await refs.finalRecords(id)
  if (records === undefined) return 'no-quorum'
  if (withHistory) await releaseRecord(state, records.best)
  const { waitsForHorizon } = await releaseLoggedRoots(state, records)
  if (!waitsForHorizon) return records.best
  if (hasRaised) return 'waiting'
  await refs.raiseHorizon(records.best)
  return await releaseName(state, id, { withHistory: true, hasRaised: true })
}

/** Otherwise a removed name would be released again by every call, until its scheduled collection. */
function reportCollected({ shell }: ClaimsState, { id, hash }: RefRecord): void {
  if (shell.core.refs.gc.seen.get(id)?.busy === false)
    shell.dispatch({ type: 'ref-collected', id, hash, expired: false, failed: false })
}
