/** The digest records of a name after it has gone back to an earlier root. */
import { facetsOf, withFields } from '@cairn/core'
import type { RefState } from '../names/ref-types.ts'
import { rootsKept } from '../names/retained-blocks.ts'

type Metadata = Record<string, string>

/**
 * A name lists its digest records in the order of its retained roots, and later puts drop the last. So the
 * record of the restored root moves to the front with it.
 */
export function digestsFor(
  now: Pick<RefState, 'root' | 'history' | 'keep' | 'metadata'>,
  root: NonNullable<RefState['root']>
): { metadata?: Metadata } {
  const records = [...(facetsOf(now.metadata).digests ?? [])]
  const position = rootsKept(now).findIndex((retained) => retained.equals(root))
  if (position < 1 || position >= records.length) return {}
  const digests = [...records.splice(position, 1), ...records]
  return { metadata: withFields(now.metadata, { digests }) }
}
