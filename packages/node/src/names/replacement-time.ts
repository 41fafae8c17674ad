/**
 * The time at which a name's content was last replaced as a whole. A put records it itself. A rollback, a
 * recovery or any other update that may bring back older files gets the field `replaced` from the node that
 * signs it.
 * Invariant: a later put makes that field void, even if its node copies it.
 */

import {
  equalBytes,
  facetsOf,
  METADATA_MAX,
  type Metadata,
  type MetadataByKey,
  metadataByKey,
  metadataEntries,
  type RefBody,
  recordType,
  resolvesOtherForks,
  withFields
} from '@cairn/core'
import { CID } from 'multiformats/cid'

/** The latest valid date, ms. */
const DATE_MS_MAX = 8.64e15

/** Returns 0 for an invalid time, because users can write metadata too. */
export function dateMs(ms = 0): number {
  return Number.isInteger(ms) && ms > 0 && ms <= DATE_MS_MAX ? ms : 0
}

export const putMsOf = (metadata: Metadata): number => dateMs(facetsOf(metadata).put?.timeMs)

/** Ms since 1970, or 0 if it is unknown. */
export function replacedMsOf(metadata: Metadata): number {
  const { put, replaced, createdMs } = facetsOf(metadata)
  const putMs = dateMs(put?.timeMs)
  return (replaced?.putMs === putMs && dateMs(replaced.timeMs)) || putMs || dateMs(createdMs)
}

/** The field never displaces another key. */
export function withReplacedField(metadata: MetadataByKey, timeMs: number): MetadataByKey {
  const changed = withFields(metadata, { replaced: { timeMs, putMs: putMsOf(metadata) } })
  return Object.keys(changed).length > METADATA_MAX ? metadata : changed
}

/** The record to sign, for an update that is not a commit of a bucket. */
export function withReplacementTime(before: RefBody | undefined, next: RefBody, nowMs: number): RefBody {
  const { root } = next
  if (root === undefined || recordType(next) !== 'name') return next
  const metadata = metadataByKey(next.metadata)
  const beforeMs = before === undefined ? 0 : replacedMsOf(before.metadata)
  // A name that returns from the trash brings the metadata of an old put.
  const wasRemoved = before !== undefined && before.root === undefined
  const isNewPut = facetsOf(metadata).put?.root === `${CID.decode(root)}` && putMsOf(metadata) > beforeMs
  if (isNewPut && !wasRemoved && replacedMsOf(metadata) === putMsOf(metadata)) return next
  const timeMs = hasSameContent(before, { ...next, root }) ? beforeMs : nowMs
  if (timeMs === replacedMsOf(metadata)) return next
  return { ...next, metadata: metadataEntries(withReplacedField(metadata, timeMs)) }
}

/** Before a recovery or the resolution of a fork, readers may have seen another root than `before` has. */
function hasSameContent(before: RefBody | undefined, next: RefBody & { root: Uint8Array }): boolean {
  if (before?.root === undefined || !equalBytes(before.root, next.root)) return false
  return before.epoch === next.epoch && !resolvesOtherForks(before, next)
}
