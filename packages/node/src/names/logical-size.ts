/** The size of names without deduplication, from the cumulative sizes in the links of their roots. */
import { canName, linksOf } from '@cairn/blocks'
import { CairnError, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import { isLeaf } from '../blocks/dag.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import type { Shell } from '../shell/shell.ts'

/** The size in the record of a pin that consists of one leaf. Undefined for any other ref. */
export function leafSizeOf(ref: RefRecordView): number | undefined {
  const pin = pinOf(ref)
  const isOneLeaf =
    pin?.blocks === 1 && isLeaf(pin.root) && canName(pin.root) && rootsOfView(ref).length === 1
  return isOneLeaf ? pin.bytes : undefined
}

/**
 * A name's root that is also pinned counts once, because a backup's name points to its newest state. Too low
 * where links have no sizes, as in DAG-CBOR, or a root cannot be read.
 */
export function createLogicalSize({ reads }: Pick<Shell, 'reads'>, signal: AbortSignal | undefined) {
  /** The roots of names that no pin has had so far, each as often as it occurs. */
  const unpinned = new Map<string, CID[]>()
  let total = 0
  const addRoot = async (root: CID): Promise<void> => {
    try {
      const bytes = await reads.get(root, signal)
      total += linksOf(root, bytes).reduce((sum, { size = 0 }) => sum + size, bytes.length)
    } catch (error) {
      if (!isUnreadable(error) && !CairnError.is(error, 'BAD_DAG')) throw error // the walk reports these
    }
  }
  const addPin = async (ref: RefRecordView): Promise<void> => {
    const size = leafSizeOf(ref)
    for (const root of rootsOfView(ref)) {
      unpinned.delete(`${root}`)
      if (size === undefined) await addRoot(root)
      else total += size
    }
  }
  return {
    /** Call with all names before the first pin. */
    async add(refs: readonly RefRecordView[]): Promise<void> {
      for (const ref of refs) {
        if (pinOf(ref) !== undefined) await addPin(ref)
        else for (const root of rootsOfView(ref)) unpinned.getOrInsert(`${root}`, []).push(root)
      }
    },
    /** Call once, after the last pin. */
    async total(): Promise<number> {
      for (const root of [...unpinned.values()].flat()) await addRoot(root)
      return total
    }
  }
}
