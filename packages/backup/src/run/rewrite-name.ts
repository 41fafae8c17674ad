/** What a rewrite changes in the name of its backup: the purged patterns, and the root. */
import { dirname } from 'node:path'
import { putFacts, type Ref } from '@cairn/client'
import { withPutOf } from '@cairn/client/internal'
import { BACKUP_REPORT, omitUndefined } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { commonParent } from '../files/sources.ts'
import type { BackupSettings } from '../policy/settings.ts'
import { readBackupRecord, withChangedSettings } from '../states/record.ts'
import type { Rewriting, Staged } from './rewrite-tree.ts'

type Root = NonNullable<Ref['root']>

/** The folder to which absolute patterns are relative. */
export async function folderOf(context: Context, ref: Ref | undefined): Promise<string> {
  const { sources } = await readBackupRecord(ref?.metadata, await context.secret())
  return sources ? commonParent(sources) : dirname(context.home)
}

/** Makes later runs leave the paths out. Returns false if the record has no space for the patterns. */
export async function rememberPurged(job: Rewriting, patterns: readonly string[]): Promise<boolean> {
  const { context, client, backup } = job
  const { signal } = context
  const secret = await context.secret()
  const ref = await client.refs.get(backup.name, { latest: true, signal })
  const { root, sequence: ifSequence } = ref
  if (root === undefined) return false
  const { settings } = await readBackupRecord(ref.metadata, secret)
  // The last pattern that matches wins, so a repeated one moves to the end.
  const purged = [...(settings.purged ?? []).filter((one) => !patterns.includes(one)), ...patterns]
  const encrypt = await client.isEncrypted(root, { signal })
  const { [BACKUP_REPORT]: report } = ref.metadata
  const metadata = {
    ...(await withRecord(context, ref, { root, encrypt, changes: { purged } })),
    ...omitUndefined({ [BACKUP_REPORT]: report })
  }
  await client.refs.set(backup.name, root, { metadata, ifSequence, signal })
  return (await readBackupRecord(metadata, secret)).settings.purged !== undefined
}

/** Points the name to the staged tree, unless a run has updated it meanwhile. */
export async function replaceRoot(job: Rewriting, original: Root, staged: Staged): Promise<void> {
  const { context, client, backup } = job
  const { signal } = context
  const ref = await client.refs.get(backup.name, { latest: true, signal })
  if (!original.equals(ref.root)) return
  const { cid: root, isEncrypted: encrypt } = staged
  // The digest record lists the files too.
  const { digests: _, ...others } = await withRecord(context, ref, { root, encrypt, changes: {} })
  const bytes = (staged.ref && putFacts(staged.ref)?.bytes) ?? staged.size
  const metadata = {
    ...withPutOf(others, { cid: root, size: bytes }),
    ...omitUndefined({ digests: encrypt ? undefined : staged.digests?.toString() })
  }
  await client.refs.set(backup.name, root, { metadata, keep: 0, ifMatch: `${original}`, signal })
}

async function withRecord(
  context: Context,
  ref: Ref,
  { root, encrypt, changes }: { root: Root; encrypt: boolean; changes: BackupSettings }
): Promise<Ref['metadata']> {
  const secret = await context.secret()
  const record = await readBackupRecord(ref.metadata, secret)
  return await withChangedSettings(ref.metadata, { ref, record, changes }, { root, encrypt, secret })
}
