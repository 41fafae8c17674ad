/**
 * Detection of a hung disk. Every I/O operation is short, and the thread pool starts them in order, so on a
 * slow or busy disk the oldest pending one keeps changing. A disk hangs if one stays the oldest for too long.
 * Time is counted in ticks of a timer, so a paused process or a clock jump adds only one.
 */
import { CairnError } from '@cairn/core'

const TICK_MS = 1_000
/** Seconds until a disk counts as hung: Linux's timeout of a disk command, and twice a slow spin-up. */
export const HUNG_AFTER_S = 30

export class Watchdog {
  readonly #path: string
  /** In the order in which they began. */
  readonly #pending = new Set<Promise<unknown>>()
  readonly #guarded = new Set<(error: CairnError) => void>()
  readonly #listeners: ((error: CairnError) => void)[] = []
  #oldest: Promise<unknown> | undefined
  #ticks = 0
  #hang: { error: CairnError; answered: Promise<void>; resolve(): void } | undefined
  #timer: NodeJS.Timeout | undefined

  /** @param path names the disk in the error */
  constructor(path: string) {
    this.#path = path
  }

  /** Set from the detection until all pending operations have ended. */
  get error(): CairnError | undefined {
    return this.#hang?.error
  }

  /** Whether an operation has been pending for a tick or more. A synchronous call would probably block. */
  get isStalled(): boolean {
    return this.#ticks > 0 && this.#pending.has(this.#oldest as Promise<unknown>)
  }

  start(): void {
    this.#timer ??= setInterval(() => this.tick(), TICK_MS).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Listeners run in order, before the guarded calls are rejected. */
  onHang(listener: (error: CairnError) => void): void {
    this.#listeners.push(listener)
  }

  /** Resolves once the disk does not hang. */
  async answered(): Promise<void> {
    await this.#hang?.answered
  }

  /** Tracks one I/O operation, and returns it unchanged. */
  watch<T>(io: Promise<T>): Promise<T> {
    const end = (): void => {
      this.#pending.delete(io)
      if (this.#pending.size > 0) return
      this.#hang?.resolve()
      this.#hang = undefined
    }
    this.#pending.add(io)
    io.then(end, end)
    return io
  }

  /**
   * Runs a call of any length, but does not wait for a hung disk. The call is not cancelled.
   * @throws CairnError DISK_FAILED
   */
  guard<T>(call: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#hang !== undefined) throw this.#hang.error
      const work = call()
      const end = (): boolean => this.#guarded.delete(reject)
      this.#guarded.add(reject)
      work.then(resolve, reject)
      work.then(end, end)
    })
  }

  /** `guard` and `watch` for a call that is one operation. */
  run<T>(io: () => Promise<T>): Promise<T> {
    return this.guard(() => this.watch(io()))
  }

  /** Counts one second. */
  tick(): void {
    const [oldest] = this.#pending
    this.#ticks = oldest !== undefined && oldest === this.#oldest ? this.#ticks + 1 : 0
    this.#oldest = oldest
    if (this.#ticks < HUNG_AFTER_S || this.#hang !== undefined) return
    const error = new CairnError(
      'DISK_FAILED',
      `the disk ${this.#path} has not answered for ${HUNG_AFTER_S} s`,
      {
        hint: 'check the system log and its connection; it is used again as soon as it answers'
      }
    )
    const { promise: answered, resolve } = Promise.withResolvers<void>()
    this.#hang = { error, answered, resolve }
    for (const listener of this.#listeners) listener(error)
    for (const reject of this.#guarded) reject(error)
    this.#guarded.clear()
  }
}
