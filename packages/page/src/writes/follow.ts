/** What refers to an item by its path follows each move: links, pinned states, and entries of the trash. */
import { encodeTrashEntry, type TrashEntry, trashEntryOf } from '@cairn/blocks'
import { loadNames, type NameEntry, names } from '../state/names.ts'
import { isOwner } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import { sentence } from '../text/verdict.ts'
import { isTaken, openFolder, openTree } from './file-tree.ts'
import { isAtOrBelow, type Link, linksInto, retitleLink, retitlePin } from './remnants.ts'
import type { LiveRef } from './top-level.ts'

const notFollowedError = (to: string, what: string, cause: unknown): Error =>
  new Error(`It is now "${to}", but ${what} has not followed. ${sentence((cause as Error).message)}`, {
    cause
  })

/**
 * Gives the links to a path, or into it, the titles of its new place. So it does for the name's `states`.
 * Resolves with a function that gives the links their titles back.
 */
export async function followMove(
  from: string,
  to: string,
  states: readonly NameEntry[] = []
): Promise<() => Promise<void>> {
  if (!isOwner.value) return async () => {}
  await loadNames()
  const links = linksInto([from, ...states.map(({ name }) => name)])
  try {
    for (const link of links) await retitleLink(link, to + (link.path ?? link.title).slice(from.length))
    for (const state of states) await retitlePin(state, to + state.name.slice(from.length))
  } catch (cause) {
    throw notFollowedError(to, 'a link or state', cause)
  }
  return async () => {
    await loadNames()
    for (const { entry: former } of links) {
      const entry = names.value?.find(({ root, name }) => root.equals(former.root) && name !== former.name)
      if (entry !== undefined) await retitlePin(entry, former.name)
    }
  }
}

/**
 * Finds the links that the move of a trash entry has taken along. Resolves with a function that, once the
 * files are back, retitles those whose path has ended.
 */
export async function followMoveBack({ name, root }: TrashEntry): Promise<() => Promise<void>> {
  await loadNames()
  const links = isOwner.value ? linksInto([name]) : []
  const keyOfLink = ({ title, path = title }: Link): string => path.slice(name.length + 1)
  const formerKeys = new Map<Link, string>()
  if (links.length === 0) return async () => {}
  for await (const { key, metadata } of (await openTree({ root, name, metadata: {} })).objects('')) {
    const to = metadata?.to ?? ''
    for (const link of links.filter((one) => isAtOrBelow(to, keyOfLink(one)))) {
      const below = to.slice(keyOfLink(link).length)
      if (key.endsWith(below)) formerKeys.set(link, key.slice(0, key.length - below.length))
    }
  }
  return async () => {
    const tree = await openFolder(name)
    for (const [link, key] of formerKeys) {
      if (await isTaken(tree, keyOfLink(link))) continue
      await retitleLink(link, `${name}/${key}`).catch((cause: unknown) => {
        throw notFollowedError(key, 'a link', cause)
      })
    }
  }
}

/** The files that were deleted or moved in a name are then restored into the renamed one. */
export async function renameInTrash({ owner, name: from }: LiveRef, to: string): Promise<void> {
  const { refs } = connected()
  const isOfName = (entry: TrashEntry | undefined): entry is TrashEntry =>
    entry?.name === from && entry.action !== 'remove'
  try {
    for (const listed of await refs.list({ owner })) {
      if (!isOfName(trashEntryOf(listed))) continue
      const ref = await refs.get(listed.name, { latest: true })
      const entry = trashEntryOf(ref)
      if (!isOfName(entry)) continue
      const metadata = { ...ref.metadata, ...encodeTrashEntry({ ...entry, name: to }) }
      await refs.set(ref.name, entry.root, { metadata, ifSequence: ref.sequence })
    }
  } catch (cause) {
    throw notFollowedError(to, 'an entry of the trash', cause)
  }
}
