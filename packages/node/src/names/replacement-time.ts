/**
 * The time at which a name's content was last replaced as a whole. A put records it itself. A rollback, a
 * recovery or any other update that may bring back older files gets a mark from the node that signs it.
 * Invariant: a later put makes the mark void, even if its node only copies the mark.
 */
import {
  BUCKET_CREATED,
  equalBytes,
  hasPinMark,
  internalRefKind,
  METADATA_MAX,
  REPLACED_MARK,
  type RefBody,
  resolvesOtherForks
} from '@cairn/core'
import { CID } from 'multiformats/cid'

/** The latest valid date, ms. */
const DATE_MS_MAX = 8.64e15

type Metadata = Readonly<Record<string, string>>

/** Parses a time. Returns 0 if it is invalid, because users can write metadata too. */
export function dateMs(text: string | undefined): number {
  const ms = Number(text)
  return Number.isInteger(ms) && ms > 0 && ms <= DATE_MS_MAX ? ms : 0
}

/** A put writes its root, size and time into the key `put`. */
export const putMsOf = ({ put }: Metadata): number => dateMs(put?.split(' ')[2])

/** Ms since 1970, or 0 if it is unknown. */
export function replacedMsOf(metadata: Metadata): number {
  const putMs = putMsOf(metadata)
  const [markedMs, markedPutMs] = (metadata[REPLACED_MARK] ?? '').split(' ').map(dateMs)
  return (markedPutMs === putMs && markedMs) || putMs || dateMs(metadata[BUCKET_CREATED])
}

/** The mark never displaces another key. */
export function withReplacedMark(metadata: Metadata, timeMs: number): Metadata {
  const marked = { ...metadata, [REPLACED_MARK]: `${timeMs} ${putMsOf(metadata)}` }
  return Object.keys(marked).length > METADATA_MAX ? metadata : marked
}

/** The record to sign, for an update that is not a commit of a bucket. */
export function withReplacementTime(before: RefBody | undefined, next: RefBody, nowMs: number): RefBody {
  const { name, root } = next
  if (root === undefined || hasPinMark(next.metadata) || internalRefKind(name) !== undefined) return next
  const metadata = metadataOf(next)
  const beforeMs = before === undefined ? 0 : replacedMsOf(metadataOf(before))
  // A name that returns from the trash brings the metadata of an old put.
  const wasRemoved = before !== undefined && before.root === undefined
  const isNewPut = metadata.put?.startsWith(`${CID.decode(root)} `) && putMsOf(metadata) > beforeMs
  if (isNewPut && !wasRemoved && replacedMsOf(metadata) === putMsOf(metadata)) return next
  const timeMs = hasSameContent(before, { ...next, root }) ? beforeMs : nowMs
  if (timeMs === replacedMsOf(metadata)) return next
  const entries = Object.entries(withReplacedMark(metadata, timeMs))
  return { ...next, metadata: entries.map(([key, value]) => ({ key, value })) }
}

/** Before a recovery or the resolution of a fork, readers may have seen another root than `before` has. */
function hasSameContent(before: RefBody | undefined, next: RefBody & { root: Uint8Array }): boolean {
  if (before?.root === undefined || !equalBytes(before.root, next.root)) return false
  return before.epoch === next.epoch && !resolvesOtherForks(before, next)
}

const metadataOf = ({ metadata }: RefBody): Metadata =>
  Object.fromEntries(metadata.map(({ key, value }) => [key, value]))
