/**
 * Read of a name before updating it. Ignores names that only another node owns, to avoid a cluster-wide
 * search for every new name.
 */
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { RefState, Refs } from './ref-types.ts'

/** The result of a read, in which an expired name looks like a removed one. Undefined if it never existed. */
export async function removedIfExpired(reading: Promise<RefState>): Promise<RefState | undefined> {
  const ref = await undefinedIfNotFound(reading)
  return ref?.expired ? { ...ref, root: undefined } : ref
}

/** Undefined if the name never existed. `root` is undefined if it was removed or has expired. */
export async function currentRef(
  refs: Pick<Refs, 'get' | 'owners'>,
  name: string,
  signal: AbortSignal | undefined
): Promise<RefState | undefined> {
  let removed: RefState | undefined
  for (const owner of await refs.owners(signal)) {
    const found = await removedIfExpired(refs.get(name, { owner, signal }))
    if (found === undefined) break // a read with an owner has already tried the network's name
    if (found.root !== undefined) return found
    removed ??= found
  }
  return removed
}
