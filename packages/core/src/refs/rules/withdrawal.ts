/**
 * Withdrawal of failed updates. Reads answer past a proposal that cannot have been committed, so it must not
 * take effect afterwards. An update that sets no new root therefore competes with such a proposal instead of
 * finishing it. That is as safe as a writer whose read came just before the proposal.
 */
import type { PeerId } from '../../base/block.ts'
import { isRecovery } from './ballot.ts'
import { maybeAcknowledged, type RefWant } from './draft.ts'
import type { KnownRef, RefEntry } from './entry.ts'
import { recordType } from './meaning.ts'
import { compareRefs, type RefRecord } from './record.ts'

/**
 * The proposals that would create, change or remove the name. Those of a pin are always finished, because
 * only the pin's removal can end the claims that it has adopted.
 */
export function openChanges({ best, rivals }: RefEntry): RefRecord[] {
  return rivals
    .map(({ record }) => record)
    .filter((record) => recordType(record) !== 'pin' && !isRecovery(record))
    .filter(({ root }) => root?.join() !== best?.record.root?.join())
}

/** The open changes that this update withdraws if it can. */
export function unwantedChanges(entry: RefEntry, { root, recover, settle }: RefWant): RefRecord[] {
  if (typeof root === 'object' || recover === true) return []
  const changes = openChanges(entry).filter((change) => root === 'same' || change.root !== undefined)
  if (settle !== true) return changes
  // A settlement supersedes the rivals that it names. It competes only with an unopposed settlement.
  const isOpposed = (change: RefRecord): boolean =>
    entry.rivals.some(({ record }) => record !== change && compareRefs(record, change) === 0)
  return changes.filter((change) => change.predecessors.length > 1 && !isOpposed(change))
}

/** The entry without those of `changes` that have too few votes, unless a remaining rival follows them. */
export function withoutUncommitted(
  entry: RefEntry,
  changes: readonly RefRecord[],
  responders: ReadonlySet<PeerId>
): RefEntry {
  const undecided = maybeAcknowledged(entry, responders)
  const rivals: KnownRef[] = []
  for (const rival of entry.rivals.toSorted((a, b) => compareRefs(a.record, b.record)).toReversed()) {
    const { record } = rival
    const isFollowed = rivals.some((later) => later.record.predecessors.includes(record.hash))
    if (isFollowed || undecided.includes(record) || !changes.includes(record)) rivals.unshift(rival)
  }
  return { ...entry, rivals }
}
