/** The draft of a ref's next record, with its voters, from what a quorum read has found. */
import type { PeerId } from '../base/block.ts'
import { isInline } from '../migrations/inline-records.ts'
import { firstConfiguration, nextConfiguration } from './configuration.ts'
import { draftDirectory, isRosterInForce } from './directory.ts'
import { electorateOf } from './electorates.ts'
import { catchingUp } from './eligibility.ts'
import { friendsConfiguration, friendsView, isSignedByNode } from './friends.ts'
import { directoryRecord } from './learners.ts'
import { type Draft, draftRef, type RefWant } from './rules/draft.ts'
import type { RefEntry } from './rules/entry.ts'
import { recordType } from './rules/meaning.ts'
import { unwantedChanges, withoutUncommitted } from './rules/withdrawal.ts'
import type { RefContext, Refs } from './state.ts'

export function draftAfterRead(
  refs: Refs,
  context: RefContext,
  entry: RefEntry,
  read: { want: RefWant; quorum: boolean; responders: ReadonlySet<PeerId> }
): Draft | { type: 'unknown' } {
  if (!mayDraft(refs, context, entry, read)) return { type: 'unknown' }
  const { want, quorum, responders } = read
  if (want.promoted !== undefined) return buildDraft(refs, context, entry, want)
  if (quorum && isAbandoned(entry, responders))
    return buildDraft(refs, context, { ...entry, rivals: [] }, want)
  const unwanted = unwantedChanges(entry, want)
  if (unwanted.length === 0) return buildDraft(refs, context, entry, want)
  // Without a quorum they can be neither withdrawn nor finished, and would only gain votes.
  if (!quorum) return { type: 'unknown' }
  return buildDraft(refs, context, withoutUncommitted(entry, unwanted, responders), want)
}

export function buildDraft(
  refs: Refs,
  context: RefContext,
  entry: RefEntry,
  want: RefWant
): Draft | { type: 'unknown' } {
  if (entry.id === refs.directory?.id) return draftDirectory(refs, context, entry, want)
  const { holders } = context
  const { network, replicas } = refs.table
  const { roster } = refs
  const { id, best, rivals } = entry
  const before = best?.record.electorate
  const metadata = want.metadata ?? (want.promoted ?? best?.record)?.metadata ?? []
  const isPin = recordType({ name: want.name, metadata }) === 'pin'
  const friends = friendsView(refs, holders)
  const electorate = (factor: number): PeerId[] => {
    if (friends !== undefined && isSignedByNode(friends, want.owner, isPin))
      return friendsConfiguration(friends, { id, owner: want.owner }, before)
    if (roster === undefined || isPin || want.anew === true) return electorateOf(holders, id, factor, before)
    const maxReplicas = Math.max(factor, replicas)
    const view = { holders, roster, behind: catchingUp(refs) }
    if (want.recover === true) return nextConfiguration(view, id, maxReplicas, [])
    // A new name starts from the registrars, because the roster still has the nodes that were replaced.
    const registrars = isRosterInForce(refs) ? undefined : directoryRecord(refs.table)?.electorate
    const current = before ?? rivals[0]?.record.electorate ?? registrars
    return current === undefined
      ? firstConfiguration(roster, id, maxReplicas)
      : nextConfiguration(view, id, maxReplicas, current)
  }
  return draftRef(entry, want, { network, replicas, electorate })
}

/**
 * Whether the only rival is an inline record for which none of a quorum has voted. It is not committed and
 * its blocks may be lost, so the next record competes with it instead of finishing it.
 */
function isAbandoned({ rivals: [rival, other] }: RefEntry, responders: ReadonlySet<PeerId>): boolean {
  if (rival === undefined || other !== undefined || !isInline(rival.record)) return false
  return ![...responders].some((peer) => rival.receipts.has(peer))
}

/** Refuses a draft that could mistake an existing ref for a new one. */
function mayDraft(
  { table }: Refs,
  { isIsolated }: RefContext,
  { best, rivals }: RefEntry,
  { want, quorum }: { want: RefWant; quorum: boolean }
): boolean {
  if (want.anew === true || want.promoted !== undefined) return true
  if (best === undefined && rivals.length === 0) return quorum && !isIsolated
  // An isolated node would make itself the only voter. That is only correct if it already was.
  return !isIsolated || want.recover === true || best?.record.electorate.join() === table.self
}
