/**
 * Request coalescing. A response in flight may predate a new call, so callers that arrive meanwhile share the
 * next request. Under load that request is delayed briefly, so that more callers share it.
 */
import { setTimeout as wait } from 'node:timers/promises'

interface Asking<T> {
  readonly now: Promise<T>
  readonly beganMs: number
  next: Promise<T> | undefined
  /** Number of callers waiting for the next request. */
  waiting: number
}

/** @param apartMs minimum interval between the starts of two requests, if several callers share the second */
export function coalesce<T>(ask: (key: string) => Promise<T>, apartMs = 0): (key: string) => Promise<T> {
  const underWay = new Map<string, Asking<T>>()
  const begin = (key: string): Promise<T> => {
    const asking: Asking<T> = { now: ask(key), beganMs: performance.now(), next: undefined, waiting: 0 }
    underWay.set(key, asking)
    const end = (): void => {
      if (asking.next === undefined) underWay.delete(key)
    }
    asking.now.then(end, end)
    return asking.now
  }
  const follow = async (key: string, asking: Asking<T>): Promise<T> => {
    await asking.now.catch(() => {}) // its own callers handle the failure
    const restMs = asking.beganMs + apartMs - performance.now()
    if (asking.waiting > 1 && restMs > 0) await wait(restMs)
    return await begin(key)
  }
  return (key) => {
    const asking = underWay.get(key)
    if (asking === undefined) return begin(key)
    asking.waiting++
    asking.next ??= follow(key, asking)
    return asking.next
  }
}
