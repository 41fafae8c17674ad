/** What the inventories say about the copies on sleeping nodes. It needs no other subsystem. */
import { isAsleep, sleepingStoringMembers } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import type { Sleepers } from '../shell/sleep.ts'
import { type ListedCopiesDeps, listedCopies, unlistedBlocks } from './copies.ts'
import { areAllHoldersAsleep, isListed } from './deferred-claims.ts'
import type { SleepFiles } from './sleep-files.ts'
import { isActive } from './state.ts'

export function createSleepers(shell: ListedCopiesDeps & Pick<Shell, 'id'>, files: SleepFiles): Sleepers {
  const { table, deferred } = files
  const { core } = shell
  return {
    isActive: () => isActive(files),
    lossDigests() {
      const asleep = [...table.sources().values()].filter(({ origin }) => isAsleep(core.holders, origin))
      return new Map(asleep.map(({ origin, announcement }) => [origin, announcement.lossDigest]))
    },
    unlistedSleepers: () =>
      sleepingStoringMembers(core.holders).filter((id) => table.sources().get(id)?.isComplete !== true),
    unlistedBlocks: async (keys) => (isActive(files) ? await unlistedBlocks(shell, table, keys) : new Set()),
    listedCopies: async (keys) => (isActive(files) ? await listedCopies(shell, table, keys) : new Map()),
    async sleepingCopies(keys) {
      if (sleepingStoringMembers(core.holders).length === 0) return new Map()
      const copies = await listedCopies(shell, table, keys)
      return new Map([...copies].filter(([, { asleep }]) => asleep.length > 0))
    },
    deferClaims: deferred.defer,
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
