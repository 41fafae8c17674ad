/**
 * Records with the same value, which take a name past the floor of a restored voter (`catch-up.ts`). A voter
 * with the key writes one itself. Among friends any other asks the owner, or an idle name would lack its vote
 * until the next loss left it without a quorum.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { canVote } from './eligibility.ts'
import type { LocalRef } from './local-ref.ts'
import { BELOW_FLOOR, hasFlag, type RefMessage } from './messages.ts'
import { LOST_FLOOR } from './rules/ballot.ts'
import { isBelowFloor } from './rules/catch-up.ts'
import { hasMajorities } from './rules/directory.ts'
import type { RefRecord } from './rules/record.ts'
import type { RefAction, RefContext, Refs } from './state.ts'
import { storedRef } from './table.ts'
import type { CatchUp } from './voter-state.ts'

/** Records that this node writes per check. */
const RENEWALS_MAX = 4
/** Records that it requests from their owners at a time, and the pause after that, ms. */
const REQUESTS_MAX = 32
const REQUEST_PAUSE_MS = 30_000

/** Whether the other voters can commit the record. It would restart a lifetime. */
function isRenewable(refs: Refs, holders: Holders, record: RefRecord, blockedVoter: PeerId): boolean {
  const isAvailable = (peer: PeerId) =>
    peer !== blockedVoter && isPeerOnline(holders, peer) && canVote(refs, peer, record.id)
  return record.lifetimeMs === 0 && hasMajorities([record.electorate], isAvailable)
}

export function floorRenewals(refs: Refs, { holders, nowMs }: RefContext, catchUp: CatchUp): RefAction[] {
  const { table, gc, friends } = refs
  const { blocked } = catchUp
  const mayRequest = friends !== undefined && nowMs >= catchUp.requestAtMs
  const renewals: RefAction[] = []
  const requests: RefAction[] = []
  for (const id of [...blocked]) {
    const { entry, ballot } = storedRef(table, id) as LocalRef
    const record = entry.best?.record
    if (record === undefined || ballot.floor === LOST_FLOOR) continue
    if (!isRenewable(refs, holders, record, table.self)) continue
    const { owner, name } = record
    if (owner === gc.shared || owner === table.self) renewals.push({ type: 'renew-ref', owner, name })
    else if (mayRequest && isPeerOnline(holders, owner)) {
      const message = { type: 'ref-query', token: BELOW_FLOOR + ballot.floor, id } as const
      requests.push({ type: 'send', to: owner, message })
    } else continue
    blocked.delete(id) // to the end of the queue
    blocked.add(id)
    if (renewals.length === RENEWALS_MAX || requests.length === REQUESTS_MAX) break
  }
  if (requests.length > 0) catchUp.requestAtMs = nowMs + REQUEST_PAUSE_MS
  return [...renewals, ...requests]
}

export const isRenewalRequest = ({ token }: { token: number }): boolean => hasFlag(token, BELOW_FLOOR)

export function onRenewalRequest(
  refs: Refs,
  { holders }: RefContext,
  from: PeerId,
  { id, token }: RefMessage & { type: 'ref-query' }
): RefAction[] {
  const { table, friends } = refs
  const entry = storedRef(table, id)?.entry
  const record = entry?.best?.record
  if (friends === undefined || entry === undefined || record?.owner !== table.self) return []
  const isBlocked = isBelowFloor({ entry, ballot: { vote: undefined, floor: token - BELOW_FLOOR } })
  if (!isBlocked || !record.electorate.includes(from) || !isRenewable(refs, holders, record, from)) return []
  return [{ type: 'renew-ref', owner: record.owner, name: record.name }]
}
