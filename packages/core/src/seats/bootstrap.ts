/**
 * Bootstrap of the seat list: a starting member asks a few others and adopts the majority answer. It asks
 * members that had a seat in its previous run, so that a Sybil swarm cannot eclipse it.
 */
import type { PeerId } from '../base/block.ts'
import type { Random } from '../base/random.ts'
import { shuffle } from '../base/random.ts'
import type { Absence, SeatAction, Voucher } from './messages.ts'
import { replaceSeats, type Seats } from './seats.ts'

/** Members asked per attempt. */
const SOURCES = 5
/**
 * Initial and maximum timeout of an attempt, ms. Without a majority of replies, other members are asked with
 * twice the timeout, so that retries do not add to an overload.
 */
const TIMEOUT_MS = 1_000
const TIMEOUT_MAX_MS = 30_000
/** Members that one source may list. Twice the design size. */
const LISTED_MAX = 20_000

interface Context {
  self: PeerId
  /** All other live members. */
  others: readonly PeerId[]
  random: Random
  emit(action: SeatAction): void
}

export interface Bootstrap {
  /** The members asked, with their replies so far. */
  readonly replies: Map<PeerId, { seats: Voucher[]; absences: Absence[]; complete: boolean }>
  /** Whether this is a resync of a running member that has fallen behind. */
  readonly isResync: boolean
  /** The vouched members at the first attempt. Any other is asked only once it has earned a seat. */
  known?: ReadonlySet<PeerId>
  tickAtMs: number
  untilMs: number
  waitMs: number
}

export function createBootstrap(isResync = false, nowMs = 0): Bootstrap {
  return {
    replies: new Map(),
    isResync,
    tickAtMs: nowMs,
    untilMs: Number.NEGATIVE_INFINITY,
    waitMs: TIMEOUT_MS
  }
}

/** Runs the bootstrap, retrying with other members if too few reply or agree. Returns true when done. */
export function bootstrapTick(
  bootstrap: Bootstrap,
  seats: Seats,
  { self, others, random, emit }: Context,
  nowMs: number
): boolean {
  const { replies, isResync } = bootstrap
  const answers = [...replies.values()].filter(({ complete }) => complete)
  const lists = answers.map((one) => one.seats).filter((list) => list.length > 0)
  const hasTimedOut = nowMs >= bootstrap.untilMs
  if (
    lists.length > 0 &&
    (hasTimedOut ? 2 * answers.length > replies.size : answers.length === replies.size)
  ) {
    // Unseated members can provoke a resync, so it requires two thirds, like a panel.
    const needed = isResync ? Math.ceil((2 * lists.length) / 3) : undefined
    const agreed = agreeOn(lists, ({ knownMs }) => knownMs, needed)
    const listed = new Set(lists.flatMap((list) => list.map(({ id }) => id))).size
    if (2 * agreed.length < listed) {
      const text = `nodes disagree about the network: most know only ${agreed.length} of ${listed} seats`
      emit({ type: 'log', text: `${text}. Compare the node list with an operator you trust` })
    }
    if (agreed.length > 0) {
      replaceSeats(seats, agreed, nowMs)
      return true
    }
    replies.clear() // retry: a member that knows no seats accepts no vouchers, so it would never learn any
  }
  if (!hasTimedOut || others.length === 0) return false
  const isNew = ![...seats.attested.keys()].some((id) => id !== self)
  if (!isNew) bootstrap.known ??= new Set(seats.attested.keys())
  const sources = others.filter((id) => isNew || bootstrap.known?.has(id) || seats.seated.has(id))
  replies.clear()
  bootstrap.untilMs = nowMs + bootstrap.waitMs
  bootstrap.waitMs = Math.min(2 * bootstrap.waitMs, TIMEOUT_MAX_MS)
  for (const to of shuffle(random, [...sources]).slice(0, isResync ? seats.rules.witnesses : SOURCES)) {
    replies.set(to, { seats: [], absences: [], complete: false })
    emit({ type: 'send', to, message: { type: 'ask-seats' } })
  }
  return false
}

/** Handles one page of a source's seat list. */
export function onSeats(
  { replies }: Bootstrap,
  from: PeerId,
  { seats, last }: { seats: readonly Voucher[]; last: boolean }
): void {
  const answer = replies.get(from)
  if (answer === undefined || answer.complete) return
  answer.seats.push(...seats.slice(0, LISTED_MAX - answer.seats.length))
  answer.complete = last
}

/** Handles a source's list of offline owners. */
export function onAbsences({ replies }: Bootstrap, from: PeerId, reported: readonly Absence[]): void {
  const answer = replies.get(from)
  if (answer !== undefined) answer.absences.push(...reported.slice(0, LISTED_MAX - answer.absences.length))
}

/** The offline owners and their times, by majority of the sources that listed any. */
export function absencesLearned({ replies }: Bootstrap): Absence[] {
  const lists = [...replies.values()].map(({ absences }) => absences).filter(({ length }) => length > 0)
  return agreeOn(lists, ({ awayMs }) => awayMs)
}

/** The entries that appear in `needed` lists, a majority by default, each with its median value. */
function agreeOn<T extends { id: PeerId }>(
  lists: readonly (readonly T[])[],
  order: (one: T) => number,
  needed = Math.floor(lists.length / 2) + 1
): T[] {
  const listed = new Map<PeerId, T[]>()
  for (const list of lists) {
    for (const one of new Map(list.map((each) => [each.id, each])).values()) {
      const vouchers = listed.get(one.id)
      if (vouchers === undefined) listed.set(one.id, [one])
      else vouchers.push(one)
    }
  }
  return [...listed.values()]
    .filter((vouchers) => vouchers.length >= needed)
    .map((vouchers) => vouchers.sort((a, b) => order(a) - order(b))[Math.floor(vouchers.length / 2)] as T)
}
