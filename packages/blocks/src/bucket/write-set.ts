/** Write set: uncommitted key changes, and a view of the bucket that includes them. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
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
  /** An inlined file is stored nowhere else, so its bytes follow an object that is moved or amended. */
  const inlined = new Map<CID, Uint8Array>()
  return {
    write(change) {
      const cid = change.object?.cid
      const bytes = change.bytes ?? (cid && inlined.get(cid))
      if (cid !== undefined && bytes !== undefined) inlined.set(cid, bytes)
      written.set(change.key, bytes === undefined ? change : { ...change, bytes })
    },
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
