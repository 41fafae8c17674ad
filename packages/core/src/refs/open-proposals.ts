/**
 * Proposals that their writer has left undecided. Each is decided as soon as its voters have a quorum, or a
 * read with other voters could finish it months later. A node with the key withdraws it
 * (`rules/withdrawal.ts`). Where none can, a voter proposes it again, as every `latest` read may.
 */
import type { PeerId } from '../base/block.ts'
import { isInline } from '../migrations/inline-records.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { hasMajorities } from './rules/directory.ts'
import type { RefEntry } from './rules/entry.ts'
import type { RefRecord } from './rules/record.ts'
import { openChanges } from './rules/withdrawal.ts'
import type { Refs } from './state.ts'

export interface OpenProposal {
  readonly type: 'withdraw' | 'finish'
  readonly record: RefRecord
}

/** @param isAmongFriends only there does a voter finish a handover */
export function openProposal(
  { table: { self }, gc }: Refs,
  holders: Holders,
  entry: RefEntry,
  isAmongFriends: boolean
): OpenProposal | undefined {
  const change = openChanges(entry).at(-1)
  const best = entry.best?.record
  // A withdrawal is a record, which would restart a lifetime.
  if (change !== undefined && (best?.root === undefined || best.lifetimeMs === 0)) {
    if (change.owner === self || change.owner === gc.shared) return { type: 'withdraw', record: change }
    if (holders.standing.has(change.owner) && isPeerOnline(holders, change.owner)) return undefined
  }
  const record = votedProposal(entry, self)
  if (record === undefined) return undefined
  const isRemoval = record.root === undefined && best?.root !== undefined
  const isDue = record === change || isRemoval || (isAmongFriends && isHandover(record, entry, self))
  return isDue ? { type: 'finish', record } : undefined
}

/** The only proposal for a ref's next record, if `self` has voted for it. */
function votedProposal({ best, rivals }: RefEntry, self: PeerId): RefRecord | undefined {
  const [rival, other] = rivals
  if (rival === undefined || other !== undefined) return undefined
  const { record, receipts } = rival
  const isNext = best === undefined || record.predecessors.includes(best.record.hash)
  return isNext && !isInline(record) && receipts.has(self) ? record : undefined
}

/**
 * Handover of a ref among friends, from a lost machine to its replacement. The old voters must commit the new
 * configuration, but the replacement may never be online together with a majority of them. So it leaves its
 * signed proposal with the server, until that meets another voter.
 */
function isHandover({ owner, electorate }: RefRecord, { best }: RefEntry, self: PeerId): boolean {
  if (best === undefined || owner === self) return false
  return electorate.some((peer) => !best.record.electorate.includes(peer))
}

export function hasQuorumOnline({ voters }: Pick<RefRecord, 'voters'>, holders: Holders): boolean {
  return hasMajorities(voters, (peer) => isPeerOnline(holders, peer))
}
