/**
 * The claims of a name that no node lists. They usually belong to a name that is about to be created, and
 * must stay. Two kinds are leaked: those of an expired name, and those of a failed creation.
 */
import { type BlockKey, type Change, createLru, type Register } from '@cairn/core'
import { readNameById } from '../claims/checked-names.ts'
import { type AllPeersDeps, allPeers } from '../health/all-peers.ts'
import type { PeerClocksDeps } from '../health/peer-clocks.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { Cluster } from './cluster.ts'
import { type LedgerWalkDeps, toWalkedName, type WalkedName } from './ledger-walk.ts'

type UnlistedNamesDeps = LedgerWalkDeps & PeerClocksDeps & AllPeersDeps

/** Claimants whose result is remembered during a check. */
const CLAIMANTS_MAX = 10_000
/** The sequence of the claims for a name's first record. */
const CREATION_SEQUENCE = 1

/** The record of an expired name is that of a name that retains nothing. */
type UnlistedName = { type: 'expired'; name: WalkedName } | { type: 'failed-creation' }

/** Undefined if the claim may still be needed. */
export type FindUnlistedName = (key: BlockKey, claim: Register) => Promise<UnlistedName | undefined>

export function unlistedNameFinder(shell: UnlistedNamesDeps, cluster: Cluster): FindUnlistedName {
  const results = createLru<string, Promise<UnlistedName | undefined>>({ max: CLAIMANTS_MAX })
  const find = async (key: BlockKey, claimant: string): Promise<UnlistedName | undefined> => {
    const change = await cluster.changeBehind(key, claimant)
    if (change === undefined) return undefined
    const name = await readNameById(shell, change.id)
    if (name === undefined)
      return (await isFailedCreation(shell, change)) ? { type: 'failed-creation' } : undefined
    if (name.record.root !== undefined || name.forks.length > 0) return undefined
    return ownKey(shell, name.record.owner) && { type: 'expired', name: toWalkedName(shell, name) }
  }
  return async (key, { claimant, sequence }) => {
    const result = results.get(claimant) ?? find(key, claimant)
    results.set(claimant, result)
    const found = await result
    if (found?.type === 'expired') return sequence <= found.name.sequence ? found : undefined
    return sequence === CREATION_SEQUENCE ? found : undefined
  }
}

/**
 * Whether a lost machine has claimed blocks for a name that it failed to create. Only its journal recorded
 * them, and no record will end them. This is safe only among friends, where each machine signs its own
 * claims: their tombstones cannot end those of another machine that creates the name later.
 */
async function isFailedCreation(shell: UnlistedNamesDeps, { owner, id }: Change): Promise<boolean> {
  if (shell.claimer.shared || ownKey(shell, owner) === undefined) return false
  const { online, offline } = allPeers(shell)
  const isLost = ![shell.claimer.id, ...online, ...offline].includes(owner)
  return isLost && (await shell.refs.isAbsent(id))
}
