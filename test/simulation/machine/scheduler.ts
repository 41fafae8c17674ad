/**
 * Virtual time: one binary heap of events, ordered by time and then by insertion. Each event runs in a real
 * `setImmediate` of its own, so all its promise jobs end before the next event begins.
 */

/** Events per turn of the real event loop. A turn costs more than an event. */
const EVENTS_PER_TURN = 512

/** The events of an owner are dropped once it is dead, so a crashed process runs no `finally`. */
export interface Owner {
  readonly isDead: boolean
}

export interface ScheduledEvent {
  readonly atMs: number
  readonly order: number
  readonly owner: Owner | undefined
  /** Set it to undefined to cancel the event. */
  run: (() => void) | undefined
}

export class Scheduler {
  nowMs = 0
  readonly #heap: ScheduledEvent[] = []
  #order = 0
  #outcome = Promise.withResolvers<never>()

  after(delayMs: number, owner: Owner | undefined, run: () => void): ScheduledEvent {
    const event = { atMs: this.nowMs + delayMs, order: this.#order++, owner, run }
    push(this.#heap, event)
    return event
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, undefined, resolve))
  }

  /** Ends the run with an error that the simulated code cannot catch. */
  fail(error: unknown): void {
    this.#outcome.reject(error)
  }

  /** Runs events until the scenario settles. An uncaught error in any simulated process rejects. */
  async run<T>(scenario: () => Promise<T>): Promise<T> {
    let isOver = false
    const step = (): void => {
      if (!isOver) this.#step()
    }
    const turn = (): void => {
      if (isOver) return
      for (let i = 0; i < EVENTS_PER_TURN; i++) setImmediate(step)
      setImmediate(turn)
    }
    const onUncaught = (cause: unknown): void => this.fail(new Error('a process crashed', { cause }))
    process.on('unhandledRejection', onUncaught).on('uncaughtException', onUncaught)
    try {
      turn()
      return await Promise.race([scenario(), this.#outcome.promise])
    } finally {
      isOver = true
      await new Promise(setImmediate) // the last event may still reject a promise
      process.off('unhandledRejection', onUncaught).off('uncaughtException', onUncaught)
    }
  }

  #step(): void {
    for (let event = pop(this.#heap); event !== undefined; event = pop(this.#heap)) {
      const { run, owner, atMs } = event
      if (run === undefined || owner?.isDead === true) continue
      this.nowMs = Math.max(this.nowMs, atMs)
      run()
      return
    }
    this.fail(new Error('the scenario waits, but no event is left'))
  }
}

function isBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)
}

function push(heap: ScheduledEvent[], event: ScheduledEvent): void {
  let at = heap.length
  for (; at > 0 && isBefore(event, heap[(at - 1) >> 1]!); at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1]!
  heap[at] = event
}

function pop(heap: ScheduledEvent[]): ScheduledEvent | undefined {
  const first = heap[0]
  const last = heap.pop()
  if (last === undefined || heap.length === 0) return first
  let at = 0
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++
    if (!isBefore(heap[child]!, last)) break
    heap[at] = heap[child]!
    at = child
  }
  heap[at] = last
  return first
}
