/** The blocks that garbage collection has deleted, told from those that have only moved to another node. */
import type { Host } from '../scenario/host.ts'
import type { Census } from './census.ts'

export class FreedBlocks {
  readonly #hosts: readonly Host[]
  /** The names of the hosts that had each block at the last update, by key. */
  readonly #holders = new Map<string, string[]>()
  /** The hosts that deleted a block while no running node kept it, by key. */
  readonly #freedBy = new Map<string, string[]>()

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts
  }

  reset(): void {
    this.#holders.clear()
    this.#freedBy.clear()
  }

  /** Returns a block that a host has again after freeing it, if there is one. */
  update(census: Census, keys: Iterable<string>): { key: string; host: string } | undefined {
    const running = this.#hosts.filter(({ isRunning }) => isRunning).map(({ name }) => name)
    for (const key of keys) {
      const holders = census.storesWith(key)
      const host = this.#freedBy.get(key)?.find((name) => holders.includes(name))
      if (host !== undefined) return { key, host }
      const deleting =
        this.#holders.get(key)?.filter((name) => running.includes(name) && !holders.includes(name)) ?? []
      const isKept = holders.some((name) => running.includes(name))
      if (deleting.length > 0 && !isKept && !this.#freedBy.has(key)) this.#freedBy.set(key, deleting)
      this.#holders.set(key, holders)
    }
    return undefined
  }
}
