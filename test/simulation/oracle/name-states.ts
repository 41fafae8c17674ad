/**
 * The states that names retain (`--keep`). Every attempted update counts as displacing one state, even if it
 * fails or changes nothing, so the ledger never expects more than a name must have. In a split, the updates
 * of both sides count, so each state in the ledger is one that its own side retains.
 */
import type { Content } from './census.ts'
import type { Entry, Ledger } from './ledger.ts'

/** The default of `--keep`. */
const EARLIER_STATES = 1

export class NameStates {
  readonly #ledger: Ledger
  /** The updates of its name that have begun since each state was stored. */
  readonly #ages = new Map<Entry, number>()
  /** The names whose `--keep` was raised. */
  readonly #limits = new Map<string, number>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /** Call it before the update is sent. */
  beginUpdate(name: string): void {
    for (const [entry, age] of this.#ages) if (entry.name === name) this.#ages.set(entry, age + 1)
    const limit = this.#limits.get(name) ?? EARLIER_STATES
    this.#ledger.release((entry) => entry.name === name && (this.#ages.get(entry) ?? 0) > limit)
  }

  acknowledge(name: string, label: string, content: Content, { isRecordReplicated = false } = {}): Entry {
    const entry = this.#ledger.add({ type: 'name state', label, name, content }, { isRecordReplicated })
    this.#ages.set(entry, 0)
    return entry
  }

  /** The last two updates have overlapped, so either state may be the earlier one. */
  mayHaveSwapped(name: string): void {
    for (const [entry, age] of this.#ages) if (entry.name === name && age === 0) this.#ages.set(entry, 1)
  }

  setLimit(name: string, earlierStates: number): void {
    this.#limits.set(name, earlierStates)
  }

  /** The name may be removed. */
  release(name: string): void {
    this.#limits.delete(name)
    this.#ledger.release((entry) => this.#ages.has(entry) && entry.name === name)
  }

  /** A forced recovery has given up the latest state. That becomes a fork, without those before it. */
  setBack(name: string): void {
    this.#ledger.release((entry) => entry.name === name && (this.#ages.get(entry) ?? 0) > 0)
  }

  /** The states on the losing side of a fork are pinned until this time, and either side may lose. */
  mayExpire(expiresMs: number): void {
    for (const entry of this.#ages.keys()) entry.expiresMs ??= expiresMs
  }

  /**
   * A disk was destroyed. If the latest state of a name may have gone with it, a recovery sets that name
   * back, which is one more update.
   * @param losses with two, a record that was written while nodes were away may be gone too
   */
  loseDisk(losses: number): void {
    if (losses > 1) this.#ledger.release((entry) => this.#ages.has(entry) && !entry.isRecordReplicated)
    const states = this.#ledger.entries.filter((entry) => this.#ages.has(entry))
    const intact = states.filter((entry) => this.#ages.get(entry) === 0 && !entry.isDestroyed)
    for (const name of new Set(states.map((entry) => entry.name!)))
      if (!intact.some((entry) => entry.name === name)) this.beginUpdate(name)
  }

  /** The next update of each name may begin it anew, as it does on the replacement of its owner's machine. */
  mayRestart(): void {
    this.#limits.clear()
    for (const entry of this.#ages.keys()) this.#ages.set(entry, Number.POSITIVE_INFINITY)
  }
}
