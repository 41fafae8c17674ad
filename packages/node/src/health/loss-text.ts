/** The words in which `status` reports names and pins that have lost blocks. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import {
  bool,
  counted,
  type Decoded,
  decodePin,
  facetsOf,
  internalRefKind,
  type PeerId,
  peerIdCodec,
  type Reach,
  refNameArgument,
  struct,
  text,
  varint
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { NameProblem } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { titleOf } from './name-status.ts'

const TITLES_SHOWN_MAX = 5
const TITLE_CHARS_MAX = 255

export const lostNameCodec = struct({
  owner: peerIdCodec,
  name: text(255),
  title: text(4 * TITLE_CHARS_MAX),
  root: text(255),
  voters: varint,
  /** Whether a recovery has recorded the loss. */
  isFlagged: bool,
  /** Whether its current state is intact, and only a retained earlier one lacks blocks. */
  isEarlier: bool
})

export type LostName = Decoded<typeof lostNameCodec>

export function lostNameOf(
  { owner, name, root, metadata, electorate }: RefRecordView,
  reach: Reach
): LostName {
  const pin = decodePin({ name, metadata })
  const label = pin?.title?.startsWith(HIDDEN_PREFIX) ? undefined : pin?.title
  const title = pin === undefined ? titleOf(name) : label || `the pin ${root}`
  const isEarlier = reach !== 'current'
  return {
    owner,
    name,
    title: `${isEarlier ? 'an earlier state of ' : ''}${title}`.slice(0, TITLE_CHARS_MAX),
    root: `${root}`,
    voters: electorate.length,
    isFlagged: facetsOf(metadata).damage === 'unaccepted',
    isEarlier
  }
}

/** A removed, locked state has no name of its own, so it has that of its claim group. */
export function lostLockOf({ owner, name }: Pick<LostName, 'owner' | 'name'>, root: CID): LostName {
  const title = `the removed, locked state ${root}`
  return { owner, name, title, root: `${root}`, voters: 0, isFlagged: false, isEarlier: false }
}

/** The line of a name whose loss a recovery has recorded. */
export function problemOf(lost: LostName, isPrivate: boolean): NameProblem {
  const { owner, name, title, voters } = lost
  const recover = isPrivate ? 'recover' : `ref recover ${refNameArgument(name)}`
  const command = `cairn ${recover} --yes --accept-losses`
  const message = `${title}: data is lost. ${remedyOf(lost, recover)}. To accept the loss, run: ${command}`
  return { owner, name, title, problem: 'lost', voters, offline: [], command, message }
}

function remedyOf({ name, isEarlier }: LostName, recover: string): string {
  if (internalRefKind(name) === 'trash') return 'Remove it with cairn trash purge NAME'
  if (!isEarlier)
    return `Store the lost data again or delete it, and then run cairn ${recover} --yes --discard-lost-ranges`
  const typed = name.startsWith(HIDDEN_PREFIX) ? 'NAME' : refNameArgument(name)
  return `The current state is intact; cairn ref set ${typed} ${typed} --keep 0 drops the earlier ones`
}

/** The reason for losses that no recovery has recorded. It can record only those of names of `owners`. */
export function lostText(lost: readonly LostName[], owners: readonly PeerId[]): string {
  const titles = [...new Set(lost.map(({ title }) => title))]
  const more = titles.length - TITLES_SHOWN_MAX
  const shown = titles.slice(0, TITLES_SHOWN_MAX).join(', ')
  const details = lost.some(({ isEarlier }) => isEarlier)
    ? 'cairn ref log NAME lists the earlier states, and cairn status NAME@SEQUENCE shows what one lacks'
    : 'cairn status NAME shows how much is missing'
  return (
    `no node has some blocks of ${shown}${more > 0 ? ` and ${counted(more, 'other')}` : ''}. ` +
    `Start any offline nodes. If they are lost for good, ${lossRemedy(lost, owners)}; ${details}`
  )
}

function lossRemedy(lost: readonly LostName[], owners: readonly PeerId[]): string {
  if (lost.every(({ name }) => internalRefKind(name) === 'claim-group'))
    return 'wait until the lock ends, or ask a friend to run on their machine: cairn backup unlock MACHINE'
  return lost.some(({ owner }) => owners.includes(owner))
    ? 'run cairn recover --yes, and then store the data again or remove it'
    : 'store the data again or remove it, with the key that owns the name'
}

/** In a public network the titles are usually encrypted, so only a client can show them. */
export function expiredText(lost: readonly LostName[]): string {
  return (
    `no online node has some blocks of ${lost.length} of your names and pins, which cairn ls marks: their ` +
    'holders are gone, or a lease may have expired while your node was offline. Run cairn recover --yes, ' +
    'and then store the data again or remove it'
  )
}
