/**
 * The refs that belong in the archive, and its partitions. A partition has the refs of one slot that are
 * alike in everything that decides who stores them, and whether they need other voters. So those questions
 * are asked once per partition, however many refs it has.
 */
import type { PeerId } from '../../base/block.ts'
import { bool, type Codec, type Decoded, list, oneOf, struct, text, u8 } from '../../base/codec.ts'
import type { Ballot } from './ballot.ts'
import { isListed } from './directory.ts'
import type { RefEntry } from './entry.ts'
import { recordType } from './meaning.ts'
import { ELECTORATE_MAX, type RefRecord } from './record.ts'

const peerId = text(64) as Codec<string> as Codec<PeerId>

export const refClassCodec = struct({
  /** `unlisted`: a removed name that the directory does not list. */
  kind: oneOf(['pin', 'name', 'unlisted']),
  owner: peerId,
  replicas: u8,
  /** Sorted. */
  electorate: list(peerId, ELECTORATE_MAX),
  isRemoved: bool,
  expires: bool,
  /** Whether this node has voted on the refs, and so keeps them whoever else stores them. */
  hasVoted: bool
})

/** What the refs of a partition have in common. */
export type RefClass = Decoded<typeof refClassCodec>

export interface RefPartition {
  readonly slot: number
  readonly refClass: RefClass
}

function latestOf({ best, rivals }: RefEntry): RefRecord | undefined {
  return (best ?? rivals.at(-1))?.record
}

/** Pins in any state, and the names that are removed and undisputed. Only those accumulate. */
export function isArchivable(entry: RefEntry): boolean {
  const record = latestOf(entry)
  if (record === undefined) return false
  const type = recordType(record)
  if (type === 'pin') return true
  return type !== 'directory' && record.root === undefined && entry.rivals.length + entry.forks.length === 0
}

/** @param entry an archivable one */
export function classOf(entry: RefEntry, ballot: Ballot): RefClass {
  const record = latestOf(entry) as RefRecord
  return {
    kind: recordType(record) === 'pin' ? 'pin' : isListed(record) ? 'name' : 'unlisted',
    owner: record.owner,
    replicas: record.replicas,
    electorate: record.electorate.toSorted(),
    isRemoved: record.root === undefined,
    expires: record.lifetimeMs > 0,
    hasVoted: ballot.vote !== undefined || ballot.floor > 0
  }
}
