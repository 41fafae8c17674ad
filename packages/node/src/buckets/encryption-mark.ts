/**
 * The mark of a default encryption that release 0.6.0 has set. Only the record of a bucket outlasts its
 * expiry, so one with a lifetime must get the mark before then, even if nobody writes to it.
 */
import { DEFAULT_ENCRYPTION_MARK, type RefRecord } from '@cairn/core'
import { type BucketGuardDeps, withDerivedMarks } from '../names/bucket-guard.ts'
import type { Shell } from '../shell/shell.ts'
import type { BucketRefs } from './bucket-refs.ts'

const markOf = ({ metadata }: Pick<RefRecord, 'metadata'>): string | undefined =>
  metadata.find(({ key }) => key === DEFAULT_ENCRYPTION_MARK)?.value

/** Like any update, it starts the lifetime again. */
export async function markDefaultEncryption(
  shell: BucketGuardDeps & Pick<Shell, 'refs'>,
  { latest }: Pick<BucketRefs, 'latest'>,
  record: RefRecord
): Promise<void> {
  if (record.lifetimeMs === 0 || markOf(record) !== undefined) return
  const mark = markOf(await withDerivedMarks(shell, record))
  if (mark === undefined) return
  const { name, sequence, metadata } = await latest(record.name)
  // A later record gets its own turn.
  if (sequence !== record.sequence) return
  const update = { metadata: { [DEFAULT_ENCRYPTION_MARK]: mark, ...metadata }, ifSequence: sequence }
  await shell.refs.set(name, { ...update, root: 'same', settle: true }, shell.claimer)
}
