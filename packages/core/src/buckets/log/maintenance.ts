/**
 * The periodic check of all logs on a node, in memory. A healthy idle log causes no work. One whose members
 * no longer match the voters is closed, so that its bucket is as available as its ref.
 */
import type { PeerId } from '../../base/block.ts'
import { sleep, type Task } from '../../base/task.ts'
import { facetsOf } from '../../refs/rules/meaning.ts'
import { compareRefs, majorityOf } from '../../refs/rules/record.ts'
import { isSwapConflict } from '../compare-and-swap.ts'
import type { BucketRecord } from '../ports.ts'
import { checkpointIfDue } from './checkpoints.ts'
import { lastIndex, type NamedLog } from './ports.ts'
import { headerOf } from './reader.ts'
import type { Replica } from './replicas.ts'
import { close, inBackground, type LogState, leaderOf, stopLeading } from './state.ts'

const TICK_MS = 250
/** Healthy logs checked per tick, on average. A request does not wait for that: it closes a broken log. */
const LOGS_PER_TICK = 32
/** Head start of each voter over the next, so that closings rarely compete, ms. */
const STAGGER_MS = 1_000
/** Time for which a log does without a voter that is online, ms. The next log may fail to reach it too. */
const REOPEN_MS = 10_000
/** Concurrent closings. */
const CLOSINGS_MAX = 16

type State<Ref extends BucketRecord, Changes> = LogState<Ref, unknown, Changes>

/** A log to close, or a replica to discard, once the reason has lasted for `delayMs`. */
interface Obsolete {
  readonly name: string
  readonly id: string
  readonly delayMs: number
}

export function* maintainLogs<Ref extends BucketRecord, Changes>(state: State<Ref, Changes>): Task<void> {
  const { runtime, limits, isStopped } = state.ports
  const closing = new Set<string>()
  let sinceMs = new Map<string, number>()
  let skips = 0
  function* end(log: Obsolete): Task<void> {
    closing.add(log.id)
    try {
      yield* endLog(state, log)
    } finally {
      closing.delete(log.id)
      sinceMs.set(log.id, runtime.nowMs() + limits.abandonedMs)
    }
  }
  for (yield* sleep(runtime, TICK_MS); !isStopped(); yield* sleep(runtime, TICK_MS)) {
    for (const leader of [...state.leaders.values()]) checkpointIfDue(state, leader)
    if (skips-- > 0) continue
    const [nowMs, obsolete] = [runtime.nowMs(), obsoleteLogs(state)]
    skips = obsolete.length > 0 ? 0 : Math.floor(state.replicas.all.size / LOGS_PER_TICK)
    sinceMs = new Map(obsolete.map(({ id }) => [id, sinceMs.get(id) ?? nowMs]))
    for (const log of obsolete) {
      const isBusy = closing.size >= CLOSINGS_MAX || closing.has(log.id) || state.transitions.has(log.name)
      if (!isBusy && nowMs >= (sinceMs.get(log.id) as number) + log.delayMs)
        inBackground(state, log.name, end(log))
    }
  }
}

function obsoleteLogs<Ref extends BucketRecord, Changes>(state: State<Ref, Changes>): Obsolete[] {
  const { view, limits, storage, known } = state.ports
  const [named, unnamed] = [view.namedLogs(), new Map(state.replicas.all)]
  if (named.length + unnamed.size === 0) return []
  const abandonedMs = limits.abandonedMs + 4 * view.slackMs()
  const obsolete: Obsolete[] = []
  const healthy: Replica<Changes>[] = []
  for (const log of named) {
    const { name, electorate } = log.record
    const { id } = log.header
    const replica = unnamed.get(id)
    unnamed.delete(id)
    if (electorate.filter(view.isOnline).length < majorityOf(electorate)) continue
    const delayMs = closingDelayMs(state, log, abandonedMs)
    if (delayMs !== undefined) obsolete.push({ name, id, delayMs })
    else if (replica !== undefined) healthy.push(replica)
  }
  const surplus = healthy.length - (storage.hasSpace() ? limits.idleLogs : 0)
  for (const { name, id } of surplus > 0 ? healthy.sort((a, b) => a.usedMs - b.usedMs).slice(0, surplus) : [])
    obsolete.push({ name, id, delayMs: leaderOf(state, { name, id }) ? STAGGER_MS : abandonedMs })
  for (const { name, id, namedBy } of unnamed.values()) {
    const record = known(name)
    obsolete.push({ name, id, delayMs: record && compareRefs(record, namedBy) >= 0 ? 0 : abandonedMs })
  }
  return obsolete
}

/** Undefined if this node has no reason to close the log. */
function closingDelayMs<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  { record: { name, epoch, electorate }, header }: NamedLog,
  abandonedMs: number
): number | undefined {
  const { view, runtime } = state.ports
  const { id, members } = header
  const isOutdated = epoch !== header.epoch || members.some((peer) => !electorate.includes(peer))
  const leader = leaderOf(state, { name, id })
  if (leader !== undefined) {
    if (isOutdated || header.quorum !== majorityOf(electorate)) return 0
    return electorate.some((peer) => view.mayJoin(peer) && !leader.active.has(peer)) ? REOPEN_MS : undefined
  }
  const replica = state.replicas.all.get(id)
  const hasRestarted = members.includes(view.self) && replica?.durable === undefined
  if (hasRestarted) return view.eligibility(name) === 'checking' ? abandonedMs : 0
  const position = electorate.filter(view.isOnline).indexOf(view.self)
  // A replaced voter is sent no later record, so it must ask whether its replica is still needed.
  if (position < 0) return replica && abandonedMs
  const staggerMs = (position + 1) * STAGGER_MS
  if (isOutdated || !view.isOnline(members[0] as PeerId)) return staggerMs
  if (replica === undefined) return undefined
  if (replica.isSealed || members[0] === view.self) return abandonedMs + staggerMs
  const lacksCheckpoint =
    lastIndex(replica) > header.folded && runtime.nowMs() >= replica.usedMs + abandonedMs
  return lacksCheckpoint ? staggerMs : undefined
}

/** Closes the log, and discards its replica once no record can name it any more. */
export function* endLog<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  { name, id }: { name: string; id: string }
): Task<void> {
  const { ports, replicas } = state
  let ref = yield* close(state, name, id)
  const replica = replicas.all.get(id)
  if (replica === undefined || ref === undefined) return
  try {
    // The leader has not committed the opening. An empty commit fences it.
    if (ref.root !== undefined && compareRefs(ref, replica.namedBy) < 0)
      ref = yield* ports.register.swap(name, {
        from: ref,
        to: 'same',
        metadata: ref.metadata,
        reserve: false,
        isMaintenance: true
      })
  } catch (error) {
    if (isSwapConflict(error)) return // the next tick finds the other member's fence
    throw error
  }
  if (compareRefs(ref, replica.namedBy) < 0 || headerOf(ref)?.id === id) return
  stopLeading(state, name, id)
  yield* replicas.discard(replica, facetsOf(ref.metadata).bucket?.dedup === replica.entries.at(-1)?.dedup)
}
