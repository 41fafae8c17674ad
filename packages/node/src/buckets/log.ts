/** Adapter of the bucket log (`core/src/buckets/log`) to this node's rules, trees, claims and network. */
import {
  editOf,
  FOLD_KEY,
  isStepChange,
  promiseTask,
  REQUEST_TRAITS,
  runTask,
  SETTINGS_KEY,
  systemRuntime,
  transact,
  writeAbove
} from '@cairn/blocks'
import {
  type BucketLog,
  type BucketRegister,
  CairnError,
  claimSequence,
  collectionHorizon,
  createBucketLog,
  DAMAGED_MARK,
  fromRefName,
  horizonWindowMs,
  isAboveHorizon,
  LOG_LIMITS,
  type LogCommitPorts,
  type LogEntry,
  type LogRequest,
  logMarkOf,
  logView,
  type PeerId,
  type PreparedCommit
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'
import type { Request } from './batch.ts'
import { blocksOf, type Update } from './bucket-refs.ts'
import { hasStopped } from './flatten.ts'
import type { ForwardedPayloads } from './forwarded-payloads.ts'
import { io } from './io.ts'
import {
  CHANGE_TRAITS,
  type Changes,
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
  type LoggedChange
} from './log-codec.ts'
import { abandonFiles, createLogStorage, holdersOf, type LogStorageDeps } from './log-storage.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

export type LogDeps = LogStorageDeps & Pick<Shell, 'transport' | 'rpcHandlers' | 'log'>

export type NodeBucketLog = BucketLog<RefRecordView, Request, Changes>
type Ports = LogCommitPorts<RefRecordView, Request, Update, Changes>

const SUBJECT = 'bucket log/1'
/** An entry with its payloads, bytes. It fits into an RPC, also at the end of a page of entries. */
const ENTRY_BYTES_MAX = 700 * 1024

/** A fold of this many keys writes a delta, where each key would otherwise cost a path of the tree. */
const DELTA_CHANGES_MIN = 16

export interface LogParts extends Pick<Ports, 'prepare'> {
  readonly register: BucketRegister<RefRecordView, Update>
  readonly trees: BucketTrees
  readonly payloads: ForwardedPayloads
  /** The date of delete markers, ms since 1970. */
  nowMs(): Promise<number>
}

export function createNodeBucketLog(shell: LogDeps, parts: LogParts): NodeBucketLog {
  const { claimer, core, refs } = shell
  const { payloads } = parts
  const view = logView(core, claimer.id, monotonicMs)
  const log = createBucketLog<RefRecordView, Request, Update, Changes>({
    ...{ runtime: systemRuntime, traits: REQUEST_TRAITS, changes: CHANGE_TRAITS, limits: LOG_LIMITS },
    ...{ view, register: parts.register, prepare: parts.prepare, storage: createLogStorage(shell) },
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
      return answer === undefined ? { type: 'refused' } : decodeReply(answer)
    },
    isStopped: () => hasStopped(shell),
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
    fold: (ref, entries, isLastInDoubt) => io(fold(shell, parts, ref, { entries, isLastInDoubt }))
  })
  if (!claimer.shared) return log
  shell.rpcHandlers.set(SUBJECT, async (from, content) =>
    encodeReply(
      hasStopped(shell)
        ? { type: 'refused' }
        : await runTask(log.serve(from, decodeRequest(content, payloads.find)))
    )
  )
  refs.logs.attach({
    close: async (name) => void (await runTask(log.readClosed(name))),
    closeAll: () => runTask(log.closeAll()),
    hasLogs: log.hasLogs
  })
  return log
}

/** A node that is no member gets only the payloads that it holds. */
function partFor(shell: LogDeps, peer: PeerId, request: LogRequest<Changes>): LogRequest<Changes> {
  if (request.type !== 'store') return request
  const changes = request.entry.changes.filter((change) => holdersOf(shell, change).includes(peer))
  return { ...request, entry: { dedup: '', changes } }
}

async function isLoggable(shell: LogDeps, { trees }: LogParts, ref: BucketRef, requests: readonly Request[]) {
  const isEntry = (change: Request[number]): boolean => {
    const { key, object, bytes, claimedAt } = change
    if (key === FOLD_KEY || key === SETTINGS_KEY || isStepChange(change)) return false
    return (
      object === undefined ||
      bytes !== undefined ||
      (claimedAt !== undefined && isAboveHorizon(ref, claimedAt))
    )
  }
  if (!shell.claimer.shared || !shell.refs.logs.journal.haveAllSpace()) return false
  // Each state of a name that retains earlier ones must be a root.
  if (ref.keep > 0 || ref.lifetimeMs > 0 || DAMAGED_MARK in ref.metadata) return false
  if (!requests.every((changes) => changes.every(isEntry))) return false
  const { secret, isOverBase } = await trees.open(ref)
  return secret === undefined && !isOverBase
}

async function decide(
  shell: LogDeps,
  parts: LogParts,
  ref: BucketRef,
  requests: readonly Request[]
): Promise<PreparedCommit<Changes> | undefined> {
  const [tree, nowMs] = await Promise.all([parts.trees.open(ref), parts.nowMs()])
  const { changes, added, outcomes: refused, marks } = await transact(tree, requests, nowMs)
  if (Object.entries(marks).some(([key, value]) => ref.metadata[key] !== value)) return undefined
  const { replicas } = ref
  const uploads = requests
    .flatMap((request, i) => (typeof refused[i] === 'object' ? [] : request))
    .flatMap(({ key, object, claimedAt }) =>
      object && claimedAt ? { key, object, claim: { sequence: claimedAt, replicas } } : []
    )
  const claims = new Map(uploads.map(({ object, claim }) => [object.cid, claim]))
  const own = { sequence: claimSequence(ref) + 1, replicas }
  const isAdded = new Set(added)
  const logged = changes.map((change): LoggedChange => {
    const { key, object, bytes } = change
    if (object === undefined) return { key }
    if (!isAdded.has(change)) return { key, object }
    return bytes === undefined
      ? { key, object, claim: claims.get(object.cid) }
      : { key, object, claim: own, bytes }
  })
  const payloadBytes = logged.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
  if (payloadBytes + CHANGE_TRAITS.bytes(logged) > ENTRY_BYTES_MAX) return undefined
  // A later request has replaced these, and their uploaders see a success.
  const retained = new Set(added.map(({ object }) => object?.cid))
  await abandonFiles(
    shell,
    ref.name,
    uploads.filter(({ object }) => !retained.has(object.cid))
  )
  return { refused, update: logged.length === 0 ? undefined : logged }
}

function ifUnreadable<T>(instead: () => T): (error: unknown) => T {
  return (error) => {
    if (CairnError.is(error, 'NO_PROVIDER') || CairnError.is(error, 'BLOCK_CORRUPT')) return instead()
    throw error
  }
}

async function fold(
  shell: LogDeps,
  { trees }: LogParts,
  ref: BucketRef,
  { entries, isLastInDoubt }: { entries: readonly LogEntry<Changes>[]; isLastInDoubt: boolean }
): Promise<Update | 'same'> {
  const all = entries.flatMap(({ changes }) => changes)
  const latest = new Map(all.map((change) => [change.key, change]))
  const changes = [...latest.values()]
  const isBusy = changes.length >= DELTA_CHANGES_MIN
  // The log of a bucket with lost blocks must close too, because a recovery works on its root.
  const { root, blocks: nodes } = await trees
    .open(ref)
    .then((tree) => trees.change(tree, changes, { isBusy }))
    .catch(ifUnreadable(() => writeAbove(ref.root, changes)))
  const replaced = all.filter((change) => latest.get(change.key) !== change)
  await abandonFiles(shell, ref.name, replaced).catch(
    ifUnreadable(() =>
      shell.log(
        'warn',
        `replaced objects of ${fromRefName(ref.name)} are unreadable: cairn fsck --repair frees them`
      )
    )
  )
  if (root.equals(ref.root)) return 'same'
  // After a forced recovery, the blocks may be lost like any others.
  const isRecovery = logMarkOf(ref.metadata)?.epoch !== ref.epoch
  const inDoubt = isLastInDoubt && !isRecovery ? (entries.at(-1)?.changes ?? []) : []
  const files = await blocksOf(
    shell,
    inDoubt.flatMap(({ object, claim }) => (object && claim ? { cid: object.cid } : []))
  )
  return { root, nodes, files, edit: editOf(all, Date.now()) }
}
