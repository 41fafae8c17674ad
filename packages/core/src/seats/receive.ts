/** Handling of seat messages, and saving and restoring seats across restarts. */
import type { PeerId } from '../base/block.ts'
import { onAbsences, onSeats } from './bootstrap.ts'
import { absences, adoptAbsences, onExpiryReport } from './leases.ts'
import {
  type Absence,
  type SeatAction,
  type SeatMessage,
  VOUCHERS_PER_MESSAGE,
  type Voucher
} from './messages.ts'
import { onReport } from './reports.ts'
import { byAge, receiveVouchers, replaceSeats } from './seats.ts'
import type { Rounds } from './state.ts'

/** Minimum interval between replies to one member's `ask-seats`, ms, because the reply is much larger. */
const REPLY_INTERVAL_MS = 3_000
/** Members tracked for that rate limit. */
const ANSWERED_MAX = 1_024

export function onSeatMessage(
  rounds: Rounds,
  from: PeerId,
  message: SeatMessage,
  nowMs: number
): SeatAction[] {
  switch (message.type) {
    case 'vouchers':
      receiveVouchers(rounds.seats, from, message.vouchers, nowMs)
      return []
    case 'reports':
      for (const one of message.reports) {
        const found = onReport(rounds.reports, rounds.seats, one, { crypto: rounds.crypto, nowMs })
        if (found.length > 0) receiveVouchers(rounds.seats, one.by, found, nowMs)
      }
      return []
    case 'ask-seats':
      if (nowMs < (rounds.answered.get(from) ?? Number.NEGATIVE_INFINITY) + REPLY_INTERVAL_MS) return []
      if (rounds.answered.size >= ANSWERED_MAX) rounds.answered.clear()
      rounds.answered.set(from, nowMs)
      return answerTo(rounds, from, nowMs)
    case 'seats':
      if (rounds.bootstrap !== undefined) onSeats(rounds.bootstrap, from, message)
      return []
    case 'absences':
      if (rounds.bootstrap !== undefined) onAbsences(rounds.bootstrap, from, message.absences)
      return []
    case 'leases-expired':
      onExpiryReport(rounds.leaseExpiry.leases, from, message.owners, nowMs)
      return []
  }
}

/** Sends absences first, because the last page of seats completes the reply. */
function answerTo(rounds: Rounds, to: PeerId, nowMs: number): SeatAction[] {
  const offline = absences(rounds.leaseExpiry.leases, nowMs)
  const messages: SeatMessage[] = [
    ...(offline.length === 0 ? [] : pagesOf(offline)).map(
      (page) => ({ type: 'absences', absences: page }) as const
    ),
    ...pagesOf(seatList(rounds, nowMs)).map((seats, at, all) => {
      return { type: 'seats', seats, last: at === all.length - 1 } as const
    })
  ]
  return messages.map((message) => ({ type: 'send', to, message }))
}

/** All vouched members, for peers and for persistence. */
export function seatList({ seats }: Rounds, nowMs: number): Voucher[] {
  return byAge(seats.attested).map(([id, { sinceMs, range }]) => {
    return { id, knownMs: Math.round(nowMs - sinceMs), range }
  })
}

/** Restores the seats of the previous run. They apply until the bootstrap completes. */
export function restoreSeats(
  rounds: Rounds,
  { seats: stored, offline }: { seats: readonly Voucher[]; offline: readonly Absence[] },
  nowMs: number
): void {
  adoptAbsences(rounds.leaseExpiry.leases, offline, nowMs)
  if (stored.length === 0 || rounds.bootstrap === undefined) return
  replaceSeats(rounds.seats, stored, nowMs)
  // A founder that nobody has joined yet must not bootstrap from unseated members.
  if ([...rounds.seats.attested.keys()].every((id) => id === rounds.self) && rounds.seats.attested.size > 0) {
    rounds.bootstrap = undefined
  }
  rounds.endMs = nowMs // so that they apply at once
}

export function pagesOf<T>(items: readonly T[]): T[][] {
  const pages: T[][] = [items.slice(0, VOUCHERS_PER_MESSAGE)]
  for (let at = VOUCHERS_PER_MESSAGE; at < items.length; at += VOUCHERS_PER_MESSAGE) {
    pages.push(items.slice(at, at + VOUCHERS_PER_MESSAGE))
  }
  return pages
}
