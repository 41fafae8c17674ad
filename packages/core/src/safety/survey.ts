/**
 * Scatter-gather queries with a timeout: replica tallies, holders of given blocks, and blocks at risk. Nodes
 * that do not answer are reported as silent, and nothing is assumed about them. In a verified survey, a node
 * with doubtful counts answers twice: at once with its estimate, and again after a recount.
 */

import type { Listed } from '../anti-entropy/messages.ts'
import { bitAt, bitsOf } from '../base/bitset.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { blockKeyCodec } from '../base/block.ts'
import { bytes, list, type Tagged, tagged, varint } from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import {
  createStoreRequests,
  requestFromStore,
  type StoreRequests,
  type Tokens
} from '../base/store-requests.ts'
import { peerIdCodec } from '../membership/member.ts'
import { fromPartition, type Partition } from '../placement/partition.ts'
import { type AtRiskMessage, type AtRiskPage, PARTITIONS_MAX, pageOf } from './at-risk.ts'
import {
  createRecounts,
  onRecountAnswer,
  RECOUNT_MS_MAX,
  type RecountContext,
  type Recounts,
  recountDeadline,
  recountTick
} from './recount.ts'
import { addTallies, type Tally, tallyCodec } from './replica-count.ts'

/** Survey timeout, ms. Above the p99 of a control round trip behind a stalled event loop. */
export const SURVEY_TIMEOUT_MS = 1_000
/** In a larger network a node must first connect to most peers, so the timeout grows with each one. */
const CONNECTED_MEMBERS = 32
const CONNECTING_MS = 10
/** Timeout of one page, ms. The node reads only its index for it. An estimate. */
const PAGE_TIMEOUT_MS = 5_000
/** Limit on open surveys, and on store lookups for peers. Beyond it only this node's own data is reported. */
export const SURVEYS_MAX = 128

/**
 * Token flag that requests `enough` in the answer. Older nodes echo any token and number their own from 1, so
 * they never set it.
 */
const AND_ENOUGH = 2 ** 40
/** Token flag that requests a recount. Older nodes ignore it, and their estimate is their final answer. */
const VERIFIED = 2 ** 41
/** Token flag of an estimate that the result of a recount will follow. */
const PROVISIONAL = 2 ** 42
/** Additional time for that result, ms. A recount may have to wait for the previous one. */
const FINAL_TIMEOUT_MS = 2 * RECOUNT_MS_MAX

export const SURVEY_MESSAGES = {
  /** Requests a tally, treating the nodes in `without` as lost. */
  survey: tagged(30, { token: varint, without: list(peerIdCodec, LIMITS.lossMembers) }),
  tally: tagged(31, { token: varint, tally: tallyCodec }),
  /** Asks which of these blocks the receiver holds. */
  inquiry: tagged(32, { token: varint, keys: list(blockKeyCodec, LIMITS.inquiryKeys) }),
  /** A bit for each key asked, in order, lowest bit first. */
  inquired: tagged(33, { token: varint, held: bytes(LIMITS.inquiryKeys / 8) })
}

export type SurveyMessage = Tagged<typeof SURVEY_MESSAGES>

type Message = SurveyMessage | AtRiskMessage
type MessageOf<K extends Message['type']> = Extract<Message, { type: K }>
type Answer = MessageOf<'tally' | 'inquired' | 'at-risk-page'>

export type SurveyEvent =
  /** Local requests for the network's tally, or for the holders of some blocks. */
  | { type: 'survey'; request: number; without?: readonly PeerId[]; verified?: boolean }
  | { type: 'inquire'; request: number; keys: readonly BlockKey[] }
  /** Asks one node which blocks would have no holder left. Answered by `at-risk-listed`. */
  | { type: 'list-at-risk'; request: number; of: PeerId; without: readonly PeerId[]; from: Partition }

export type SurveyAction =
  | { type: 'send'; to: PeerId; message: Message }
  | { type: 'look-up'; token: number; keys: BlockKey[] }
  | { type: 'list-slots'; token: number; slots: { slot: number; after: undefined }[]; limit: number }
  | { type: 'surveyed'; request: number; tally: Tally; silent: PeerId[] }
  | { type: 'inquired'; request: number; holders: Map<BlockKey, PeerId[]>; silent: PeerId[] }
  | ({ type: 'at-risk-listed'; request: number } & AtRiskPage)

/** An open query and the answers received so far. */
interface Query {
  /** The type of message that answers it. */
  readonly by: Answer['type']
  readonly waiting: Set<PeerId>
  readonly answers: Map<PeerId, Answer>
  /** Nodes whose answer is provisional. */
  readonly recounting: Set<PeerId>
  untilMs: number
  /** The first timeout has passed, and only final answers are awaited. */
  isExtended: boolean
  readonly end: (answers: ReadonlyMap<PeerId, Answer>, silent: PeerId[]) => SurveyAction
}

/** The store's reply to `look-up` or `list-slots`. */
interface FromStore {
  token: number
  found?: ReadonlyMap<BlockKey, { held: boolean }>
  lists?: readonly (readonly (Listed & { replicas: number })[])[]
}

export interface Surveys {
  readonly self: PeerId
  readonly open: Map<number, Query>
  /** Peers' queries that are waiting for the store. */
  readonly lookups: StoreRequests<FromStore, undefined, SurveyAction>
  readonly recounts: Recounts
}

/** The sources of this node's own answers, and the peers to query. */
export interface SurveyContext {
  others: readonly PeerId[]
  nowMs: number
  tallyOf(without: readonly PeerId[]): Tally
  /** Sorted placement groups that would have no holder left. */
  atRiskOf(without: readonly PeerId[]): readonly Partition[]
}

export function createSurveys(self: PeerId, tokens?: Tokens): Surveys {
  const lookups: Surveys['lookups'] = createStoreRequests(tokens)
  return { self, open: new Map(), lookups, recounts: createRecounts(lookups.tokens) }
}

export function startSurvey(surveys: Surveys, context: SurveyContext, event: SurveyEvent): SurveyAction[] {
  const { request } = event
  const { others, nowMs } = context
  const strangers = Math.max(0, others.length - CONNECTED_MEMBERS)
  const untilMs = nowMs + SURVEY_TIMEOUT_MS + strangers * CONNECTING_MS
  if (event.type === 'inquire') {
    const keys = checkLength(event.keys, LIMITS.inquiryKeys, 'keys in an inquiry')
    return ask(surveys, context, [...others, surveys.self], {
      ...{ by: 'inquired', untilMs, message: { type: 'inquiry', keys } },
      end: (answers, silent) => ({ type: 'inquired', request, holders: holdersOf(keys, answers), silent })
    })
  }
  const without = checkLength(event.without ?? [], LIMITS.lossMembers, 'members lost')
  if (event.type === 'survey') {
    const flags = AND_ENOUGH + (event.verified === true ? VERIFIED : 0)
    return ask(surveys, context, [...others, surveys.self], {
      ...{ by: 'tally', untilMs, flags, message: { type: 'survey', without } },
      end: (answers, silent) => {
        const tally = addTallies([...answers.values()].map((one) => one.tally))
        return { type: 'surveyed', request, tally, silent }
      }
    })
  }
  const { of, from } = event
  return ask(surveys, context, [of], {
    ...{
      by: 'at-risk-page',
      untilMs: nowMs + PAGE_TIMEOUT_MS,
      message: { type: 'list-at-risk', without, from }
    },
    end: (answers) => {
      const page = answers.get(of)
      // A cursor that does not advance would loop forever.
      const next = page?.more && page.next > from ? page.next : undefined
      return { type: 'at-risk-listed', request, keys: page?.keys, next }
    }
  })
}

function checkLength<T>(items: readonly T[], most: number, what: string): T[] {
  if (items.length > most) throw new RangeError(`${items.length} ${what} exceed the limit of ${most}`)
  return [...items]
}

type WithoutToken<M> = M extends unknown ? Omit<M, 'token'> : never

function ask<K extends Answer['type']>(
  surveys: Surveys,
  context: SurveyContext,
  members: readonly PeerId[],
  query: {
    by: K
    untilMs: number
    flags?: number
    message: WithoutToken<MessageOf<'survey' | 'inquiry' | 'list-at-risk'>>
    end: (answers: ReadonlyMap<PeerId, MessageOf<K>>, silent: PeerId[]) => SurveyAction
  }
): SurveyAction[] {
  const { self, open, lookups } = surveys
  const { message: request, by, untilMs, flags = 0 } = query
  const end = query.end as Query['end'] // `by` admits only answers of this type
  if (open.size >= SURVEYS_MAX) return [end(new Map(), [...members])]
  const token = lookups.tokens.next++ + flags
  const message = { ...request, token } as Message
  const progress = { waiting: new Set(members), recounting: new Set<PeerId>(), isExtended: false }
  open.set(token, { by, ...progress, answers: new Map(), untilMs, end })
  const actions = members.flatMap((to): SurveyAction[] =>
    to === self ? onSurveyMessage(surveys, context, self, message) : [{ type: 'send', to, message }]
  )
  return [...actions, ...finish(surveys, token, false)]
}

/** Handles a peer's query, or its answer to one of ours. */
export function onSurveyMessage(
  surveys: Surveys,
  context: Pick<SurveyContext, 'tallyOf' | 'atRiskOf'>,
  from: PeerId,
  message: Message
): SurveyAction[] {
  const { token } = message
  const { lookups, self } = surveys
  if (message.type === 'survey') {
    const all = context.tallyOf(message.without)
    const tally = token >= AND_ENOUGH ? all : { ...all, enough: [] }
    const isDoubtful = tally.short.length > 0 || tally.unconfirmed.blocks > 0
    const { requests } = surveys.recounts
    const recounts = token >= VERIFIED && token < PROVISIONAL && isDoubtful && requests.length < SURVEYS_MAX
    if (recounts) requests.push({ from, token, without: message.without })
    return sendAnswer(surveys, from, { type: 'tally', token: token + (recounts ? PROVISIONAL : 0), tally })
  }
  if (message.type === 'inquired') onRecountAnswer(surveys.recounts, from, message)
  if (message.type !== 'inquiry' && message.type !== 'list-at-risk') return onAnswer(surveys, from, message)
  if (lookups.open.size >= SURVEYS_MAX && from !== self) return []
  if (message.type === 'inquiry') {
    const { keys } = message
    const lookup = (own: number): SurveyAction => ({ type: 'look-up', token: own, keys })
    return requestFromStore(lookups, lookup, ({ found }) => {
      return sendAnswer(surveys, from, {
        type: 'inquired',
        token,
        held: bitsOf(keys, (key) => found?.get(key)?.held)
      })
    })
  }
  const left = context.atRiskOf(message.without).filter((partition) => partition >= message.from)
  const partitions = left.slice(0, PARTITIONS_MAX)
  const answer = ({ lists = [] }: Pick<FromStore, 'lists'>) => {
    return sendAnswer(surveys, from, {
      type: 'at-risk-page',
      token,
      ...pageOf(partitions, lists, left[PARTITIONS_MAX])
    })
  }
  if (partitions.length === 0) return answer({})
  const slots = partitions.map((partition) => ({ slot: fromPartition(partition).slot, after: undefined }))
  const list = (own: number): SurveyAction => {
    return { type: 'list-slots', token: own, slots, limit: LIMITS.inquiryKeys }
  }
  return requestFromStore(lookups, list, answer)
}

function sendAnswer(surveys: Surveys, to: PeerId, message: Answer): SurveyAction[] {
  return to === surveys.self ? onAnswer(surveys, to, message) : [{ type: 'send', to, message }]
}

function onAnswer(surveys: Surveys, from: PeerId, answer: Answer): SurveyAction[] {
  const isProvisional = answer.token >= PROVISIONAL
  const token = answer.token - (isProvisional ? PROVISIONAL : 0)
  const query = surveys.open.get(token)
  if (query?.by !== answer.type) return []
  if (!query.waiting.delete(from) && (isProvisional || !query.recounting.delete(from))) return []
  if (isProvisional) query.recounting.add(from)
  query.answers.set(from, answer)
  return finish(surveys, token, false)
}

/** Advances the recount, and sends the final answers that it yields. */
export function answerRecounts(surveys: Surveys, context: RecountContext, nowMs: number): SurveyAction[] {
  return recountTick(surveys.recounts, context, nowMs).flatMap((action) => {
    if (action.type !== 'recounted') return [action]
    return sendAnswer(surveys, action.to, { type: 'tally', token: action.token, tally: action.tally })
  })
}

/** A node that died or left during its recount counts as silent. */
export function surveysForget(surveys: Surveys, peer: PeerId): SurveyAction[] {
  return [...surveys.open].flatMap(([token, { recounting, waiting }]) => {
    if (!recounting.delete(peer)) return []
    waiting.add(peer)
    return finish(surveys, token, false)
  })
}

/** Finishes the surveys that have timed out. */
export function surveysTick(surveys: Surveys, nowMs: number): SurveyAction[] {
  const late = [...surveys.open].filter(([, { untilMs }]) => untilMs <= nowMs)
  return late.flatMap(([token, query]) => {
    if (query.isExtended || query.recounting.size === 0) return finish(surveys, token, true)
    query.isExtended = true
    query.untilMs += FINAL_TIMEOUT_MS
    return []
  })
}

export function surveysDeadline({ open, recounts }: Surveys): number {
  return Math.min(recountDeadline(recounts), ...[...open.values()].map(({ untilMs }) => untilMs))
}

function finish({ open }: Surveys, token: number, late: boolean): SurveyAction[] {
  const query = open.get(token)
  if (query === undefined) return []
  const { waiting, recounting, isExtended } = query
  if (!late && (recounting.size > 0 || (waiting.size > 0 && !isExtended))) return []
  open.delete(token)
  return [query.end(query.answers, [...waiting, ...recounting])]
}

function holdersOf(
  keys: readonly BlockKey[],
  answers: ReadonlyMap<PeerId, MessageOf<'inquired'>>
): Map<BlockKey, PeerId[]> {
  const holders = keys.map((key, i): [BlockKey, PeerId[]] => {
    return [key, [...answers].filter(([, { held }]) => bitAt(held, i)).map(([peer]) => peer)]
  })
  return new Map(holders.filter(([, peers]) => peers.length > 0))
}
