/**
 * A name that is to be set, as it is now. One that only another node has is not meant, so the whole network
 * is not searched for it: that would make each new name cost as much as all others together.
 */
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { RefState, Refs } from './ref-types.ts'

/** Undefined where there never was one. `root` is undefined where it was removed. */
export async function nameNow(
  refs: Pick<Refs, 'get' | 'owners'>,
  name: string,
  signal: AbortSignal | undefined
): Promise<RefState | undefined> {
  let removed: RefState | undefined
  for (const owner of await refs.owners(signal)) {
    const found = await undefinedIfNotFound(refs.get(name, { owner, signal }))
    if (found === undefined) break // asked for one owner's, a client looks for that of the network, too
    if (found.root !== undefined) return found
    removed ??= found
  }
  return removed
}
