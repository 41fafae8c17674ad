/**
 * Remnants: the states, schedules and share links that outlast the removal of an item. Only its title ties a
 * state or link to the item, so the titles follow each move.
 */
import { counted, fromRefName } from '@cairn/core'
import { isLocal } from '../state/local.ts'
import { isShareLink, loadNames, type NameEntry, names, pinnedStates } from '../state/names.ts'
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
} & (
  | { type: 'states'; name: string; entries: NameEntry[] }
  | { type: 'schedule'; name: string }
  | { type: 'link'; title: string; entry: NameEntry }
)

const LINK_PREFIX = 'link to '
/** The names that a backup keeps beside itself, and the metadata key that tells each from a user's name. */
const SIDE_NAMES = { '@partial': 'backup.partial', '@rewrite': 'backup.rewrite' }

const isAtOrBelow = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)
export const isHidden = ({ ref, pin }: NameEntry): boolean => (ref ?? pin)?.hiddenAs !== undefined

export const expiryOf = ({ pin }: NameEntry): number => (pin?.createdMs ?? 0) + (pin?.lifetimeMs ?? 0)

/** The links to these paths, into them, and to the folders around them. A path begins with its name. */
export function linksOf(paths: readonly string[]): Remnant[] {
  return (names.value ?? []).filter(isShareLink).flatMap((entry): Remnant[] => {
    const title = entry.name.slice(LINK_PREFIX.length)
    const isOwn = paths.some((path) => isAtOrBelow(title, path))
    if (!isOwn && !paths.some((path) => isAtOrBelow(path, title))) return []
    return [{ type: 'link', id: entry.key, title, entry, mayEnd: isOwner.value, isShared: !isOwn }]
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
      ([suffix, mark]) => one.name === name + suffix && one.ref && mark in one.ref.metadata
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
  const links = remnants.filter(({ type }) => type === 'link').length
  return [
    states > 0 && ` Still stored: ${counted(states, 'earlier state')}.`,
    remnants.some(({ type }) => type === 'schedule') && ' Its schedule still runs.',
    links > 0 && ` Still shared by ${counted(links, 'link')}, which you can revoke under Access.`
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
  const links = linksOf([from, ...states.map(({ name }) => name)]).flatMap((one) =>
    one.type === 'link' && !one.isShared ? one : []
  )
  try {
    for (const { entry, title } of links) await retitlePin(entry, LINK_PREFIX + to + title.slice(from.length))
    for (const state of states) await retitlePin(state, to + state.name.slice(from.length))
  } catch (cause) {
    const reason = sentence((cause as Error).message)
    throw new Error(`It is now "${to}", but a link or state has not followed. ${reason}`, {
      cause
    })
  }
  return async () => {
    await loadNames()
    for (const { entry: former } of links) {
      const entry = names.value?.find(({ root, name }) => root.equals(former.root) && name !== former.name)
      if (entry !== undefined) await retitlePin(entry, former.name)
    }
  }
}
