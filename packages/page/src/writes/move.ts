/** Renames and moves, alike for the top level and for the entries of a folder. None overwrites a file. */
import type { BucketSettings, TrashEntry } from '@cairn/blocks'
import { portableTerms } from '@cairn/client/internal'
import { counted, facetsOf } from '@cairn/core'
import { api, bucketPath } from '../state/api.ts'
import { loadNames, type NameEntry, names, pinnedStates } from '../state/names.ts'
import { connected, reader } from '../state/unlock.ts'
import { checkedName } from '../text/destination.ts'
import { sentence } from '../text/verdict.ts'
import { type Copy, copyAll, copyOf } from './copy.ts'
import {
  checkParents,
  type FileTree,
  type Folder,
  keyOf,
  openFolder,
  openTree,
  readSeen,
  type Seen
} from './file-tree.ts'
import { followMove, followMoveBack, renameInTrash } from './follow.ts'
import { retitlePin } from './remnants.ts'
import { restoreEntry } from './restore.ts'
import { createName, isNameTaken, type LiveRef, readSeenName } from './top-level.ts'
import { ask, described, goneError, isConflict, takenError, type User, type Write } from './write.ts'

/** Rows of the top level, or entries of one folder. */
export type Selection =
  { type: 'names'; items: readonly NameEntry[] } | { type: 'entries'; bucket: string; items: readonly Seen[] }

type Entries = Extract<Selection, { type: 'entries' }>

/** Undefined for the top level. */
export function parentOf(selection: Selection): Folder | undefined {
  if (selection.type === 'names') return undefined
  return { bucket: selection.bucket, path: selection.items[0]?.path.slice(0, -1) ?? [] }
}

/** The path of an item from the top level. */
const titleOf = (folder: Folder | undefined, name: string): string =>
  keyOf(folder ? [folder.bucket, ...folder.path] : [], name)

/** @param selection a single item */
export function rename(selection: Selection, name: string): Write {
  return async (user) => {
    if (checkedName(name) === selection.items[0]?.name) return undefined
    const undo =
      selection.type === 'names'
        ? await renameAtTop(selection.items[0] as NameEntry, name, user)
        : await moveWithin(selection, parentOf(selection) as Folder, user, name)
    return { text: `Renamed ${described(selection.items)}.`, undo }
  }
}

/** @param to undefined for the top level */
export function move(selection: Selection, to: Folder | undefined): Write {
  return async (user) => {
    const isWithin = selection.type === 'entries' && selection.bucket === to?.bucket
    const undo = await (isWithin ? moveWithin(selection, to, user) : moveAcross(selection, to, user))
    const folder = to === undefined ? 'Files' : (to.path.at(-1) ?? to.bucket)
    return { text: `Moved ${described(selection.items)} to ${folder}.`, undo }
  }
}

/** Undoes a move by its entry in the trash, at any later time. */
export function moveBack(entry: TrashEntry): Write {
  return async (user) => {
    const follow = await followMoveBack(entry)
    const outcome = await restoreEntry(entry)(user)
    await follow()
    return outcome
  }
}

/** A folder may merge with another, which completes an interrupted move. Returns whether it does. */
async function checkTarget(tree: FileTree, key: string, isFolder: boolean, user: User): Promise<boolean> {
  await checkParents(tree, key)
  const merges = await tree.hasFolder(key)
  if ((await tree.file(key)) !== undefined || (merges && !isFolder)) throw takenError(key)
  const text = 'A folder has this name already. It receives the files, unless one would be overwritten.'
  if (merges) await ask(user, { title: `Merge into "${key}"?`, text, action: 'Merge' })
  return merges
}

async function moveWithin(
  { bucket, items }: Entries,
  to: Folder,
  user: User,
  newName?: string
): Promise<Write | undefined> {
  const tree = await openFolder(bucket)
  const moves = []
  const titles: [from: string, to: string][] = []
  for (const item of items) {
    const source = await readSeen(tree, item, user, newName === undefined ? 'Move' : 'Rename')
    const [key, isFolder] = [keyOf(to.path, newName ?? item.name), item.type === 'directory']
    await checkTarget(tree, key, isFolder, user)
    moves.push({ ...source, to: isFolder ? `${key}/` : key })
    titles.push([keyOf([bucket], item.path.join('/')), keyOf([bucket], key)])
  }
  const onProgress = (files: number) => user.report(`Moved ${counted(files, 'file')}…`)
  const { entry } = await connected().trash.move(bucket, moves, { onProgress })
  const reverts: (() => Promise<void>)[] = []
  for (const [from, target] of titles) reverts.push(await followMove(from, target))
  if (entry === undefined) return undefined
  return async (undoing) => {
    const outcome = await restoreEntry(entry)(undoing)
    for (const revert of reverts) await revert()
    return outcome
  }
}

/** Policies, locks and keys of a bucket refer to its name. */
async function readMovable(entry: NameEntry, user: User, action: string): Promise<LiveRef> {
  const ref = await readSeenName(entry, user, action)
  if (facetsOf(ref.metadata).bucket?.dedup === undefined || entry.ref?.hiddenAs !== undefined) return ref
  const { settings } = await api<{ settings: BucketSettings }>('GET', `${bucketPath(ref.name)}/settings`)
  if (Object.keys(settings).length === 0) return ref
  throw new Error(
    `"${entry.name}" has bucket settings, which belong to its name. Open it, and move its files.`
  )
}

/** The new name exists before the old one goes, so an interruption leaves both. */
async function renameAtTop(entry: NameEntry, name: string, user: User): Promise<Write> {
  const states = pinnedStates(entry)
  if (entry.ref === undefined) {
    if (await isNameTaken(name)) throw takenError(name)
    await retitlePin(entry, name)
  } else {
    const ref = await readMovable(entry, user, 'Rename')
    const hide = entry.ref.hiddenAs !== undefined
    const { refs } = connected(reader)
    await createName(name, hide, (ifSequence) =>
      refs.set(name, ref.root, { ...portableTerms(ref), hide, ifSequence })
    )
    await connected()
      .refs.rm(ref.name, { ifMatch: ref.root })
      .catch(async (cause: Error) => {
        if (!isConflict(cause)) throw bothError(cause)
        await refs.rm(name, { ifMatch: ref.root })
        throw cause
      })
    await renameInTrash(ref, name)
  }
  await followMove(entry.name, name, states)
  return async (undoing) => await rename(await namesNow([name]), entry.name)(undoing)
}

const bothError = (cause: Error): Error =>
  new Error(`It is in its new place, but may also still be in the old one. ${sentence(cause.message)}`, {
    cause
  })

async function namesNow(wanted: readonly string[]): Promise<Selection> {
  await loadNames()
  const items = wanted.map((name) => {
    const entry = names.value?.find((one) => one.name === name)
    if (entry === undefined) throw goneError(name)
    return entry
  })
  return { type: 'names', items }
}

interface Originals {
  copies: Copy[]
  /** Puts exactly what was read into the trash. */
  remove(): Promise<unknown>
}

async function readEntries({ bucket, items }: Entries, user: User): Promise<Originals> {
  const tree = await openFolder(bucket)
  const copies: Copy[] = []
  for (const item of items)
    copies.push(await copyOf(tree, item.name, (await readSeen(tree, item, user, 'Move')).path))
  const paths = copies.flatMap(({ objects }) =>
    objects.map(({ key, etag }) => ({ path: key, ifMatch: etag }))
  )
  return { copies, remove: () => connected().trash.delete(bucket, paths) }
}

async function readNames(entries: readonly NameEntry[], user: User): Promise<Originals> {
  const copies: Copy[] = []
  const refs: LiveRef[] = []
  for (const entry of entries) {
    const ref = entry.ref && (await readMovable(entry, user, 'Move'))
    const { name } = entry
    const { root, metadata } = ref ?? { root: entry.root, metadata: {} }
    if (await connected().content.isEncrypted(root))
      throw new Error(`"${name}" is encrypted, so it stays at the top level.`)
    const tree = await openTree({ root, name, metadata })
    copies.push(await copyOf(tree, name, tree.isFile ? name : ''))
    if (ref !== undefined) refs.push(ref)
  }
  const pins = entries.flatMap(({ pin }) => pin ?? [])
  return { copies, remove: () => connected().trash.remove({ names: refs, pins }) }
}

/** No commit spans two names. So the items are copied, which sends no content, and then put in the trash. */
async function moveAcross(
  selection: Selection,
  to: Folder | undefined,
  user: User
): Promise<Write | undefined> {
  const from = parentOf(selection)
  if (from === undefined && selection.items.some(({ name }) => name === to?.bucket))
    throw new Error(`"${to?.bucket}" cannot be moved into itself.`)
  const { copies, remove } = await (selection.type === 'names'
    ? readNames(selection.items, user)
    : readEntries(selection, user))
  let hasMerged = false
  if (to === undefined) {
    for (const { name } of copies) if (await isNameTaken(name)) throw takenError(name)
  } else {
    const tree = await openFolder(to.bucket)
    for (const { name, isFolder } of copies)
      hasMerged = (await checkTarget(tree, keyOf(to.path, name), isFolder, user)) || hasMerged
  }
  await copyAll(copies, to, user.report)
  await remove().catch((cause: Error) => {
    throw bothError(cause)
  })
  for (const { name } of copies) await followMove(titleOf(from, name), titleOf(to, name))
  // Moving a merged folder back would take the other files along.
  if (hasMerged) return undefined
  return async (undoing) => await move(await selectionAt(to, copies), from)(undoing)
}

async function selectionAt(folder: Folder | undefined, copies: readonly Copy[]): Promise<Selection> {
  if (folder === undefined) return await namesNow(copies.map(({ name }) => name))
  const items = copies.map(
    ({ name, isFolder }): Seen => ({
      name,
      type: isFolder ? 'directory' : 'file',
      path: [...folder.path, name]
    })
  )
  return { type: 'entries', bucket: folder.bucket, items }
}
