/** The timers and clocks of one process, in virtual time. */
import { getEventListeners } from 'node:events'
import { later, type Process, wallClockMs } from './machine.ts'
import type { ScheduledEvent } from './scheduler.ts'

/** An immediate takes time, or a loop that polls with it would stop the clock. */
const IMMEDIATE_MS = 0.02
/** Node runs a timer with a longer delay after 1 ms. */
const DELAY_MS_MAX = 2 ** 31 - 1

type Callback = (...args: unknown[]) => void

class Timer {
  readonly #schedule: () => ScheduledEvent
  #event: ScheduledEvent

  constructor(process: Process, delayMs: number, run: () => void, repeats = false) {
    this.#schedule = () =>
      later(process, delayMs, () => {
        if (repeats) this.refresh()
        run()
      })
    this.#event = this.#schedule()
  }

  refresh(): this {
    this.close()
    this.#event = this.#schedule()
    return this
  }

  close(): void {
    this.#event.run = undefined
  }

  // A simulated process runs until it calls `exit`, so references have no effect.
  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

/** `node:timers`, whose functions are also globals. */
export function timersOf(process: Process) {
  const starter =
    (repeats: boolean) =>
    (run: Callback, ms = 1, ...args: unknown[]) =>
      new Timer(process, ms >= 1 && ms <= DELAY_MS_MAX ? Math.trunc(ms) : 1, () => run(...args), repeats)
  const clear = (timer?: Timer): void => timer?.close?.()
  return {
    setTimeout: starter(false),
    setInterval: starter(true),
    setImmediate: (run: Callback, ...args: unknown[]) => new Timer(process, IMMEDIATE_MS, () => run(...args)),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear
  }
}

/** `node:timers/promises`. */
export function timerPromisesOf(process: Process) {
  const timers = timersOf(process)
  const wait = (start: (run: Callback) => Timer, value?: unknown, options?: { signal?: AbortSignal }) =>
    new Promise((resolve, reject) => {
      const signal = options?.signal
      const abort = (): void => {
        timer.close()
        const error = new Error('The operation was aborted', { cause: signal?.reason })
        reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }))
      }
      const timer = start(() => {
        signal?.removeEventListener('abort', abort)
        resolve(value)
      })
      if (signal?.aborted) abort()
      else signal?.addEventListener('abort', abort, { once: true })
    })
  return {
    setTimeout: (ms?: number, ...rest: []) => wait((run) => timers.setTimeout(run, ms), ...rest),
    setImmediate: (...rest: []) => wait(timers.setImmediate, ...rest)
  }
}

/** The globals that read a clock. */
export function clocksOf(process: Process) {
  const { scheduler } = process.machine.world
  const startedMs = scheduler.nowMs
  const now = (): number => wallClockMs(process.machine)
  const timeout = (ms: number): AbortSignal => {
    const controller = new AbortController()
    const message = 'The operation was aborted due to timeout'
    later(process, ms, () => controller.abort(new DOMException(message, 'TimeoutError')))
    return controller.signal
  }
  // Node retains a combined signal while it has listeners, and with them the whole memory of a dead process.
  const any = (sources: AbortSignal[]): AbortSignal => {
    const signal = AbortSignal.any(sources)
    process.cleanups.add(() => {
      for (const listener of getEventListeners(signal, 'abort'))
        signal.removeEventListener('abort', listener as () => void)
    })
    return signal
  }
  return {
    performance: { now: () => scheduler.nowMs - startedMs, timeOrigin: now() },
    Date: dateWith(now),
    AbortSignal: abortSignalWith({ timeout, any })
  }
}

/** `Date` on another clock. */
export function dateWith(now: () => number): DateConstructor {
  function SimulatedDate(...args: unknown[]): Date {
    return Reflect.construct(
      Date,
      args.length === 0 ? [now()] : args,
      new.target === SimulatedDate ? Date : new.target
    )
  }
  const { parse, UTC, prototype } = Date
  return Object.assign(SimulatedDate, { now, parse, UTC, prototype }) as unknown as DateConstructor
}

/** `AbortSignal` with other static functions. */
export function abortSignalWith(replaced: Record<PropertyKey, unknown>): typeof AbortSignal {
  return new Proxy(AbortSignal, {
    get: (real, key) => (Object.hasOwn(replaced, key) ? replaced[key] : Reflect.get(real, key))
  })
}
