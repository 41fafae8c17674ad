/**
 * Storage of the records in a listing of a sibling's refs. Anti-entropy brings them too, but takes some
 * rounds, and needs a peer that knows of the sibling. A listing from any Cairn version has all current ones.
 */
import { toHex } from '../base/bytes.ts'
import { isSiblingOf } from './learners.ts'
import { CURRENT_ONLY, type RefMessage } from './messages.ts'
import { claimedRefId } from './rules/record.ts'
import { mergePushedEntry, type RefAction, type RefContext, type Refs } from './state.ts'
import { canStoreRef, storedRef } from './table.ts'

/** Call before the listing takes the page. @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
export function storeSiblingRecords(
  refs: Refs,
  context: RefContext,
  { token, records }: RefMessage & { type: 'ref-listed' }
): RefAction[] {
  const { table, antiEntropy } = refs
  const { sha256 } = table.crypto
  const owner = antiEntropy.listings.get(token % CURRENT_ONLY)?.owner
  if (owner === undefined || !isSiblingOf(table, table.self, owner)) return []
  return records.flatMap((known) => {
    const id = claimedRefId(known.record, sha256)
    if (!canStoreRef(table, id)) return []
    if (storedRef(table, id)?.entry.best?.record.hash === toHex(sha256(known.record))) return []
    return mergePushedEntry(refs, context, { records: [known] }, undefined)
  })
}
