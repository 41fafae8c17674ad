/**
 * Least-recently-used cache, bounded by total weight and optionally by age. The total weight never exceeds
 * `max`. The cache reads no clock itself: a cache with an age limit is given a monotonic one.
 */

export interface LruOptions<V> {
  /** Limit on the total weight. Without `weigh`, the number of entries. */
  readonly max: number
  /** The weight of a value, such as its size in bytes. A value heavier than `max` is not stored. */
  readonly weigh?: (value: V) => number
  /** An entry expires `ms` after it was set. Reading it does not extend its life. */
  readonly ttl?: { readonly ms: number; readonly nowMs: () => number }
}

export interface Lru<K, V> {
  /** Returns the value and marks it as the most recently used. */
  get(key: K): V | undefined
  /** Returns the value without changing the eviction order. */
  peek(key: K): V | undefined
  set(key: K, value: V): void
  delete(key: K): void
  clear(): void
  /** The number of entries, including expired ones that have not been looked up since. */
  readonly size: number
}

interface Link {
  older: Link
  newer: Link
}

interface Entry<K, V> extends Link {
  readonly key: K
  readonly value: V
  readonly weight: number
  readonly untilMs: number
}

export function createLru<K, V>({ max, weigh, ttl }: LruOptions<V>): Lru<K, V> {
  const entries = new Map<K, Entry<K, V>>()
  /**
   * Both ends of a ring in order of use. The Map's own order would be slow: deleting and setting a hot key
   * takes time in proportion to the Map's size.
   */
  const ends = {} as Link
  ends.older = ends.newer = ends
  let total = 0

  const unlink = ({ older, newer }: Link): void => {
    older.newer = newer
    newer.older = older
  }
  const append = (entry: Link): void => {
    entry.older = ends.older
    entry.newer = ends
    ends.older.newer = entry
    ends.older = entry
  }
  const remove = (key: K): void => {
    const entry = entries.get(key)
    if (entry === undefined) return
    unlink(entry)
    total -= entry.weight
    entries.delete(key)
  }
  const live = (key: K) => {
    const entry = entries.get(key)
    if (entry === undefined || ttl === undefined || ttl.nowMs() < entry.untilMs) return entry
    remove(key)
    return undefined
  }
  return {
    get(key) {
      const entry = live(key)
      if (entry === undefined) return undefined
      unlink(entry)
      append(entry)
      return entry.value
    },
    peek: (key) => live(key)?.value,
    set(key, value) {
      remove(key)
      const weight = weigh?.(value) ?? 1
      if (weight > max) return
      const untilMs = ttl === undefined ? 0 : ttl.nowMs() + ttl.ms
      const entry = { key, value, weight, untilMs, older: ends, newer: ends }
      append(entry)
      entries.set(key, entry)
      total += weight
      while (total > max && entries.size > 0) remove((ends.newer as Entry<K, V>).key)
    },
    delete: remove,
    clear() {
      entries.clear()
      ends.older = ends.newer = ends
      total = 0
    },
    get size() {
      return entries.size
    }
  }
}

/** Bounds a Map or Set that is iterated or persisted, and so cannot be an `Lru`: drops its first entries. */
export function evictOldest<K>(entries: Map<K, unknown> | Set<K>, max: number): void {
  while (entries.size > max) entries.delete(entries.keys().next().value as K)
}
