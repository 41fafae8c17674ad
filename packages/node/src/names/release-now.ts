/** Immediate release of the claims that names no longer need, ahead of the collector's schedule. */
import { type RefRecord, toEnd } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { isCollectorOf } from './ref-claims.ts'
import { finalEntry, raiseHorizon } from './ref-gc.ts'
import type { State } from './ref-state.ts'
import { release } from './ref-updates.ts'

type ReleaseNowDeps = Pick<Shell, 'core'>

/** See `NodeRefs.releaseNow`. */
export async function releaseNow(
  state: State,
  scope: 'collector' | 'all'
): ReturnType<Shell['refs']['releaseNow']> {
  const { shell, claims, fallbacks } = state
  const { uploads } = shell().refs
  let hasFailed = false
  const warn = (error: unknown): void => {
    hasFailed = true
    shell().usable()
    shell().log('warn', `could not release old versions: ${asCairnError(error).message}`)
  }
  await state.missedClaims.restore().catch(warn) // no grace period protects those blocks
  fallbacks.expedite()
  if (scope === 'all') await state.replicaChanges.resume().catch(warn)
  await uploads.sweep({ now: true }).catch(warn)
  const records = [...shell().core.refs.table.stored.values()]
    .flatMap(({ entry }) => entry.best?.record ?? [])
    .filter((record) => isCollectorOf(state.shell(), record))
  const owed = new Set(records.filter((record) => hasOldRoots(shell(), record)).map(({ id }) => id))
  for (const id of await fallbacks.due()) owed.add(id)
  /** Returns the record if some roots wait for its horizon. */
  const releaseOne = async (id: string, isOwed: boolean): Promise<RefRecord | undefined> => {
    const { best, forks = [] } = (await finalEntry(state, id)) ?? {}
    hasFailed ||= isOwed && best === undefined // the name has no quorum
    if (best === undefined) return undefined
    const forked = forks.map(({ record }) => record)
    if (isOwed) await release(state, best.record, { expired: false })
    if (await claims.check(best.record, forked)) return best.record
    // Otherwise a removed name would be released again by every call, until its scheduled collection.
    if (owed.delete(id) && shell().core.refs.gc.seen.get(id)?.busy === false)
      shell().dispatch({ type: 'ref-collected', id, hash: best.record.hash, expired: false, failed: false })
    return undefined
  }
  for (const id of new Set([...owed, ...(scope === 'all' ? await claims.due() : [])])) {
    try {
      const deferred = await releaseOne(id, owed.has(id))
      if (deferred === undefined) continue
      await raiseHorizon(state, deferred)
      await releaseOne(id, true)
    } catch (error) {
      warn(error)
    }
  }
  return {
    pending: [...new Set([...owed, ...(await claims.due()), ...(await uploads.pending())])],
    withFallbacks: await fallbacks.collected(),
    hasFailed
  }
}

function hasOldRoots({ core }: ReleaseNowDeps, record: RefRecord): boolean {
  const seen = core.refs.gc.seen.get(record.id)
  return (seen?.hash !== record.hash || seen.done === 'no') && toEnd(record, false).roots.length > 0
}
