/**
 * The refs of this node's user. A private network has one user, who owns them all. In any other network a
 * stranger can create any name or label, so only the signer tells whose a ref is.
 */
import type { PeerId, RefRecord } from '@cairn/core'
import { hasOneOwner, LISTING_KEYS } from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { readKeyNames } from '../home/key-names.ts'
import type { Shell } from '../shell/shell.ts'
import { isEscrow } from './key-escrow.ts'
import { type ListedPage, listRecords, type RecordListingDeps, type RecordQuery } from './record-listing.ts'

type OwnRefsDeps = Pick<Shell, 'id' | 'network' | 'refs'>
export type OwnRecordsDeps = OwnRefsDeps &
  RecordListingDeps &
  Pick<Shell, 'home' | 'claims' | 'siblings' | 'nameOf'>
type Signers = readonly { id: PeerId }[]

/** This node and its siblings. If the network has one owner, undefined instead, which stands for all keys. */
export function ownersOfUser(shell: OwnRefsDeps, siblings: Signers): (PeerId | undefined)[] {
  return hasOneOwner(shell.network) ? [undefined] : [shell, ...siblings].map(({ id }) => id)
}

/** The user's refs that have any of these listing keys. */
export async function ownRefs(
  shell: OwnRefsDeps,
  siblings: Signers,
  keys: readonly string[]
): Promise<RefRecordView[]> {
  const owners = ownersOfUser(shell, siblings)
  return (await Promise.all(owners.map((owner) => shell.refs.list(owner, { keys })))).flat()
}

/** The names and the backup states of these owners, which store their own refs. */
export function storedStatesOf(
  { refs }: Pick<Shell, 'refs'>,
  owners: readonly PeerId[]
): Promise<RefRecordView[]> {
  return refs.stored(owners, [LISTING_KEYS.names, LISTING_KEYS.groupedPins])
}

/**
 * The user's records that retain blocks. They include the names of signing keys that this node has stored or
 * renewed, which use its quota and its lease.
 */
export async function* listOwnRecords(
  shell: OwnRecordsDeps,
  query: Omit<RecordQuery, 'isWanted'> = {}
): AsyncGenerator<ListedPage, void> {
  const owners = new Set([shell, ...shell.siblings.signers()].map(({ id }) => id))
  const ownsAll = hasOneOwner(shell.network)
  const lists = ownsAll ? [] : await Promise.all([shell.claims.claimedNames(), readKeyNames(shell.home.path)])
  const claimed = new Set(lists.flat())
  const isOwn = ({ id, owner }: RefRecord): boolean => ownsAll || owners.has(owner) || claimed.has(id)
  const isWanted = (record: RefRecord) => record.root !== undefined && isOwn(record) && !isEscrow(record)
  yield* listRecords(shell, { ...query, isWanted })
}
