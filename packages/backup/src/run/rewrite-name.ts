/** What a rewrite changes in the name of its backup: the purged patterns, and the root. */
import type { Ref } from '@cairn/client'
import { putFacts, withPutOf } from '@cairn/client/internal'
import { onlyFields, withFields, withoutFields } from '@cairn/core'
import { withIncompleteReplacement } from '../migrations/undescribed.ts'
import { withPurged } from '../states/purge.ts'
import { readBackupRecord, withChangedSettings } from '../states/record.ts'
import type { Rewriting, Staged } from './rewrite-tree.ts'

type Root = NonNullable<Ref['root']>

/** Makes later runs leave the paths out. Returns false if the record has no space for the patterns. */
export async function rememberPurged(job: Rewriting, lines: readonly string[]): Promise<boolean> {
  const { context, client, backup } = job
  const { signal } = context
  const secret = await context.secret()
  const ref = await client.refs.get(backup.name, { latest: true, signal })
  const { root, sequence: ifSequence } = ref
  if (root === undefined) return false
  const { settings } = await readBackupRecord(ref.metadata, secret)
  const purged = withPurged(settings.purged, lines)
  const encrypt = await client.content.isEncrypted(root, { signal })
  const metadata = {
    ...(await withChangedSettings(context, ref, { root, encrypt, changes: { purged } })),
    ...onlyFields(ref.metadata, 'backupReport')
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
  const metadata = withContentOf(
    await withChangedSettings(context, ref, { root, encrypt, changes: {} }),
    staged
  )
  await client.refs.set(backup.name, root, { metadata, keep: 0, ifMatch: `${original}`, signal })
}

/** The metadata of a name whose tree is replaced. The old digest record lists the removed files. */
export function withContentOf(metadata: Ref['metadata'], staged: Staged): Ref['metadata'] {
  const size = (staged.ref && putFacts(staged.ref)?.bytes) ?? staged.size
  const digests = staged.isEncrypted || staged.digests === undefined ? undefined : [`${staged.digests}`]
  return withFields(withPutOf(withoutFields(metadata, 'digests'), { cid: staged.cid, size }), { digests })
}

/** Only the name knows that a state without a description is incomplete. */
export async function listIncomplete(
  { context: { signal }, client, backup }: Rewriting,
  roots: { original: Root; replacement: Root }
): Promise<void> {
  const {
    root,
    metadata,
    sequence: ifSequence
  } = await client.refs.get(backup.name, { latest: true, signal })
  if (root === undefined) return
  await client.refs.set(backup.name, root, {
    metadata: withIncompleteReplacement(metadata, roots),
    ifSequence,
    signal
  })
}
