/** The content that an upload need not read or send, because its name or its partial state retains it. */

import { createAccessTable } from '@cairn/blocks'
import type { Client, Kept, Pin, TreeCache } from '@cairn/client'
import { safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { LimitTracker } from '../caches/incremental-limits.ts'
import { partialNameOf } from '../states/partial.ts'

export interface ReuseOptions {
  name?: string
  /** Without a name: the name whose caches are used, because the pin is a state that it will get. */
  pendingName?: string
  /** A state that is later than the name's, and whose files need not be read again. */
  pendingState?: Pin | undefined
  /** With a name: whether it has a partial state. */
  hasPartial?: boolean
  cache?: boolean
  replicas?: number
  /** With a name: called if its previous state lacks blocks, which this put then sends again. */
  onMissingBlocks?(): void
}

interface Reuse {
  client: Client
  context: Context
  options: ReuseOptions
  limits: LimitTracker
}

export async function retainedContent(reuse: Reuse, cache: TreeCache | undefined): Promise<Kept | undefined> {
  const { client, context, options, limits } = reuse
  const { pendingState } = options
  const name = options.name ?? (pendingState && options.pendingName)
  // A backup must learn of missing blocks even if it reuses nothing.
  if (name === undefined || (options.cache === false && options.onMissingBlocks === undefined))
    return undefined
  const onTooLarge = () => limits.exceeded.add('entries')
  const reading = { signal: context.signal, cache, entriesMax: limits.max.entries, onTooLarge }
  const kept = await client.kept(name, { ...reading, pin: pendingState })
  if (kept?.copies?.isMissing === true) {
    options.onMissingBlocks?.()
    context.reporter.warn(
      `the previous state of ${safe(name)} has lost blocks, or has them only on offline nodes.\n` +
        '  The files that lack copies are read and sent again.'
    )
  }
  if (options.cache === false) return undefined
  const usable = (one: Kept | undefined) => (one && hasEnoughCopies(one, options) ? one : undefined)
  const partial = options.hasPartial === true ? await client.kept(partialNameOf(name), reading) : undefined
  return union(usable(kept), usable(partial))
}

/** A higher replication factor needs a further copy of every block. */
export const hasEnoughCopies = ({ copies }: Kept, { replicas = 0 }: ReuseOptions): boolean =>
  replicas <= (copies?.wanted ?? 0)

/** The result has no count of copies, so the put counts those of its new state. */
function union(own: Kept | undefined, partial: Kept | undefined): Kept | undefined {
  if (partial === undefined) return own
  const [first, second] = [own?.encrypted, partial.encrypted]
  return {
    sequence: own?.sequence ?? 0,
    has: (cid) => partial.has(cid) || own?.has(cid) === true,
    encrypted: first && second ? joined(first, second) : (first ?? second)
  }
}

function joined(own: NonNullable<Kept['encrypted']>, partial: typeof own): typeof own {
  const table = createAccessTable()
  for (const files of [partial, own]) for (const cid of files.values()) table.add(cid)
  return table.map
}
