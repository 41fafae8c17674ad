/**
 * Answers to the requests that make up quorums of readers. One that must not count is marked in its token.
 */
import type { PeerId } from '../base/block.ts'
import { EMPTY_PAGE, type ScanResult } from './archive.ts'
import { scanArchive } from './archive-scans.ts'
import { isConfirmationToken } from './confirmation.ts'
import { canVote, eligibilityFor, eligibilityToList } from './eligibility.ts'
import { archiveQueryOf, listPage } from './listing-pages.ts'
import type { ListContext } from './listing-state.ts'
import { ABSTAINED, type PageRequest, type RefMessage } from './messages.ts'
import { afterCheck } from './rollback-check.ts'
import { entryDigest, writeEntry } from './rules/entry.ts'
import { type LoopbackContext, type RefAction, type Refs, sendTo } from './state.ts'
import { knownRef } from './table.ts'

export function onQuery(
  refs: Refs,
  outer: LoopbackContext,
  from: PeerId,
  query: RefMessage & { type: 'ref-query' | 'ref-check' }
): RefAction[] {
  const { token, id } = query
  return afterCheck(refs, outer, {
    eligibility: (context) => eligibilityFor(refs, context, id),
    respond(context, isEligible) {
      // Below its floor, this node cannot show that it has voted for no settlement.
      if (isConfirmationToken(token) && !(isEligible && canVote(refs, refs.table.self, id))) return []
      const known = knownRef(refs.table, id)?.entry
      const digest = query.type === 'ref-check' && isEligible ? query.digest : undefined
      if (
        known !== undefined &&
        digest !== undefined &&
        digest === entryDigest(known, refs.table.crypto.sha256)
      )
        return sendTo(refs, context, from, { type: 'ref-unchanged', token })
      const entry = known === undefined ? { records: [] } : writeEntry(known)
      return sendTo(refs, context, from, {
        type: 'ref-entry',
        token: isEligible ? token : token + ABSTAINED,
        id,
        entry
      })
    }
  })
}

/** A node that cannot read its archive stays silent. */
export function onList(
  refs: Refs,
  outer: LoopbackContext,
  { from, message }: { from: PeerId; message: PageRequest },
  isExpired: ListContext['isExpired']
): RefAction[] {
  return afterCheck(refs, outer, {
    eligibility: (context) => eligibilityToList(refs, context),
    respond(checked, isEligible) {
      const answer = (archived: ScanResult, context: LoopbackContext): RefAction[] => {
        if ('failure' in archived) return []
        const token = isEligible ? message.token : message.token + ABSTAINED
        const page = listPage(refs.antiEntropy, refs.table, { isExpired }, { ...message, token }, archived)
        return refs.table.archive?.isAvailable() === false ? [] : sendTo(refs, context, from, page)
      }
      const query = archiveQueryOf(message)
      return query === undefined ? answer(EMPTY_PAGE, checked) : scanArchive(refs, checked, query, answer)
    }
  })
}
