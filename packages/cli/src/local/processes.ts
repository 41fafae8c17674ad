/** Polling with a deadline, and process signalling. */
import { setTimeout as wait } from 'node:timers/promises'
import { isAlive } from '../session/home.ts'

/** Default poll interval, ms. Suits checks that cost almost nothing. */
const POLL_MS = 50

export interface Limits {
  limitMs: number
  /** Poll interval, ms. */
  everyMs?: number
  signal?: AbortSignal | undefined
}

/** Polls until `probe` returns a value. Undefined on timeout. */
export async function until<T>(
  probe: () => Promise<T | undefined> | T | undefined,
  { limitMs, everyMs = POLL_MS, signal }: Limits
): Promise<T | undefined> {
  const endMs = performance.now() + limitMs
  for (;;) {
    signal?.throwIfAborted()
    const seen = await probe()
    if (seen !== undefined) return seen
    if (performance.now() >= endMs) return undefined
    await wait(everyMs)
  }
}

/** Returns false if the process is still alive at the deadline. */
export async function untilGone(pid: number, limitMs: number): Promise<boolean> {
  return (await until(() => (isAlive(pid) ? undefined : true), { limitMs })) === true
}

/** Sends a signal. Returns false if the process had already exited. */
export function signalProcess(pid: number, signal: NodeJS.Signals): boolean {
  try {
    process.kill(pid, signal)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false
    throw error
  }
}
