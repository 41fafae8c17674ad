/**
 * Lookup of the expired name behind a claim. No node lists such a name, so its claims look like those of a
 * name that is about to be created.
 */
import { type BlockKey, createLru, type Register } from '@cairn/core'
import { readNameById } from '../claims/checked-names.ts'
import type { PeerClocksDeps } from '../health/peer-clocks.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { Cluster } from './cluster.ts'
import { type LedgerWalkDeps, toWalkedName, type WalkedName } from './ledger-walk.ts'

/** Claimants whose result is remembered during a check. */
const CLAIMANTS_MAX = 10_000

/** For a claim of no listed name. The result has the record of a name that retains nothing. */
export type FindExpiredName = (key: BlockKey, claim: Register) => Promise<WalkedName | undefined>

export function expiredNameFinder(shell: LedgerWalkDeps & PeerClocksDeps, cluster: Cluster): FindExpiredName {
  const results = createLru<string, Promise<WalkedName | undefined>>({ max: CLAIMANTS_MAX })
  const find = async (key: BlockKey, claimant: string): Promise<WalkedName | undefined> => {
    const change = await cluster.changeBehind(key, claimant)
    const name = change && (await readNameById(shell, change.id))
    if (name === undefined || name.record.root !== undefined || name.forks.length > 0) return undefined
    return ownKey(shell, name.record.owner) && toWalkedName(shell, name)
  }
  return async (key, { claimant, sequence }) => {
    const result = results.get(claimant) ?? find(key, claimant)
    results.set(claimant, result)
    const name = await result
    return name !== undefined && sequence <= name.sequence ? name : undefined
  }
}
