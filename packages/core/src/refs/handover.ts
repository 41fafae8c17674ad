/**
 * Handover of a ref among friends, from a lost machine to its replacement. The old voters must commit the new
 * configuration, but the replacement may never be online together with a majority of them. So it leaves its
 * signed proposal with the server, which proposes it again once it meets another voter. Every `latest` read
 * may do the same, so this needs no key and no new rule of safety.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { hasMajorities } from './rules/directory.ts'
import type { RefEntry } from './rules/entry.ts'
import { isInline } from './rules/inline.ts'
import type { RefRecord } from './rules/record.ts'

/** The only open proposal of a ref, if `self` has voted for it, and it brings in a new voter. */
export function pendingHandover({ best, rivals }: RefEntry, self: PeerId): RefRecord | undefined {
  const [rival, other] = rivals
  if (best === undefined || rival === undefined || other !== undefined) return undefined
  const { record, receipts } = rival
  if (!receipts.has(self) || isInline(record) || !record.predecessors.includes(best.record.hash))
    return undefined
  return record.electorate.some((peer) => !best.record.electorate.includes(peer)) ? record : undefined
}

export function canFinishHandover({ voters }: RefRecord, holders: Holders): boolean {
  return hasMajorities(voters, (peer) => isPeerOnline(holders, peer))
}
