/** Removal of files, folders, names and pins, together with the remnants that the user has chosen. */
import type { TrashEntry } from '@cairn/client'
import { CairnError, counted, LOCK_MS, networkKind } from '@cairn/core'
import { change } from '../state/machine.ts'
import { loadNames, type NameEntry } from '../state/names.ts'
import { node } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import { sentence } from '../text/verdict.ts'
import { keyOf, openFolder, type ReadPath, readSeen, type Seen } from './file-tree.ts'
import { linksOf, type Remnant, remainderText, remnantsOf, removePin } from './remnants.ts'
import { restoreEntry } from './restore.ts'
import { type LiveRef, readName, readSeenName } from './top-level.ts'
import { described, preferTrash, type Write } from './write.ts'

/** A removal waits for a quorum, ms. */
const REMOVE_MS = 60_000

export const linksOfItems = (bucket: string, items: readonly Seen[]): Remnant[] =>
  linksOf(items.map(({ path }) => keyOf([bucket], path.join('/'))))

/** Among friends, the other machines lock states of a backup, which no removal frees. */
export const hasLocks = (): boolean =>
  node.value !== undefined && networkKind(node.value.network) === 'friends'

/** Folders are deleted with everything in them. @param chosen the ids of the remnants to end */
export function deleteItems(bucket: string, items: readonly Seen[], chosen: ReadonlySet<string>): Write {
  return async (user) => {
    const tree = await openFolder(bucket)
    const paths: ReadPath[] = []
    for (const item of items) paths.push(await readSeen(tree, item, user, 'Delete'))
    const onProgress = (files: number) => user.report(`Deleted ${counted(files, 'file')}…`)
    const remove = (permanent: boolean) => connected().trash.delete(bucket, paths, { permanent, onProgress })
    const { entry } = await preferTrash(user, 'Delete', remove(false), () => remove(true))
    await loadNames()
    const remainder = await revokeLinks(linksOfItems(bucket, items), chosen)
    return { text: `Deleted ${described(items)}.${remainder}`, undo: entry && restoreEntry(entry) }
  }
}

interface RemovalOptions {
  isPermanent: boolean
  /** The ids of the remnants to end. */
  chosen: ReadonlySet<string>
}

export function removeNames(entries: readonly NameEntry[], { isPermanent, chosen }: RemovalOptions): Write {
  // A quorum read of a bucket reads its blocks, and lost content must stay removable.
  const reading = { latest: !isPermanent }
  return async (user) => {
    const refs = new Map<NameEntry, LiveRef>()
    for (const entry of entries)
      if (entry.ref) refs.set(entry, await readSeenName(entry, user, 'Remove', reading))
    // A run that is stopped saves its state, so the schedules end before the states are listed.
    const stopped = remnantsOf(entries).flatMap((one) =>
      one.type === 'schedule' && chosen.has(one.id) ? one : []
    )
    for (const { name } of stopped) await change('unschedule', { name })
    if (stopped.length > 0) refs.clear()
    await loadNames()
    const remnants = remnantsOf(entries).filter(({ id }) => !stopped.some((one) => one.id === id))
    const states = remnants.flatMap((one) => (one.type === 'states' && chosen.has(one.id) ? one.entries : []))
    const all = [...new Map([...states, ...entries].map((entry) => [entry.key, entry])).values()]
    const names: LiveRef[] = []
    for (const entry of all) if (entry.ref) names.push(refs.get(entry) ?? (await readName(entry, reading)))
    const pins = all.filter(({ pin }) => pin !== undefined)
    const trashed = await (isPermanent ? removeForGood : moveToTrash)(names, pins).catch((error: Error) => {
      if (stopped.length === 0) throw error
      throw new Error(`Its schedule has ended, but the removal failed. ${sentence(error.message)}`, {
        cause: error
      })
    })
    const remainder = await revokeLinks(remnants, chosen)
    return { text: `Removed ${described(entries)}.${remainder}`, undo: trashed && restoreEntry(trashed) }
  }
}

async function removeForGood(names: readonly LiveRef[], pins: readonly NameEntry[]): Promise<undefined> {
  for (const { name, root } of names)
    await connected().refs.rm(name, { ifMatch: root, signal: AbortSignal.timeout(REMOVE_MS) })
  for (const pin of pins) await removePin(pin)
}

function moveToTrash(names: readonly LiveRef[], pins: readonly NameEntry[]): Promise<TrashEntry> {
  // The locks retain a backup's blocks for that long anyway.
  const terms = hasLocks() && pins.length > 0 && names.length > 0 ? { lifetimeMs: LOCK_MS } : {}
  const roots = { names, pins: pins.flatMap(({ pin }) => pin ?? []) }
  return connected()
    .trash.remove(roots, terms)
    .catch((cause: unknown) => {
      if (!CairnError.is(cause, 'FULL') && !CairnError.is(cause, 'NO_PROVIDER')) throw cause
      throw new Error(`${sentence(cause.message)} To remove it anyway, choose Delete permanently.`, { cause })
    })
}

/** Revokes the chosen links, and returns the text for what remains. */
async function revokeLinks(remnants: readonly Remnant[], chosen: ReadonlySet<string>): Promise<string> {
  for (const link of remnants) {
    if (link.type !== 'link' || !chosen.has(link.id)) continue
    await removePin(link.entry).catch((cause: Error) => {
      const reason = sentence(cause.message)
      throw new Error(
        `It is removed, but the link to "${link.title}" still works. ${reason} Revoke it under Access.`,
        { cause }
      )
    })
  }
  return remainderText(remnants.filter(({ id }) => !chosen.has(id)))
}
