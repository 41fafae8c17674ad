/** What the inventories say about the copies on sleeping nodes. It needs no other subsystem. */
import { type BlockKey, isAsleep, members, sleepingStoringMembers } from '@cairn/core'
import { offlineNodes } from '../shell/node-list.ts'
import { sharesClaims } from '../shell/own-keys.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { ListedCopies, Sleepers } from '../shell/sleep.ts'
import { type ListedCopiesDeps, listedCopies, unlistedBlocks, withoutListedClaim } from './copies.ts'
import { areAllHoldersAsleep, isListed } from './deferred-claims.ts'
import type { SleepFiles } from './sleep-files.ts'
import { isActive } from './state.ts'

type SleepersDeps = ListedCopiesDeps & Pick<Shell, 'id' | 'home'>

export function createSleepers(shell: SleepersDeps, files: SleepFiles): Sleepers {
  const { table, deferred } = files
  const { core } = shell
  const countedCopies = async (keys: readonly BlockKey[]): Promise<Map<BlockKey, ListedCopies>> => {
    const copies = await listedCopies(shell, table, keys)
    if (isOutOfTouch(shell)) for (const [key, one] of copies) copies.set(key, { ...one, claimedAsleep: [] })
    return copies
  }
  return {
    isActive: () => isActive(files),
    lossDigests() {
      const asleep = [...table.sources().values()].filter(({ origin }) => isAsleep(core.holders, origin))
      return new Map(asleep.map(({ origin, announcement }) => [origin, announcement.lossDigest]))
    },
    unlistedSleepers: () =>
      sleepingStoringMembers(core.holders).filter((id) => table.sources().get(id)?.isComplete !== true),
    unlistedBlocks: async (keys) => (isActive(files) ? await unlistedBlocks(shell, table, keys) : new Set()),
    listedCopies: async (keys) => (isActive(files) ? await countedCopies(keys) : new Map()),
    async sleepingCopies(keys) {
      if (sleepingStoringMembers(core.holders).length === 0) return new Map()
      const copies = await countedCopies(keys)
      return new Map([...copies].filter(([, { asleep }]) => asleep.length > 0))
    },
    withoutListedClaim(keys, claimants) {
      const undeferred = keys.filter((key) => !deferred.hasClaimOn(key))
      return withoutListedClaim(shell, table, undeferred, claimants)
    },
    deferClaims: (request, copies) =>
      deferred.defer(request, copies.size > 0 && mayDeferClaims(shell) ? copies : new Map()),
    async deferTombstones(request) {
      if (!isActive(files)) return
      const copies = [...(await listedCopies(shell, table, request.keys))]
      const keys = copies.flatMap(([key, listed]) =>
        isListed(listed) || areAllHoldersAsleep(core.holders, key, request.replicas) ? key : []
      )
      await deferred.deferTombstones(request, keys)
    }
  }
}

function isOwnNodeOffline(shell: SleepersDeps): boolean {
  return offlineNodes(shell).some((peer) => sharesClaims(shell, peer))
}

/**
 * Whether this node has reached no other since its start, and one of them has the user's key. That node may
 * have ended claims while this one was off, so the inventories prove none.
 */
function isOutOfTouch(shell: SleepersDeps): boolean {
  return members(shell.core.membership).length <= 1 && isOwnNodeOffline(shell)
}

/**
 * Another node with the user's key can end the claim that a deferred one relies on. Only the mark protects
 * the block then, so the new record must be where that mark looks. A pin needs no quorum, and may not be.
 */
function mayDeferClaims(shell: SleepersDeps): boolean {
  const online = onlineNodes(shell).length
  return shell.claimer.shared ? online > offlineNodes(shell).length : online > 1 || !isOwnNodeOffline(shell)
}
