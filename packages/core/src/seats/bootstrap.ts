/**
 * Bootstrap of the seat list: a starting member asks a few others and adopts the majority answer. It asks
 * members that had a seat in its previous run, so that a Sybil swarm cannot eclipse it.
 */
import type { PeerId } from '../base/block.ts'
import type { Random } from '../base/random.ts'
import { shuffle } from '../base/random.ts'
import type { Absence, SeatAction, Voucher } from './messages.ts'
import { type Seats, takeSeats } from './seats.ts'

/** Members that are asked at a time. */
const SOURCES = 5
/**
 * How long their answers are waited for, ms. If half of them have not answered by then, others are asked, and
 * waited for twice as long: where all have too much to do, each question is more of it.
 */
const ANSWER_MS = 1_000
const ANSWER_MOST_MS = 30_000
/** Members that one source may name. Twice the number of members that Cairn is made for. */
const NAMED_MAX = 20_000

interface Scene {
  self: PeerId
  /** All other members that live. */
  others: readonly PeerId[]
  random: Random
  emit(action: SeatAction): void
}

export interface Bootstrap {
  /** The members that were asked, with what they have said so far. */
  readonly asked: Map<PeerId, { seats: Voucher[]; absences: Absence[]; whole: boolean }>
  /** Whether this member knew who has a seat, and has fallen behind. */
  readonly isAgain: boolean
  untilMs: number
  waitMs: number
}

export function createBootstrap(isAgain = false): Bootstrap {
  return { asked: new Map(), isAgain, untilMs: Number.NEGATIVE_INFINITY, waitMs: ANSWER_MS }
}

/**
 * Asks, or asks others when too few have answered, or agree on nobody. Returns true once it has learned.
 */
export function bootstrapTick(
  learning: Bootstrap,
  seats: Seats,
  { self, others, random, emit }: Scene,
  nowMs: number
): boolean {
  const { asked, isAgain } = learning
  const answers = [...asked.values()].filter(({ whole }) => whole)
  const lists = answers.map((one) => one.seats).filter((list) => list.length > 0)
  const isOver = nowMs >= learning.untilMs
  if (lists.length > 0 && (isOver ? 2 * answers.length > asked.size : answers.length === asked.size)) {
    // Strangers may have brought a running member to ask, so that takes as many as a panel does.
    const needed = isAgain ? Math.ceil((2 * lists.length) / 3) : undefined
    const agreed = agreeOn(lists, ({ knownMs }) => knownMs, needed)
    const named = new Set(lists.flatMap((list) => list.map(({ id }) => id))).size
    if (2 * agreed.length < named) {
      const text = `nodes disagree about the network: most know only ${agreed.length} of ${named} seats`
      emit({ type: 'log', text: `${text}. Compare the node list with an operator you trust` })
    }
    if (agreed.length > 0) {
      takeSeats(seats, agreed, nowMs)
      return true
    }
    asked.clear() // who knows of no seat takes no voucher, and so would never know of one
  }
  if (!isOver || others.length === 0) return false
  const isNew = ![...seats.vouched.keys()].some((id) => id !== self)
  const sources = isNew ? others : others.filter((id) => seats.vouched.has(id))
  asked.clear()
  learning.untilMs = nowMs + learning.waitMs
  learning.waitMs = Math.min(2 * learning.waitMs, ANSWER_MOST_MS)
  for (const to of shuffle(random, [...sources]).slice(0, isAgain ? seats.rules.witnesses : SOURCES)) {
    asked.set(to, { seats: [], absences: [], whole: false })
    emit({ type: 'send', to, message: { type: 'ask-seats' } })
  }
  return false
}

/** One that was asked has answered, or a part of its answer is here. */
export function onSeats(
  { asked }: Bootstrap,
  from: PeerId,
  { seats, last }: { seats: readonly Voucher[]; last: boolean }
): void {
  const answer = asked.get(from)
  if (answer === undefined || answer.whole) return
  answer.seats.push(...seats.slice(0, NAMED_MAX - answer.seats.length))
  answer.whole = last
}

/** One that was asked says who is offline. Those that run an older version say nothing of it. */
export function onAbsences({ asked }: Bootstrap, from: PeerId, told: readonly Absence[]): void {
  const answer = asked.get(from)
  if (answer !== undefined) answer.absences.push(...told.slice(0, NAMED_MAX - answer.absences.length))
}

/** Who is offline, and for how long, as most of those said that were asked and named anybody. */
export function absencesLearned({ asked }: Bootstrap): Absence[] {
  const lists = [...asked.values()].map(({ absences }) => absences).filter(({ length }) => length > 0)
  return agreeOn(lists, ({ awayMs }) => awayMs)
}

/** Those that so many lists name, most unless told, each as the one in the middle says. */
function agreeOn<T extends { id: PeerId }>(
  lists: readonly (readonly T[])[],
  order: (one: T) => number,
  needed = Math.floor(lists.length / 2) + 1
): T[] {
  const named = new Map<PeerId, T[]>()
  for (const list of lists) {
    for (const one of new Map(list.map((each) => [each.id, each])).values()) {
      const said = named.get(one.id)
      if (said === undefined) named.set(one.id, [one])
      else said.push(one)
    }
  }
  return [...named.values()]
    .filter((said) => said.length >= needed)
    .map((said) => said.sort((a, b) => order(a) - order(b))[Math.floor(said.length / 2)] as T)
}
