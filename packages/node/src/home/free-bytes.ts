/** The space of a store that new blocks may still take. */
import type { Store } from '@cairn/store'

export function freeBytesOf(store: Store): number {
  if (store.freeBytes !== undefined) return store.freeBytes()
  const { capacity, diskBytes } = store.usage()
  return Math.max(0, capacity - diskBytes)
}
