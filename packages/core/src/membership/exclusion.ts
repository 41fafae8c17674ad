/**
 * Exclusion of nodes after the secret of a private network was replaced (`../admission`). They count as
 * having left, so their blocks are repaired at once, and gossip about them is ignored from then on.
 */
import type { PeerId } from '../base/block.ts'
import { forget, updateMember } from './gossip.ts'
import { departed } from './member.ts'
import { isExcluded, type Membership } from './state.ts'

export function admitOnly(state: Membership, members: ReadonlySet<PeerId>, nowMs: number): void {
  state.admitted = members
  for (const [id, { member }] of [...state.table.known]) {
    if (!isExcluded(state, id)) continue
    if (member.state !== 'left') updateMember(state, departed(member, member.incarnation), nowMs)
    forget(state, id)
  }
  const { remembered, candidates } = state.joining
  for (const id of remembered.keys()) if (isExcluded(state, id)) remembered.delete(id)
  for (const [key, { peer }] of candidates)
    if (peer !== undefined && isExcluded(state, peer)) candidates.delete(key)
  state.persistDueMs = nowMs
}
