/**
 * The states that names retain (`--keep`). Every attempted update counts as displacing one state, even if it
 * fails or changes nothing, so the ledger never expects more than a name must have.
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

  acknowledge(name: string, label: string, content: Content): void {
    this.#ages.set(this.#ledger.add({ type: 'name state', label, name, content }), 0)
  }

  setLimit(name: string, earlierStates: number): void {
    this.#limits.set(name, earlierStates)
  }

  /** The name may be removed, or be set back by a recovery. */
  release(name: string): void {
    this.#limits.delete(name)
    this.#ledger.release((entry) => entry.type === 'name state' && entry.name === name)
  }

  /** The next update may begin the name anew, as it does on the replacement of its owner's machine. */
  mayRestart(name: string): void {
    this.#limits.delete(name)
    for (const entry of this.#ages.keys())
      if (entry.name === name) this.#ages.set(entry, Number.POSITIVE_INFINITY)
  }
}
