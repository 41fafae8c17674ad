/** Schedule of the updates that no user asks for: new voters for idle refs, and unfinished proposals. */
import type { Holders } from '../placement/holders.ts'
import { needsReconfiguration } from './configuration.ts'
import { mayHaveMoreVoters } from './electorates.ts'
import { isUnlisted } from './expiry.ts'
import { friendsView, maintainsVoters, needsFriendsConfiguration, serversOf } from './friends.ts'
import { onlineSlotLearners } from './learners.ts'
import { hasQuorumOnline, openProposal } from './open-proposals.ts'
import { isListed } from './rules/directory.ts'
import type { RefEntry } from './rules/entry.ts'
import { facetsOf, recordType } from './rules/meaning.ts'
import type { RefOutline, RefRecord } from './rules/record.ts'
import type { RefAction, RefContext, Refs } from './state.ts'
import { isStrandedPin } from './stranded-pins.ts'
import { canFinishPin, unfinishedPin } from './unfinished-pins.ts'
import { refsToVisit } from './worklist.ts'

/** Reconfigurations started per scan. */
const RENEWALS_MAX = 8
/** First and longest backoff after a reconfiguration that changed nothing, ms. */
const RENEW_RETRY_MS = 2_000
const RENEW_RETRY_MAX_MS = 60_000
/** The time that a proposer has before another node finishes or withdraws its proposal, ms. */
const DECIDE_AFTER_MS = 10_000

/** Changes whenever an idle ref may need other voters. */
export function reconfigurationView(refs: Refs, holders: Holders): string {
  const { roster } = refs
  const friends = friendsView(refs, holders)
  return `${holders.version} ${roster?.version} ${roster?.nodes.size} ${friends && serversOf(friends)}`
}

/** Whether this node has to write a record of this ref. */
export function needsRenewal(refs: Refs, context: RefContext, entry: RefEntry): boolean {
  return dueWork(refs, context, entry) !== undefined
}

/** Whether this node has to give an idle ref other voters. */
export function needsOtherVoters(refs: Refs, context: RefContext, record: RefOutline): boolean {
  return isReconfigurationDue(refs, context.holders, record) && mayReconfigure(refs, context.holders, record)
}

/** Reconfigurations that are due, among the refs that this node is responsible for. */
export function dueReconfigurations(refs: Refs, context: RefContext): RefAction[] {
  const { holders, nowMs } = context
  const { table, updates, toReconfigure } = refs
  const view = reconfigurationView(refs, holders)
  const busy = new Set([...updates.values()].map(({ record }) => record.id))
  const actions: RefAction[] = []
  for (const { entry } of refsToVisit(toReconfigure, table, view)) {
    const { id } = entry
    if (busy.has(id)) continue
    const work = dueWork(refs, context, entry)
    if (work === undefined) {
      refs.renewals.delete(id)
      toReconfigure.ids.delete(id)
      continue
    }
    const { record, isOpen, isSentAgain } = work
    // Each proposal gets its own time, because a busy name has another one at every scan.
    const open = isOpen ? record.hash : undefined
    const known = refs.renewals.get(id)
    const isNew = known === undefined || (isOpen && known.open !== open)
    const first = { atMs: nowMs + (isOpen ? DECIDE_AFTER_MS : 0), waitMs: RENEW_RETRY_MS }
    const { atMs, waitMs } = isNew ? first : known
    if (nowMs < atMs) {
      refs.renewals.set(id, { atMs, waitMs, open })
      continue
    }
    refs.renewals.set(id, { atMs: nowMs + waitMs, waitMs: Math.min(2 * waitMs, RENEW_RETRY_MAX_MS), open })
    const { owner, name } = record
    actions.push({ type: 'renew-ref', owner, name, ...(isSentAgain && { proposal: record }) })
    if (actions.length === RENEWALS_MAX) break
  }
  return actions
}

interface Work {
  readonly record: RefRecord
  /** Whether the record is a proposal, whose writer may still be at work. */
  readonly isOpen: boolean
  /** Whether this node only sends that proposal again, and signs nothing. */
  readonly isSentAgain?: boolean
}

function dueWork(refs: Refs, context: RefContext, entry: RefEntry): Work | undefined {
  const { holders, nowMs } = context
  const pin = unfinishedPin(entry)
  if (pin !== undefined) {
    const isDue = canFinishPin(pin, { roster: refs.roster, holders }) && isResponsibleFor(refs, holders, pin)
    return isDue ? { record: pin, isOpen: true } : undefined
  }
  const open = openProposal(refs, holders, entry, refs.friends !== undefined)
  if (open !== undefined) {
    const { record } = open
    const isSentAgain = open.type === 'finish'
    const isDue = hasQuorumOnline(record, holders) && (isSentAgain || isResponsibleFor(refs, holders, record))
    return isDue ? { record, isOpen: true, isSentAgain } : undefined
  }
  const { best } = entry
  const record = best?.record ?? abandonedCreation(refs, entry)
  if (record === undefined || !needsOtherVoters(refs, context, record)) return undefined
  // An expired pin must not come back, unless it could otherwise never be released.
  const isExpiredPin =
    best !== undefined && recordType(record) === 'pin' && isUnlisted(refs.gc, refs.table, best, nowMs)
  return isExpiredPin && !isStrandedPin(refs.roster, record) ? undefined : { record, isOpen: false }
}

function mayReconfigure(refs: Refs, holders: Holders, record: RefOutline): boolean {
  const view = { table: refs.table, holders }
  if (refs.friends !== undefined) return maintainsVoters(view, record)
  if (isResponsibleFor(refs, holders, record)) return true
  // A sibling finds a lost machine's names by a listing (`siblings.ts`), which omits the removed ones.
  return record.root === undefined && maintainsVoters(view, record)
}

/** A registered first record must be finished before its voters are gone, or they would block the name. */
function abandonedCreation(
  { directory }: Refs,
  { rivals: [first, second] }: RefEntry
): RefRecord | undefined {
  return directory !== undefined && first !== undefined && second === undefined && isListed(first.record)
    ? first.record
    : undefined
}

function isResponsibleFor({ table, gc }: Refs, holders: Holders, { id, owner }: RefOutline): boolean {
  return (
    owner === table.self || (owner === gc.shared && onlineSlotLearners(table, holders, id)[0] === table.self)
  )
}

function isReconfigurationDue(refs: Refs, holders: Holders, record: RefOutline): boolean {
  const { table, roster, directory } = refs
  const { id, owner, root, lifetimeMs } = record
  if (id === directory?.id) return false
  if (isStrandedPin(roster, record)) return true
  const friends = friendsView(refs, holders)
  // The voters of a removed name decide whether it exists, and whether it can be created again.
  if (root === undefined && !isListed(record)) return false
  const isPin = recordType(record) === 'pin'
  // There may be thousands of pins. None is reconfigured for a mere restart, or if that would restart its
  // lifetime.
  if (isPin && owner !== table.self && lifetimeMs > 0) return false
  if (facetsOf(record.metadata).soleVoter !== undefined) return false
  if (friends !== undefined) return needsFriendsConfiguration(friends, record)
  // Removed names accumulate too, so none is reconfigured for a restart, or kept in memory without a quorum.
  if (root === undefined && directory === undefined) {
    const hasQuorum = hasQuorumOnline({ voters: [record.electorate] }, holders)
    return hasQuorum && mayHaveMoreVoters(holders, record, true)
  }
  // A reconfiguration restarts a lifetime, so such a name gets one only when it has too few voters online.
  return roster === undefined || lifetimeMs > 0 || isPin
    ? mayHaveMoreVoters(holders, record, isPin)
    : needsReconfiguration({ holders, roster }, record, Math.max(record.replicas, table.replicas))
}
