/** The bucket log of a simulated node. Its replicas are on the same disk as its votes. */
import { type ObjectChange, REQUEST_TRAITS } from '@cairn/blocks'
import {
  actingHolders,
  type BucketLog,
  type BucketRegister,
  bestRef,
  CairnError,
  type Core,
  collectionHorizon,
  createBucketLog,
  type LogCommitPorts,
  type LogStorage,
  lastIndex,
  logMarkOf,
  logView,
  pick,
  type RefRecord,
  refId,
  SLOTS,
  type StoredReplica,
  sleep,
  type Task
} from '@cairn/core'
import { SHARED } from '../cluster/refs.ts'
import type { Cluster, RefDisk } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { peerOf } from '../engine/simulation.ts'
import type { Request, Tree } from './content.ts'
import type { LogAudit } from './log-audit.ts'
import { type RegisterOptions, type SimulatedRef, viewOf } from './register.ts'
import { compute, type Process } from './world.ts'

export type Changes = readonly ObjectChange[]
export type SimulatedLog = BucketLog<SimulatedRef, Request, Changes>
/** `isTorn`: the last entry has reached the disk, but its payloads have not. */
type ReplicaOnDisk = StoredReplica<Changes> & { readonly isTorn?: boolean }
type Ports = LogCommitPorts<SimulatedRef, Request, Tree, Changes>

/** Time of a sync, at most, ms. */
const SYNC_MS = 4
/** So small that one burst of the clients opens a log and reaches a checkpoint. */
export const LOG_LIMITS = {
  busyCommits: 1,
  idleMs: 2_500,
  abandonedMs: 5_000,
  checkpointMs: 1_000,
  checkpointBytes: 300_000
}
/** Each change counts as this many bytes, so that replies have several pages. */
const CHANGE_BYTES = 100_000
const NO_SPACE = new CairnError('FULL', 'this node has too little space for a bucket log')

export interface LogOptions extends RegisterOptions {
  /** Whether busy buckets open logs. */
  readonly hasLogs: boolean
  readonly logAudit: LogAudit
  /** The time that a fold takes, ms. */
  foldMs: number
  onEntry(requests: readonly Request[]): void
}

export function bestRecord(cluster: Cluster, node: number, name: string): RefRecord | undefined {
  return bestRef((cluster.cores[node] as Core).refs, refId({ owner: SHARED, name }, hash256))
}

export function replicasOn({ refs }: Cluster, node: number): readonly ReplicaOnDisk[] {
  return (refs.disks[node]?.logs ?? []) as readonly ReplicaOnDisk[]
}

export function createLog(
  node: number,
  process: Process,
  options: LogOptions,
  parts: Pick<Ports, 'call' | 'prepare'> & { register: BucketRegister<SimulatedRef, Tree> }
): SimulatedLog {
  const { cluster } = process.world
  const { content, hasLogs, logAudit, onEntry } = options
  const core = cluster.cores[node] as Core
  const mayLog = () => hasLogs && core.refs.inline.hasSpace
  return createBucketLog<SimulatedRef, Request, Tree, Changes>({
    ...parts,
    ...{ runtime: process, traits: REQUEST_TRAITS, limits: LOG_LIMITS },
    view: logView(core, SHARED, () => cluster.nowMs),
    storage: storageOf(node, process, logAudit),
    changes: {
      bytes: ({ length }) => length * CHANGE_BYTES,
      withoutPayloads: (changes) => changes,
      empty: []
    },
    known(name) {
      const record = bestRecord(cluster, node, name)
      return record && viewOf(content, record)
    },
    holdersOf(changes) {
      const holders = actingHolders(core.holders, pick(process.random, SLOTS), core.config.replicas)
      return changes.some(({ object }) => object !== undefined) ? logAudit.onPlacement(changes, holders) : []
    },
    isStopped: () => false,
    horizonMs: () => 0,
    horizonOf: collectionHorizon,
    onError(_, error) {
      if (!CairnError.is(error) || error.code === 'INTERNAL') throw error
    },
    isLoggable: (_, requests) =>
      compute(process, Promise.resolve(mayLog() && requests.every(({ length }) => length < 4))),
    *decide(ref, requests) {
      const decided = yield* compute(process, content.decide(ref, requests, process.nowMs()))
      onEntry(requests.filter((_, i) => typeof decided.refused[i] !== 'object'))
      if (decided.update !== undefined) logAudit.onDecision(decided.update, ref)
      return decided
    },
    *fold({ root, metadata }, entries, isLastInDoubt) {
      const { quorum = 0 } = logMarkOf(metadata) ?? {}
      for (const entry of entries)
        logAudit.onFold(entry.changes, isLastInDoubt && entry === entries.at(-1) ? 1 : quorum)
      yield* sleep(process, options.foldMs)
      return yield* compute(process, content.fold(root, entries))
    }
  })
}

/** A write reaches the disk only at the end of its sync. */
function storageOf(node: number, process: Process, audit: LogAudit): LogStorage<Changes> {
  const { cluster } = process.world
  const disk = cluster.refs.disks[node] as RefDisk
  const sync = () => sleep(process, 1 + pick(process.random, SYNC_MS))
  const save = (id: string, replica: ReplicaOnDisk | undefined): void => {
    const others = (disk.logs ?? []).filter((one) => one.id !== id)
    disk.logs = replica === undefined ? others : [...others, replica]
  }
  function* allocate(): Task<void> {
    yield* sync()
    if (!(cluster.cores[node] as Core).refs.inline.hasSpace) throw NO_SPACE
  }
  /** By replica: the state of the last write in this run. */
  const writes = new Map<string, 'running' | 'failed' | 'done'>()
  function* write({ name, id, namedBy, lineage, folded, entries }: StoredReplica<Changes>): Task<void> {
    const copy = { name, id, namedBy, lineage, folded, entries: [...entries] }
    writes.set(id, 'running')
    try {
      yield* allocate()
      save(id, { ...copy, isTorn: true })
      yield* sleep(process, 1)
      save(id, copy)
      writes.set(id, 'done')
    } catch (error) {
      writes.set(id, 'failed')
      throw error
    }
  }
  return {
    stored: replicasOn(cluster, node),
    create: write,
    *append(replica, { changes }) {
      audit.onAppend(changes, replica.id, lastIndex(replica))
      yield* write(replica)
      audit.onDurable(changes, peerOf(node))
    },
    *isDurable({ id }) {
      while (writes.get(id) === 'running') yield* sync()
      return (
        writes.get(id) !== 'failed' && !replicasOn(cluster, node).some((one) => one.id === id && one.isTorn)
      )
    },
    *store(_, { changes }) {
      yield* allocate()
      audit.onDurable(changes, peerOf(node))
    },
    release: ({ folded, entries }, index) => audit.onRelease(entries[index - folded - 1]?.changes ?? []),
    *discard({ id }) {
      yield* sync()
      save(id, undefined)
    }
  }
}
