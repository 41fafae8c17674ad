/** Write set: uncommitted key changes, and a view of the bucket that includes them. */
import { CairnError } from '@cairn/core'
import { compareKeys } from './keys.ts'
import type { MadeChange } from './preconditions.ts'
import type { BucketView } from './versions.ts'

export interface WriteSet extends BucketView {
  write(change: MadeChange): void
  /** At most one change per key. */
  changes(): MadeChange[]
}

/** Thrown by a rule. It refuses one caller, whereas any other error fails the whole commit. */
export class Refusal extends CairnError {}

export function createWriteSet(below: BucketView): WriteSet {
  const written = new Map<string, MadeChange>()
  return {
    write: (change) => void written.set(change.key, change),
    changes: () => [...written.values()],
    async get(key) {
      const change = written.get(key)
      return change === undefined ? await below.get(key) : change.object && { ...change.object, key }
    },
    async range(options) {
      const { prefix, after, limit } = options
      const own = [...written.values()].filter(
        ({ key }) => key.startsWith(prefix) && (after === undefined || compareKeys(key, after) > 0)
      )
      // Each own change hides at most one entry below.
      const entries = await below.range({ ...options, limit: limit + own.length })
      return [
        ...entries.filter(({ key }) => !written.has(key)),
        ...own.flatMap(({ key, object }) => (object ? [{ ...object, key }] : []))
      ]
        .sort((a, b) => compareKeys(a.key, b.key))
        .slice(0, limit)
    }
  }
}
