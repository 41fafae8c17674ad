/**
 * Recount of suspect partitions from the stores. Under load the holders' summaries are seconds apart, so a
 * difference between them does not show a missing replica. Each pass lists the partitions here and asks the
 * other holders for the keys. A block is under-replicated if it is still claimed after they have answered
 * without it, and was written at least `DELIVERY_MS` ago. That time runs per block, so later writes cannot
 * extend it. After the first pass the other nodes are asked too, because a former holder keeps its copy until
 * the new ones have theirs. A block that a put is still delivering is no shortage, unless its writer has a
 * large backlog.
 */
import type { Listed, Lists, SlotQuery } from '../anti-entropy/messages.ts'
import { bitAt } from '../base/bitset.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { Tokens } from '../base/store-requests.ts'
import { fullStandIns, onlineMembers, onlyCounted, writeOrder } from '../placement/holders.ts'
import type { Partition } from '../placement/partition.ts'
import type { Writes } from '../transfer/write.ts'
import { countOf } from '../transfer/write-quorum.ts'
import { type Sample, type SampledBlock, type Tally, type TallyContext, tally } from './replica-count.ts'
import { copiesAssumed, SAMPLE_BLOCKS_MAX, type Selection, type Suspect, selectSuspects } from './sampling.ts'

/** Time for a write to reach all its holders, ms. Under load 99 % took 0.2 s, and the slowest 3.6 s. */
export const DELIVERY_MS = 5_000
/** Wait for the answers of one pass, ms. Later ones count in the next. */
const PASS_TIMEOUT_MS = 1_000
/** Pause per inquiry to one node, ms. It answers 32 requests a second, including those of anti-entropy. */
const PAUSE_MS = 125
/** Limit on a recount, ms. If the store has not been listed by then, the estimate is the answer. */
export const RECOUNT_MS_MAX = DELIVERY_MS + 3 * PASS_TIMEOUT_MS

/** In a network of up to this many nodes, all are asked for a block that its holders lack. */
const QUERIED_NODES_MAX = 32

/** Token flag of an inquiry to a node that is no holder. It would get no claim for an unclaimed copy. */
export const CLAIMED_ONLY = 2 ** 42
/** Token flag of an inquiry that also asks which blocks the receiver is writing. */
export const WITH_IN_FLIGHT = 2 ** 43
/** Token flag of the answer to that. It precedes the usual answer, and is left out if there are none. */
export const IN_FLIGHT = 2 ** 44

/**
 * Acknowledged bytes whose further copies count as in flight: half a minute of a line of 1 Mbit/s. A larger
 * backlog means that a node lags, which the status must show.
 */
const IN_FLIGHT_BYTES_MAX = 4 * 1024 * 1024

/** The blocks of the puts through this node that are not acknowledged yet, or are still sending copies. */
export function blocksInFlight({ puts }: Writes): Set<BlockKey> {
  const unacknowledged: BlockKey[] = []
  const delivering: BlockKey[] = []
  let backlogBytes = 0
  for (const { blocks, settled } of puts.values()) {
    for (const block of blocks.values()) {
      if (!block.bytes) continue
      if (!settled) unacknowledged.push(block.key)
      else if (countOf(block, 'pending') > 0) {
        delivering.push(block.key)
        backlogBytes += block.size
      }
    }
  }
  return new Set(backlogBytes > IN_FLIGHT_BYTES_MAX ? unacknowledged : [...unacknowledged, ...delivering])
}

export interface RecountContext extends TallyContext {
  writes: Writes
}

/** A verified survey that awaits its final answer. */
interface Request {
  from: PeerId
  token: number
  without: readonly PeerId[]
}

type RecountAction =
  | { type: 'send'; to: PeerId; message: { type: 'inquiry'; token: number; keys: BlockKey[] } }
  | { type: 'list-slots'; token: number; slots: (SlotQuery & { after: undefined })[]; limit: number }
  | { type: 'recounted'; to: PeerId; token: number; tally: Tally }

interface Block extends SampledBlock {
  readonly key: BlockKey
  readonly suspect: Suspect
  /** The latest time at which it can have been written. */
  readonly writtenMs: number
  /** The holders, and for a new block their stand-ins. The first pass asks only these. */
  readonly likely: readonly PeerId[]
  /** The nodes whose copies count, and those of them that have not answered. */
  readonly targets: readonly PeerId[]
  readonly unanswered: Set<PeerId>
}

interface Recount {
  readonly requests: readonly Request[]
  readonly selection: Selection
  readonly view: number
  readonly startedMs: number
  /** Undefined until the first listing. */
  blocks: Block[] | undefined
  readonly inquiries: Map<number, { to: PeerId; blocks: readonly Block[] }>
  step:
    | { type: 'listing'; token: number; suspects: readonly Suspect[]; lists?: Lists }
    | { type: 'inquiring'; tokens: readonly number[]; untilMs: number }
    | { type: 'pausing' }
  /** When the last pass began to inquire. */
  inquiredMs: number
  passes: number
}

export interface Recounts {
  readonly tokens: Tokens
  /** Requests for the next recount. The running one may have read the stores before they arrived. */
  requests: Request[]
  running: Recount | undefined
  /** The earliest time of the next inquiries. */
  resumeMs: number
  /** `writtenMs` of the blocks that the last recount found short, so that the next need not wait for them. */
  short: Map<BlockKey, number>
  /** The nodes that never answered the last recount. The next waits only one pass for them. */
  silent: Set<PeerId>
}

export function createRecounts(tokens: Tokens): Recounts {
  return { tokens, requests: [], running: undefined, resumeMs: 0, short: new Map(), silent: new Set() }
}

export function onRecountListed(
  { running }: Recounts,
  { token, lists }: { token: number; lists: Lists }
): void {
  if (running?.step.type === 'listing' && running.step.token === token) running.step.lists = lists
}

export function onRecountAnswer(
  { running }: Recounts,
  from: PeerId,
  { token, held }: { token: number; held: Uint8Array }
): void {
  const inquiry = running?.inquiries.get(token % IN_FLIGHT)
  if (running === undefined || inquiry?.to !== from) return
  if (token >= IN_FLIGHT) {
    const inFlight = new Set(inquiry.blocks.filter((_, i) => bitAt(held, i)))
    running.blocks = running.blocks?.filter((block) => !inFlight.has(block))
    return
  }
  running.inquiries.delete(token)
  for (const [i, { holders, targets, unanswered }] of inquiry.blocks.entries()) {
    unanswered.delete(from)
    if (bitAt(held, i) && targets.includes(from)) holders.add(from)
  }
}

export function recountDeadline({ running, requests, resumeMs }: Recounts): number {
  if (running === undefined) return requests.length > 0 ? resumeMs : Number.POSITIVE_INFINITY
  const { step, startedMs } = running
  if (step.type === 'listing') return startedMs + RECOUNT_MS_MAX
  return step.type === 'inquiring' ? step.untilMs : resumeMs
}

export function recountTick(state: Recounts, context: RecountContext, nowMs: number): RecountAction[] {
  if (state.running !== undefined && state.running.view !== context.holders.version) {
    state.requests = [...state.running.requests, ...state.requests] // the holders have changed
    state.running = undefined
  }
  const { running } = state
  if (running === undefined) {
    return state.requests.length > 0 && nowMs >= state.resumeMs ? start(state, context, nowMs) : []
  }
  const { step } = running
  if (step.type === 'pausing') return nowMs < state.resumeMs ? [] : inquire(state, running, context, nowMs)
  if (step.type === 'inquiring') {
    if (nowMs < step.untilMs && step.tokens.some((token) => running.inquiries.has(token))) return []
    const suspects = new Set(lacking(running).map(({ suspect }) => suspect))
    return suspects.size === 0
      ? conclude(state, running, context, nowMs)
      : list(state, running, [...suspects])
  }
  if (step.lists === undefined) {
    return nowMs < running.startedMs + RECOUNT_MS_MAX ? [] : conclude(state, running, context, nowMs)
  }
  const { lists } = step
  const claimed = step.suspects.map((suspect, i) => {
    return { suspect, listed: (lists[i] ?? []).filter(({ replicas }) => replicas === suspect.value.replicas) }
  })
  if (running.blocks === undefined) {
    const inFlight = blocksInFlight(context.writes)
    running.blocks = claimed
      .flatMap((one) => blocksOf(state, context, one, nowMs))
      .filter(({ key }) => !inFlight.has(key))
    return inquire(state, running, context, nowMs)
  }
  const keys = new Set(claimed.flatMap(({ listed }) => listed.map(({ key }) => key)))
  running.blocks = running.blocks.filter((block) => !isLacking(block) || keys.has(block.key))
  if (isDecided(state, running)) return conclude(state, running, context, nowMs)
  running.step = { type: 'pausing' }
  return recountTick(state, context, nowMs)
}

function start(state: Recounts, context: RecountContext, nowMs: number): RecountAction[] {
  const selection = selectSuspects(context, nowMs)
  const recount: Recount = {
    requests: state.requests,
    selection,
    view: context.holders.version,
    startedMs: nowMs,
    blocks: undefined,
    inquiries: new Map(),
    step: { type: 'pausing' },
    inquiredMs: nowMs,
    passes: 0
  }
  state.requests = []
  state.running = recount
  const { suspects } = selection
  if (suspects.length > 0) return list(state, recount, suspects)
  recount.blocks = []
  return conclude(state, recount, context, nowMs)
}

function list({ tokens }: Recounts, recount: Recount, suspects: readonly Suspect[]): RecountAction[] {
  const token = tokens.next++
  recount.step = { type: 'listing', token, suspects }
  const slots = suspects.map(({ value: { slot }, keys }) => ({ slot, after: undefined, keys }))
  return [{ type: 'list-slots', token, slots, limit: SAMPLE_BLOCKS_MAX }]
}

function blocksOf(
  { short }: Recounts,
  { reconciler: { self }, holders }: RecountContext,
  { suspect, listed }: { suspect: Suspect; listed: readonly Listed[] },
  nowMs: number
): Block[] {
  const { value, acting } = suspect
  const bytes = listed.reduce((sum, { size }) => sum + size, 0)
  const isSummarized = suspect.keys !== undefined || (listed.length === value.blocks && bytes === value.bytes)
  const changedMs = isSummarized ? suspect.changedMs : nowMs
  const order = writeOrder(holders, value.slot, value.replicas)
  const standIns = [
    ...(changedMs === undefined ? [] : order.slice(0, 2 * value.replicas)),
    ...fullStandIns(holders, value.slot, value.replicas)
  ]
  const online = onlineMembers(holders)
  const others = online.length <= QUERIED_NODES_MAX ? online : order
  const toAsk = (ids: readonly PeerId[]) =>
    onlyCounted(holders, [...new Set(ids)]).filter((id) => id !== self)
  const likely = toAsk([...acting, ...standIns])
  const targets = toAsk([...likely, ...others])
  return listed.map(({ key, size }) => {
    const writtenMs = short.get(key) ?? changedMs ?? Number.NEGATIVE_INFINITY
    return {
      key,
      size,
      suspect,
      writtenMs,
      likely,
      targets,
      unanswered: new Set(targets),
      holders: new Set([self])
    }
  })
}

function isRecent({ suspect }: Block): boolean {
  return suspect.changedMs !== undefined
}

function isLacking({ holders, suspect: { acting, value } }: Block): boolean {
  return holders.size < Math.min(acting.length, value.replicas)
}

function isOnFormerHolder(block: Block): boolean {
  return !isRecent(block) && [...block.holders].some((id) => !block.suspect.acting.includes(id))
}

function lacking({ blocks = [] }: Recount): Block[] {
  return blocks.filter(isLacking)
}

function inquire(state: Recounts, recount: Recount, context: RecountContext, nowMs: number): RecountAction[] {
  const online = onlineMembers(context.holders).filter((id) => id !== context.reconciler.self)
  const isFirstPass = recount.passes++ === 0
  const writers = online.length < QUERIED_NODES_MAX ? online : []
  const nodesOf = (block: Block): readonly PeerId[] => {
    if (isFirstPass) return block.likely
    return isRecent(block) ? [...new Set([...block.targets, ...writers])] : block.targets
  }
  const rpc = lacking(recount).flatMap((block) =>
    nodesOf(block)
      .filter((to) => !block.holders.has(to))
      .map((to) => ({ to, block }))
  )
  if (rpc.length === 0) return conclude(state, recount, context, nowMs)
  const actions: RecountAction[] = []
  const tokens: number[] = []
  for (const [to, queries] of Map.groupBy(rpc, ({ to }) => to)) {
    for (const [i, { flag, blocks }] of batchesFor(
      to,
      queries.map(({ block }) => block)
    ).entries()) {
      const token = WITH_IN_FLIGHT + flag + state.tokens.next++
      tokens.push(token)
      recount.inquiries.set(token, { to, blocks })
      actions.push({
        type: 'send',
        to,
        message: { type: 'inquiry', token, keys: blocks.map(({ key }) => key) }
      })
      state.resumeMs = Math.max(state.resumeMs, nowMs + PAUSE_MS * (2 + i))
    }
  }
  recount.inquiredMs = nowMs
  recount.step = { type: 'inquiring', tokens, untilMs: nowMs + PASS_TIMEOUT_MS }
  return actions
}

/** The inquiries to one node. */
function batchesFor(to: PeerId, all: readonly Block[]): { flag: number; blocks: Block[] }[] {
  const byFlag = Map.groupBy(all, ({ suspect }) => (suspect.acting.includes(to) ? 0 : CLAIMED_ONLY))
  return [...byFlag].flatMap(([flag, blocks]) =>
    Array.from({ length: Math.ceil(blocks.length / LIMITS.inquiryKeys) }, (_, i) => ({
      flag,
      blocks: blocks.slice(i * LIMITS.inquiryKeys, (i + 1) * LIMITS.inquiryKeys)
    }))
  )
}

/** Whether no block that may still arrive has fewer replicas than one that is known to lack some. */
function isDecided({ silent }: Recounts, recount: Recount): boolean {
  const { inquiredMs, startedMs, passes } = recount
  // A delivery may end between the answers of its recipient and of its writer, so one pass proves nothing.
  const isConfirmed = (block: Block): boolean =>
    inquiredMs >= block.writtenMs + DELIVERY_MS &&
    (passes > 1 || (!isRecent(block) && block.likely.length === block.targets.length)) &&
    (inquiredMs >= startedMs + DELIVERY_MS || [...block.unanswered].every((id) => silent.has(id)))
  const blocks = lacking(recount)
  return fewestCopies(blocks) >= fewestCopies(blocks.filter(isConfirmed))
}

function fewestCopies(blocks: readonly Block[]): number {
  return blocks.reduce((least, { holders }) => Math.min(least, holders.size), Number.POSITIVE_INFINITY)
}

function conclude(
  state: Recounts,
  recount: Recount,
  context: RecountContext,
  nowMs: number
): RecountAction[] {
  const short = lacking(recount)
  state.running = undefined
  state.resumeMs = Math.max(state.resumeMs, nowMs + PAUSE_MS)
  state.short = new Map(short.map(({ key, writtenMs }) => [key, writtenMs]))
  state.silent = new Set(short.flatMap(({ unanswered }) => [...unanswered]))
  const sample = sampleOf(recount, context.reconciler.self)
  const tallies = new Map<string, Tally>()
  return recount.requests.map(({ from, token, without }) => {
    const own = tallies.get(without.join()) ?? tally(context, { nowMs, without: new Set(without), sample })
    tallies.set(without.join(), own)
    return { type: 'recounted', to: from, token, tally: own }
  })
}

function sampleOf({ selection, blocks }: Recount, self: PeerId): Sample | undefined {
  if (blocks === undefined) return undefined
  const partitions = new Map(selection.suspects.map(({ partition }): [Partition, Block[]] => [partition, []]))
  for (const block of blocks) partitions.get(block.suspect.partition)?.push(block)
  const shortages = [...partitions.values()].map((some) => fewestCopies(some.filter(isLacking)))
  // An observer adds only the lacking blocks of which it is the first holder. The reporter may not have them.
  const isFirst = ({ holders, suspect }: Block) => suspect.acting.find((id) => holders.has(id)) === self
  for (const { partition, role } of selection.suspects) {
    if (role === 'observer')
      partitions.set(partition, partitions.get(partition)?.filter(isLacking).filter(isFirst) ?? [])
  }
  const isMoving = blocks.some(isOnFormerHolder)
  return { partitions, copiesMin: copiesAssumed(selection, shortages.filter(Number.isFinite), isMoving) }
}
