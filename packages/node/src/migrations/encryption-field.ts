/**
 * The field for a default encryption that Cairn 0.6.0 has set. Only the record of a bucket outlasts its
 * expiry, so one with a lifetime must get the field before then, even if nobody writes to it.
 */
import { facetsOf, type RefRecord, withLeadingFields } from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { type BucketGuardDeps, withDerivedFields } from '../names/bucket-guard.ts'
import type { Shell } from '../shell/shell.ts'

/** Like any update, it starts the lifetime again. */
export async function recordDefaultEncryption(
  shell: BucketGuardDeps & Pick<Shell, 'refs'>,
  latest: (bucket: string) => Promise<Pick<RefRecordView, 'name' | 'sequence' | 'metadata'>>,
  record: RefRecord
): Promise<void> {
  if (record.lifetimeMs === 0 || facetsOf(record.metadata).bucket?.defaultEncryption !== undefined) return
  const derived = await withDerivedFields(shell, record)
  const defaultEncryption = facetsOf(derived.metadata).bucket?.defaultEncryption
  if (defaultEncryption === undefined) return
  const { name, sequence, metadata } = await latest(record.name)
  // A later record gets its own turn.
  if (sequence !== record.sequence) return
  const update = { metadata: withLeadingFields(metadata, { defaultEncryption }), ifSequence: sequence }
  await shell.refs.set(name, { ...update, root: 'same', settle: true, isMaintenance: true }, shell.claimer)
}
