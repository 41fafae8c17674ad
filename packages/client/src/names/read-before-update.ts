/**
 * Read of a name before updating it. Ignores names that only another node owns, to avoid a cluster-wide
 * search for every new name.
 */
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { RefState, Refs } from './ref-types.ts'

/** Undefined if the name never existed. `root` is undefined if it was removed. */
export async function currentRef(
  refs: Pick<Refs, 'get' | 'owners'>,
  name: string,
  signal: AbortSignal | undefined
): Promise<RefState | undefined> {
  let removed: RefState | undefined
  for (const owner of await refs.owners(signal)) {
    const found = await undefinedIfNotFound(refs.get(name, { owner, signal }))
    if (found === undefined) break // a read with an owner has already tried the network's name
    if (found.root !== undefined) return found
    removed ??= found
  }
  return removed
}
