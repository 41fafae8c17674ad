/** Restores of trash entries, of a name's earlier states and of an object's versions. */
import { checkNotLost, NULL_VERSION, type ObjectVersion, sealRequest, type TrashEntry } from '@cairn/blocks'
import { counted, toRefName } from '@cairn/core'
import { api, bucketPath } from '../state/api.ts'
import type { Cid } from '../state/listing.ts'
import { trash as listedTrash, loadNames, type NameEntry, names } from '../state/names.ts'
import { connected, reader } from '../state/unlock.ts'
import { checkParents, findFolder, openFolder } from './file-tree.ts'
import { createEmptyFolder, fateOfReplaced, type LiveRef, readSeenName, replaceName } from './top-level.ts'
import { ask, described, goneError, preferTrash, type User, type Write } from './write.ts'

/** Undoes a deletion, a move or a removal. */
export function restoreEntry(entry: TrashEntry): Write {
  return async (user) => {
    if (entry.action === 'remove') return { text: await restoreNames(entry, user) }
    // Its folder may have been renamed meanwhile.
    await loadNames()
    const { name } = listedTrash.value.find(({ id }) => id === entry.id) ?? entry
    return { text: await restoreFiles({ ...entry, name }, user) }
  }
}

async function restoreNames(entry: TrashEntry, user: User): Promise<string> {
  const { trash } = connected(reader)
  const { restored, skippedKeys } = await trash.restore(entry)
  if (skippedKeys.length === 0) return 'Restored.'
  await loadNames()
  const inUse = (names.value ?? []).filter(
    ({ ref, name, route }) => ref && (skippedKeys.includes(name) || skippedKeys.includes(route.title))
  )
  const result = `${restored > 0 ? 'Not all' : 'Nothing'} was restored, because a name is in use again.`
  const text = `${result} What it has now goes to the trash. To keep both, cancel and rename it first.`
  if (
    inUse.length === 0 ||
    !(await user.confirm({ title: `Replace ${described(inUse)}?`, text, action: 'Replace' }))
  )
    return result
  const current: LiveRef[] = []
  for (const one of inUse) current.push(await readSeenName(one, user, 'Replace'))
  await connected().trash.remove({ names: current, pins: [] })
  return (await trash.restore(entry)).skipped === 0 ? 'Restored.' : result
}

async function restoreFiles(entry: TrashEntry, user: User): Promise<string> {
  const { name, action, objects } = entry
  if (!entry.encrypted && (await findFolder(name)) === undefined) {
    if (action === 'move') throw goneError(name)
    const text = `These files were in "${name}", which has been renamed, moved or removed since.`
    await ask(user, { title: `Create the folder "${name}" again?`, text, action: 'Create' })
    await createEmptyFolder(name)
  }
  const { trash } = connected(reader)
  const onProgress = (files: number) => user.report(`Restoring: ${files} of ${counted(objects, 'file')}…`)
  const { restored, present, skipped } = await trash.restore(entry, { onProgress })
  const result = `Restored ${counted(restored, 'file')}${present > 0 ? `; ${present} existed already` : ''}.`
  if (skipped === 0) return result
  const why = action === 'move' ? 'changed since the move' : 'a newer file or folder has the same path'
  const others = restored + present > 0 ? `${result} ` : ''
  const text = `${others}${counted(skipped, 'file')} not restored: ${why}.`
  const into = `restored-${entry.id}`
  const prompt = { title: `Restore a copy of everything into "${into}"?`, text, action: 'Restore a copy' }
  if (action === 'move' || !(await user.confirm(prompt))) return text
  const copy = await trash.restore(entry, { into, onProgress })
  return `${others}"${into}" has a copy of ${counted(copy.restored + copy.present, 'file')}.`
}

/** @param title what the page calls the entry */
export function purgeEntry({ id }: TrashEntry, title: string): Write {
  return async (user) => {
    const text = `${title}: it cannot be restored afterwards.`
    await ask(user, { title: 'Purge from the trash?', text, action: 'Purge' })
    await connected().trash.purge(id)
    return undefined
  }
}

export function restoreState(entry: NameEntry, state: { root: Cid; text: string }): Write {
  return async (user) => {
    const text = `Everything in "${entry.name}" is replaced by this state: ${state.text}. ${fateOfReplaced()}`
    await ask(user, { title: 'Restore this state?', text, action: 'Restore' })
    await replaceName(entry, user, (ifMatch) =>
      connected(reader).refs.set(entry.name, state.root, { ifMatch })
    )
    return { text: 'Restored.' }
  }
}

export interface WritableBucket {
  name: string
  /** The encryption key, if the bucket is encrypted. */
  secret: Uint8Array | undefined
}

/**
 * Adds a copy as the current version. For an encrypted bucket the request is encrypted too.
 * @param shown the latest version that the page has shown, unless the object was deleted
 */
export function restoreVersion(
  { name, secret }: WritableBucket,
  version: ObjectVersion,
  { shown, text }: { shown: ObjectVersion | undefined; text: string }
): Write {
  const { key, versionId } = version
  const current = shown?.deleteMarker ? undefined : shown
  const condition = current === undefined ? { ifNoneMatch: '*' } : { ifMatch: current.etag }
  return async (user) => {
    if (current === undefined && secret === undefined) await checkNoClash(name, key)
    // While versioning is suspended, a put replaces this version.
    if (current?.versionId === NULL_VERSION)
      await preferTrash<unknown>(
        user,
        'Overwrite',
        connected(reader).trash.retainFiles(name, [key]),
        () => undefined
      )
    if (secret === undefined)
      await api('POST', `${bucketPath(name)}/restore`, { key, versionId, ...condition })
    else {
      const change = { key, object: checkNotLost(version), ...condition }
      const base64 = (await sealRequest(secret, toRefName(name), change)).toBase64()
      const request = base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
      await api('POST', `${bucketPath(name)}/encrypted`, { request })
    }
    return { text }
  }
}

async function checkNoClash(bucket: string, key: string): Promise<void> {
  const tree = await openFolder(bucket)
  await checkParents(tree, key)
  if (await tree.hasFolder(key)) throw new Error(`"${key}" is now a folder. Rename that first.`)
}
