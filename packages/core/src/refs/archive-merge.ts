/** The exchange of the entries that a comparison of archives has found to differ. */
import { CairnError } from '../base/errors.ts'
import { type RefEntryBytes, writeEntry } from './rules/entry.ts'
import { claimedRefId } from './rules/record.ts'
import { mergePushedEntry, type RefAction, type RefContext, type Refs, writeBack } from './state.ts'
import { storedRef } from './table.ts'

/** Bytes of records in one exchange, which is half of the limit of a request. The next round has the rest. */
const EXCHANGE_BYTES_MAX = 512 * 1024

/** The entries that this node stores of these refs, as many as fit an exchange. */
export function entriesToExchange({ table }: Refs, ids: readonly string[]): RefEntryBytes[] {
  const entries: RefEntryBytes[] = []
  let size = 0
  for (const id of ids) {
    const local = storedRef(table, id)
    if (local === undefined) continue
    const entry = writeEntry(local.entry)
    for (const { record, receipts } of entry.records)
      size += receipts.reduce((sum, { length }) => sum + length, record.length)
    if (size > EXCHANGE_BYTES_MAX) break
    entries.push(entry)
  }
  return entries
}

/** An entry with an invalid signature is dropped, as is one for which this node has no memory. */
export function mergeArchived(
  refs: Refs,
  context: RefContext,
  { request, entries }: { request: number; entries: readonly RefEntryBytes[] }
): RefAction[] {
  const { table } = refs
  const actions: RefAction[] = []
  let hasChanged = false
  for (const entry of entries) {
    const [first] = entry.records
    if (first === undefined || table.archive?.isAvailable() !== true) continue
    try {
      const { version } = table
      actions.push(...mergePushedEntry(refs, context, entry, undefined))
      hasChanged ||= table.version !== version
      // The disk may have lost a state that is still decoded here.
      const local = storedRef(table, claimedRefId(first.record, table.crypto.sha256))
      if (local?.isCold === true) actions.push(...writeBack(refs, context, local))
    } catch (error) {
      if (!CairnError.is(error)) throw error
    }
  }
  return [...actions, { type: 'refs-merged', request, hasChanged: hasChanged || table.voided.size > 0 }]
}
