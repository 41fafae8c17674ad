/** The digest records of a name after it has gone back to an earlier root. */
import { parseCid } from '@cairn/blocks'
import type { Client, RefState } from '@cairn/client'
import { rootsKept } from '@cairn/client/internal'
import { facetsOf, isUnreadable, withFields, withoutFields } from '@cairn/core'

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

/**
 * The metadata of a rollback. A pin or a link can retain a state whose digest record has been collected. A
 * name that made that record its current one would be LOST for good, although all its files can be read.
 */
export async function rollbackMetadata(
  { client, signal }: { client: Pick<Client, 'getBlock'>; signal: AbortSignal },
  now: RefState,
  root: NonNullable<RefState['root']>
): Promise<{ metadata?: Metadata; lacksDigests: boolean }> {
  const isLive = now.root !== undefined && !now.expired
  // A name that was removed or has expired passes nothing on by itself.
  const update = { ...(!isLive && { metadata: now.metadata }), ...digestsFor(now, root) }
  const [current] = facetsOf(update.metadata).digests ?? []
  try {
    if (current !== undefined) await client.getBlock(parseCid(current), { signal })
    return { ...update, lacksDigests: false }
  } catch (error) {
    if (!isUnreadable(error)) throw error
  }
  // A live name goes on listing the record in its place, because its holders may only be offline.
  const withoutDigests = withoutFields(now.metadata, 'digests')
  return { ...(!isLive && { metadata: withoutDigests }), lacksDigests: true }
}
