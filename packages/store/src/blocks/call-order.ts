/**
 * Calls on one block take effect in the order in which they were made, although only some of them wait for a
 * long block to be hashed. A block that is put and then deleted must be gone in the end.
 */
import type { BlockKey } from '@cairn/core'

export interface CallOrder {
  /**
   * Calls `submit` once `ready` has resolved and every earlier call on these keys was submitted or has
   * failed. If there is nothing to wait for, that is at once. If `ready` rejects, nothing is submitted.
   */
  run<T>(keys: readonly BlockKey[], ready: Promise<void> | undefined, submit: () => Promise<T>): Promise<T>
  /** Resolves once every earlier call was submitted or has failed. */
  settled(): Promise<void>
}

export function createCallOrder(): CallOrder {
  /** For each key with a call that waits: resolves, and never rejects, once its last call was submitted. */
  const last = new Map<BlockKey, Promise<void>>()

  const later = async <T>(
    keys: readonly BlockKey[],
    ready: Promise<void> | undefined,
    submit: () => Promise<T>
  ): Promise<T> => {
    const before = new Set(keys.map((key) => last.get(key)))
    const { promise: submitted, resolve } = Promise.withResolvers<void>()
    for (const key of keys) last.set(key, submitted)
    ready?.catch(() => undefined) // its failure is handled below
    try {
      await Promise.all(before)
      await ready
      return submit() // must take its place before anything else can happen
    } finally {
      resolve()
      for (const key of keys) if (last.get(key) === submitted) last.delete(key)
    }
  }
  return {
    run(keys, ready, submit) {
      const free = ready === undefined && (last.size === 0 || !keys.some((key) => last.has(key)))
      return free ? submit() : later(keys, ready, submit)
    },
    async settled() {
      await Promise.all(last.values())
    }
  }
}
