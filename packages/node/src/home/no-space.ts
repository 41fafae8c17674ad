/**
 * The store of a node that offers no space (`--capacity 0`). It keeps its real size, so that it can serve,
 * hand over and delete the blocks from before, but it reports no capacity and accepts no further block.
 */
import type { DiskStatus, Usage } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Store } from '@cairn/store'
import type { NodeDisks } from '../api/disks.ts'

/**
 * The capacity that a node gossips while none of its disks is usable, bytes. With 0 it would cease to be a
 * storing node, and the others would no longer miss its copies.
 */
export const NO_DISK_CAPACITY = 1

const HINT = 'to store blocks here, restart the node with cairn start --capacity SIZE'

/** The capacity to gossip, given that of the usable disks. */
export function gossipedCapacity({ capacity }: Usage, offersNoSpace: boolean | undefined): number {
  return offersNoSpace ? 0 : Math.max(NO_DISK_CAPACITY, capacity)
}

export function storeWithoutSpace(store: Store): Store {
  return {
    ...store,
    usage: () => ({ ...store.usage(), capacity: 0, full: false }),
    // Claims and tombstones are accepted.
    async put(entries, absent) {
      if (entries.every(({ bytes }) => bytes === undefined)) return await store.put(entries, absent)
      throw new CairnError('FULL', 'this node offers no space', { hint: HINT })
    }
  }
}

export function disksWithoutSpace(disks: NodeDisks): NodeDisks {
  const shown = (disk: DiskStatus): DiskStatus => {
    const isOnlyFull = disk.state === 'full' && disk.problem === undefined
    return { ...disk, capacity: 0, state: isOnlyFull ? 'ok' : disk.state }
  }
  return {
    ...disks,
    list: () => disks.list().map(shown),
    async add() {
      throw new CairnError('BAD_CONFIG', 'the disk was not added: this node offers no space', { hint: HINT })
    }
  }
}
