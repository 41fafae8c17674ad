/** Streams of refs, for work that needs every pin, and must hold only a page of them. */
import { LISTING_KEYS, type PeerId } from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import type { NodeRefs } from './names.ts'

/** The most records that a request can name as known, so that its peers need not send them. */
export const PAGE_RECORDS = 1_000

/** The keys that select every current record. */
export const CURRENT_KEYS: readonly string[] = [LISTING_KEYS.names, LISTING_KEYS.pins]

/** The current names and pins of an owner, or of all. Each page is sorted by name. */
export async function* refPages(
  refs: Pick<NodeRefs, 'page'>,
  owner?: PeerId
): AsyncGenerator<RefRecordView[], void> {
  let after: string | undefined
  do {
    const page = await refs.page([owner], { keys: CURRENT_KEYS, after, limit: PAGE_RECORDS })
    yield page.refs
    after = page.next
  } while (after !== undefined)
}
