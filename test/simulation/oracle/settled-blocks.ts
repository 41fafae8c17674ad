/** The retained blocks that were on all their holders when the network was last HEALTHY. */
import type { Census } from './census.ts'
import { Violation } from './violation.ts'

export class SettledBlocks {
  /** The names of the hosts that had each block, by key. */
  readonly #holders = new Map<string, string[]>()

  get keys(): string[] {
    return [...this.#holders.keys()]
  }

  record(census: Pick<Census, 'storesWith'>, keys: Iterable<string>, replicas: number): void {
    this.#holders.clear()
    for (const key of keys)
      if (census.storesWith(key).length >= replicas) this.#holders.set(key, census.storesWith(key))
  }

  /** A block that was released may be written again, to any node. */
  retainOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#holders.keys()) if (!keys.has(key)) this.#holders.delete(key)
  }

  /**
   * Call it while all nodes are online or asleep.
   * @param mayBeWritten whether a block with these holders may have been sent to one stand-in
   */
  checkUnmoved(census: Pick<Census, 'storesWith'>, mayBeWritten: (holders: string[]) => boolean): void {
    for (const [key, holders] of this.#holders) {
      const gainers = census.storesWith(key).filter((name) => !holders.includes(name))
      if (gainers.length === 0) continue
      if (gainers.length === 1 && mayBeWritten(holders)) holders.push(...gainers)
      else
        throw new Violation(
          'a sleeper keeps its place',
          `${gainers.join(', ')} got a copy of ${key}, which was on ${holders.join(', ')}`
        )
    }
  }
}
