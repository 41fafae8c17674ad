/**
 * The copies of a root, and the rule for replacements: the original is released only once its replacement is
 * as well copied.
 */
import { isUncounted, leastCopies } from '@cairn/client/internal'
import type { Context } from '../api/context.ts'
import type { BackupState } from './states.ts'

type Root = BackupState['root']
type CopiesContext = Pick<Context, 'client' | 'signal'>

export interface RootCopies {
  /** The fewest copies that any of its blocks has, on online and sleeping nodes. */
  copies: number
  /** Its replication factor. */
  wanted: number
}

/** Reads all folders of the root. Undefined if some of them are only on sleeping nodes. */
export async function copiesOf(context: CopiesContext, root: Root): Promise<RootCopies | undefined> {
  const status = await (await context.client()).status(root, { signal: context.signal })
  return status.isPartial === true ? undefined : { copies: leastCopies(status), wanted: status.wanted }
}

/** The names of the offline nodes whose copies no count includes. */
export async function uncountedNodes(context: CopiesContext): Promise<string[]> {
  const peers = await (await context.client()).peers()
  return peers.filter(isUncounted).map(({ id, name = id }) => name)
}

/** Only `as-well-copied` allows the release of the original. A `reason` is a clause for a message. */
export type CopyComparison =
  | { type: 'as-well-copied' }
  | { type: 'fewer-copies'; copies: number; originalCopies: number }
  | { type: 'cannot-tell'; reason: string }

const ASLEEP: CopyComparison = { type: 'cannot-tell', reason: 'some folders are only on sleeping nodes' }

/** Both roots must be pinned or named. A replacement with all its copies needs no count of the original. */
export async function compareCopies(
  context: CopiesContext,
  { replacement, original }: { replacement: Root; original: Root }
): Promise<CopyComparison> {
  const after = await copiesOf(context, replacement)
  if (after === undefined) return ASLEEP
  if (after.copies >= after.wanted) return { type: 'as-well-copied' }
  const before = await copiesOf(context, original)
  if (before === undefined) return ASLEEP
  if (before.copies > after.copies)
    return { type: 'fewer-copies', copies: after.copies, originalCopies: before.copies }
  const offline = await uncountedNodes(context)
  if (offline.length > 0) return { type: 'cannot-tell', reason: `nodes are offline: ${offline.join(', ')}` }
  return { type: 'as-well-copied' }
}
