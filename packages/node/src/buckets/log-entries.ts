/** The entries of a bucket's log: which writes can be one, their changes and claims, and their fold. */
import {
  editOf,
  FOLD_KEY,
  isEncrypted,
  isStepChange,
  keyOf,
  SETTINGS_KEY,
  transact,
  writeAbove
} from '@cairn/blocks'
import {
  claimSequence,
  facetsOf,
  includesFields,
  internalRefKind,
  isAboveHorizon,
  isUnreadable,
  type LogEntry,
  majorityOf,
  type PreparedCommit,
  refId
} from '@cairn/core'
import { INLINE_FILE_BYTES_MAX } from '../api/files.ts'
import type { RefRecordView } from '../api/refs.ts'
import { compressesNow } from '../blocks/deferred-compression.ts'
import { minimumOf } from '../blocks/min-copies.ts'
import { batchWriter, type TreeClaimsDeps } from '../claims/tree-claims.ts'
import type { Shell } from '../shell/shell.ts'
import type { Pending } from '../shell/uploads.ts'
import { needMinCopies, type Request } from './batch.ts'
import { blocksOf, type Update } from './bucket-refs.ts'
import { claimsOfFiles } from './file-claims.ts'
import { CHANGE_TRAITS, type Changes, type LoggedChange } from './log-codec.ts'
import { abandonFiles, type LogStorageDeps } from './log-storage.ts'
import { withFrames } from './payload-compression.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

export type EntryDeps = LogStorageDeps & TreeClaimsDeps & Pick<Shell, 'compression'>

/** An entry with its payloads, bytes. It fits into an RPC, also at the end of a page of entries. */
const ENTRY_BYTES_MAX = 700 * 1024
/** A fold of this many keys writes a delta, where each key would otherwise cost a path of the tree. */
const DELTA_CHANGES_MIN = 16

export interface EntryParts {
  readonly trees: BucketTrees
  /** The date of delete markers, ms since 1970. */
  nowMs(): Promise<number>
}

export async function isLoggable(
  shell: EntryDeps,
  { trees }: EntryParts,
  ref: BucketRef & Pick<RefRecordView, 'electorate'>,
  requests: readonly Request[]
): Promise<boolean> {
  const { claimer } = shell
  const { isDamaged, bucket } = facetsOf(ref.metadata)
  // Nodes watch the roots of internal buckets, and each state of a name that retains earlier ones is a root.
  if (!claimer.shared || internalRefKind(ref.name) !== undefined || ref.keep > 0) return false
  if (ref.lifetimeMs > 0 || isDamaged) return false
  if (requests.some((changes) => changes.some(needsRecord))) return false
  // An entry is certain to reach only the log's quorum.
  const quorum = bucket?.log?.quorum ?? Number.POSITIVE_INFINITY
  const copies = Math.min(quorum, majorityOf(ref.electorate))
  if (needMinCopies(requests) && copies < minimumOf(shell, ref.replicas)) return false
  // A step of a fold is no reason to open a log.
  if (!ref.log && requests.every(([first]) => first?.key === FOLD_KEY)) return false
  const { secret, isOverBase } = await trees.open(ref)
  return secret === undefined && !isOverBase
}

/** Settings and the steps of a rollback are in the record's metadata. Only `prepare` checks encryption. */
function needsRecord(change: Request[number]): boolean {
  const { key, object } = change
  return key === SETTINGS_KEY || isStepChange(change) || (object !== undefined && isEncrypted(object.cid))
}

export async function decide(
  shell: EntryDeps,
  parts: EntryParts,
  ref: BucketRef,
  requests: readonly Request[]
): Promise<PreparedCommit<Changes> | undefined> {
  const [tree, nowMs] = await Promise.all([parts.trees.open(ref), parts.nowMs()])
  const { changes, added, outcomes: refused, fields } = await transact(tree, requests, nowMs)
  if (!includesFields(ref.metadata, fields)) return undefined
  const accepted = requests.filter((_, i) => typeof refused[i] !== 'object')
  const own = { sequence: claimSequence(ref) + 1, replicas: ref.replicas }
  const uploads = new Map(accepted.flat().map(({ object, claimedAt }) => [object?.cid, claimedAt]))
  const isAdded = new Set(added)
  const logged = changes.map((change): LoggedChange => {
    const { key, object, bytes } = change
    if (object === undefined) return { key }
    if (!isAdded.has(change)) return { key, object }
    if (bytes !== undefined) return { key, object, claim: own, bytes }
    const sequence = uploads.get(object.cid) ?? 0
    return { key, object, claim: isAboveHorizon(ref, sequence) ? { ...own, sequence } : own }
  })
  const payloadBytes = logged.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
  if (payloadBytes + CHANGE_TRAITS.bytes(logged) > ENTRY_BYTES_MAX) return undefined
  const stored = added.filter(({ bytes }) => bytes === undefined)
  const { files = [] } = await claimsOfFiles(shell, { ref, tree, accepted, added: stored })
  if (files.length > 0) await claimStored(shell, { name: ref.name, ...own }, files, needMinCopies(accepted))
  if (logged.length === 0) return { refused, update: undefined }
  return { refused, update: compressesNow(shell, logged) ? await withFrames(logged) : logged }
}

/** Claims blocks for the bucket that no direct upload has, such as those of a copy. */
async function claimStored(
  shell: EntryDeps,
  { name, ...terms }: { name: string; sequence: number; replicas: number },
  blocks: readonly Pending[],
  minCopies: boolean
): Promise<void> {
  const claim = { id: refId({ owner: shell.claimer.id, name }, shell.crypto.sha256), ...terms }
  try {
    await batchWriter(shell, { ...claim, kind: 'ref', live: true }, { minCopies })(blocks)
  } catch (error) {
    await shell.claims.uploads.abandon(
      claim,
      blocks.map(({ cid }) => keyOf(cid))
    )
    throw error
  }
}

export async function fold(
  shell: EntryDeps,
  { trees }: EntryParts,
  ref: BucketRef,
  { entries, inDoubt }: { entries: readonly LogEntry<Changes>[]; inDoubt: number }
): Promise<Update | 'same'> {
  const all = entries.flatMap(({ changes }) => changes)
  const latest = new Map(all.map((change) => [change.key, change]))
  const changes = [...latest.values()]
  const isBusy = entries.length > 1 && changes.length >= DELTA_CHANGES_MIN
  const { root, blocks: nodes } = await trees
    .open(ref)
    .then((tree) => trees.change(tree, changes, { isBusy }))
    .catch((error: unknown) => {
      // The log of a bucket with lost blocks must close too, because a recovery works on its root.
      if (isUnreadable(error)) return writeAbove(ref.root, changes)
      throw error
    })
  await abandonFiles(
    shell,
    ref.name,
    all.filter((change) => latest.get(change.key) !== change)
  )
  if (root.equals(ref.root)) return 'same'
  // After a forced recovery, the blocks may be lost like any others.
  const isRecovery = facetsOf(ref.metadata).bucket?.log?.epoch !== ref.epoch
  const files =
    inDoubt === 0 || isRecovery ? [] : await blocksOf(shell, payloadsIn(entries.slice(-inDoubt), changes))
  return { root, nodes, files, edit: editOf(all, Date.now()) }
}

/** The files that may have travelled with these entries, and that remain after all changes. */
function payloadsIn(entries: readonly LogEntry<Changes>[], remaining: Changes) {
  const retained = new Set(remaining.map(({ object }) => `${object?.cid}`))
  return entries
    .flatMap(({ changes }) => changes)
    .flatMap(({ object, claim }) =>
      object && claim && object.size <= INLINE_FILE_BYTES_MAX ? { cid: object.cid } : []
    )
    .filter(({ cid }) => retained.has(`${cid}`))
}
