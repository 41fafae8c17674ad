/**
 * A tree without some of its paths. Only its folders are stored again. It is put under the staging name
 * `NAME@rewrite`, because a name, unlike a pin, claims only what each update adds.
 */
import { type Digests, readFile, stat, type TreeEntry, textOfCid, walk } from '@cairn/blocks'
import type { Client, Kept, PutResult } from '@cairn/client'
import { CairnError, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { METADATA_FILE, metadataWithout } from '../files/posix-metadata.ts'
import { blocksOf } from '../states/dag.ts'
import { readDescription, withDescription } from '../states/description.ts'
import { descriptionAfter } from '../states/purge.ts'
import { type Backup, removeSideName, STAGING, sideNamesOf } from '../states/side-names.ts'
import type { AffectedTree } from './rewrite-plan.ts'

type Cid = AffectedTree['root']

export interface Rewriting {
  context: Context
  client: Client
  backup: Backup
}

export type Staged = PutResult & { isEncrypted: boolean; isDescribed: boolean }

/** @throws CairnError BAD_NAME if a user or another person's backup has the staging name */
export async function checkStagingName({ context, client, backup }: Rewriting): Promise<void> {
  const { foreign, unrelated } = await sideNamesOf(client, backup, STAGING, context.signal)
  const [other] = [...foreign, ...unrelated]
  if (other === undefined) return
  throw new CairnError('BAD_NAME', `nothing was changed, because the name ${safe(other.name)} is in use`, {
    hint: 'a rewrite needs that name for a moment; give its content another name, or have its owner remove it'
  })
}

export async function removeStagingName({ client, backup }: Rewriting, signal: AbortSignal): Promise<void> {
  for (const ref of (await sideNamesOf(client, backup, STAGING, signal)).own)
    await removeSideName(client, ref, signal)
}

/** The staging name retains the result until the next call. */
export async function stage(job: Rewriting, tree: AffectedTree): Promise<Staged> {
  const { root, states, ref, partial, purge } = tree
  const { context, client, backup } = job
  const { signal } = context
  const replicas = Math.max(...[...states, ref, partial].map((holder) => holder?.replicas ?? 1))
  const encrypt = await client.content.isEncrypted(root, { signal })
  const kept = await client.kept((ref ?? partial ?? backup).name, { signal, pin: states[0] })
  const staging = {
    name: backup.name + STAGING.suffix,
    metadata: { [STAGING.flag]: '1' },
    hide: encrypt || backup.isEncrypted,
    replicas,
    keep: 0
  }
  const description = await readDescription(root, blocksOf(client, signal))
  const remaining = entriesWithout(job, tree, encrypt ? kept?.encrypted : kept)
  const entries = description
    ? withDescription(remaining, () => descriptionAfter(description, purge))
    : remaining
  const options = { encrypt, replicas, signal, chunker: 'cdc', ack: 'all', ...(kept && { kept }) } as const
  const result = await client.putDir(entries, { ...options, ref: staging })
  return { ...result, isEncrypted: encrypt, isDescribed: description !== undefined }
}

/** A file whose blocks are not known to be retained is fetched, and stored again. */
async function* entriesWithout(
  { context, client }: Rewriting,
  { root, purge }: AffectedTree,
  retained: Kept | Kept['encrypted']
): AsyncGenerator<TreeEntry, void> {
  const getBlock = blocksOf(client, context.signal)
  const digests = new Map<string, Digests>()
  for await (const file of client.content.digests(root, { signal: context.signal }))
    digests.set(`${file.cid}`, file.digests)
  const isRetained = (cid: Cid) =>
    retained !== undefined &&
    ('sequence' in retained ? retained.has(cid) : retained.has(textOfCid(cid.bytes)))
  for await (const entry of walk(root, getBlock)) {
    const { path, cid } = entry
    const isMetadata = path.join('/') === METADATA_FILE
    if (!isMetadata && purge.removes(path, entry.type === 'directory')) continue
    if (entry.type !== 'file') {
      yield entry
      continue
    }
    const content = { [Symbol.asyncIterator]: () => readFile(cid, getBlock) }
    if (isMetadata) yield { ...entry, content: [await metadataWithout(content, purge.removes)] }
    else if (!isRetained(cid)) yield { ...entry, content }
    else {
      const known = {
        cid,
        size: entry.size,
        dagSize: (await stat(cid, getBlock)).dagSize,
        digests: digests.get(`${cid}`)
      }
      yield { type: 'file', path, content, size: entry.size, known }
    }
  }
}
