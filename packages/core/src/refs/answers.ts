/**
 * Answers to the requests that make up quorums of readers. One that must not count is marked in its token.
 */
import type { PeerId } from '../base/block.ts'
import { isConfirmationToken } from './confirmation.ts'
import { canVote, eligibilityFor, eligibilityToList } from './eligibility.ts'
import { type ListContext, listPage } from './listing.ts'
import { ABSTAINED, type RefMessage } from './messages.ts'
import { afterCheck } from './rollback-check.ts'
import { writeEntry } from './rules/entry.ts'
import { post, type RefAction, type RefStage, type Refs } from './state.ts'
import { knownRef } from './table.ts'

export function onAsk(
  refs: Refs,
  outer: RefStage,
  from: PeerId,
  { token, id }: RefMessage & { type: 'ref-query' }
): RefAction[] {
  return afterCheck(refs, outer, {
    eligibility: (context) => eligibilityFor(refs, context, id),
    respond(context, counts) {
      // Below its floor, this node cannot show that it has voted for no settlement.
      if (isConfirmationToken(token) && !(counts && canVote(refs, refs.table.self, id))) return []
      const known = knownRef(refs.table, id)?.entry
      const entry = known === undefined ? { records: [] } : writeEntry(known)
      return post(refs, context, from, {
        type: 'ref-entry',
        token: counts ? token : token + ABSTAINED,
        id,
        entry
      })
    }
  })
}

export function onList(
  refs: Refs,
  outer: RefStage,
  { from, message }: { from: PeerId; message: RefMessage & { type: 'ref-list' } },
  isOver: ListContext['isOver']
): RefAction[] {
  return afterCheck(refs, outer, {
    eligibility: (context) => eligibilityToList(refs, context),
    respond(context, counts) {
      const token = counts ? message.token : message.token + ABSTAINED
      return post(refs, context, from, listPage(refs.table, { isOver }, { ...message, token }))
    }
  })
}
