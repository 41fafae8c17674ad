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
  facetsOf,
  type LogCommitPorts,
  type LogStorage,
  lastIndex,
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
import { type Cluster, diskOf, type RefDisk } from '../cluster/state.ts'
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
/** So small that one burst of the clients reaches a checkpoint. */
export const LOG_LIMITS = {
  idleLogs: 4,
  abandonedMs: 5_000,
  checkpointMs: 1_000,
  checkpointBytes: 300_000
}
/** Each change counts as this many bytes, so that replies have several pages. */
const CHANGE_BYTES = 100_000
/** One in this many entries has a payload that goes to the store. */
const LARGE_EVERY = 8
const NO_SPACE = new CairnError('FULL', 'this node has too little space for a bucket log')

export interface LogOptions extends RegisterOptions {
  /** Whether buckets have logs. */
  readonly hasLogs: boolean
  /** Whether objects travel with their entries. */
  hasPayloads: boolean
  readonly limits: typeof LOG_LIMITS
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
  return createBucketLog<SimulatedRef, Request, Tree, Changes>({
    ...parts,
    runtime: process,
    traits: REQUEST_TRAITS,
    limits: options.limits,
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
      return options.hasPayloads && changes.some(({ object }) => object !== undefined)
        ? logAudit.onPlacement(changes, holders)
        : []
    },
    isStopped: () => false,
    horizonMs: () => 0,
    horizonOf: collectionHorizon,
    onError(_, error) {
      if (!CairnError.is(error) || error.code === 'INTERNAL') throw error
    },
    isLoggable: (_, requests) =>
      compute(process, Promise.resolve(hasLogs && requests.every(({ length }) => length < 4))),
    *decide(ref, requests) {
      const decided = yield* compute(process, content.decide(ref, requests, process.nowMs()))
      onEntry(requests.filter((_, i) => typeof decided.refused[i] !== 'object'))
      if (decided.update !== undefined) logAudit.onDecision(decided.update, ref)
      return decided
    },
    *fold({ root, metadata }, entries, inDoubt) {
      const { quorum = 0 } = facetsOf(metadata).bucket?.log ?? {}
      for (const [i, entry] of entries.entries())
        logAudit.onFold(entry.changes, i >= entries.length - inDoubt ? 1 : quorum)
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
  const hasSpace = () => diskOf(cluster, node).limit > 0
  function* allocate(): Task<void> {
    yield* sync()
    if (!hasSpace()) throw NO_SPACE
  }
  const onDisk = (id: string) => replicasOn(cluster, node).find((one) => one.id === id)
  /** The replicas whose last entry has large payloads that are still being written. */
  const tearing = new Set<string>()
  const discarded = new Set<string>()
  const appended = new Map<string, Changes>()
  /** The write-ahead log keeps the order of its records. */
  let syncedMs = 0
  return {
    hasSpace,
    stored: replicasOn(cluster, node),
    *create({ name, id, namedBy, lineage }) {
      yield* allocate()
      if (!discarded.has(id)) save(id, { name, id, namedBy, lineage, folded: 0, entries: [] })
    },
    *append({ name, id, namedBy, lineage, folded, entries }, { changes }) {
      const copy = { name, id, namedBy, lineage, folded, entries: [...entries] }
      const index = lastIndex(copy)
      const isLarge = index % LARGE_EVERY === 2
      audit.onAppend(changes, id, index)
      appended.set(`${id} ${index}`, changes)
      if (isLarge) tearing.add(id)
      syncedMs = Math.max(syncedMs, process.nowMs() + 1 + pick(process.random, SYNC_MS))
      yield* sleep(process, syncedMs - process.nowMs())
      const before = onDisk(id)
      if (!hasSpace() || before === undefined || lastIndex(before) !== index - 1) throw NO_SPACE
      if (isLarge) {
        save(id, { ...copy, isTorn: true })
        yield* sleep(process, 1)
        tearing.delete(id)
      }
      if (!discarded.has(id)) save(id, copy)
      audit.onDurable(changes, peerOf(node))
    },
    mayTear: ({ id }) => tearing.has(id),
    isDurable: ({ id }) => compute(process, Promise.resolve(onDisk(id)?.isTorn !== true)),
    *store(_, { changes }) {
      yield* allocate()
      audit.onDurable(changes, peerOf(node))
    },
    release: ({ id }, index) => audit.onRelease(appended.get(`${id} ${index}`) ?? []),
    *discard({ id }) {
      yield* sync()
      discarded.add(id)
      save(id, undefined)
    }
  }
}
