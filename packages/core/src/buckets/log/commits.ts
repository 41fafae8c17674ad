/**
 * The two routes of a group commit (`../commit.ts`). While this node leads the bucket's log, the group is an
 * entry. Otherwise any log is closed, and the group is a record, which opens a log for a plain bucket.
 */
import { CairnError } from '../../base/errors.ts'
import type { Task } from '../../base/task.ts'
import { withFields } from '../../refs/rules/metadata.ts'
import type { CommitReply, WriteBatch } from '../batch.ts'
import {
  type BatchCommitter,
  type CommitPorts,
  createBatchCommitter,
  decideGroup,
  type GroupDecision
} from '../commit.ts'
import { writeDedup } from '../dedup.ts'
import type { BucketProposal, BucketRecord, LiveBucket, PreparedCommit } from '../ports.ts'
import { confirm } from './calls.ts'
import { checkpointIfDue } from './checkpoints.ts'
import { append, createLeader, isCommitted, type Leader, lastSent, openLog } from './leader.ts'
import { type LoggedBucket, type LogPorts, PIPELINE_ENTRIES_MAX } from './ports.ts'
import {
  close,
  countFailure,
  inBackground,
  isBackingOff,
  type LogState,
  leaderOf,
  stopLeading,
  transition
} from './state.ts'

/** Unfolded entries, in checkpoints, at which the log takes no more. */
const BACKLOG_CHECKPOINTS_MAX = 8
/** Sessions that the leader of one log remembers. Each start of a node adds one. */
const SESSIONS_MAX = 1_024
const NEEDS_RECORD = new CairnError('REF_STALE', 'the write needs a record', { hint: 'retry the write' })

export interface LogCommitPorts<Ref extends BucketRecord, Request, Update, Changes>
  extends LogPorts<Ref, Update, Changes>,
    Pick<CommitPorts<Ref, Request, Update>, 'prepare' | 'traits'> {
  /** Whether this kind of bucket has a log, and an entry can express the requests. */
  isLoggable(ref: LiveBucket<LoggedBucket<Ref, Changes>>, requests: readonly Request[]): Task<boolean>
  /** Like `prepare`, but builds no root. Undefined if the result needs a record after all. */
  decide(
    ref: LiveBucket<LoggedBucket<Ref, Changes>>,
    requests: readonly Request[]
  ): Task<PreparedCommit<Changes> | undefined>
}

/** A commit of a bucket must not start before the previous one has ended or has called `onOrdered`. */
export function createLogCommit<Ref extends BucketRecord, Request, Update, Changes>(
  state: LogState<Ref, Update, Changes>,
  ports: LogCommitPorts<Ref, Request, Update, Changes>
): BatchCommitter<Request, CommitReply>['commit'] {
  const records = createBatchCommitter(recordPorts(state, ports))

  /** Undefined if the group needs a record. */
  function* commitEntry(
    leader: Leader<Ref, Changes>,
    batches: readonly WriteBatch<Request>[],
    onOrdered: (() => void) | undefined
  ): Task<CommitReply[] | undefined> {
    const { name, header } = leader
    yield* isCommitted(leader, lastSent(leader) + 1 - PIPELINE_ENTRIES_MAX)
    const decision = takesEntries(ports, leader) ? yield* decideEntry(ports, leader, batches) : undefined
    if (decision === undefined || leaderOf(state, { name }) !== leader) return undefined
    const { update = ports.changes.empty, table, needsCommit, newBatches } = decision
    if (needsCommit) {
      const requests = newBatches.flatMap(({ callers }) => callers)
      const bytes = requests.reduce((sum, request) => sum + ports.traits.inlinedBytes(request), 0)
      leader.dedup = table
      inBackground(
        state,
        name,
        append(state.ports, leader, { changes: update, dedup: writeDedup(table) }, bytes)
      )
    }
    const index = lastSent(leader)
    leader.changed.notify()
    checkpointIfDue(state, leader)
    onOrdered?.()
    const isOpen = needsCommit || (yield* confirm(state.ports, name, header))
    if (isOpen && (yield* isCommitted(leader, index))) return decision.repliesAt(table.version)
    if (stopLeading(state, name, header.id)) countFailure(state, name)
    return batches.map(() => 'interrupted')
  }

  return function* (name, batches, maySucceed, onOrdered) {
    const leader = leaderOf(state, { name })
    if (leader !== undefined) {
      const replies = yield* commitEntry(leader, batches, onOrdered)
      if (replies !== undefined) return replies
      yield* isCommitted(leader, lastSent(leader)) // the closing would interrupt the entries in flight
    }
    return yield* records.commit(name, batches, maySucceed)
  }
}

function takesEntries<Ref extends BucketRecord, Changes>(
  { view, limits, storage, known }: LogPorts<Ref, unknown, Changes>,
  { name, record, header, active, bytes, dedup, hasFailed, isCheckpointing }: Leader<Ref, Changes>
): boolean {
  const isOvertaken = (known(name)?.sequence ?? 0) > record.sequence + Number(isCheckpointing)
  const isLong =
    bytes > BACKLOG_CHECKPOINTS_MAX * limits.checkpointBytes || dedup.entries.length > SESSIONS_MAX
  const hasQuorum = [...active.keys()].filter(view.isOnline).length >= header.quorum
  return hasQuorum && !hasFailed && !isOvertaken && !isLong && storage.hasSpace()
}

/** Decides the group after all entries, including those in flight. Undefined if it needs a record. */
function* decideEntry<Ref extends BucketRecord, Request, Changes>(
  ports: LogCommitPorts<Ref, Request, unknown, Changes>,
  leader: Leader<Ref, Changes>,
  batches: readonly WriteBatch<Request>[]
): Task<GroupDecision<Request, Changes> | undefined> {
  const { name, record, header, entries, dedup } = leader
  const { epoch } = record
  // The entry must obey the horizon of a checkpoint that is still in flight.
  const metadata = withFields(record.metadata, { log: header })
  const latest = { ...record, metadata, log: { name, id: header.id, folded: header.folded, entries } }
  // A sender may learn of that checkpoint before the leader does.
  const bases = batches.flatMap(({ base }) => (base.epoch === epoch ? base.sequence : []))
  const before = { ...dedup, version: { epoch, sequence: Math.max(record.sequence, ...bases) } }
  leader.isDeciding = true
  try {
    return yield* decideGroup(ports.traits, { name, batches, before }, function* (requests) {
      const decided = (yield* ports.isLoggable(latest, requests)) && (yield* ports.decide(latest, requests))
      if (!decided) throw NEEDS_RECORD
      return decided
    })
  } catch (error) {
    // This state may be outdated. The record is decided on the latest, and reports an error that remains.
    if (CairnError.is(error)) return undefined
    throw error
  } finally {
    leader.isDeciding = false
  }
}

function recordPorts<Ref extends BucketRecord, Request, Update, Changes>(
  state: LogState<Ref, Update, Changes>,
  ports: LogCommitPorts<Ref, Request, Update, Changes>
): CommitPorts<Ref, Request, { tree: Update; isLoggable: boolean }> {
  const { runtime, traits, register, storage } = ports
  return {
    runtime,
    traits,
    register: {
      read: (name) => close(state, name),
      swap(name, { to, ...rest }) {
        if (typeof to === 'string') return register.swap(name, { to, ...rest })
        const proposal = { to: to.tree, ...rest }
        const opens = to.isLoggable && !rest.reserve && storage.hasSpace()
        return opens && !isBackingOff(state, name)
          ? transition(state, name, () => commitOpening(state, name, proposal))
          : register.swap(name, proposal)
      }
    },
    *prepare(ref, requests) {
      const isLoggable = yield* ports.isLoggable(ref, requests)
      const { refused, update } = yield* ports.prepare(ref, requests)
      return { refused, update: update === undefined ? undefined : { tree: update, isLoggable } }
    }
  }
}

function* commitOpening<Ref extends BucketRecord, Update, Changes>(
  state: LogState<Ref, Update, Changes>,
  name: string,
  proposal: BucketProposal<Ref, Update>
): Task<Ref> {
  const { register, runtime } = state.ports
  const header = yield* openLog(state.ports, name, proposal.from as Ref)
  try {
    if (header === undefined) return yield* register.swap(name, proposal)
    const metadata = withFields(proposal.metadata, { log: header })
    const record = (yield* register.swap(name, { ...proposal, metadata })) as LiveBucket<Ref>
    state.leaders.set(name, createLeader(name, record, header, runtime.nowMs()))
    return record
  } finally {
    if (!state.leaders.has(name)) countFailure(state, name)
  }
}
