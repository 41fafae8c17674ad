/** Write transaction on a bucket. Callers are decided in order, and each sees the changes of earlier ones. */
import type { CairnError } from '@cairn/core'
import { compareKeys } from './keys.ts'
import type { StoredObject } from './object.ts'
import type { MadeChange } from './preconditions.ts'
import type { Page, PageOptions } from './read.ts'
import { type BucketView, decide, type RequestedChange } from './rules.ts'

/** One committed version of a bucket. */
export interface BucketSnapshot {
  get(key: string): Promise<StoredObject | undefined>
  page(options: PageOptions): Promise<Page>
}

export interface Transaction {
  /** At most one change per key. */
  readonly changes: readonly MadeChange[]
  /** For each caller, in order, why it was refused. Undefined if it was accepted. */
  readonly refused: readonly (CairnError | undefined)[]
}

export async function transact(
  snapshot: BucketSnapshot,
  callers: readonly (readonly RequestedChange[])[],
  nowMs: number
): Promise<Transaction> {
  const written = new Map<string, MadeChange>()
  const view = viewOf(snapshot, written)
  const refused: (CairnError | undefined)[] = []
  for (const requested of callers) {
    const decision = await decide(view, requested, nowMs)
    refused.push(decision.type === 'refused' ? decision.error : undefined)
    if (decision.type === 'accepted') for (const change of decision.changes) written.set(change.key, change)
  }
  return { changes: [...written.values()], refused }
}

function viewOf(snapshot: BucketSnapshot, written: ReadonlyMap<string, MadeChange>): BucketView {
  /** Every caller reads the same settings, so each key is looked up once. */
  const read = new Map<string, StoredObject | undefined>()
  return {
    async get(key) {
      const change = written.get(key)
      if (change !== undefined) return change.object && { ...change.object, key }
      if (!read.has(key)) read.set(key, await snapshot.get(key))
      return read.get(key)
    },
    async range(options) {
      const { prefix, after, limit } = options
      const own = [...written.values()].filter(
        ({ key }) => key.startsWith(prefix) && (after === undefined || compareKeys(key, after) > 0)
      )
      // Each own change hides at most one committed object.
      const { entries } = await snapshot.page({ ...options, limit: limit + own.length })
      return [
        ...entries.flatMap((entry) => ('key' in entry && !written.has(entry.key) ? [entry] : [])),
        ...own.flatMap(({ key, object }) => (object ? [{ ...object, key }] : []))
      ]
        .sort((a, b) => compareKeys(a.key, b.key))
        .slice(0, limit)
    }
  }
}
