/**
 * Remnants: the states, schedules and share links that outlast the removal of an item. Only its title ties a
 * state or link to the item, so the titles follow each move. A link whose title names no item may share any.
 */
import { counted, fromRefName } from '@cairn/core'
import { isLocal } from '../state/local.ts'
import { isShareLink, type NameEntry, names, pinnedStates, trash } from '../state/names.ts'
import { schedules } from '../state/schedules.ts'
import { isOwner } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { sentence } from '../text/verdict.ts'

export type Remnant = {
  id: string
  /** Whether this browser has the right to end it. */
  mayEnd: boolean
  /** It also serves other items, or may be another person's, so it stays unless the user ends it. */
  isShared: boolean
} & ({ type: 'states'; name: string; entries: NameEntry[] } | { type: 'schedule'; name: string } | Link)

export interface Link {
  type: 'link'
  title: string
  /** What it shares, from the top level. Undefined if the title does not tell. */
  path: string | undefined
  entry: NameEntry
}

const LINK_PREFIX = 'link to '
/** The names that a backup keeps beside itself, and the metadata key that tells each from a user's name. */
const SIDE_NAMES = { '@partial': 'backup.partial', '@rewrite': 'backup.rewrite' }

export const isAtOrBelow = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)
export const isHidden = ({ ref, pin }: NameEntry): boolean => (ref ?? pin)?.hiddenAs !== undefined

export const expiryOf = ({ pin }: NameEntry): number => (pin?.createdMs ?? 0) + (pin?.lifetimeMs ?? 0)

/** A title is a path that begins with a name or with a CID, or else a text of the link's maker. */
function pathOfTitle(title: string, items: readonly NameEntry[]): string | undefined {
  const removed = trash.value.flatMap((entry) => entry.names ?? [])
  if ([...items.map(({ name }) => name), ...removed].some((name) => isAtOrBelow(title, name))) return title
  const [only, other] = items.filter(({ root }) => isAtOrBelow(title, `${root}`))
  return only && !other ? only.name + title.slice(`${only.root}`.length) : undefined
}

function allLinks(): Link[] {
  const all = names.value ?? []
  const items = all.filter((entry) => !isShareLink(entry))
  return all.filter(isShareLink).map((entry) => {
    const title = entry.name.slice(LINK_PREFIX.length)
    return { type: 'link', title, path: pathOfTitle(title, items), entry }
  })
}

/** An item that has just been moved is no longer listed, so the title counts too. */
const isInside = ({ title, path = title }: Link, folders: readonly string[]): boolean =>
  folders.some((folder) => isAtOrBelow(path, folder))

/** The links to these paths and into them. A path begins with its name. */
export const linksInto = (paths: readonly string[]): Link[] =>
  allLinks().filter((link) => isInside(link, paths))

/** Those, the links to the folders around them, and the links whose content is unknown. */
export function linksOf(paths: readonly string[]): Remnant[] {
  return allLinks().flatMap((link): Remnant[] => {
    const { path: shared, entry } = link
    const isOwn = isInside(link, paths)
    if (!isOwn && shared !== undefined && !paths.some((path) => isAtOrBelow(path, shared))) return []
    return [{ ...link, id: entry.key, mayEnd: isOwner.value, isShared: !isOwn }]
  })
}

export function remnantsOf(entries: readonly NameEntry[]): Remnant[] {
  const paths = entries.flatMap((entry) => [entry, ...pinnedStates(entry)]).map(({ name }) => name)
  return [...entries.flatMap((entry) => [...statesOf(entry), ...scheduleOf(entry)]), ...linksOf(paths)]
}

function statesOf(entry: NameEntry): Remnant[] {
  const { name, key } = entry
  const isSideName = (one: NameEntry): boolean =>
    Object.entries(SIDE_NAMES).some(
      ([suffix, flag]) => one.name === name + suffix && one.ref && flag in one.ref.metadata
    )
  const all = [...pinnedStates(entry), ...(entry.ref ? (names.value ?? []).filter(isSideName) : [])]
  // Whoever cannot see an encrypted name may use the same one in plain text.
  const groups = Map.groupBy(all, (state) => isHidden(state) !== isHidden(entry))
  return [...groups].map(([isShared, entries]) => ({
    type: 'states',
    id: `states ${isShared} ${key}`,
    name,
    entries,
    mayEnd: isOwner.value,
    isShared
  }))
}

function scheduleOf({ name, ref }: NameEntry): Remnant[] {
  if (ref === undefined || !schedules.value.some((one) => fromRefName(one.name) === name)) return []
  return [{ type: 'schedule', id: `schedule ${name}`, name, mayEnd: isLocal.value, isShared: false }]
}

/** A sentence for each kind that remains, each after a space. */
export function remainderText(remnants: readonly Remnant[]): string {
  const states = remnants.flatMap((one) => (one.type === 'states' ? one.entries : [])).length
  const links = remnants.filter((one) => one.type === 'link')
  const unknown = links.filter(({ path }) => path === undefined).length
  const known = links.length - unknown
  return [
    states > 0 && ` Still stored: ${counted(states, 'earlier state')}.`,
    remnants.some(({ type }) => type === 'schedule') && ' Its schedule still runs.',
    known > 0 && ` Still shared by ${counted(known, 'link')}, which you can revoke under Access.`,
    unknown > 0 && ` Access lists ${counted(unknown, 'link')} that may still share it.`
  ]
    .filter(Boolean)
    .join('')
}

/** Removes a pin for good, which revokes a link. */
export function removePin({ root, pin }: NameEntry): Promise<void> {
  const name = pin?.hiddenAs ?? pin?.name
  return connected().pins.rm(root, name ? { name } : {})
}

/** The pin keeps its copies and its expiry. */
export async function retitlePin(entry: NameEntry, name: string): Promise<void> {
  const { root, replicas, pin } = entry
  const lifetimeMs = pin?.lifetimeMs ? Math.max(1, Math.round(expiryOf(entry) - Date.now())) : 0
  const add = () => connected(reader).pins.add(root, { name, replicas, lifetimeMs, hide: isHidden(entry) })
  if (!isShareLink(entry)) {
    await add()
    return await removePin(entry)
  }
  // A link works only through the first pin of its root, and only while its maker owns that pin.
  const { id, network } = await connected().node()
  if (pin?.owner !== (network.owner ?? id)) return
  await removePin(entry)
  await add().catch((cause: Error) => {
    throw new Error(`A link to it has ended, so share it again. ${sentence(cause.message)}`, { cause })
  })
}

export const retitleLink = ({ entry }: Link, path: string): Promise<void> =>
  retitlePin(entry, LINK_PREFIX + path)
