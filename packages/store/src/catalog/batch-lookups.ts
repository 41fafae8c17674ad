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
    const probes = this.#wereAbsent && this.blocks >= PROBED_BLOCKS_MIN
    const values = await (probes ? getPresent(level, keys) : level.getMany(keys))
    this.#wereAbsent = 2 * values.filter((value) => value === undefined).length > keys.length
    return values
  }
}

async function getPresent(level: Level, keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
  const sorted = keys.toSorted(Buffer.compare) // so that each table is opened once
  const has = await level.hasMany(sorted)
  const present = sorted.filter((_, i) => has[i])
  const values = await level.getMany(present)
  const byKey = new Map(present.map((key, i) => [key, values[i]]))
  return keys.map((key) => byKey.get(key))
}
