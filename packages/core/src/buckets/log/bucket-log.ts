/** Entry point of the bucket log: its operations on one node, and that node's answers to the others. */
import type { PeerId } from '../../base/block.ts'
import type { Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import { type CommitReply, noSuchBucket } from '../batch.ts'
import type { BatchCommitter } from '../commit.ts'
import type { BucketRecord } from '../ports.ts'
import { accepting, QUORUM_MS } from './calls.ts'
import { checkpointNow } from './checkpoints.ts'
import { sealLog } from './closing.ts'
import { createLogCommit, type LogCommitPorts } from './commits.ts'
import { endLog, maintainLogs } from './maintenance.ts'
import { ACCEPTED, type LoggedBucket, type LogReply, type LogRequest, lastIndex, REFUSED } from './ports.ts'
import { createLogReader, headerOf } from './reader.ts'
import { pageOf } from './replicas.ts'
import {
  afterTransition,
  close,
  countFailure,
  createLogState,
  inBackground,
  type LogState,
  leaderOf,
  stopLeading
} from './state.ts'

/** Serial requests of a checkpoint that waits for another: each stores blocks and then votes. */
const CHECKPOINT_REQUESTS = 4

export interface BucketLog<Ref extends BucketRecord, Request, Changes> {
  readonly committer: BatchCommitter<Request, CommitReply>
  /** Linearizable read. It leaves a working log open. @throws TOO_FEW_REPLICAS */
  read(name: string): Task<LoggedBucket<Ref, Changes> | undefined>
  /** Linearizable read of a record that any update may follow. @throws TOO_FEW_REPLICAS */
  readClosed(name: string): Task<Ref | undefined>
  /**
   * Ends once a final record contains all acknowledged writes. It leaves a working log open, with at least
   * this collection horizon. @throws TOO_FEW_REPLICAS
   */
  checkpoint(name: string, horizon?: number): Task<void>
  /**
   * Seals the log. Returns true if it has no entries after the header's, so that any successor of that record
   * may drop the header. @throws TOO_FEW_REPLICAS
   */
  seal(name: string, header: LogHeader): Task<boolean>
  /** Whether this node is a member that has no entry after the header's. It may have missed some. */
  seemsFolded(header: LogHeader): boolean
  serve(from: PeerId, request: LogRequest<Changes>): Task<LogReply<Changes>>
  /** Closes every log of which this node has a replica, the latest first. @throws TOO_FEW_REPLICAS */
  closeAll(): Task<void>
  hasLogs(): boolean
}

export function createBucketLog<Ref extends BucketRecord, Request, Update, Changes>(
  ports: LogCommitPorts<Ref, Request, Update, Changes>
): BucketLog<Ref, Request, Changes> {
  const { view } = ports
  const state: LogState<Ref, Update, Changes> = createLogState<Ref, Update, Changes>({
    ...ports,
    call: (peer, request) => (peer === view.self ? serve(state, request) : ports.call(peer, request))
  })
  const { replicas } = state
  const read = createLogReader(state)
  inBackground(state, '', maintainLogs(state))

  return {
    read,
    serve: (_, request) => serve(state, request),
    readClosed: (name) => close(state, name),
    *checkpoint(name, horizon = 0) {
      const version = yield* read(name)
      const header = headerOf(version)
      if (header === undefined || (!version?.log?.entries.length && header.horizon >= horizon)) return
      const request = { type: 'checkpoint', name, id: header.id, horizon } as const
      const leader = header.members.slice(0, 1)
      const timeoutMs = QUORUM_MS + CHECKPOINT_REQUESTS * view.slackMs()
      const [done] = yield* accepting(state.ports, leader, request, { quorum: 1, timeoutMs })
      if (done === undefined) yield* close(state, name, header.id)
    },
    *seal(name, header) {
      stopLeading(state, name, header.id)
      return (yield* sealLog(state.ports, name, header, false))?.entries.length === 0
    },
    seemsFolded({ id, folded }) {
      const replica = replicas.all.get(id)
      return replica?.isSealed === false && lastIndex(replica) === folded
    },
    hasLogs: () => replicas.all.size > 0,
    *closeAll() {
      for (const replica of [...replicas.all.values()].sort((a, b) => b.usedMs - a.usedMs || 0))
        yield* endLog(state, replica)
    },
    committer: {
      commit: createLogCommit(state, ports),
      *version(name) {
        const ref = yield* read(name)
        if (ref?.root === undefined) throw noSuchBucket(name, ref)
        return ref
      }
    }
  }
}

function* serve<Ref extends BucketRecord, Changes>(
  state: LogState<Ref, unknown, Changes>,
  request: LogRequest<Changes>
): Task<LogReply<Changes>> {
  const { ports, replicas } = state
  const { name, id } = request
  switch (request.type) {
    case 'open':
      return yield* replicas.open(request)
    case 'store':
      yield* ports.storage.store(name, request.entry)
      return ACCEPTED
    case 'seal':
      if (stopLeading(state, name, id)) countFailure(state, name)
      return yield* replicas.seal(request)
    case 'read':
    case 'checkpoint':
      return yield* serveAsLeader(state, request)
    default:
      return yield* replicas.append(request)
  }
}

function* serveAsLeader<Ref extends BucketRecord, Changes>(
  state: LogState<Ref, unknown, Changes>,
  request: LogRequest<Changes> & { type: 'read' | 'checkpoint' }
): Task<LogReply<Changes>> {
  // A settlement may supersede an opening until it is final, and a reader need not compete with a closing.
  if (leaderOf(state, request) === undefined) yield* afterTransition(state, request.name)
  const leader = leaderOf(state, request)
  if (leader === undefined) return REFUSED
  if (request.type === 'checkpoint')
    return (yield* checkpointNow(state, leader, request.horizon)) ? ACCEPTED : REFUSED
  const { folded } = leader.header
  const entries = leader.entries.slice(0, leader.committed - folded)
  const page = pageOf(state.ports.changes, { folded, entries }, request.after)
  // Only a closing needs the tables, which grow with the number of writing nodes.
  return { ...page, entries: page.entries.map(({ changes }) => ({ changes, dedup: '' })) }
}
