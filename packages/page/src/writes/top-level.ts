/** Conditional updates of whole names: the creation of a free one, and the replacement of a known state. */
import { HIDDEN_NAME_BYTES_MAX, hideName } from '@cairn/blocks'
import type { Ref } from '@cairn/client'
import { removedIfExpired } from '@cairn/client/internal'
import { lastEdit } from '@cairn/core'
import type { Cid } from '../state/listing.ts'
import { type NameEntry, names } from '../state/names.ts'
import { encryptionKey, isOwner } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { storedName } from '../text/destination.ts'
import {
  ATTEMPTS_MAX,
  askIfChanged,
  goneError,
  isConflict,
  preferTrash,
  takenError,
  type User
} from './write.ts'

export type LiveRef = Ref & { root: Cid }

/** A pin's title and another owner's name count too, because their rows would look alike. */
export async function isNameTaken(name: string, { latest = false } = {}): Promise<boolean> {
  storedName(name)
  const { refs } = connected(reader)
  const owners = await refs.owners()
  const isOther = ({ ref }: NameEntry): boolean => ref === undefined || !owners.includes(ref.owner)
  if (names.value?.some((entry) => entry.name === name && isOther(entry))) return true
  return (await removedIfExpired(refs.get(name, { latest })))?.root !== undefined
}

/**
 * Creates a name by compare-and-swap on its sequence. Undefined if the name is taken.
 * @param hide whether `create` encrypts the name
 */
export async function createIfFree<T>(
  name: string,
  hide: boolean,
  create: (ifSequence: number) => Promise<T>
): Promise<T | undefined> {
  const { id, network } = await connected().node()
  const recorded = hide ? await hiddenName(name) : name
  for (let attempt = 1; ; attempt++) {
    const latest = attempt > 1
    if (await isNameTaken(name, { latest })) return undefined
    // A removed name continues its sequence, and its collector commits records of its own.
    const former = await removedIfExpired(
      connected().refs.get(recorded, { owner: network.owner ?? id, latest })
    )
    if (former?.root !== undefined) return undefined
    try {
      return await create(former?.sequence ?? 0)
    } catch (error) {
      if (!isConflict(error) || attempt === ATTEMPTS_MAX) throw error
    }
  }
}

/** @throws Error if the name is taken */
export async function createName<T>(
  name: string,
  hide: boolean,
  create: (ifSequence: number) => Promise<T>
): Promise<T> {
  const created = await createIfFree(name, hide, create)
  if (created === undefined) throw takenError(name)
  return created
}

export async function createEmptyFolder(name: string): Promise<void> {
  await createName(name, false, (ifSequence) => connected().putDir([], { name, ref: { name, ifSequence } }))
}

async function hiddenName(name: string): Promise<string> {
  if (encryptionKey.value === undefined) throw new Error('Nothing was stored. Unlock, and try again.')
  const hidden = await hideName(encryptionKey.value, storedName(name))
  if (hidden !== undefined) return hidden
  throw new Error(
    `An encrypted name can have up to ${HIDDEN_NAME_BYTES_MAX} bytes, of which a space takes three. ` +
      'Choose a shorter one.'
  )
}

/** The current record of a listed name, with the name as nodes see it. @throws Error if it is gone */
export async function readName({ name, ref, route }: NameEntry, { latest = true } = {}): Promise<LiveRef> {
  const { refs } = connected()
  const current = await removedIfExpired(refs.get(route.title, { latest }))
  if (current?.root === undefined) throw goneError(name)
  // An update is by name alone, and must not hit another owner's name of the same spelling.
  if (current.owner !== ref?.owner || !(await refs.owners()).includes(current.owner))
    throw new Error(`"${name}" belongs to ${ref?.owner}. Only its owner can change it.`)
  return { ...current, root: current.root }
}

/** Background work changes the root of a bucket, but not its last edit. */
function isSameState(a: Ref, b: Ref): boolean {
  const [first, second] = [lastEdit(a), lastEdit(b)]
  return `${a.root}` === `${b.root}` || (first.sequence === second.sequence && first.timeMs === second.timeMs)
}

/** The same, after a question if the name has changed since it was listed. */
export async function readSeenName(
  entry: NameEntry,
  user: User,
  action: string,
  { latest = true } = {}
): Promise<LiveRef> {
  const current = await readName(entry, { latest })
  if (entry.ref && !isSameState(entry.ref, current)) await askIfChanged(user, entry.name, action)
  return current
}

/** A restricted token cannot put whole names in the trash. */
export const fateOfReplaced = (): string =>
  isOwner.value ? 'Its current contents go to the trash.' : 'Its current contents do not go to the trash.'

/** Puts the name's state into the trash, and replaces exactly that state. */
export async function replaceName<T>(
  entry: NameEntry,
  user: User,
  replace: (ifMatch: Cid) => Promise<T>
): Promise<T> {
  let retained: LiveRef | undefined
  for (let attempt = 1; ; attempt++) {
    const current = await readSeenName({ ...entry, ref: retained ?? entry.ref }, user, 'Replace')
    if (isOwner.value && !(retained && isSameState(retained, current))) {
      const retaining = connected().trash.retainRoots({ names: [current], pins: [] })
      await preferTrash<unknown>(user, 'Overwrite', retaining, () => undefined)
    }
    retained = current
    try {
      return await replace(current.root)
    } catch (error) {
      if (!isConflict(error) || attempt === ATTEMPTS_MAX) throw error
    }
  }
}
