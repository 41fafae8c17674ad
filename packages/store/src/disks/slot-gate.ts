/** Coordination of store calls with slot moves: a move holds the writes to its slots, and reads continue. */
import { type BlockKey, slotOf } from '@cairn/core'

export class SlotGate {
  readonly #calls = new Set<Promise<unknown>>()
  #hold: { slots: Set<number>; released: Promise<void> } | undefined

  /** Runs a call, and tracks it until it settles. */
  run<T>(work: () => Promise<T>): Promise<T> {
    const call = work()
    const done = (): boolean => this.#calls.delete(call)
    this.#calls.add(call)
    call.then(done, done)
    return call
  }

  /** Runs a write once none of its slots is held. */
  write(items: readonly { key: BlockKey }[], work: () => Promise<void>): Promise<void> {
    const hold = this.#hold
    if (hold === undefined || !items.some(({ key }) => hold.slots.has(slotOf(key)))) return this.run(work)
    for (const { key } of items) hold.slots.add(slotOf(key)) // later writes must not overtake this one
    return hold.released.then(() => this.write(items, work))
  }

  /** Resolves when the calls that are running now have settled. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#calls])
  }

  /** Runs `work` while no write to these slots runs. One hold at a time. */
  async hold<T>(slots: Iterable<number>, work: () => Promise<T>): Promise<T> {
    if (this.#hold !== undefined) throw new RangeError('slots are held already')
    let release = (): void => undefined
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    this.#hold = { slots: new Set(slots), released }
    try {
      await this.settled()
      return await work()
    } finally {
      this.#hold = undefined
      release()
    }
  }
}
