/**
 * The claims for a name that a lost machine has failed to create. Only its journal recorded them, and no
 * record of that name will end them. Among friends each machine signs its own claims, so their tombstones
 * cannot end those of another machine that creates the name later.
 */
import { type BlockKey, createLru, type Register } from '@cairn/core'
import { type AllPeersDeps, allPeers } from '../health/all-peers.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { Cluster } from './cluster.ts'

type LostCreationsDeps = AllPeersDeps & OwnKeysDeps & Pick<Shell, 'refs'>

/** Claimants whose result is remembered during a check. */
const CLAIMANTS_MAX = 10_000
/** The sequence of the claims for a name's first record. */
const CREATION_SEQUENCE = 1

/** For a claim of no listed name. */
export type IsLostCreation = (key: BlockKey, claim: Register) => Promise<boolean>

export function lostCreationFinder(shell: LostCreationsDeps, cluster: Cluster): IsLostCreation {
  const results = createLru<string, Promise<boolean>>({ max: CLAIMANTS_MAX })
  const find = async (key: BlockKey, claimant: string): Promise<boolean> => {
    const change = await cluster.changeBehind(key, claimant)
    if (change === undefined || ownKey(shell, change.owner) === undefined) return false
    const { online, offline } = allPeers(shell)
    const isLost = ![shell.claimer.id, ...online, ...offline].includes(change.owner)
    return isLost && (await shell.refs.isAbsent(change.id))
  }
  return async (key, { claimant, sequence }) => {
    if (sequence !== CREATION_SEQUENCE) return false
    const result = results.get(claimant) ?? find(key, claimant)
    results.set(claimant, result)
    return await result
  }
}
