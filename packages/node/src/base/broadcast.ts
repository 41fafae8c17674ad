/**
 * Event fan-out with a bounded queue per listener. A slow listener loses the oldest events and receives their
 * count instead.
 */
import { evictOldest } from '@cairn/core'

/** Queue limit per listener. */
export const WAITING_MAX = 1_000
const RETAINED_MAX = 20

export interface Broadcast<T> {
  emit(event: T): void
  /** Sets the event under this key that each later listener gets first. Undefined withdraws it. */
  retain(key: string, event: T | undefined): void
  /** Yields events from now until the signal aborts or `end` is called. */
  listen(signal?: AbortSignal): AsyncIterableIterator<T>
  end(): void
  listeners(): number
}

interface Listener<T> {
  waiting: T[]
  lost: number
  isClosed: boolean
  wake: () => void
}

export function broadcast<T>(lost: (count: number) => T): Broadcast<T> {
  const listeners = new Set<Listener<T>>()
  const retained = new Map<string, T>()
  let isDone = false

  async function* read(listener: Listener<T>, close: () => void): AsyncGenerator<T, undefined> {
    try {
      while (!listener.isClosed) {
        if (listener.lost > 0) {
          const count = listener.lost
          listener.lost = 0
          yield lost(count)
        }
        const next = listener.waiting.shift()
        if (next !== undefined) yield next
        else if (isDone) return
        else await new Promise<void>((resolve) => (listener.wake = resolve))
      }
    } finally {
      close()
    }
  }
  return {
    emit(event) {
      for (const listener of listeners) {
        listener.waiting.push(event)
        if (listener.waiting.length > WAITING_MAX) {
          listener.waiting.shift()
          listener.lost++
        }
        listener.wake()
      }
    },
    retain(key, event) {
      if (event === undefined) retained.delete(key)
      else retained.set(key, event)
      evictOldest(retained, RETAINED_MAX)
    },
    listen(signal) {
      const isClosed = signal?.aborted === true
      const listener: Listener<T> = {
        waiting: [...retained.values()],
        lost: 0,
        isClosed,
        wake: () => undefined
      }
      const close = (): void => {
        signal?.removeEventListener('abort', close)
        listeners.delete(listener)
        listener.isClosed = true
        listener.wake()
      }
      if (!isClosed && !isDone) {
        listeners.add(listener)
        signal?.addEventListener('abort', close)
      }
      const events = read(listener, close)
      return {
        next: () => events.next(),
        async return() {
          close() // here, because a generator that was never started runs no `finally`
          return await events.return(undefined)
        },
        [Symbol.asyncIterator]() {
          return this
        }
      }
    },
    end() {
      isDone = true
      for (const listener of listeners) listener.wake()
    },
    listeners: () => listeners.size
  }
}
