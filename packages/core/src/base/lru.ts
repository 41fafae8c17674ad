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

export function createLru<K, V>({ max, weigh, ttl }: LruOptions<V>): Lru<K, V> {
  /** A Map iterates in insertion order, so the first entry is the least recently used. */
  const entries = new Map<K, { value: V; weight: number; untilMs: number }>()
  let total = 0

  const remove = (key: K): void => {
    total -= entries.get(key)?.weight ?? 0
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
      entries.delete(key)
      entries.set(key, entry)
      return entry.value
    },
    peek: (key) => live(key)?.value,
    set(key, value) {
      remove(key)
      const weight = weigh?.(value) ?? 1
      if (weight > max) return
      entries.set(key, { value, weight, untilMs: ttl === undefined ? 0 : ttl.nowMs() + ttl.ms })
      total += weight
      while (total > max && entries.size > 0) remove(entries.keys().next().value as K)
    },
    delete: remove,
    clear() {
      entries.clear()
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
