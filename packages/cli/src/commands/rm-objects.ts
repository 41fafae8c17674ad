/** `cairn rm NAME/PATH`: move files and folders of one name to the trash, as one step. */
import type { Bucket, Client, Meant } from '@cairn/client'
import { CairnError, isUnreadable } from '@cairn/core'
import { momentText, operand, plural, safe, size } from '../output/format.ts'
import { retainedNotice } from '../output/refs.ts'
import type { Session } from '../session/session.ts'

export type ResolvedName = Meant & { ref: NonNullable<Meant['ref']> }

export interface ExistingPath {
  ref: ResolvedName['ref']
  root: Meant['root']
  /** An object's key, or a folder's prefix. */
  path: string
  /** The key is in a lost range, so there is nothing to put in the trash. */
  isLost?: boolean
}

export interface TrashFlags {
  lifetime?: number
  permanent?: boolean
}

/** @throws CairnError NOT_FOUND, BAD_REQUEST */
export async function existingPath(
  client: Client,
  { ref, root, sequence, path, key: typed }: ResolvedName,
  signal: AbortSignal
): Promise<ExistingPath> {
  if (sequence !== undefined) {
    throw new CairnError(
      'BAD_REQUEST',
      `${safe(ref.name)}@${sequence} is an earlier state of ${safe(ref.name)} and is read-only`,
      {
        hint: `to remove it from the current state: cairn rm ${operand(`${ref.name}/${path.join('/')}`)}`
      }
    )
  }
  const bucket = client.bucket(ref.hiddenAs ?? ref.name)
  for (const key of new Set([typed ?? path.join('/'), path.join('/')])) {
    // Some S3 clients store an empty folder marker. It is removed with the folder's contents.
    const found = key.endsWith('/') ? undefined : await bucket.info(key, { signal }).catch(orLost)
    if (found !== undefined && found !== 'lost') return { ref, root, path: key }
    const folder = key.endsWith('/') ? key : `${key}/`
    const hasFolder = await hasObjects(bucket, folder, signal).catch(orLost)
    if (found === 'lost' && hasFolder !== true) return { ref, root, path: key, isLost: true }
    if (hasFolder !== false) return { ref, root, path: folder }
  }
  throw new CairnError('NOT_FOUND', `${safe(ref.name)} does not contain ${safe(path.join('/'))}`, {
    hint: `list its contents: cairn ls ${operand(ref.name)}`
  })
}

function orLost(error: unknown): 'lost' {
  if (CairnError.is(error, 'DATA_LOST')) return 'lost'
  throw error
}

async function hasObjects(bucket: Bucket, prefix: string, signal: AbortSignal): Promise<boolean> {
  for await (const _ of bucket.list({ prefix, signal })) return true
  return false
}

/** @param all paths of one name */
export async function removeObjects(
  { out, signal }: Session,
  client: Client,
  all: readonly ExistingPath[],
  { lifetime, permanent = false }: TrashFlags
): Promise<void> {
  const { ref, root } = all[0] as ExistingPath
  const { name, hiddenAs = name } = ref
  const hadFolderModes = await hasAttributes(client, root, signal)
  const paths = all.map(({ path }) => path)
  for (const { path, isLost } of all) if (isLost) await client.bucket(hiddenAs).rm(path, { signal })
  const onProgress = (files: number) => out.live.show(() => `removing: ${plural(files, 'file')}`)
  const options = { permanent, onProgress, signal, ...(lifetime && { lifetimeMs: lifetime }) }
  const { objects, entry } = await client.trash.delete(hiddenAs, paths, options).catch((cause) => {
    if (!permanent) out.info('Any files that were already removed are in the trash: cairn trash ls')
    throw cause
  })
  const removed = paths.join(', ')
  const trash = entry && { id: entry.id, bytes: entry.bytes, expiresMs: entry.expiresMs }
  out.result(
    { removed, name, objects, trash },
    () => `removed from ${safe(name)}: ${safe(removed)}  ${plural(objects, 'file')}`
  )
  if (hadFolderModes)
    out.warn(`the folders of ${safe(name)} no longer have their modes and times; its files do`)
  if (entry === undefined) return out.info(retainedNotice(name))
  out.info(`In the trash until ${momentText(entry.expiresMs)} (${size(entry.bytes)}).`)
  out.info(
    `To undo: cairn trash restore ${entry.id}    ` + `To free the space: cairn trash purge ${entry.id}`
  )
}

/** Whether a tree was stored with modes and times. An edit makes it a bucket, whose folders have none. */
async function hasAttributes(client: Client, root: Meant['root'], signal: AbortSignal): Promise<boolean> {
  try {
    for await (const { attributes } of client.walk(root, { signal })) return attributes !== undefined
  } catch (error) {
    if (!isUnreadable(error)) throw error // a damaged name must stay removable
  }
  return false
}
