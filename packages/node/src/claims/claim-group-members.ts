/**
 * The members of a claim group, and the check that precedes each release of the group's claims.
 *
 * Invariant: a group releases nothing unless its index is readable and has an entry for every member. The
 * collector sees only the index, so it would take the blocks of any other member for garbage.
 */
import { CairnError, groupOfPin, LISTING_KEYS, mayLackEntries, type RefRecord } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { RefRecordView, RefView } from '../api/refs.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'
import { type GroupEntry, readIndex } from './claim-group-index.ts'

type GroupMembersDeps = RefAccessDeps

/** The pins that rely on a group, as far as the online nodes know. */
export async function membersOf({ refs }: GroupMembersDeps, group: RefName): Promise<RefRecordView[]> {
  const listed = await refs.list(group.owner, { keys: [LISTING_KEYS.membersOf(group.name)] })
  return listed.filter((pin) => groupOfPin(pin) === group.name)
}

/** `unknown` if the pin has no quorum. */
export async function latestPin(
  { refs }: GroupMembersDeps,
  { owner, name }: RefName
): Promise<RefView | undefined | 'unknown'> {
  try {
    return await refs.get({ owner, name }, { latest: true })
  } catch (error) {
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return 'unknown'
    throw error
  }
}

/** The members that have no entry. A listing may be outdated, so each is read again. */
export async function withoutEntry(
  shell: GroupMembersDeps,
  members: readonly RefRecordView[],
  entries: readonly GroupEntry[]
): Promise<RefRecordView[]> {
  const present = new Set(entries.map(({ pin }) => pin))
  const absent: RefRecordView[] = []
  for (const member of members.filter(({ name }) => !present.has(name))) {
    const pin = await latestPin(shell, member)
    if (typeof pin !== 'object' || groupOfPin(pin) === groupOfPin(member)) absent.push(member)
  }
  return absent
}

/**
 * The damage of a group excuses the lost blocks of its members, but not those of its index.
 * @param indexes the roots that the group and its forks retain
 * @throws CairnError NO_PROVIDER until an update of the group has restored its entries
 */
export async function checkGroupRelease(
  shell: GroupMembersDeps & Pick<Shell, 'reads'>,
  group: RefRecord,
  indexes: readonly Uint8Array[]
): Promise<void> {
  const read = (root: Uint8Array) => readIndex(CID.decode(root), (cid) => shell.reads.get(cid))
  const entries = (await Promise.all(indexes.map(read))).flat()
  if (!mayLackEntries(group)) return
  const [absent] = await withoutEntry(shell, await membersOf(shell, group), entries)
  if (absent === undefined) return
  throw new CairnError(
    'NO_PROVIDER',
    `nothing is freed while a backup's index lacks the state ${absent.root}`,
    {
      hint: 'wait ten minutes, or run cairn recover --yes'
    }
  )
}
