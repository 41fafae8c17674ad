/** Startup of the node's block store and its damage reporting. */
import type { BlockKey } from '@cairn/core'
import { blockBuffers, type DiskStore, openStore } from '@cairn/store'
import { registerReserve } from './base/disk-reserve.ts'
import type { Shutdown } from './base/shutdown.ts'
import { openDamageLog, type SelectSurplus } from './health/damage-log.ts'
import { scrubOf } from './health/scrub.ts'
import { keptByOthers } from './health/surplus-replicas.ts'
import { proverOf } from './home/claim-proofs.ts'
import type { Settings } from './home/home.ts'
import type { Network } from './home/network.ts'
import { reportLostBlock, reportSalvaged } from './running.ts'
import type { Shell } from './shell/shell.ts'

type DiskDeps = Pick<
  Shell,
  | 'id'
  | 'network'
  | 'core'
  | 'damage'
  | 'events'
  | 'coreRequests'
  | 'dispatch'
  | 'changed'
  | 'expediteSummaries'
  | 'usable'
>

/** Startup note for a data directory that has a network but no store. */
const NEW_STORE =
  'the store is empty although this node has run before; its blocks will be fetched from the other nodes'

interface DiskParts extends Pick<Shell, 'home' | 'log'> {
  settings: Settings
  /** The network stored by an earlier start. */
  known: Network | undefined
  notes: string[]
  ending: Shutdown
  /** The running node, or undefined while it starts. */
  shell(): DiskDeps | undefined
  /** The running node. @throws CairnError BUSY while it starts */
  there(): DiskDeps
}

/** Opens the store. Lost and salvaged blocks are buffered until `opened` reports them to the running node. */
export async function openDisk({ home, settings, known, notes, log, ending, shell, there }: DiskParts) {
  const lost: [BlockKey, number | undefined][] = []
  const saved: BlockKey[] = []
  /** All damaged blocks. The store counts only those found by the scrub and the monitor, not by reads. */
  let damaged = 0
  const store = await openStore({
    memory: blockBuffers.take,
    directory: home.store,
    capacity: settings.capacity,
    ...(known && { prove: proverOf(home.path, known, home.identity) }),
    onLost: (...one) => {
      damaged++
      const running = shell()
      if (running === undefined) lost.push(one)
      else reportLostBlock(running, ...one)
    },
    onSaved: (key) => {
      damaged++
      const running = shell()
      if (running === undefined) saved.push(key)
      else reportSalvaged(running, key)
    },
    onError: (error) => {
      if (shell() === undefined) notes.push(error.message) // the log has no listener yet
      log('error', error.message)
      shell()?.changed() // blocks may have been lost
    }
  })
  ending.add(() => store.close())
  registerReserve(home.path, () => store.giveRoom())
  const besides: SelectSurplus = async (some) => {
    const running = shell()
    return running === undefined ? new Set() : await keptByOthers(running, some)
  }
  const damage = await openDamageLog(home.path, { store, log, besides })
  ending.add(() => damage.close())
  if (store.copied) await adoptCopy(store, notes)
  if (known !== undefined && store.created && store.usage().blocks === 0) notes.push(NEW_STORE)
  return {
    store,
    damage,
    scrub: scrubOf(store, () => there().usable(), damage.isBesides),
    scrubStatus: () => ({ ...store.scrubStatus(), lost: damaged }),
    opened(running: DiskDeps): void {
      for (const one of lost) reportLostBlock(running, ...one)
      for (const one of saved) reportSalvaged(running, one)
    }
  }
}

/**
 * Adopts a store that was copied or restored from a backup. It gets a new id, and all its data counts as
 * unverified. Anti-entropy handles missing and surplus replicas; `net/duplicate-identity.ts` detects two
 * processes with one identity.
 */
async function adoptCopy(store: DiskStore, notes: string[]): Promise<void> {
  await store.adopt()
  notes.push(
    'the store was copied or restored from a backup; it will be scrubbed and synchronized with the other ' +
      'nodes. Do not run the original as well'
  )
}
