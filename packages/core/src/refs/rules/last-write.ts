/**
 * The last write of a name, for the compare-and-swap of users. Nodes commit records that no user has
 * requested: new voters, a higher horizon, a fence, a flattened bucket. Such a *maintenance* record names the
 * last write before it, so that a condition on that write still holds.
 *
 * Invariant: a record counts as a write unless it says otherwise. The field names its own record, so it is
 * void in any record that merely copies it, whoever has signed that.
 */
import type { LastWrite } from './fields.ts'
import { facetsOf, recordType } from './meaning.ts'
import { encodeFields, isFieldKey, metadataEntries } from './metadata.ts'
import { METADATA_MAX, type RefBody } from './record.ts'

const HASH_CHARS = 16
/** Metadata keys that stay free, because the next update may copy the field and add its own. */
const LATER_KEYS = 2

/** Whether a reader of this sequence has seen the last write up to `record`. 0 precedes the first write. */
export function hasSeenLastWrite(record: RefBody | undefined, sequence: number): boolean {
  const { written, since, sequence: latest } = lastWriteOf(record)
  return sequence === written || (since <= sequence && sequence <= latest)
}

/**
 * Marks a draft as maintenance. Pins and internal refs are left as they are.
 * @param before the committed record whose value the draft has
 */
export function asMaintenance(draft: RefBody, before: RefBody | undefined): RefBody {
  if (recordType(draft) !== 'name') return draft
  const body = withoutLastWrite(draft)
  if (body.metadata.length + LATER_KEYS >= METADATA_MAX) return body
  const { sequence, predecessors } = body
  const { written, since } = lastWriteOf(before)
  // A reader may have seen a rival that this record supersedes, so their sequences satisfy no condition.
  const isSettlement = predecessors.length > 1
  const lastWrite = { written, since: isSettlement ? sequence : since, sequence, predecessor: stampOf(body) }
  return { ...body, metadata: [...body.metadata, ...metadataEntries(encodeFields({ lastWrite }))] }
}

export function withoutLastWrite(body: RefBody): RefBody {
  return { ...body, metadata: body.metadata.filter(({ key }) => !isFieldKey(key, 'lastWrite')) }
}

function lastWriteOf(record: RefBody | undefined): Omit<LastWrite, 'predecessor'> {
  const sequence = record?.sequence ?? 0
  const field = facetsOf(record?.metadata).lastWrite
  const isValid =
    record !== undefined && field?.sequence === sequence && field.predecessor === stampOf(record)
  return isValid ? field : { written: sequence, since: sequence, sequence }
}

/** Only an empty first record is maintenance, so one that has a root matches no field. */
function stampOf({ predecessors: [predecessor], root }: RefBody): string {
  return predecessor?.slice(0, HASH_CHARS) ?? (root === undefined ? 'empty' : '')
}
