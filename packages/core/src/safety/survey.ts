/**
 * The cluster queries, on top of `fan-out.ts`: replica tallies, holders of given blocks, blocks at risk, and
 * the RPCs of the node. In a verified survey, a node with doubtful counts answers twice: at once with its
 * estimate, and again after a recount.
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
  onQueryAnswer,
  QUERIES_MAX,
  type Queries,
  type Query,
  queriesDeadline,
  startQuery
} from './fan-out.ts'
import {
  CLAIMED_ONLY,
  createRecounts,
  IN_FLIGHT,
  onRecountAnswer,
  type RecountContext,
  type Recounts,
  recountDeadline,
  recountTick,
  WITH_IN_FLIGHT
} from './recount.ts'
import { addTallies, type Tally, tallyCodec } from './replica-count.ts'

/** Time to list one page, ms. The node reads only its index for it. An estimate. */
const PAGE_WORK_MS = 2_000

/** Token flag of every survey. Without it, a node of `OLDEST_RELEASE` leaves `enough` out of its answer. */
const WITH_ENOUGH = 2 ** 40
/** Token flag that requests a recount. */
const VERIFIED = 2 ** 41
/** Token flag of an estimate that the result of a recount will follow. */
const PROVISIONAL = 2 ** 42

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
  /** With `of`, only that node is asked. */
  | { type: 'inquire'; request: number; keys: readonly BlockKey[]; of?: PeerId }
  /** Asks one node which blocks would have no holder left. Answered by `at-risk-listed`. */
  | { type: 'list-at-risk'; request: number; of: PeerId; without: readonly PeerId[]; from: Partition }
  /** Has these nodes called by RPC. The caller collects the responses. Answered by `queried`. */
  | { type: 'query'; request: number; subject: string; nodes: readonly PeerId[]; workMs?: number | undefined }

/** The outcome of an `rpc` action. */
export type RpcEvent = { type: 'rpc-settled'; token: number; from: PeerId; isAnswered: boolean }

export type SurveyAction =
  | { type: 'send'; to: PeerId; message: Message }
  | { type: 'look-up'; token: number; keys: BlockKey[] }
  | { type: 'list-slots'; token: number; slots: { slot: number; after: undefined }[]; limit: number }
  /** `lagging`: the nodes that are fetching copies, the one with the most first. */
  | { type: 'surveyed'; request: number; tally: Tally; silent: PeerId[]; lagging?: PeerId[] }
  | { type: 'inquired'; request: number; holders: Map<BlockKey, PeerId[]>; silent: PeerId[] }
  | ({ type: 'at-risk-listed'; request: number } & AtRiskPage)
  | { type: 'rpc'; request: number; token: number; to: PeerId }
  | { type: 'queried'; request: number; silent: PeerId[] }

interface FoundBlock {
  held: boolean
  /** False for garbage, and for a copy that only a mirror keeps. */
  hasLiveClaim?: boolean
}

/** The store's reply to `look-up` or `list-slots`. */
interface FromStore {
  token: number
  found?: ReadonlyMap<BlockKey, FoundBlock>
  lists?: readonly (readonly (Listed & { replicas: number })[])[]
}

export interface Surveys {
  readonly self: PeerId
  readonly open: Queries<SurveyContext, SurveyAction>
  /** Peers' queries that are waiting for the store. */
  readonly lookups: StoreRequests<FromStore, undefined, SurveyAction>
  readonly recounts: Recounts
}

/** The sources of this node's own answers, and the peers to query. */
export interface SurveyContext {
  /** What to add to timeouts because the nodes are far apart. */
  slackMs?: number
  others(): readonly PeerId[]
  nowMs: number
  /** The blocks that puts through this node are still delivering. */
  inFlight?(): ReadonlySet<BlockKey>
  isFull?: boolean
  tallyOf(without: readonly PeerId[]): Tally
  /** Sorted partitions that would have no holder left. */
  atRiskOf(without: readonly PeerId[]): readonly Partition[]
}

export function createSurveys(self: PeerId, tokens?: Tokens): Surveys {
  const lookups: Surveys['lookups'] = createStoreRequests(tokens)
  return { self, open: new Map(), lookups, recounts: createRecounts(lookups.tokens) }
}

export function startSurvey(surveys: Surveys, context: SurveyContext, event: SurveyEvent): SurveyAction[] {
  const { request } = event
  const flags = event.type === 'survey' ? WITH_ENOUGH + (event.verified === true ? VERIFIED : 0) : 0
  const token = surveys.lookups.tokens.next++ + flags
  const start = <A>(query: Query<SurveyContext, SurveyAction, A>) =>
    startQuery(surveys.open, context, token, query)
  const everyNode = ({ others }: SurveyContext) => [...others(), surveys.self]
  const send =
    (message: Message) =>
    (to: PeerId, current: SurveyContext): SurveyAction[] =>
      to === surveys.self ? onSurveyMessage(surveys, current, to, message) : [{ type: 'send', to, message }]
  switch (event.type) {
    case 'survey':
      return start<MessageOf<'tally'>>({
        answeredBy: 'tally',
        nodes: everyNode,
        request: send({ type: 'survey', token, without: lostNodes(event) }),
        result(answers, silent) {
          const tally = addTallies([...answers.values()].map((one) => one.tally))
          const wantedBy = (peer: PeerId) => answers.get(peer)?.tally.wanted ?? 0
          const lagging = [...answers.keys()].filter(wantedBy).sort((a, b) => wantedBy(b) - wantedBy(a))
          return { type: 'surveyed', request, tally, silent, ...(lagging.length > 0 && { lagging }) }
        }
      })
    case 'inquire': {
      const keys = checkLength(event.keys, LIMITS.inquiryKeys, 'keys in an inquiry')
      return start<MessageOf<'inquired'>>({
        answeredBy: 'inquired',
        nodes: (current) => everyNode(current).filter((id) => id === (event.of ?? id)),
        request: send({ type: 'inquiry', token, keys }),
        result: (answers, silent) => ({
          type: 'inquired',
          request,
          holders: holdersOf(keys, answers),
          silent
        })
      })
    }
    case 'list-at-risk':
      return start<MessageOf<'at-risk-page'>>({
        answeredBy: 'at-risk-page',
        workMs: PAGE_WORK_MS,
        nodes: () => [event.of],
        request: send({ type: 'list-at-risk', token, without: lostNodes(event), from: event.from }),
        result(answers) {
          const page = answers.get(event.of)
          // A cursor that does not advance would loop forever.
          const next = page?.more && page.next > event.from ? page.next : undefined
          return { type: 'at-risk-listed', request, keys: page?.keys, next }
        }
      })
    case 'query':
      return start({
        answeredBy: 'rpc',
        subject: event.subject,
        workMs: event.workMs,
        nodes: () => event.nodes,
        request: (to) => [{ type: 'rpc', request, token, to }],
        result: (_, silent) => ({ type: 'queried', request, silent })
      })
  }
}

function lostNodes({ without = [] }: { without?: readonly PeerId[] }): PeerId[] {
  return checkLength(without, LIMITS.lossMembers, 'nodes lost')
}

function checkLength<T>(items: readonly T[], max: number, what: string): T[] {
  if (items.length > max) throw new RangeError(`${items.length} ${what} exceed the limit of ${max}`)
  return [...items]
}

/** Handles a peer's query, or its answer to one of ours. */
export function onSurveyMessage(
  surveys: Surveys,
  context: Pick<SurveyContext, 'tallyOf' | 'atRiskOf' | 'inFlight' | 'isFull'>,
  from: PeerId,
  message: Message
): SurveyAction[] {
  const { token } = message
  const { lookups, self } = surveys
  if (message.type === 'survey') {
    const tally = context.tallyOf(message.without)
    const isUncertain = tally.short.length > 0 || tally.unconfirmed.blocks > 0
    const { requests } = surveys.recounts
    const recounts = token >= VERIFIED && token < PROVISIONAL && isUncertain && requests.length < QUERIES_MAX
    if (recounts) requests.push({ from, token, without: message.without })
    return sendAnswer(surveys, from, { type: 'tally', token: token + (recounts ? PROVISIONAL : 0), tally })
  }
  if (message.type === 'inquired' && token >= WITH_IN_FLIGHT) {
    onRecountAnswer(surveys.recounts, from, message)
    return []
  }
  if (message.type !== 'inquiry' && message.type !== 'list-at-risk') return onAnswer(surveys, from, message)
  if (lookups.open.size >= QUERIES_MAX && from !== self) return []
  if (message.type === 'inquiry') {
    const { keys } = message
    const lookup = (own: number): SurveyAction => ({ type: 'look-up', token: own, keys })
    const answer = (flag: number, isSet: (key: BlockKey) => boolean | undefined) =>
      sendAnswer(surveys, from, { type: 'inquired', token: token + flag, held: bitsOf(keys, isSet) })
    const isRequested = token >= WITH_IN_FLIGHT && token < IN_FLIGHT
    const inFlight = isRequested ? context.inFlight?.() : undefined
    const isInFlight = (key: BlockKey) => inFlight?.has(key)
    // An unclaimed copy gets the asker's claim within seconds, if this node is a holder with space for it.
    const needsClaim = isRequested && (context.isFull === true || token >= WITH_IN_FLIGHT + CLAIMED_ONLY)
    const isCopy = (block?: FoundBlock) => block?.held === true && (!needsClaim || block.hasLiveClaim)
    return [
      ...(keys.some(isInFlight) ? answer(IN_FLIGHT, isInFlight) : []),
      ...requestFromStore(lookups, lookup, ({ found }) => answer(0, (key) => isCopy(found?.get(key))))
    ]
  }
  const remaining = context.atRiskOf(message.without).filter((partition) => partition >= message.from)
  const partitions = remaining.slice(0, PARTITIONS_MAX)
  const answer = ({ lists = [] }: Pick<FromStore, 'lists'>) => {
    return sendAnswer(surveys, from, {
      type: 'at-risk-page',
      token,
      ...pageOf(partitions, lists, remaining[PARTITIONS_MAX])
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
  return onQueryAnswer(surveys.open, { token, from, isProvisional }, answer)
}

/** Advances the recount, and sends the final answers that it yields. */
export function answerRecounts(surveys: Surveys, context: RecountContext, nowMs: number): SurveyAction[] {
  return recountTick(surveys.recounts, context, nowMs).flatMap((action) => {
    if (action.type !== 'recounted') return [action]
    return sendAnswer(surveys, action.to, { type: 'tally', token: action.token, tally: action.tally })
  })
}

export function surveysDeadline({ open, recounts }: Surveys): number {
  return Math.min(recountDeadline(recounts), queriesDeadline(open))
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
