/**
 * The packed files that await the nodes of their directory. Equal files have different accesses, which their
 * links receive in order.
 */
import { equalBytes } from '@cairn/core'
import { idOfCid } from '../dag/default-cid.ts'
import { HASH_BYTES, storedBytesOf } from './access.ts'
import type { BlockSet } from './block-set.ts'

export interface PackedLinks {
  /** Also adds the file's page to the set. */
  add(cid: Uint8Array, access: Uint8Array): void
  /** The number of files with this CID that have no link yet. */
  count(id: string): number
  take(id: string): Uint8Array | undefined
  hasPages(): boolean
}

export function createPackedLinks(set: BlockSet): PackedLinks {
  const waiting = new Map<string, { accesses: Uint8Array[]; taken: number }>()
  let lastPage: Uint8Array | undefined
  return {
    add(cid, access) {
      const id = idOfCid(cid)
      const same = waiting.get(id)
      if (same === undefined) waiting.set(id, { accesses: [access], taken: 0 })
      else same.accesses.push(access)
      const page = access.subarray(0, HASH_BYTES)
      if (lastPage === undefined || !equalBytes(page, lastPage)) set.add(page, storedBytesOf(access))
      lastPage = page
    },
    count(id) {
      const same = waiting.get(id)
      return same === undefined ? 0 : same.accesses.length - same.taken
    },
    take(id) {
      const same = waiting.get(id)
      if (same === undefined) return undefined
      if (++same.taken === same.accesses.length) waiting.delete(id)
      return same.accesses[same.taken - 1]
    },
    hasPages: () => lastPage !== undefined
  }
}
