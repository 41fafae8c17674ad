/** Adapter of the bucket log (`core/src/buckets/log`) to this node's rules, trees, claims and network. */

import { promiseTask, REQUEST_TRAITS, runTask, systemRuntime } from '@cairn/blocks'
import { freeNow } from '@cairn/blocks/hashing'
import {
  type BucketLog,
  type BucketRegister,
  CairnError,
  collectionHorizon,
  createBucketLog,
  fromRefName,
  horizonWindowMs,
  LOG_LIMITS,
  type LogCommitPorts,
  type LogRequest,
  logView,
  type PeerId
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { backgroundTimer } from '../base/background-timer.ts'
import { asCairnError } from '../base/errors.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import type { Request } from './batch.ts'
import type { Update } from './bucket-refs.ts'
import { hasStopped } from './flatten.ts'
import type { ForwardedPayloads } from './forwarded-payloads.ts'
import { io } from './io.ts'
import {
  CHANGE_TRAITS,
  type Changes,
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest
} from './log-codec.ts'
import { decide, type EntryDeps, type EntryParts, fold, isLoggable } from './log-entries.ts'
import { createLogStorage, holdersOf } from './log-storage.ts'

export type LogDeps = EntryDeps & Pick<Shell, 'transport' | 'rpcHandlers' | 'log'>

export type NodeBucketLog = BucketLog<RefRecordView, Request, Changes>
type Ports = LogCommitPorts<RefRecordView, Request, Update, Changes>

const SUBJECT = 'bucket log/1'
/** The maintenance of the logs must not keep a stopped node's process alive. */
const runtime = { ...systemRuntime, after: backgroundTimer }

export interface LogParts extends EntryParts, Pick<Ports, 'prepare'> {
  readonly register: BucketRegister<RefRecordView, Update>
  readonly payloads: ForwardedPayloads
}

export function createNodeBucketLog(shell: LogDeps, parts: LogParts): NodeBucketLog {
  const { claimer, core, refs } = shell
  const { payloads } = parts
  const view = logView(core, claimer.id, monotonicMs)
  const log = createBucketLog<RefRecordView, Request, Update, Changes>({
    runtime,
    traits: REQUEST_TRAITS,
    changes: CHANGE_TRAITS,
    limits: LOG_LIMITS,
    view,
    register: parts.register,
    prepare: parts.prepare,
    storage: createLogStorage(shell),
    known: (name) => (claimer.shared ? refs.local({ owner: claimer.id, name }) : undefined),
    holdersOf: (changes) => [...new Set(changes.flatMap((change) => holdersOf(shell, change)))],
    horizonOf: collectionHorizon,
    horizonMs: () => horizonWindowMs(core.config) / 2,
    *call(peer, request) {
      const content = encodeRequest(
        partFor(shell, peer, request),
        (bytes) => payloads.senderOf(bytes) === peer
      )
      const answer = yield* promiseTask(shell.transport.call(peer, SUBJECT, content))
      freeNow(content) // left to the garbage collector, payloads cause full collections
      return answer === undefined ? { type: 'refused' } : decodeReply(answer)
    },
    isStopped: () => !claimer.shared || hasStopped(shell),
    onError(name, error) {
      // Status reports a lost quorum.
      if (hasStopped(shell) || CairnError.is(error, 'TOO_FEW_REPLICAS')) return
      shell.log(
        'warn',
        `could not close the log of bucket ${fromRefName(name)} yet: ${asCairnError(error).message}`
      )
    },
    isLoggable: (ref, requests) => io(isLoggable(shell, parts, ref, requests)),
    decide: (ref, requests) => io(decide(shell, parts, ref, requests)),
    fold: (ref, entries, inDoubt) => io(fold(shell, parts, ref, { entries, inDoubt }))
  })
  if (!claimer.shared) return log
  shell.rpcHandlers.set(SUBJECT, async (from, content) =>
    encodeReply(
      hasStopped(shell)
        ? { type: 'refused' }
        : await runTask(log.serve(from, decodeRequest(content, payloads.find)))
    )
  )
  refs.logs.attach(log)
  return log
}

/** A node that is no member gets only the payloads that it holds. */
function partFor(shell: LogDeps, peer: PeerId, request: LogRequest<Changes>): LogRequest<Changes> {
  if (request.type !== 'store') return request
  const changes = request.entry.changes.filter((change) => holdersOf(shell, change).includes(peer))
  return { ...request, entry: { dedup: '', changes } }
}
