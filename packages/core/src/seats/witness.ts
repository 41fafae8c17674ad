/**
 * Witness duties: records the address range at which each assigned member was reached, and publishes the
 * vouchers.
 */
import type { PeerId } from '../base/block.ts'
import { isDistrusted } from '../placement/holders.ts'
import { rangeOf } from './address-ranges.ts'
import type { SeatAction } from './messages.ts'
import { pagesOf } from './receive.ts'
import { mustPublish, publishReport } from './reports.ts'
import { roundAt } from './round-timing.ts'
import { buildVoucher, receiveVouchers } from './seats.ts'
import type { Rounds, SeatContext } from './state.ts'

/**
 * A young network has many short rounds, so a successful dial is reused for this fraction of a full-length
 * round. In full-length rounds, even a member reached late is still dialled in the next.
 */
const DIAL_REUSE_FRACTION = 3 / 4

export function onReached(
  rounds: Rounds,
  context: SeatContext,
  { peer, address }: { peer: PeerId; address: string | undefined },
  nowMs: number
): void {
  if (!rounds.dialling.delete(peer)) return
  const { unreached, seats } = rounds
  if (address !== undefined || !seats.attested.has(peer)) unreached.delete(peer)
  else if (!unreached.has(peer) && isTrustworthy(context, peer)) {
    // It may be restarting, which must not cost it its seat.
    unreached.add(peer)
    return
  }
  const range = address !== undefined && isTrustworthy(context, peer) ? rangeOf(address) : undefined
  const untilMs = nowMs + rounds.seats.rules.roundMs * DIAL_REUSE_FRACTION
  if (range !== undefined) rounds.reached.set(peer, { range, untilMs })
  rounds.vouchers.push(buildVoucher(rounds.seats, peer, range, nowMs))
}

function isTrustworthy({ passesAudits, holders }: SeatContext, peer: PeerId): boolean {
  return passesAudits(peer) && !isDistrusted(holders, peer)
}

/** Vouches for recently reached members, and returns those that must be dialled. */
export function remainingToDial(
  rounds: Rounds,
  context: SeatContext,
  assigned: readonly PeerId[],
  nowMs: number
): PeerId[] {
  const { reached, vouchers, seats } = rounds
  for (const [id, { untilMs }] of reached) if (untilMs <= nowMs) reached.delete(id)
  return assigned.filter((id) => {
    const range = isTrustworthy(context, id) ? reached.get(id)?.range : undefined
    if (range !== undefined) vouchers.push(buildVoucher(seats, id, range, nowMs))
    return range === undefined
  })
}

export function publishVouchers(
  rounds: Rounds,
  { neighbours, memberOf }: SeatContext,
  others: () => readonly PeerId[],
  nowMs: number
): SeatAction[] {
  const { vouchers: found, seats, self, crypto } = rounds
  if (found.length === 0) return []
  rounds.vouchers = []
  receiveVouchers(seats, self, found, nowMs)
  if (neighbours() !== undefined) {
    const { lengthMs } = roundAt(seats, nowMs)
    const due = found.filter((voucher) => mustPublish(seats, voucher, { lengthMs, nowMs }))
    publishReport(
      rounds.reports,
      due,
      { by: self, incarnation: memberOf(self)?.incarnation ?? 0, crypto },
      nowMs
    )
    return []
  }
  const targets = others()
  return pagesOf(found).flatMap((vouchers) => {
    const message = { type: 'vouchers', vouchers } as const
    return targets.map((to): SeatAction => ({ type: 'send', to, message }))
  })
}
