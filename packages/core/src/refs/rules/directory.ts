/**
 * Quorum rules of the directory of names: the grow-only set of all names of a private network, stored by its
 * registrars. An ordinary ref says who they are, and changes them by joint consensus. A majority of the
 * registrars knows every name that was ever proposed.
 */
import type { PeerId } from '../../base/block.ts'
import { type RefEntry, recordsOf } from './entry.ts'
import { decodeRecord, facetsOf, recordType } from './meaning.ts'
import { majorityOf, type RefRecord } from './record.ts'

type Group = readonly PeerId[]

/** Whether the directory lists this ref. Pins and names with a sole voter are created without any quorum. */
export function isListed(record: Pick<RefRecord, 'name' | 'metadata'>): boolean {
  return recordType(record) !== 'pin' && facetsOf(record.metadata).soleVoter === undefined
}

export function isListedEntry(entry: RefEntry): boolean {
  const known = entry.best ?? recordsOf(entry)[0]
  return known !== undefined && isListed(known.record)
}

export function isOpening(record: RefRecord): boolean {
  const meaning = decodeRecord(record)
  return meaning.type === 'directory' && meaning.isOpening
}

export function isSameGroup(a: Group, b: Group): boolean {
  return a.length === b.length && a.every((peer) => b.includes(peer))
}

/** The groups of registrars under a directory record: one, or during a transition the old and the new. */
export function registrarGroups({ voters, electorate }: RefRecord): Group[] {
  return [electorate, ...voters.filter((group) => !isSameGroup(group, electorate))]
}

export function isRegistrar({ voters, electorate }: RefRecord, peer: PeerId): boolean {
  return electorate.includes(peer) || voters.some((group) => group.includes(peer))
}

/** Whether the electorate must adopt all names before this record can have a successor. */
export function needsAdoption(record: RefRecord): boolean {
  return isOpening(record) || registrarGroups(record).length > 1
}

export function hasMajorities(groups: readonly Group[], isCounted: (peer: PeerId) => boolean): boolean {
  return groups.every((group) => group.filter(isCounted).length >= majorityOf(group))
}

/** One group per node, so that a majority of each group is all of them. */
export function unanimous(nodes: Iterable<PeerId>): Group[] {
  return [...nodes].map((peer) => [peer])
}
