/** Changes of many pins, which are read from a stream as fast as the node commits them. */
import { CairnError, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Pins, PinToAdd, PinToRemove } from './pin-types.ts'

type Items<T> = Iterable<T> | AsyncIterable<T>

/** Changes in flight. An estimate: they share the node's syncs, and each may need one of its 64 listings. */
const CHANGES_AT_ONCE = 16

export function addAll(pins: Pins, items: Items<PinToAdd>, signal: AbortSignal | undefined): Promise<number> {
  const add = async (item: PinToAdd): Promise<boolean> => {
    const { root, name, hide, replicas, lifetimeMs, mustExist } = hasRoot(item) ? item : withRoot(item)
    await pins.add(root, { ...omitUndefined({ name, hide, replicas, lifetimeMs, mustExist }), signal })
    return true
  }
  return changeAll(items, add, signal)
}

export function removeAll(
  pins: Pins,
  items: Items<PinToRemove>,
  signal: AbortSignal | undefined
): Promise<number> {
  const remove = async (item: PinToRemove): Promise<boolean> => {
    // Without any label, a repeated removal would take the root's only other pin.
    const { root, name = '' } = hasRoot(item) ? item : withRoot(item)
    try {
      await pins.rm(root, { name })
      return true
    } catch (error) {
      if (CairnError.is(error, 'NOT_FOUND')) return false
      throw error
    }
  }
  return changeAll(items, remove, signal)
}

const hasRoot = <T extends { root: unknown }>(item: CID | string | T): item is T =>
  typeof item === 'object' && 'root' in item

const withRoot = (root: CID | string): Exclude<PinToAdd, CID | string> => ({ root })

/**
 * Applies `change` to each item, and resolves with the number for which it returned true. After a failure it
 * takes no further item, waits for the changes in flight, and throws that failure.
 */
async function changeAll<T>(
  items: Items<T>,
  change: (item: T) => Promise<boolean>,
  signal: AbortSignal | undefined
): Promise<number> {
  // A generator queues concurrent reads, and closes its source when any reader leaves it.
  const shared = (async function* () {
    yield* items
  })()
  let changed = 0
  const failures: unknown[] = []
  const work = async (): Promise<void> => {
    for await (const item of shared) {
      if (failures.length > 0) return
      try {
        signal?.throwIfAborted()
        if (await change(item)) changed++
      } catch (error) {
        failures.push(error)
        return
      }
    }
  }
  const workers = Array.from({ length: CHANGES_AT_ONCE }, () => work().catch((error) => failures.push(error)))
  await Promise.all(workers)
  if (failures.length > 0) throw failures[0]
  return changed
}
