/**
 * A voter's replicas of bucket logs. A replica accepts consecutive entries until it is sealed. A restart
 * seals it too, so a seal need not be durable.
 */
import { CairnError } from '../../base/errors.ts'
import type { Task } from '../../base/task.ts'
import type { BucketRecord } from '../ports.ts'
import { BATCH_BYTES_MAX } from '../queue.ts'
import { QUORUM_MS } from './calls.ts'
import { type Condition, createCondition } from './condition.ts'
import {
  ACCEPTED,
  LAG_ENTRIES_MAX,
  type LogEntry,
  type LogPorts,
  type LogReply,
  type LogRequest,
  type LogTail,
  type LogTraits,
  lastIndex,
  REFUSED,
  type StoredReplica,
  type Trim
} from './ports.ts'

/** Replicas per node. Well above the idle logs that it retains. */
const REPLICAS_MAX = 2_048
/** Bytes of entries per reply. With one more entry they fit into an RPC. */
const PAGE_BYTES_MAX = 256 * 1024

export interface Replica<Changes> extends StoredReplica<Changes> {
  folded: number
  entries: LogEntry<Changes>[]
  isSealed: boolean
  /** The last entry that this run may have acknowledged. Undefined for a replica of an earlier run. */
  durable: number | undefined
  usedMs: number
  readonly changed: Condition
}

type Request<Changes, Type> = LogRequest<Changes> & { type: Type }

export interface Replicas<Changes> {
  readonly all: ReadonlyMap<string, Replica<Changes>>
  open(request: Request<Changes, 'open'>): Task<LogReply<Changes>>
  append(request: Request<Changes, 'append' | 'trim' | 'confirm'>): Task<LogReply<Changes>>
  /** The reply has only entries that are durable here, with their payloads. */
  seal(request: Request<Changes, 'seal'>): Task<LogReply<Changes>>
  /** Only for a log that no present or future record names. */
  discard(replica: Replica<Changes>, isFolded: boolean): Task<void>
}

export function createReplicas<Changes>({
  runtime,
  view,
  storage,
  changes: traits
}: Pick<
  LogPorts<BucketRecord, unknown, Changes>,
  'runtime' | 'view' | 'storage' | 'changes'
>): Replicas<Changes> {
  const all = new Map<string, Replica<Changes>>()
  for (const stored of storage.stored)
    all.set(stored.id, {
      ...stored,
      entries: [...stored.entries],
      isSealed: true,
      durable: undefined,
      changed: createCondition(),
      usedMs: Number.NEGATIVE_INFINITY
    })

  function seal(replica: Replica<Changes>): void {
    replica.isSealed = true
    replica.changed.notify()
  }
  /** A replica that fails to write is sealed. */
  function* write(replica: Replica<Changes>, writing: Task<void>): Task<boolean> {
    try {
      yield* writing
      return true
    } catch (error) {
      seal(replica)
      if (CairnError.is(error)) return false
      throw error
    }
  }
  function trim(replica: Replica<Changes>, { folded, onHolders }: Trim): void {
    for (const index of onHolders) storage.release(replica, index)
    replica.folded += replica.entries.splice(
      0,
      Math.min(folded, replica.durable ?? 0) - replica.folded
    ).length
  }
  /** Waits for the entries that this one has overtaken. False if they do not arrive. */
  function* becomesNext(replica: Replica<Changes>, index: number): Task<boolean> {
    const isNext = () => index === lastIndex(replica) + 1 && !storage.mayTear(replica)
    if (isNext()) return true
    if (index <= lastIndex(replica) || index > lastIndex(replica) + LAG_ENTRIES_MAX) return false
    let isLate = false
    const cancel = runtime.after(QUORUM_MS + view.slackMs(BATCH_BYTES_MAX), () => {
      isLate = true
      replica.changed.notify()
    })
    yield* replica.changed.until(() => isNext() || isLate || replica.isSealed)
    cancel()
    return isNext() && !replica.isSealed
  }
  function* append(replica: Replica<Changes>, request: Request<Changes, 'append'>): Task<boolean> {
    const { index, entry } = request
    const { changed } = replica
    if (!(yield* becomesNext(replica, index))) return false
    trim(replica, request)
    replica.entries.push({ ...entry, changes: traits.withoutPayloads(entry.changes) })
    replica.usedMs = runtime.nowMs()
    if (changed.hasWaiters()) runtime.after(0, changed.notify) // once this write has begun
    if (!(yield* write(replica, storage.append(replica, entry)))) return false
    yield* changed.until(() => replica.durable === index - 1 || replica.isSealed)
    if (replica.isSealed) return false // the seal has answered without this entry
    replica.durable = index
    changed.notify()
    return true
  }
  return {
    all,
    *open({ name, id, namedBy }) {
      if (all.has(id) || all.size >= REPLICAS_MAX || view.eligibility(name) !== 'counts') return REFUSED
      if (!storage.hasSpace()) return REFUSED
      const header = { name, id, namedBy, lineage: view.lineage(), changed: createCondition() }
      const replica = {
        ...header,
        folded: 0,
        durable: 0,
        entries: [],
        isSealed: false,
        usedMs: runtime.nowMs()
      }
      all.set(id, replica)
      return (yield* write(replica, storage.create(replica))) ? ACCEPTED : REFUSED
    },
    *append(request) {
      const replica = all.get(request.id)
      if (replica === undefined || replica.isSealed) return REFUSED
      if (request.type === 'trim') trim(replica, request)
      return request.type !== 'append' || (yield* append(replica, request)) ? ACCEPTED : REFUSED
    },
    *seal({ name, id, after }) {
      const replica = all.get(id)
      if (replica !== undefined) seal(replica)
      const { folded = 0, entries = [], durable } = replica ?? {}
      const isTorn = replica !== undefined && durable === undefined && !(yield* storage.isDurable(replica))
      const length = durable === undefined ? entries.length - Number(isTorn) : durable - folded
      const eligibility = view.eligibility(name)
      if (eligibility === 'checking') return REFUSED
      const isIntact = eligibility === 'counts' && replica?.lineage === view.lineage()
      return {
        ...pageOf(traits, { folded, entries: entries.slice(0, length) }, after),
        isIntact
      }
    },
    *discard(replica, isFolded) {
      seal(replica)
      yield* storage.discard(replica, isFolded)
      all.delete(replica.id)
    }
  }
}

export function pageOf<Changes>(traits: LogTraits<Changes>, tail: LogTail<Changes>, after: number) {
  const { folded } = tail
  const entries: LogEntry<Changes>[] = []
  let bytes = 0
  for (const entry of tail.entries.slice(Math.max(0, after - folded))) {
    if (bytes > PAGE_BYTES_MAX) break
    entries.push(entry)
    bytes += traits.bytes(entry.changes) + entry.dedup.length
  }
  return { type: 'entries', folded, last: lastIndex(tail), isIntact: true, entries } as const
}
