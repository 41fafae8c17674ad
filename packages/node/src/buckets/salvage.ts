/**
 * Search for the lost blocks of a name. A damaged name is flagged, so that updates and garbage collection
 * pass over those blocks, and a damaged bucket gets a tree that records its losses. Both are ordinary updates
 * by compare-and-swap, and repeating them changes nothing.
 */
import { setImmediate as othersFirst } from 'node:timers/promises'
import {
  type BucketRemains,
  CODECS,
  ciphertextIn,
  type Damage,
  dagBlocks,
  EMPTY_FILE,
  encryptedRoot,
  keptAs,
  type Losses,
  lossesOfTree,
  noLosses,
  openPart,
  readNode,
  retryConflicts,
  salvageBucket
} from '@cairn/blocks'
import {
  acceptanceFields,
  areLossesAccepted,
  CairnError,
  claimantOf,
  decodeRecord,
  type FieldChanges,
  facetsOf,
  fromRefName,
  groupOfPin,
  hasBucketHistory,
  includesFields,
  internalRefKind,
  isSwapConflict,
  KEYS_BUCKET,
  omitUndefined,
  refId,
  withLeadingFields
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { SalvageOptions } from '../api/buckets.ts'
import { claimedNodes } from '../blocks/claimed-nodes.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import { createFiles } from '../files/files.ts'
import { createClaimGroups, storedEntries } from '../names/claim-groups.ts'
import { type LossScan, withLossScan } from '../names/loss-scan.ts'
import { setPinRef } from '../names/pin-updates.ts'
import { withReplacedField } from '../names/replacement-time.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'
import type { Pending } from '../shell/uploads.ts'
import type { BucketRefs } from './bucket-refs.ts'
import { type CredentialCopyDeps, restoreCredentials } from './credential-copy.ts'
import { type EarlierState, earlierStatesOf, readableState } from './earlier-states.ts'
import type { BucketRef } from './trees.ts'

export type SalvageDeps = CredentialCopyDeps &
  Pick<Shell, 'secrets' | 'siblings' | 'trusted' | 'sleepers' | 'claims' | 'locks'>

type Salvaged = Losses & Pick<Damage, 'earlier'>

const UNDAMAGED: FieldChanges = { damage: undefined, acceptedLosses: undefined }

interface Job extends SalvageOptions {
  readonly shell: SalvageDeps
  readonly refs: BucketRefs
  readonly scan: LossScan
  orphans?: Promise<readonly CID[]>
  /** The earlier states that the name still claims, newest first. Read once it is known to be damaged. */
  states: readonly EarlierState[]
  /** Lost blocks that the commit has stored again. */
  rebuilt: number
  isNew: boolean
}

/** Implements `NodeBuckets.salvage`. */
export function salvage(deps: SalvageDeps, refs: BucketRefs, name: string, options: SalvageOptions) {
  // A lost index must be rebuilt, even if this node has it in its tree cache.
  const shell = { ...deps, reads: deps.reads.uncached }
  return withLossScan(shell, options, (scan) =>
    salvageName({ ...options, shell, refs, scan, states: [], rebuilt: 0, isNew: false }, name, options)
  )
}

async function salvageName(job: Job, name: string, options: SalvageOptions): Promise<Damage> {
  const { shell, refs, owner = shell.claimer.id } = job
  if (name === KEYS_BUCKET && owner === shell.claimer.id) await restoreCredentials(shell)
  const claimer = ownKey(shell, owner)
  // The group's index is rebuilt from its members first, so that the salvage finds it whole.
  if (claimer !== undefined && internalRefKind(name) === 'claim-group')
    await createClaimGroups({ ...shell, claimer }).reconcile(name, { gone: job.gone, afterLoss: true })
  let group: string | undefined
  const attempt = async (ref: Awaited<ReturnType<typeof read>>): Promise<Salvaged> => {
    if (ref?.root === undefined) return noLosses()
    group = claimer && pinOf(ref) ? groupOfPin(ref) : undefined
    await job.scan.add(rootsOfView(ref))
    return await salvageRef(job, { ...ref, root: ref.root })
  }
  const read = async () => {
    const known = await shell.refs.get({ owner, name })
    // A pin is read without a quorum.
    return known && pinOf(known) ? known : await shell.refs.get({ owner, name }, { latest: true })
  }
  const losses = await retryConflicts(read, attempt).catch((cause: unknown) => {
    if (!isSwapConflict(cause)) throw cause
    const message = `the losses of ${fromRefName(name)} were not recorded: other updates kept intervening`
    throw new CairnError('BUSY', message, { hint: 'pause its writers, and repeat the command', cause })
  })
  // The claims of a backup state are its group's, which no listing shows, so the group is flagged with it.
  if (group !== undefined && (await isGroupOutdated(job, { owner, name: group }, name)))
    await salvage(shell, refs, group, options)
  // The scan does not count the files below a node that was lost and has been rebuilt.
  const blocks = Math.max(0, job.scan.count() - job.rebuilt) || losses.objectCount
  return { ...losses, blocks, isNew: job.isNew && blocks > 0 }
}

/** Whether a group's flag differs from that of the scanned pin, or the group has lost the pin's entry. */
async function isGroupOutdated({ shell, scan, gone }: Job, group: RefName, pin: string): Promise<boolean> {
  const ref = await shell.refs.get(group)
  if (ref === undefined) return false // the review of backup states creates it again
  const isFlagged = facetsOf(ref.metadata).isDamaged
  if (isFlagged !== scan.count() > 0) return true
  return !(await storedEntries(shell, ref.root, gone)).some((entry) => entry.pin === pin)
}

async function salvageRef(job: Job, found: BucketRef): Promise<Salvaged> {
  const { shell, scan } = job
  const isFlagged = facetsOf(found.metadata).isDamaged
  if (scan.count() === 0 && !isFlagged) return noLosses()
  // A pin's root never changes, and other keys' names cannot be signed here.
  const isOwn = ownKey(shell, found.owner) !== undefined
  const ref = isOwn ? await setFields(job, found, damageFields(job)) : found
  job.isNew ||= isOwn && (!isFlagged || exceedsAcceptance(job, found))
  job.states = await earlierStatesOf(shell, ref)
  const earlier = await readableState(job, ref.root)
  // The first write by key makes a directory a bucket. If that write is lost, the directory is what remains.
  const wasDirectory = scan.isLost(ref.root) && earlier && !(await isBucket(job, earlier.root))
  const isRebuilt = !wasDirectory && (await isBucket(job, ref.root, ref))
  const { losses, after = ref } = isRebuilt
    ? await rebuildBucket(job, ref, isOwn && pinOf(ref) === undefined && (await isInUse(shell, ref)))
    : { losses: await lossesOfDirectory(job, ref.root), after: undefined }
  if (isOwn && scan.count() <= job.rebuilt && losses.objectCount === 0) await setFields(job, after, UNDAMAGED)
  if (earlier === undefined || (isRebuilt && losses.objectCount === 0)) return losses
  return { ...losses, earlier: { root: `${earlier.root}`, sequence: earlier.sequence } }
}

/** Buckets are written by their name alone, and this node's own name hides that of a sibling. */
async function isInUse({ claimer, refs }: SalvageDeps, { owner, name }: BucketRef): Promise<boolean> {
  return owner === claimer.id || (await refs.get({ owner: claimer.id, name }))?.owner === owner
}

function exceedsAcceptance({ scan }: Job, ref: BucketRef): boolean {
  return facetsOf(ref.metadata).damage === 'accepted' && !areLossesAccepted(ref, scan.lost())
}

function damageFields({ accept, scan }: Job): FieldChanges {
  if (accept !== true) return { ...UNDAMAGED, damage: 'unaccepted' }
  return acceptanceFields(scan.lost())
}

async function setFields({ shell }: Job, ref: BucketRef, fields: FieldChanges): Promise<BucketRef> {
  if (includesFields(ref.metadata, fields)) return ref
  const { refs } = shell
  const claimer = ownKey(shell, ref.owner) ?? shell.claimer
  const metadata = withLeadingFields(ref.metadata, fields)
  const update = { root: 'same', ifSequence: ref.sequence, metadata, settle: true } as const
  if (pinOf(ref) !== undefined) {
    await setPinRef({ refs, claimer }, ref.name, { ...update, anew: true })
    return { ...ref, metadata }
  }
  return { ...(await refs.set(ref.name, update, claimer)), root: ref.root }
}

/** @param ref the record that has this root, which must tell if the root is lost */
async function isBucket({ shell, scan }: Job, root: CID, ref?: BucketRef): Promise<boolean> {
  if (root.code !== CODECS['dag-pb']) return false
  if (!scan.isLost(root)) return readNode(root, await shell.reads.get(root)).type === 'bucket'
  if (ref === undefined) return false
  const meaning = decodeRecord(ref)
  return meaning.type !== 'pin' && hasBucketHistory(meaning) && meaning.put?.root !== `${root}`
}

/** Only a client can read the paths in an encrypted tree. */
async function lossesOfDirectory({ shell, scan }: Job, root: CID): Promise<Losses> {
  const getBlock = (cid: CID) => shell.reads.get(cid)
  if (!scan.isLost(root) && encryptedRoot(root, await getBlock(root)) !== undefined) return noLosses()
  return await lossesOfTree(root, { getBlock, isLost: scan.isLost })
}

async function* noBytes(): AsyncGenerator<Uint8Array> {}

async function rebuildBucket(
  job: Job,
  ref: BucketRef,
  isWritable: boolean
): Promise<{ losses: Losses; after: BucketRef }> {
  const { shell, scan } = job
  const { remains, secret, usesHistory } = await openRemains(job, ref)
  const empty = secret && (await createFiles(shell, secret).put(noBytes(), { inline: true }))
  try {
    const { root, nodes, fields, losses, isNew } = await salvageBucket(ref.root, remains, {
      metadata: ref.metadata,
      secret,
      emptyFile: empty?.cid ?? EMPTY_FILE,
      // A lost S3 key is of no use, and must not fail the listing of the others.
      discard: ref.name === KEYS_BUCKET ? 'all' : job.discardRanges ? 'ranges' : undefined,
      nowMs: Date.now(),
      async pause() {
        await othersFirst()
        job.signal?.throwIfAborted()
        shell.usable()
      }
    })
    const rebuilt = [...nodes.values()].filter(({ cid }) => scan.isLost(cid))
    if (!isWritable || (root.equals(ref.root) && rebuilt.length === 0)) return { losses, after: ref }
    const added = new Map<string, Pending>(nodes)
    if (empty !== undefined)
      added.set(`${keptAs(empty.cid)}`, { cid: keptAs(empty.cid), ...omitUndefined({ bytes: empty.bytes }) })
    // The blocks of an earlier root may have been released, so all are claimed again.
    const skip = (cid: CID) => !added.has(`${cid}`) && (!usesHistory() || scan.isLost(cid))
    const get = async (cid: CID) => added.get(`${cid}`)?.bytes ?? (await shell.reads.get(cid))
    const files: Pending[] = []
    for await (const { cid } of dagBlocks(root, get, { skip, unread: true }))
      files.push(added.get(`${cid}`) ?? { cid })
    // A lost range may now have the objects of an earlier state.
    const metadata = withReplacedField(withLeadingFields(ref.metadata, fields), Date.now())
    const update = { ifSequence: ref.sequence, metadata }
    const after = await job.refs.point(
      ref.name,
      { root, before: ref.root, nodes: [], files, reserve: true },
      update
    )
    job.isNew ||= isNew
    // A new node may also equal a block of an earlier state, such as the empty root. That repairs nothing.
    job.rebuilt = rebuilt.filter(({ cid }) => scan.isCounted(cid)).length
    return { losses, after: { ...after, root } }
  } finally {
    await empty?.release()
  }
}

/** @throws CairnError WRONG_SECRET if the bucket is encrypted, and this node lacks its key */
async function openRemains(job: Job, ref: BucketRef) {
  const { shell, scan } = job
  const secrets = await shell.secrets()
  const open = async (cid: CID) => {
    const bytes = new Uint8Array(await shell.reads.get(cid))
    return (ciphertextIn(cid, bytes) && (await openPart(secrets, cid, bytes))) ?? { bytes, secret: undefined }
  }
  // Roots from before a removal belong to another bucket.
  const end = ref.history.findIndex(({ root }) => root === undefined)
  const history = ref.history.slice(0, end < 0 ? undefined : end)
  const older = job.states.filter(({ sequence }) => sequence < (history.at(-1)?.sequence ?? 0))
  const roots = [ref, ...history, ...older].flatMap(({ root }) => root ?? [])
  let usesHistory = false
  const remains: BucketRemains = {
    getBlock: async (cid) => (await open(cid)).bytes,
    isLost: scan.isLost,
    orphans: () => orphansOf(job, ref),
    async *retainedRoots() {
      for (const { root } of job.states) {
        await scan.addOthers([root])
        if (scan.isLost(root)) continue
        if (!(await isBucket(job, root))) return
        usesHistory = true
        yield root
      }
    },
    async rootBefore(lost) {
      const at = roots.findLastIndex((root) => root.equals(lost))
      for (const root of at < 0 ? [] : roots.slice(at + 1)) {
        await scan.addOthers([root])
        if (scan.isLost(root)) continue
        if (!(await isBucket(job, root))) break
        usesHistory = true
        return root
      }
      return undefined
    }
  }
  const top = scan.isLost(ref.root)
    ? ((await remains.rootBefore(ref.root)) ?? (await remains.orphans())[0])
    : ref.root
  const secret = top === undefined ? secretWithoutIndex(shell, ref, secrets) : (await open(top)).secret
  return { remains, secret, usesHistory: () => usesHistory }
}

/** The key of a bucket that has no index block left. @throws CairnError DATA_LOST if it is unknown */
function secretWithoutIndex(
  shell: SalvageDeps,
  { name, metadata }: BucketRef,
  secrets: readonly Uint8Array[]
) {
  const { hasPut, bucket } = facetsOf(metadata)
  if (bucket?.isCounted || shell.network.personal) return secrets[0] ?? noKey(name)
  // Rules need counters, which set a field of an encrypted bucket. A put may have replaced a plain tree.
  const isPlain = bucket?.rules !== undefined || (bucket?.isPlain && !hasPut)
  if (isPlain || name === KEYS_BUCKET) return undefined
  const message = `all of ${fromRefName(name)} is lost; it may have been encrypted, so it is not rebuilt`
  throw new CairnError('DATA_LOST', message, {
    hint: 'remove the bucket, and create it again'
  })
}

/** Searched once. Those of the S3 keys are left alone, because they could bring back a revoked key. */
function orphansOf(job: Job, ref: BucketRef): Promise<readonly CID[]> {
  const { shell, scan } = job
  const search = async (): Promise<readonly CID[]> => {
    const { sha256 } = shell.crypto
    const claimant = claimantOf({ kind: 'ref', owner: shell.claimer.id, id: refId(ref, sha256) }, sha256)
    const found = ref.name === KEYS_BUCKET ? [] : await claimedNodes(shell, claimant)
    const orphans = await scan.outside(found)
    await scan.addOthers(orphans)
    return orphans
  }
  job.orphans ??= search()
  return job.orphans
}

function noKey(name: string): never {
  throw new CairnError('WRONG_SECRET', `${fromRefName(name)} is encrypted, and this node has no key`, {
    hint: 'repeat the command on a node that has the key'
  })
}
