/**
 * The leader of one bucket log. It sends entries without waiting for earlier ones, and commits them in order.
 * A member that misses one is dropped, so no member ever needs to catch up.
 */
import type { PeerId } from '../../base/block.ts'
import type { Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import { facetsOf } from '../../refs/rules/meaning.ts'
import { encodeField } from '../../refs/rules/metadata.ts'
import { METADATA_MAX, METADATA_VALUE_BYTES_MAX } from '../../refs/rules/record.ts'
import { claimSequence } from '../../refs/rules/retention.ts'
import { type DedupTable, readDedup } from '../dedup.ts'
import type { BucketRecord, LiveBucket } from '../ports.ts'
import { accepting, gather, QUORUM_MS, STRAGGLER_MS } from './calls.ts'
import { type Condition, createCondition } from './condition.ts'
import { LAG_ENTRIES_MAX, type LogEntry, type LogPorts, type LogRequest, type Trim } from './ports.ts'

/** What checkpoints may add to the header, and commits to the metadata. */
const LATER_DIGITS = 24
const LATER_KEYS = 4
/** Wait for further copies between sites, ms. A distant member must not set the latency of all writes. */
const DISTANT_STRAGGLER_MS = 25

export interface Leader<Ref extends BucketRecord, Changes> {
  readonly name: string
  /** The latest final record. */
  record: LiveBucket<Ref>
  /** Its header, with the horizon of the checkpoint in flight. */
  header: LogHeader
  /** The entries after the header's, committed or in flight. */
  entries: readonly LogEntry<Changes>[]
  bytes: number
  /** The index of the last committed entry. */
  committed: number
  /** The table after the last entry. Unlike that entry's, it has evicted no session. */
  dedup: DedupTable
  /** The members that have missed no entry, each with the last that it has acknowledged. */
  readonly active: Map<PeerId, number>
  /** The nodes whose last answer was late. */
  readonly lagging: Set<PeerId>
  /** For the next `Trim`. */
  readonly onHolders: number[]
  inFlightBytes: number
  isDeciding: boolean
  isCheckpointing: boolean
  /** It starts no more entries or checkpoints. */
  isDeposed: boolean
  /** The entry after `committed` has found no quorum. */
  hasFailed: boolean
  /** Since when entries have waited for the next checkpoint. */
  unfoldedMs: number
  /** The sequences that the horizon has yet to reach, oldest first. */
  readonly recent: { atMs: number; sequence: number }[]
  readonly changed: Condition
}

type Ports<Ref extends BucketRecord, Changes> = LogPorts<Ref, unknown, Changes>

export const lastSent = ({ header, entries }: Leader<BucketRecord, unknown>): number =>
  header.folded + entries.length

/**
 * Creates the replicas of a log that the successor of `from` may name. They exist before that record does, so
 * no seal can precede one. Undefined if too few voters accept, or the record has no space for the header.
 */
export function* openLog<Ref extends BucketRecord, Changes>(
  ports: Ports<Ref, Changes>,
  name: string,
  from: Ref
): Task<LogHeader | undefined> {
  const { runtime, view } = ports
  const { online, quorum } = view.voters(name)
  const voters = [view.self, ...online.filter((peer) => peer !== view.self)]
  const [id, { epoch }] = [runtime.newId(), from]
  const header = { id, epoch, folded: 0, horizon: ports.horizonOf(from), quorum, members: voters }
  const fits =
    encodeField('log', header).length + LATER_DIGITS <= METADATA_VALUE_BYTES_MAX &&
    Object.keys(from.metadata).length + LATER_KEYS <= METADATA_MAX
  if (!online.includes(view.self) || online.length < quorum || !fits) return undefined
  const request = { type: 'open', name, id, namedBy: { epoch, sequence: from.sequence + 1 } } as const
  const members = yield* accepting(ports, voters, request, {
    quorum,
    stragglerMs: STRAGGLER_MS + view.slackMs()
  })
  return members.length >= quorum && members[0] === view.self ? { ...header, members } : undefined
}

/** @param record the final record that has opened the log */
export function createLeader<Ref extends BucketRecord, Changes>(
  name: string,
  record: LiveBucket<Ref>,
  header: LogHeader,
  nowMs: number
): Leader<Ref, Changes> {
  const sequence = claimSequence(record) - 1
  return {
    name,
    record,
    header,
    entries: [],
    bytes: 0,
    committed: 0,
    inFlightBytes: 0,
    unfoldedMs: nowMs,
    isDeciding: false,
    isCheckpointing: false,
    isDeposed: false,
    hasFailed: false,
    active: new Map(header.members.map((peer) => [peer, 0])),
    lagging: new Set(),
    onHolders: [],
    dedup: readDedup(facetsOf(record.metadata).bucket?.dedup, record),
    recent: header.horizon < sequence ? [{ atMs: nowMs, sequence }] : [],
    changed: createCondition()
  }
}

export function takeTrim({ header, onHolders }: Leader<BucketRecord, unknown>): Trim {
  return { folded: header.folded, onHolders: onHolders.splice(0) }
}

/** Returns false if the entry may not be committed. The leader must then stop. */
export function* isCommitted(leader: Leader<BucketRecord, unknown>, index: number): Task<boolean> {
  yield* leader.changed.until(() => leader.committed >= index || leader.hasFailed)
  return leader.committed >= index
}

/** Adds the entry and sends it before it first waits. `isCommitted` gives the outcome. */
export function* append<Ref extends BucketRecord, Changes>(
  ports: Ports<Ref, Changes>,
  leader: Leader<Ref, Changes>,
  entry: LogEntry<Changes>,
  payloadBytes: number
): Task<void> {
  const bytes = ports.changes.bytes(entry.changes)
  if (leader.entries.length === 0) leader.unfoldedMs = ports.runtime.nowMs()
  leader.entries = [...leader.entries, { ...entry, changes: ports.changes.withoutPayloads(entry.changes) }]
  leader.bytes += bytes
  leader.inFlightBytes += bytes + payloadBytes
  const index = lastSent(leader)
  const copies = yield* replicate(ports, leader, index, entry)
  leader.inFlightBytes -= bytes + payloadBytes
  if ((yield* isCommitted(leader, index - 1)) && copies >= leader.header.quorum) leader.committed = index
  else leader.hasFailed = true
  leader.changed.notify()
}

/** Sends the entry to the members, and its payloads to their other holders. Counts the members' copies. */
function* replicate<Ref extends BucketRecord, Changes>(
  ports: Ports<Ref, Changes>,
  leader: Leader<Ref, Changes>,
  index: number,
  entry: LogEntry<Changes>
): Task<number> {
  const { runtime, view } = ports
  const { name, active, lagging } = leader
  const { id, quorum } = leader.header
  for (const [peer, last] of active) if (index > last + LAG_ENTRIES_MAX) active.delete(peer)
  const members = [...active.keys()]
  const lacking = new Set(ports.holdersOf(entry.changes))
  // A dropped member gets its payloads by repair, so that no requests pile up for it.
  const others = [...lacking].filter((peer) => !leader.header.members.includes(peer) && view.isOnline(peer))
  const peers = [...members, ...others]
  const request: LogRequest<Changes> = { type: 'append', name, id, index, entry, ...takeTrim(leader) }
  const stragglerMs = view.isDistant() ? DISTANT_STRAGGLER_MS : STRAGGLER_MS
  let promptUntilMs = Number.POSITIVE_INFINITY
  function* call(peer: PeerId): Task<true | undefined> {
    let isStored = false
    try {
      const reply = yield* ports.call(
        peer,
        others.includes(peer) ? { type: 'store', name, id, entry } : request
      )
      isStored = reply.type === 'accepted'
    } finally {
      if (!isStored) active.delete(peer)
    }
    if (!isStored) return undefined
    if (index > (active.get(peer) ?? index)) active.set(peer, index)
    if (lacking.delete(peer) && lacking.size === 0) leader.onHolders.push(index)
    if (runtime.nowMs() < promptUntilMs) lagging.delete(peer)
    return true
  }
  const copiesIn = (answers: ReadonlyMap<PeerId, true>) => members.filter((peer) => answers.has(peer)).length
  const awaited = peers.filter((peer) => !lagging.has(peer))
  const answers = yield* gather(runtime, peers, {
    call,
    stragglerMs,
    lagging,
    timeoutMs: QUORUM_MS + view.slackMs(peers.length * leader.inFlightBytes),
    isEnough(answers) {
      if (copiesIn(answers) < quorum) return false
      promptUntilMs = runtime.nowMs() + stragglerMs
      return true
    }
  })
  for (const peer of awaited) if (!answers.has(peer)) lagging.add(peer)
  return copiesIn(answers)
}
