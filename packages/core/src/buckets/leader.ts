/**
 * Bucket leader: the first online holder of the ref's slot. Other nodes forward their batches to it, through
 * a relay if they cannot reach it. This only reduces contention; safety comes from compare-and-swap on the
 * ref and from the deduplication table, so any node may commit a batch itself.
 */
import type { PeerId } from '../base/block.ts'
import { createLru } from '../base/lru.ts'
import type { Runtime, Task } from '../base/task.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import { onlineSlotLearners } from '../refs/learners.ts'
import { quorumCount } from '../refs/quorum-count.ts'
import { compareRefs, refId } from '../refs/rules/record.ts'
import type { Refs } from '../refs/state.ts'
import { knownRef } from '../refs/table.ts'
import { type BatchReply, type CommitReply, failedReply, inDoubt, type WriteBatch } from './batch.ts'
import type { BatchCommitter } from './commit.ts'
import { tooManyWriters } from './compare-and-swap.ts'
import type { RefVersion } from './dedup.ts'
import { type Distances, distancesOf, type Measurements } from './distances.ts'
import { type BatchTransport, createForwarder, type ForwardedBatch } from './forwarding.ts'
import type { BatchOutcome, RequestTraits, Versioning } from './ports.ts'
import { createWriteQueue, type WriteQueue } from './queue.ts'
import { createSlownessCheck } from './slow-leader.ts'

/** Buckets whose latest version is cached, for stamping batches. */
const VERSIONS_MAX = 1_000
/** How often a batch that was certainly not applied gets a newer base. */
const STAMPS_MAX = 3
/** Logs that may end under one batch. After three, the leader commits records for a while. */
const INTERRUPTIONS_MAX = 8
/** Serials of one bucket in flight. Each takes a character of the deduplication table. */
const PIPELINE_BATCHES_MAX = 32

/** A node's view of the cluster, by gossip. */
export interface LeaderView extends Distances {
  readonly self: PeerId
  /** All online nodes, in an order that they agree on. */
  online(): readonly PeerId[]
  /** Whether waiting for an earlier batch would cost more than sharing a commit saves. */
  isPipelined(): boolean
  /** The nodes that may lead the bucket, in order of preference. */
  candidates(name: string): readonly PeerId[]
  hasQuorum(name: string): boolean
  /** True if this node knows of a later version. */
  isOutdated(name: string, version: RefVersion): boolean
}

/** @param owner the key that owns the buckets */
export function leaderView(core: { refs: Refs; holders: Holders } & Measurements, owner: PeerId): LeaderView {
  const { table } = core.refs
  const idOf = (name: string) => refId({ owner, name }, table.crypto.sha256)
  const distances = distancesOf(core)
  return {
    ...distances,
    self: table.self,
    online: () => onlineMembers(core.holders).toSorted(),
    // Only nodes that share their names forward batches or have logs.
    isPipelined: () => core.refs.roster !== undefined && distances.isDistant(),
    candidates(name) {
      // A node whose disk is full, read-only or hung may be unable to log a proposal.
      const isFull = (peer: PeerId) => Number(core.holders.standing.get(peer)?.full === true)
      return onlineSlotLearners(table, core.holders, idOf(name)).toSorted((a, b) => isFull(a) - isFull(b))
    },
    isOutdated(name, version) {
      const best = knownRef(table, idOf(name))?.entry.best?.record
      return best !== undefined && compareRefs(best, version) > 0
    },
    hasQuorum(name) {
      const { online, voters } = quorumCount(core.refs, core.holders, idOf(name))
      return 2 * online > voters
    }
  }
}

export interface LeaderPorts<Request> {
  readonly runtime: Runtime
  readonly traits: RequestTraits<Request>
  readonly view: LeaderView
  readonly transport: BatchTransport<Request>
  readonly committer: BatchCommitter<Request, CommitReply>
  /** True if the request must not leave this node, for example because it contains a file's key. */
  isLocal(request: Request): boolean
}

export interface BucketLeader<Request> {
  /** Ends once the request is committed. @throws its refusal, NOT_FOUND, TOO_FEW_REPLICAS, BUSY */
  write(name: string, request: Request): Task<Versioning | undefined>
  /** Answers another node. */
  serve(message: ForwardedBatch<Request>): Task<BatchReply>
  /** If so, the transport answers batches and pings with `outdated`, and their senders take the next node. */
  declines(): boolean
  /** Answers `timing.commitMs` of another node. */
  commitMs(): Task<number>
}

/** The serials of one bucket's batches. They are consecutive while any is in flight. */
interface Serials {
  next: number
  readonly inFlight: Set<number>
}

const spanOf = ({ next, inFlight: [oldest = next] }: Serials): number => next - oldest

export function createBucketLeader<Request>(ports: LeaderPorts<Request>): BucketLeader<Request> {
  const { runtime, traits, view, committer } = ports
  /** Inlined bytes in flight, behind which a ping may have to wait. */
  let sendingBytes = 0
  const forwarder = createForwarder(runtime, ports.transport, () => view.slackMs(sendingBytes))
  const { isSlow, commitMs } = createSlownessCheck(runtime, view, ports.transport)
  /** Only buckets with work in flight have a queue. */
  const queues = new Map<string, WriteQueue<Request>>()
  const versions = createLru<string, RefVersion>({ max: VERSIONS_MAX })
  const session = runtime.newId()
  let highestSerial = 0

  function queueOf(name: string): WriteQueue<Request> {
    const queue = queues.get(name) ?? openQueue(name)
    queues.set(name, queue)
    return queue
  }

  function openQueue(name: string): WriteQueue<Request> {
    const serials: Serials = { next: highestSerial + 1, inFlight: new Set() }
    const queue: WriteQueue<Request> = createWriteQueue({
      traits,
      submit: (requests) => submit(name, serials, requests),
      node: {
        isLeader: () => route(name, [], true) === undefined,
        mayPipeline: (submitting) =>
          Math.max(submitting, spanOf(serials)) < PIPELINE_BATCHES_MAX && view.isPipelined(),
        commit(batches, onOrdered) {
          const maySucceed = (cached: RefVersion) => view.hasQuorum(name) && !view.isOutdated(name, cached)
          return committer.commit(name, batches, maySucceed, view.isPipelined() ? onOrdered : undefined)
        },
        onIdle: () => void (queues.get(name) === queue && queues.delete(name))
      }
    })
    return queue
  }

  function* commitHere(name: string, batch: WriteBatch<Request>, interruptions = 0): Task<BatchReply> {
    try {
      const reply = yield* queueOf(name).commit(batch)
      if (reply !== 'interrupted') return reply
      if (interruptions === INTERRUPTIONS_MAX) return inDoubt(name, failedReply(tooManyWriters()))
      return inDoubt(name, yield* commitHere(name, { ...batch, resent: true }, interruptions + 1))
    } catch (error) {
      return failedReply(error)
    }
  }

  /** The candidates that take batches. If all decline, the other nodes must still agree on one. */
  function willingLeaders(name: string): readonly PeerId[] {
    const isWilling = (peer: PeerId) =>
      forwarder.stateOf(peer) !== 'outdated' && !(peer === view.self && isSlow())
    const willing = view.candidates(name).filter(isWilling)
    return willing.length > 0 ? willing : view.online().filter(isWilling)
  }

  /** The node to send to next. Undefined if this node should commit. */
  function route(name: string, tried: readonly PeerId[], mayRelay: boolean) {
    const capable = willingLeaders(name).filter((peer) => forwarder.stateOf(peer) !== 'demoted')
    const usable = capable.filter((peer) => !tried.includes(peer) && forwarder.stateOf(peer) === 'reachable')
    const relay = mayRelay && usable[0] !== capable[0]
    const peer = relay ? usable.find((one) => one !== view.self) : usable[0]
    return peer === undefined || peer === view.self ? undefined : { peer, relay }
  }

  /** @param isOrigin the batch is this node's own, so it may use a relay and overrule the leader */
  function* deliver(name: string, first: WriteBatch<Request>, isOrigin: boolean): Task<BatchReply> {
    const tried: PeerId[] = []
    const withDoubt = (reply: BatchReply) => (batch.resent ? inDoubt(name, reply) : reply)
    const bytes = first.callers.reduce((sum, request) => sum + traits.inlinedBytes(request), 0)
    let batch = first
    for (let next = route(name, tried, isOrigin); next !== undefined; next = route(name, tried, isOrigin)) {
      const { peer, relay } = next
      tried.push(peer)
      sendingBytes += bytes
      const answer = yield* forwarder.send(peer, { name, batch, relay })
      sendingBytes -= bytes
      if (answer === 'unsendable') break
      if (answer === 'silent') batch = { ...batch, resent: true }
      if (typeof answer === 'string') continue
      if (!isOrigin || !mayOverrule(name, answer)) return withDoubt(answer)
      const isKeyless = answer.type === 'failed' && answer.error.code === 'WRONG_SECRET'
      // A leader without the key has proposed nothing, but a relay may have sent a copy elsewhere before.
      if (relay || !isKeyless) batch = { ...batch, resent: true }
      const reply = yield* commitHere(name, batch)
      if (reply.type === 'committed' && !isKeyless) forwarder.demote(peer)
      return withDoubt(reply)
    }
    return withDoubt(yield* commitHere(name, batch))
  }

  /** True if the leader lacks the bucket's key, is stopping, or misses a quorum that this node may reach. */
  function mayOverrule(name: string, reply: BatchReply): boolean {
    const code = reply.type === 'failed' ? reply.error.code : undefined
    if (code === 'TOO_FEW_REPLICAS') return view.hasQuorum(name)
    return code === 'WRONG_SECRET' || code === 'UNREACHABLE'
  }

  function* submit(name: string, serials: Serials, callers: readonly Request[]): Task<BatchOutcome> {
    for (let stamps = 0; stamps < STAMPS_MAX; stamps++) {
      const { epoch, sequence } = versions.get(name) ?? (yield* committer.version(name))
      const stamp = { session, pipelined: spanOf(serials), serial: serials.next++, base: { epoch, sequence } }
      const batch = { ...stamp, resent: false, callers }
      highestSerial = Math.max(highestSerial, stamp.serial)
      serials.inFlight.add(stamp.serial)
      const reply = yield* callers.some(ports.isLocal) ? commitHere(name, batch) : deliver(name, batch, true)
      serials.inFlight.delete(stamp.serial)
      versions.delete(name)
      if (reply.type === 'failed') throw reply.error
      if (reply.type === 'expired') continue
      versions.set(name, reply.version)
      return reply.outcome
    }
    throw tooManyWriters()
  }

  return {
    *write(name, request) {
      return yield* queueOf(name).write(request)
    },
    declines: isSlow,
    commitMs,
    serve: ({ name, batch, relay }) => (relay ? deliver(name, batch, false) : commitHere(name, batch))
  }
}
