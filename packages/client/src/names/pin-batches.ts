/** Changes of many pins, which are read from a stream as fast as the node commits them. */
import { CairnError, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { checkOptions, type KnownOptions } from '../nodes/known-options.ts'
import type { OpenedPin, Pins, PinToAdd, PinToRemove } from './pin-types.ts'

type Items<T> = Iterable<T> | AsyncIterable<T>

/** Changes in flight. An estimate: they share the node's syncs, and each may need one of its 64 listings. */
const CHANGES_AT_ONCE = 16

type Fields = Exclude<PinToAdd, CID | string>

/** An item may be a listed pin. If another field such as `title` were ignored, the wrong pin would change. */
const LISTED_FIELDS: KnownOptions<OpenedPin> = {
  root: true,
  name: true,
  replicas: true,
  lifetimeMs: true,
  owner: true,
  upload: true,
  blocks: true,
  bytes: true,
  digests: true,
  createdMs: true,
  isDamaged: true,
  hiddenAs: true
}
const ADDED_FIELDS: KnownOptions<OpenedPin & Fields> = { ...LISTED_FIELDS, hide: true, mustExist: true }

export function addAll(pins: Pins, items: Items<PinToAdd>, signal: AbortSignal | undefined): Promise<number> {
  const add = async (item: PinToAdd): Promise<boolean> => {
    const fields = fieldsOf(item)
    checkOptions('an item of client.pins.addAll', fields, ADDED_FIELDS)
    const { root, name, hide, replicas, lifetimeMs, mustExist } = fields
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
  const running = new Set<string>()
  const remove = async (item: PinToRemove): Promise<boolean> => {
    const fields = fieldsOf(item)
    checkOptions('an item of client.pins.rmAll', fields, LISTED_FIELDS)
    // Without any label, a repeated removal would take the root's only other pin.
    const { root, name = '' } = fields
    // Concurrent removals of one pin would both succeed, and count it twice.
    const key = `${root} ${name}`
    if (running.has(key)) return false
    running.add(key)
    try {
      await pins.rm(root, { name })
      return true
    } catch (error) {
      if (CairnError.is(error, 'NOT_FOUND')) return false
      throw error
    } finally {
      running.delete(key)
    }
  }
  return changeAll(items, remove, signal)
}

function fieldsOf<T extends { root: CID | string }>(item: CID | string | T): T | Fields {
  return typeof item === 'object' && 'root' in item ? item : { root: item }
}

/**
 * Applies `change` to each item, and resolves with the number for which it returned true. After a failure it
 * takes no further item, waits for the changes in flight but not for the source, and throws that failure.
 */
async function changeAll<T>(
  items: Items<T>,
  change: (item: T) => Promise<boolean>,
  signal: AbortSignal | undefined
): Promise<number> {
  if (typeof items === 'string') throw new TypeError('expected a list of pins, but got one string')
  // A generator queues concurrent reads, and closes its source when any reader leaves it.
  const shared = (async function* () {
    yield* items
  })()
  let changed = 0
  const failures: unknown[] = []
  const running = new Set<Promise<void>>()
  const failed = Promise.withResolvers<void>()
  const fail = (error: unknown): void => {
    failures.push(error)
    failed.resolve()
  }
  const work = async (): Promise<void> => {
    for await (const item of shared) {
      if (failures.length > 0) return
      const changing = change(item).then((isChanged) => {
        if (isChanged) changed++
      }, fail)
      running.add(changing)
      await changing
      running.delete(changing)
      if (failures.length > 0) return
    }
  }
  const onAbort = (): void => fail(signal?.reason)
  signal?.throwIfAborted()
  signal?.addEventListener('abort', onAbort)
  const workers = Array.from({ length: CHANGES_AT_ONCE }, () => work().catch(fail))
  await Promise.race([Promise.all(workers), failed.promise])
  await Promise.all(running)
  signal?.removeEventListener('abort', onAbort)
  if (failures.length > 0) throw failures[0]
  return changed
}
