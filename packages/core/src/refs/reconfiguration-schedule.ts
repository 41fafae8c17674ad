/** Schedule of the updates that no user asks for: new voters for idle refs, and unfinished proposals. */
import type { Holders } from '../placement/holders.ts'
import { needsReconfiguration } from './configuration.ts'
import { isUnlisted } from './expiry.ts'
import { friendsView, needsFriendsConfiguration, serversOf } from './friends.ts'
import { canProposeAgain, pendingHandover, pendingRemoval } from './open-proposals.ts'
import { isListed } from './rules/directory.ts'
import type { RefEntry } from './rules/entry.ts'
import { soleVoterOf } from './rules/promotion.ts'
import { hasPinMark, type RefRecord } from './rules/record.ts'
import type { RefAction, RefContext, Refs } from './state.ts'
import { isStrandedPin } from './stranded-pins.ts'
import { knownRef, mayHaveMoreVoters, onlineSlotLearners } from './table.ts'
import { canFinishPin, unfinishedPin } from './unfinished-pins.ts'
import { refsToVisit } from './worklist.ts'

/** Reconfigurations started per scan. */
const RENEWALS_MAX = 8
/** First and longest backoff after a reconfiguration that changed nothing, ms. */
const RENEW_RETRY_MS = 2_000
const RENEW_RETRY_MAX_MS = 60_000
/** The time that the proposer of a pin, a handover or a removal has before a node finishes it, ms. */
const FINISH_AFTER_MS = 10_000

/** Reconfigurations that are due, among the refs that this node is responsible for. */
export function dueReconfigurations(refs: Refs, context: RefContext): RefAction[] {
  const { holders, nowMs } = context
  const { table, updates, roster, toReconfigure } = refs
  const friends = friendsView(refs, holders)
  const view = `${holders.version} ${roster?.version} ${roster?.nodes.size} ${friends && serversOf(friends)}`
  const busy = new Set([...updates.values()].map(({ record }) => record.id))
  const actions: RefAction[] = []
  for (const { entry } of refsToVisit(toReconfigure, table, view)) {
    const { id } = entry
    const pin = unfinishedPin(entry)
    const record = pin ?? entry.best?.record ?? abandonedCreation(refs, entry)
    if (record === undefined || busy.has(id)) continue
    const handover = friends && record.owner !== table.self ? pendingHandover(entry, table.self) : undefined
    const proposal = handover ?? pendingRemoval(entry, table.self)
    const isOwnWork = (): boolean =>
      (pin === undefined
        ? isReconfigurationDue(refs, context, record)
        : canFinishPin(pin, { roster, holders })) && isResponsibleFor(refs, holders, record)
    if (!(proposal === undefined ? isOwnWork() : canProposeAgain(proposal, holders))) {
      refs.renewals.delete(id)
      toReconfigure.ids.delete(id)
      continue
    }
    if ((pin ?? proposal) !== undefined && !refs.renewals.has(id))
      refs.renewals.set(id, { atMs: nowMs + FINISH_AFTER_MS, waitMs: RENEW_RETRY_MS })
    const { atMs, waitMs } = refs.renewals.get(id) ?? { atMs: nowMs, waitMs: RENEW_RETRY_MS }
    if (nowMs < atMs) continue
    const nextWaitMs = Math.min(2 * waitMs, RENEW_RETRY_MAX_MS)
    refs.renewals.set(id, { atMs: nowMs + waitMs, waitMs: nextWaitMs })
    actions.push({ type: 'renew-ref', owner: record.owner, name: record.name, ...(proposal && { proposal }) })
    if (actions.length === RENEWALS_MAX) break
  }
  return actions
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

function isResponsibleFor({ table, gc }: Refs, holders: Holders, { id, owner }: RefRecord): boolean {
  return (
    owner === table.self || (owner === gc.shared && onlineSlotLearners(table, holders, id)[0] === table.self)
  )
}

function isReconfigurationDue(refs: Refs, { holders, nowMs }: RefContext, record: RefRecord): boolean {
  const { table, gc, roster, directory } = refs
  const { id, owner, root, lifetimeMs, metadata } = record
  if (id === directory?.id) return false
  if (isStrandedPin(roster, record)) return true
  // A removed name stays in the directory, and its voters decide whether it exists.
  if (root === undefined && (directory === undefined || !isListed(record))) return false
  const isPin = hasPinMark(metadata)
  // There may be thousands of pins. None is reconfigured for a mere restart, or if that would restart its
  // lifetime.
  if (isPin && owner !== table.self && lifetimeMs > 0) return false
  // An expired pin must not come back.
  const best = knownRef(table, id)?.entry.best
  if (isPin && best !== undefined && isUnlisted(gc, table, best, nowMs)) return false
  if (soleVoterOf(record) !== undefined) return false
  const friends = friendsView(refs, holders)
  if (friends !== undefined) return owner === table.self && needsFriendsConfiguration(friends, record)
  // A reconfiguration restarts a lifetime, so such a name gets one only when it has too few voters online.
  return roster === undefined || lifetimeMs > 0 || isPin
    ? mayHaveMoreVoters(holders, record, isPin)
    : needsReconfiguration({ holders, roster }, record, Math.max(record.replicas, table.replicas))
}
