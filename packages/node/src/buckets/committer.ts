/**
 * Adapter of the bucket commit path (`core/src/buckets`) to this node's rules, trees, refs and network. It
 * makes no decision about order, routing or retries, so it has no timer and no random call.
 */
import {
  type Applied,
  cidOf,
  editOf,
  isEncrypted,
  isInlined,
  REQUEST_TRAITS,
  runTask,
  systemRuntime,
  transact
} from '@cairn/blocks'
import {
  type BucketLeader,
  type BucketProposal,
  type BucketRegister,
  CairnError,
  commitClientTree,
  commitCreation,
  commitRemoval,
  createBucketLeader,
  encodeFields,
  facetsOf,
  horizonWindowMs,
  leaderView,
  omitUndefined,
  type PreparedCommit,
  withEdit,
  withLeadingFields,
  withoutHorizon,
  withTrailingHorizon
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { ChangedBucket } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import { type ClaimedChange, needMinCopies, type Request } from './batch.ts'
import type { BucketRefs, Update } from './bucket-refs.ts'
import { clientTree } from './client-commit.ts'
import { checkChanges } from './codec.ts'
import { claimsOfFiles, type FileClaimsDeps } from './file-claims.ts'
import type { FirstTree } from './first-tree.ts'
import { createForwardedPayloads } from './forwarded-payloads.ts'
import { createBatchTransport, type ForwardingDeps } from './forwarding.ts'
import { io } from './io.ts'
import { createNodeBucketLog, type LogDeps, type NodeBucketLog } from './log.ts'
import { type BucketRef, type BucketTree, type BucketTrees, sinceFieldOf } from './trees.ts'

type CommitterDeps = FileClaimsDeps & ForwardingDeps & LogDeps

export interface Committer {
  readonly log: NodeBucketLog
  /** Resolves once committed. @throws the refusal of the rules, NOT_FOUND, TOO_FEW_REPLICAS, BUSY */
  change(name: string, changes: Request): Promise<Applied>
  /** Returns false if the bucket exists. @param empty builds its first tree */
  create(
    name: string,
    empty: (former: RefRecordView | undefined) => Promise<FirstTree & { minCopies?: boolean }>
  ): Promise<boolean>
  /** @param refusal why this version may not be deleted, if so */
  remove(name: string, refusal: (tree: BucketTree) => Promise<CairnError | undefined>): Promise<void>
  /** Installs a tree that a client built. @throws REF_STALE only if that did not and will not happen */
  replace(name: string, changed: ChangedBucket): Promise<void>
}

export interface CommitterParts {
  readonly trees: BucketTrees
  readonly refs: BucketRefs
  /** Called for each commit to a bucket that overlays a directory. */
  onOverlay(name: string): void
  /** The date of delete markers, ms since 1970. */
  nowMs(): Promise<number>
}

export function createCommitter(shell: CommitterDeps, parts: CommitterParts): Committer {
  const register: BucketRegister<RefRecordView, Update> = {
    read: (name) => io(parts.refs.readRecord(name)),
    swap: (name, proposal) => io(swap(shell, parts, name, proposal))
  }
  const { pauses } = shell.refs
  const payloads = createForwardedPayloads()
  const log = createNodeBucketLog(shell, {
    ...parts,
    payloads,
    register,
    prepare: (ref, requests) => io(prepare(shell, parts, ref, requests))
  })
  const ports = {
    runtime: systemRuntime,
    traits: REQUEST_TRAITS,
    register: { ...register, read: log.readClosed }
  }
  const leader: BucketLeader<Request> = createBucketLeader({
    ...ports,
    view: leaderView(shell.core, shell.claimer.id),
    transport: createBatchTransport(shell, payloads, () => leader),
    committer: {
      ...log.committer,
      commit: (name, ...rest) => pauses.run(name, () => log.committer.commit(name, ...rest))
    },
    // Without a shared key each node has its own buckets. The wire format has no place for a file's key.
    isLocal: (changes) =>
      !shell.claimer.shared || changes.some(({ object }) => object !== undefined && isEncrypted(object.cid))
  })
  const newMetadata = () => encodeFields({ createdMs: Date.now(), createdBy: shell.id })
  return {
    log,
    async change(name, request) {
      shell.usable()
      const changes = request.map(withBytes)
      checkChanges(changes)
      return omitUndefined({ versioning: await runTask(leader.write(name, changes)) })
    },
    async create(name, build) {
      // Tools create their bucket on every run, and the attempt would close its log.
      if (parts.refs.local(name) !== undefined && (await runTask(log.read(name)))?.root !== undefined)
        return false
      const empty = (former: RefRecordView | undefined) =>
        io(
          build(former).then(({ root, blocks, fields = {}, minCopies }) => ({
            root,
            nodes: blocks,
            fields,
            minCopies,
            edit: { timeMs: Date.now() }
          }))
        )
      return await runTask(commitCreation(ports, name, { empty, metadata: newMetadata() }))
    },
    remove: (name, refusal) =>
      runTask(commitRemoval(ports, name, (ref) => io(parts.trees.open(ref).then(refusal)))),
    async replace(name, changed) {
      shell.usable()
      const tree = clientTree(shell, changed, Date.now())
      await runTask(
        pauses.run(name, () => commitClientTree(ports, name, { ...tree, metadata: newMetadata() }))
      )
    }
  }
}

async function prepare(
  shell: CommitterDeps,
  parts: CommitterParts,
  ref: BucketRef,
  requests: readonly Request[]
): Promise<PreparedCommit<Update>> {
  const { trees } = parts
  const [tree, nowMs] = await Promise.all([trees.open(ref), parts.nowMs()])
  const mismatches = requests.map((changes) => encryptionMismatch(tree, changes))
  const admitted = requests.map((changes, i) => (mismatches[i] === undefined ? changes : []))
  const transaction = await transact(tree, admitted, nowMs)
  const refused = transaction.outcomes.map((outcome, i) => mismatches[i] ?? outcome)
  const since = tree.root.equals(ref.root) ? {} : sinceFieldOf(ref, nowMs)
  const { root, blocks: nodes } = await trees.change(tree, transaction.changes)
  const isSame = root.equals(tree.root)
  const accepted = requests.filter((_, i) => typeof refused[i] !== 'object')
  const claims = await claimsOfFiles(shell, { ref, tree, accepted, added: isSame ? [] : transaction.added })
  if (isSame) return { refused, update: undefined }
  const edit = editOf(transaction.changes, Date.now())
  const fields = { ...transaction.fields, ...since }
  const minCopies = needMinCopies(accepted)
  return { refused, update: { root, nodes, ...claims, edit, isOverBase: tree.isOverBase, fields, minCopies } }
}

/** The bucket may have been re-created since the file was stored. That must not fail the other callers. */
function encryptionMismatch({ secret }: BucketTree, changes: Request): CairnError | undefined {
  if (secret !== undefined && changes.some(({ object, optimistic }) => optimistic && object === undefined))
    return new CairnError('BAD_REQUEST', 'nothing was deleted: the bucket was re-created with encryption')
  const found = changes.find(({ object }) => object && isEncrypted(object.cid) !== (secret !== undefined))
  if (found === undefined) return undefined
  const file = `the file for ${JSON.stringify(found.key)}`
  return secret === undefined
    ? new CairnError('REF_STALE', `${file} is encrypted, and the bucket is not`, { hint: 'retry the write' })
    : new CairnError('BAD_REQUEST', `the bucket is encrypted, and ${file} is not`, {
        hint: 'put it through a node that has the key of the bucket'
      })
}

async function swap(
  shell: CommitterDeps,
  { refs, onOverlay }: CommitterParts,
  name: string,
  { from, to, metadata, reserve, isMaintenance }: BucketProposal<RefRecordView, Update>
): Promise<RefRecordView> {
  const request = { ifSequence: from?.sequence ?? 0, metadata, isMaintenance }
  const before = from?.root
  if (to === 'removed') {
    return await shell.refs.set(name, { ...request, root: undefined, settle: true }, shell.claimer, {
      bucket: true
    })
  }
  const {
    isOverBase,
    hasUploads = false,
    edit,
    fields = {},
    ...update
  }: Update = to === 'same' ? { root: before as CID, nodes: [] } : to
  // Buckets retain no earlier versions, so that deleting frees space.
  const retention = before === undefined ? { keep: 0 } : {}
  const roots = { ...update, before: before ?? update.root, reserve, foldsLog: true }
  const next = withLeadingFields(to === 'same' ? metadata : withEdit(from, metadata, edit), fields)
  const clock = { nowMs: Date.now(), windowMs: horizonWindowMs(shell.core.config) }
  const after = await refs.point(name, roots, {
    ...request,
    ...retention,
    metadata:
      from === undefined || facetsOf(next).bucket?.hasLog === true
        ? withoutHorizon(next)
        : withTrailingHorizon(from, next, { ...clock, hasUploads })
  })
  if (isOverBase === true) onOverlay(name)
  return { ...after, root: update.root }
}

/** Turns an object inlined in its CID, such as an empty folder, into a one-block file. */
function withBytes(change: ClaimedChange): ClaimedChange {
  const { object } = change
  if (object === undefined || !isInlined(object.cid)) return change
  const bytes = object.cid.multihash.digest
  return { ...change, object: { ...object, cid: cidOf(bytes) }, bytes }
}
