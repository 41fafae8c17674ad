/** The order of a name's digest records after it has gone back to an earlier root. */
import { type RefState, rootsKept } from '@cairn/client'

/**
 * A name lists its digest records in the order of its retained roots, and later puts drop the last. So the
 * record of the restored root moves to the front with it.
 */
export function digestsFor(
  now: Pick<RefState, 'root' | 'history' | 'keep' | 'metadata'>,
  root: NonNullable<RefState['root']>
): { metadata?: Record<string, string> } {
  const records = now.metadata.digests?.split(' ') ?? []
  const position = rootsKept(now).findIndex((retained) => retained.equals(root))
  if (position < 1 || position >= records.length) return {}
  const digests = [...records.splice(position, 1), ...records].join(' ')
  return { metadata: { ...now.metadata, digests } }
}
