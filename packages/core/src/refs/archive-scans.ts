/**
 * Scans of the archive, on which a step of the protocol waits. Invariant: every stored ref is in the result
 * of a scan, or in memory when that result arrives.
 */
import { type ArchiveQuery, EMPTY_PAGE, type ScanResult } from './archive.ts'
import { LISTING_KEYS } from './rules/listing-keys.ts'
import type { LoopbackContext, RefAction, Refs } from './state.ts'

/** Concurrent scans. Each listing, here or on a peer, needs one at a time. */
const SCANS_MAX = 1_024

export function scanArchive(
  refs: Refs,
  context: LoopbackContext,
  query: ArchiveQuery,
  resume: (result: ScanResult, context: LoopbackContext) => RefAction[]
): RefAction[] {
  const { archive } = refs.table
  const { scans, writtenThrough } = refs.archiving
  const keys = query.keys?.filter((key) => key !== LISTING_KEYS.names)
  if (archive === undefined || archive.isEmpty() || keys?.length === 0) return resume(EMPTY_PAGE, context)
  if (scans.size >= SCANS_MAX) return resume({ failure: `${SCANS_MAX} listings are in progress` }, context)
  const token = refs.nextToken++
  scans.set(token, { sees: writtenThrough, resume })
  return [{ type: 'scan-archive', token, query: { ...query, keys } }]
}

export function onScanned(
  { archiving, table }: Refs,
  context: LoopbackContext,
  { token, result }: { token: number; result: ScanResult }
): RefAction[] {
  const scan = archiving.scans.get(token)
  archiving.scans.delete(token)
  // The refs of the page are read now.
  const isReadable = table.archive?.isAvailable() === true || 'failure' in result
  return scan?.resume(isReadable ? result : { failure: 'its table is being reopened' }, context) ?? []
}

/** The token of the latest write that every scan sees, also those in progress. */
export function visibleThrough({ archiving: { scans, writtenThrough } }: Refs): number {
  return scans.values().next().value?.sees ?? writtenThrough
}
