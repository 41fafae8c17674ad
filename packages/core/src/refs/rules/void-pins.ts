/**
 * Dropping the records of a removed pin. Its puts enter the gone set, and a record is *void* once all its
 * puts are gone. A void record counts as absent, whether it is the removal or an outdated copy of the pin.
 *
 * Invariant: a put is gone only if a final removal has seen it, and its claims have ended. A later put has
 * another dot, so no record that lists it is void.
 */
import { type KnownRef, mergeEntry, type RefEntry, recordsOf } from './entry.ts'
import { type Dot, type GoneSet, isGone, parseDot } from './gone-set.ts'
import { facetsOf, recordType } from './meaning.ts'
import { hasOwnClaims } from './pin-claims.ts'
import { listsAllPuts, putsOf } from './pin-puts.ts'
import type { RefRecord } from './record.ts'

/** A CID, perhaps with the hash of a title. Any other name may have a copy of a pin's metadata. */
const PIN_NAME = /^b[a-z2-7]{32,}(~[0-9a-f]*)?$/

/** Undefined unless the record is of a pin, and has puts that are all dots. */
export function dotsOf(record: RefRecord): Dot[] | undefined {
  if (recordType(record) !== 'pin' || !PIN_NAME.test(record.name)) return undefined
  const dots = putsOf(record).map(({ id }) => parseDot(id))
  return dots.length > 0 && dots.every((dot) => dot !== undefined) ? dots : undefined
}

export function isVoid(gone: GoneSet, record: RefRecord): boolean {
  return gone.size > 0 && dotsOf(record)?.every((dot) => isGone(gone, dot)) === true
}

/**
 * Whether the puts of this removal make every earlier record void, and the ref may begin again at sequence 1.
 * Claims under its id would then lose against their old tombstones. A fork has had such claims too.
 */
export function isDroppable(record: RefRecord): boolean {
  if (record.root !== undefined || dotsOf(record) === undefined || !listsAllPuts(record)) return false
  return !hasOwnClaims(record) && facetsOf(record.metadata).resolvedForks === undefined
}

/** A void record stays while a proposal with a new put follows it, because voters need its receipts. */
export function withoutVoid(gone: GoneSet, records: readonly KnownRef[]): readonly KnownRef[] {
  const voided = records.filter(({ record }) => isVoid(gone, record))
  if (voided.length === 0) return records
  const valid = records.filter((one) => !voided.includes(one))
  const followed = new Set(valid.flatMap(({ record }) => record.predecessors))
  return records.filter((one) => valid.includes(one) || followed.has(one.record.hash))
}

/** Takes the void records out of an entry. Returns them. */
export function pruneEntry(gone: GoneSet, entry: RefEntry): RefRecord[] {
  const all = recordsOf(entry)
  const kept = withoutVoid(gone, all)
  if (kept.length === all.length) return []
  Object.assign(entry, { best: undefined, rivals: [], forks: [] })
  mergeEntry(entry, kept)
  return all.filter((one) => !kept.includes(one)).map(({ record }) => record)
}
