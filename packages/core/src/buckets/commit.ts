/**
 * Group commit: applies batches to the latest version of a bucket and records them in its deduplication
 * table, in one compare-and-swap. After a conflict they are applied to the winner's version, so concurrent
 * leaders are safe.
 */
import { CairnError } from '../base/errors.ts'
import { createLru } from '../base/lru.ts'
import type { Runtime, Task } from '../base/task.ts'
import { facetsOf } from '../refs/rules/meaning.ts'
import { withFields } from '../refs/rules/metadata.ts'
import {
  type BatchReply,
  failedReply,
  inDoubt,
  noSuchBucket,
  outcomeBits,
  outcomeFromBits,
  outcomeUnknown,
  type WriteBatch
} from './batch.ts'
import { compareAndSwap, type SwapAttempt } from './compare-and-swap.ts'
import { batchStatus, type DedupTable, type RefVersion, readDedup, recordBatch, writeDedup } from './dedup.ts'
import type { BucketRecord, BucketRegister, LiveBucket, PreparedCommit, RequestTraits } from './ports.ts'

/** Buckets whose last committed version is cached, at about 2 KiB each. */
const CACHED_MAX = 1_000

export interface CommitPorts<Ref extends BucketRecord, Request, Update> {
  readonly runtime: Runtime
  readonly traits: RequestTraits<Request>
  readonly register: BucketRegister<Ref, Update>
  /** Decides the requests in order against this version, and builds the next. Stores nothing. */
  prepare(ref: LiveBucket<Ref>, requests: readonly Request[]): Task<PreparedCommit<Update>>
}

export interface BatchCommitter<Request, Reply = BatchReply> {
  /** Linearizable read of the bucket's version. @throws NOT_FOUND, TOO_FEW_REPLICAS */
  version(name: string): Task<RefVersion>
  /**
   * Returns a reply for each batch.
   * @param maySucceed if false for the cached version it reads first: a failed swap leaves batches in doubt
   * @param onOrdered may be called once the next commit can start, although this one has not ended
   */
  commit(
    name: string,
    batches: readonly WriteBatch<Request>[],
    maySucceed: (cached: RefVersion) => boolean,
    onOrdered?: () => void
  ): Task<Reply[]>
}

/** State of one commit across its attempts. */
interface Round<Ref, Request> {
  readonly name: string
  readonly batches: readonly WriteBatch<Request>[]
  /** Batches in a failed proposal, which another node may still complete. */
  readonly proposed: Set<WriteBatch<Request>>
  /** The version that this round has committed. */
  committed: Ref | undefined
}

export function createBatchCommitter<Ref extends BucketRecord, Request, Update>(
  ports: CommitPorts<Ref, Request, Update>
): BatchCommitter<Request> {
  const { runtime, traits, register } = ports
  const lastCommitted = createLru<string, LiveBucket<Ref>>({ max: CACHED_MAX })
  function* read(name: string): Task<LiveBucket<Ref>> {
    const ref = yield* register.read(name)
    if (ref?.root === undefined) throw noSuchBucket(name, ref)
    return ref as LiveBucket<Ref>
  }
  return {
    version: read,
    *commit(name, batches, maySucceed) {
      const round: Round<Ref, Request> = { name, batches, proposed: new Set(), committed: undefined }
      const known = lastCommitted.get(name)
      // A record that names a log lacks its entries, and one with a lifetime may have expired.
      const isUsable = known && facetsOf(known.metadata).bucket?.hasLog !== true && !known.lifetimeMs
      const cached = isUsable && maySucceed(known) ? known : undefined
      lastCommitted.delete(name)
      try {
        const replies = yield* compareAndSwap(runtime, {
          cached,
          read: () => read(name),
          attempt: (attempt) => tryCommit(ports, round, attempt),
          isIdempotent: true,
          freesSpace: () => batches.some(({ callers }) => callers.some(traits.isRemoval))
        })
        if (round.committed !== undefined) lastCommitted.set(name, round.committed as LiveBucket<Ref>)
        return withDoubts(round, replies)
      } catch (error) {
        return withDoubts(round, Array(batches.length).fill(failedReply(error)))
      }
    }
  }
}

function withDoubts<R>({ name, batches, proposed }: Round<unknown, R>, replies: BatchReply[]): BatchReply[] {
  return replies.map((reply, i) => (proposed.has(batches[i] as WriteBatch<R>) ? inDoubt(name, reply) : reply))
}

export interface GroupDecision<Request, Update> {
  readonly newBatches: readonly WriteBatch<Request>[]
  readonly update: Update | undefined
  readonly table: DedupTable
  /** If false, the replies hold as soon as the version is known to have been current. */
  readonly needsCommit: boolean
  repliesAt(version: RefVersion): BatchReply[]
}

interface Group<Request> {
  readonly name: string
  readonly batches: readonly WriteBatch<Request>[]
  readonly before: DedupTable
  /** Whether a failed proposal has contained some of the batches. */
  readonly wasProposed?: boolean
  readonly full?: CairnError | undefined
}

/** Decides the batches that the table shows to be new, for a record or for an entry of a log. */
export function* decideGroup<Request, Update>(
  traits: RequestTraits<Request>,
  { name, batches, before, wasProposed = false, full }: Group<Request>,
  prepare: (requests: readonly Request[]) => Task<PreparedCommit<Update>>
): Task<GroupDecision<Request, Update>> {
  // Recording each batch at once catches copies and superseded batches within this round.
  let table = before
  const newBatches = batches.filter((batch) => {
    if (batchStatus(table, batch).type !== 'new') return false
    table = recordBatch(table, batch, 0n)
    return true
  })
  const requests = newBatches.flatMap(({ callers }) => callers)
  const isAdmitted = (request: Request) => full === undefined || traits.isRemoval(request)
  const { refused, update } = yield* prepare(requests.filter(isAdmitted))
  let decided = 0
  const errors = requests.map((request) => (isAdmitted(request) ? refused[decided++] : full))
  const outcomes = new Map(newBatches.map((batch) => [batch, errors.splice(0, batch.callers.length)]))
  for (const [batch, outcome] of outcomes) {
    table = recordBatch(table, batch, outcomeBits(traits, batch.callers, outcome))
  }
  const repliesAt = ({ epoch, sequence }: RefVersion): BatchReply[] =>
    batches.map((batch) => {
      const version = { epoch, sequence }
      const own = outcomes.get(batch)
      if (own !== undefined) return { type: 'committed', outcome: own, version }
      const status = batchStatus(table, batch)
      if (status.type !== 'committed') return { type: 'expired' }
      const outcome = outcomeFromBits(traits, batch.callers, status.outcome)
      return outcome ? { type: 'committed', outcome, version } : failedReply(outcomeUnknown(name))
    })
  // A batch that changes nothing is still recorded if a copy or an earlier proposal could apply it later.
  const hasCopies = newBatches.length > 0 && (wasProposed || batches.some(({ resent }) => resent))
  // So are batches that may have cancelled each other: a copy of one alone would get another outcome.
  const mayCancel = newBatches.length > 1 && refused.filter((one) => typeof one !== 'object').length > 1
  return { newBatches, update, table, repliesAt, needsCommit: update !== undefined || hasCopies || mayCancel }
}

function* tryCommit<Ref extends BucketRecord, Request, Update>(
  { traits, register, prepare }: CommitPorts<Ref, Request, Update>,
  round: Round<Ref, Request>,
  { ref, isCached, full }: SwapAttempt<LiveBucket<Ref>>
): Task<BatchReply[] | undefined> {
  const { name, batches, proposed } = round
  const before = readDedup(facetsOf(ref.metadata).bucket?.dedup, ref)
  const group = { name, batches, before, full, wasProposed: proposed.size > 0 }
  const decision = yield* decideGroup(traits, group, (requests) => prepare(ref, requests))
  const { newBatches, update, table, needsCommit, repliesAt } = decision
  if (!needsCommit) return isCached ? undefined : repliesAt(ref)
  const swap = (to: Update | 'same', dedup: string) => {
    const metadata = withFields(ref.metadata, { dedup })
    return register.swap(name, { from: ref, to, metadata, reserve: full !== undefined })
  }
  if (facetsOf(ref.metadata).bucket?.dedup === undefined) {
    // Without a table, a conflict in the first commit would leave its outcome unknown.
    yield* swap('same', writeDedup(before))
    return undefined
  }
  try {
    round.committed = yield* swap(update ?? 'same', writeDedup(table))
    return repliesAt(round.committed)
  } catch (error) {
    if (!CairnError.is(error, 'FULL')) for (const batch of newBatches) proposed.add(batch)
    throw error
  }
}
