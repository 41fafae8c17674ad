/**
 * Lookup of the expired name behind a claim. No node lists such a name, so its claims look like those of a
 * name that is about to be created.
 */
import { type BlockKey, createLru, hasOutlived, type Register } from '@cairn/core'
import { SKEW_MARGIN_MS } from '@cairn/core/internal'
import { ownKey } from '../shell/own-keys.ts'
import type { Cluster } from './cluster.ts'
import { type CheckedName, claimantsOf, type NamesDeps } from './names.ts'

/** Claimants whose result is remembered during a check. */
const CLAIMANTS_MAX = 10_000

/** For a claim of no listed name. The result has the record of a name that retains nothing. */
export type FindExpiredName = (key: BlockKey, claim: Register) => Promise<CheckedName | undefined>

export function expiredNameFinder(shell: NamesDeps, cluster: Cluster): FindExpiredName {
  const results = createLru<string, Promise<CheckedName | undefined>>({ max: CLAIMANTS_MAX })
  const find = async (key: BlockKey, claimant: string): Promise<CheckedName | undefined> => {
    const change = await cluster.changeBehind(key, claimant)
    const entry = change && (await shell.refs.finalEntry(change.id))
    if (entry?.best === undefined || entry.forks.length > 0) return undefined
    const { record } = entry.best
    if (ownKey(shell, record.owner) === undefined || !hasOutlived(entry.best, Date.now(), SKEW_MARGIN_MS))
      return undefined
    const expired = { ...record, root: undefined, lifetimeMs: 0 }
    return { ...claimantsOf(shell, record), record: expired, forks: [], state: 'stable', isUnreadable: false }
  }
  return async (key, { claimant, sequence }) => {
    const result = results.get(claimant) ?? find(key, claimant)
    results.set(claimant, result)
    const name = await result
    return name !== undefined && sequence <= name.sequence ? name : undefined
  }
}
