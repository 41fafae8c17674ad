/**
 * Undecided proposals that a voter proposes again once it has a quorum. Every `latest` read may do the same,
 * so this needs no key and no new rule of safety.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { hasMajorities } from './rules/directory.ts'
import type { RefEntry } from './rules/entry.ts'
import { isInline } from './rules/inline.ts'
import type { RefRecord } from './rules/record.ts'

/** The only open proposal of a ref, if `self` has voted for it. */
function openProposal({ best, rivals }: RefEntry, self: PeerId): RefRecord | undefined {
  const [rival, other] = rivals
  if (best === undefined || rival === undefined || other !== undefined) return undefined
  const { record, receipts } = rival
  const isNext = !isInline(record) && record.predecessors.includes(best.record.hash)
  return isNext && receipts.has(self) ? record : undefined
}

/**
 * Handover of a ref among friends, from a lost machine to its replacement. The old voters must commit the new
 * configuration, but the replacement may never be online together with a majority of them. So it leaves its
 * signed proposal with the server, until that meets another voter.
 */
export function pendingHandover(entry: RefEntry, self: PeerId): RefRecord | undefined {
  const record = openProposal(entry, self)
  return record?.electorate.some((peer) => !entry.best?.record.electorate.includes(peer)) ? record : undefined
}

/**
 * A removal with an unknown outcome. It cannot be withdrawn, so it is finished at once. Otherwise the name
 * would seem to stay, until a read with fewer voters online finishes it, perhaps months later.
 */
export function pendingRemoval(entry: RefEntry, self: PeerId): RefRecord | undefined {
  const record = openProposal(entry, self)
  return record?.root === undefined && entry.best?.record.root !== undefined ? record : undefined
}

export function canProposeAgain({ voters }: RefRecord, holders: Holders): boolean {
  return hasMajorities(voters, (peer) => isPeerOnline(holders, peer))
}
