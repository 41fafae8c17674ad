/** Listings of the records that have certain keys, whole or page by page. */
import { LISTING_KEYS, listingKeysOf, type PeerId, type RefRecord, type RefSelection } from '@cairn/core'
import type { RefPage } from '../api/refs.ts'
import type { RecordPage } from '../shell/names.ts'
import { recordsIn, sorted } from './listing.ts'
import { ask, type RefsState } from './ref-state.ts'
import { recordView } from './ref-views.ts'

/** @param owners undefined for all */
export async function selectRefs(
  state: RefsState,
  owners: readonly (PeerId | undefined)[],
  selection: RefSelection,
  { isLocal = false } = {}
): Promise<RefPage> {
  const { shell } = state
  const { keys, limit = Number.POSITIVE_INFINITY } = selection
  const listings = await Promise.all(
    owners.map((owner) =>
      ask<'refs-listed'>(state, { type: 'ref-list', owner, currentOnly: true, selection, isLocal })
    )
  )
  const records = listings.flatMap((listed) => withKeys(recordsIn(shell, listed), keys))
  // Each owner's page ends at an id of its own. The joint page is complete up to the first of those.
  const ends = listings.flatMap(({ next }) => next ?? [])
  if (records.length > limit) ends.push(records.map(({ id }) => id).sort()[limit - 1] as string)
  const [next] = ends.sort()
  const page = records.filter(({ id }) => next === undefined || id <= next)
  return { refs: sorted(page.map((record) => recordView(shell, record))), next }
}

/** See `NodeRefs.recordPage`. */
export async function selectRecords(
  state: RefsState,
  owner: PeerId | undefined,
  selection: RefSelection
): Promise<RecordPage> {
  const { keys } = selection
  const currentOnly = !keys.includes(LISTING_KEYS.removedNames) && !keys.includes(LISTING_KEYS.removedPins)
  const listed = await ask<'refs-listed'>(state, { type: 'ref-list', owner, currentOnly, selection })
  const { responders, next } = listed
  return { records: withKeys(recordsIn(state.shell, listed), keys), responders, next }
}

/** A record without the keys has replaced one with them, or comes from a node that cannot select. */
function withKeys(records: readonly RefRecord[], keys: readonly string[]): RefRecord[] {
  return records.filter((record) => listingKeysOf(record).some((key) => keys.includes(key)))
}
