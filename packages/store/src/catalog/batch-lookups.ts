/**
 * Batched index lookups that avoid LevelDB's seek compaction. LevelDB compacts a table after about 128
 * lookups that consulted it in vain, even if its Bloom filter answered them. The keys of a put are nearly all
 * absent, so a large index would be rewritten continuously. `hasMany` uses an iterator, which is not counted.
 */
import type { ClassicLevel } from 'classic-level'

/** A smaller index is cheap to rewrite. It may also be mostly deleted keys, which slow an iterator. */
export const PROBED_BLOCKS_MIN = 100_000

type Level = Pick<ClassicLevel<Buffer, Buffer>, 'getMany' | 'hasMany'>

export class BatchLookups {
  /** The number of blocks in the index. */
  blocks = 0
  /** The last batch predicts the next. A wrong prediction only costs time. */
  #wereAbsent = false

  async get(level: Level, keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    const isLarge = this.blocks >= PROBED_BLOCKS_MIN
    const values = await (isLarge ? getSorted(level, keys, this.#wereAbsent) : level.getMany(keys))
    this.#wereAbsent = 2 * values.filter((value) => value === undefined).length > keys.length
    return values
  }
}

/** Reads in key order, so that each table is opened once. */
async function getSorted(level: Level, keys: readonly Buffer[], probes: boolean) {
  const sorted = keys.toSorted(byPrefix)
  const has = probes ? await level.hasMany(sorted) : undefined
  const present = has === undefined ? sorted : sorted.filter((_, i) => has[i])
  const values = await level.getMany(present)
  const byKey = new Map(present.map((key, i) => [key, values[i]]))
  return keys.map((key) => byKey.get(key))
}

/** Digests differ in their first bytes, so this is faster than a call of `Buffer.compare`. */
function byPrefix(a: Buffer, b: Buffer): number {
  let i = 0
  while (i < a.length && a[i] === b[i]) i++
  return (a[i] ?? -1) - (b[i] ?? -1)
}
