/** The content of a simulated LevelDB. Keys are Latin-1 strings, which sort like their bytes. */

export interface KeyRange {
  gt?: string | undefined
  gte?: string | undefined
  lt?: string | undefined
  lte?: string | undefined
}

export class Table {
  #values = new Map<string, Buffer>()
  #keys: string[] = []

  get(key: string): Buffer | undefined {
    return this.#values.get(key)
  }

  /** Undefined deletes the key. */
  set(key: string, value: Buffer | undefined): void {
    if (value === undefined) {
      if (this.#values.delete(key)) this.#keys.splice(this.#countBelow(key), 1)
      return
    }
    if (!this.#values.has(key)) this.#keys.splice(this.#countBelow(key), 0, key)
    this.#values.set(key, value)
  }

  range({ gt, gte, lt, lte }: KeyRange): [string, Buffer][] {
    const first = gte ?? (gt === undefined ? '' : `${gt}\0`)
    const end = lte === undefined ? lt : `${lte}\0`
    return this.#keys
      .slice(this.#countBelow(first), end === undefined ? undefined : this.#countBelow(end))
      .map((key) => [key, this.#values.get(key)!])
  }

  copy(): Table {
    const copy = new Table()
    copy.#values = new Map(this.#values)
    copy.#keys = [...this.#keys]
    return copy
  }

  #countBelow(key: string): number {
    let [low, high] = [0, this.#keys.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#keys[middle]! < key) low = middle + 1
      else high = middle
    }
    return low
  }
}
