/**
 * Bucket trees behind an LRU cache of their nodes, because every read and write starts at the root. A ref
 * that points to a file or directory is opened as an empty bucket that overlays it.
 */
import {
  type Activity,
  applyChanges,
  type Base,
  type Block,
  type BucketSnapshot,
  bucketOver,
  ciphertextIn,
  createMemoryTables,
  encryptedRoot,
  FOLD_KEY,
  type GetBlock,
  idOfCid,
  isBucketLeaf,
  isDeltaBlock,
  isEncrypted,
  isOverBase,
  isStepChange,
  linked,
  lostRangesOf,
  type ObjectChange,
  objectReader,
  openPart,
  paceCommit,
  pageOf,
  readNode,
  recordCids,
  sealBucket,
  writeBucket
} from '@cairn/blocks'
import {
  CairnError,
  createLru,
  type FieldChanges,
  facetsOf,
  fromRefName,
  type LoggedBucket
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import { dateMs, putMsOf, replacedMsOf } from '../names/replacement-time.ts'
import type { Shell } from '../shell/shell.ts'

/** Size limit of the cache of inner nodes and deltas: enough for a few million objects. */
const NODE_CACHE_BYTES_MAX = 12 * 1024 * 1024
/** Leaves have their own cache, so that random keys and listings do not evict the nodes above them. */
const LEAF_CACHE_BYTES_MAX = 8 * 1024 * 1024

/** Buckets whose recent commits are counted. */
const ACTIVITIES_MAX = 1_000

/** Limit on cached overlay roots. */
const OVERLAYS_MAX = 100

/** Creation time and put time of a name. Each defaults to the other, or to 0. */
export function timesOf(metadata: Readonly<Record<string, string>>): { createdMs: number; putMs: number } {
  const createdMs = dateMs(facetsOf(metadata).createdMs)
  const putMs = putMsOf(metadata)
  return { createdMs: createdMs || putMs, putMs: putMs || createdMs }
}

/** When the bucket got its first objects. Undefined if its ref does not record that. */
export function sinceOf(metadata: Readonly<Record<string, string>>): number | undefined {
  const { createdMs, putMs } = timesOf(metadata)
  return Math.max(createdMs, putMs, dateMs(facetsOf(metadata).bucket?.bucketSinceMs)) || undefined
}

/** Fields for the first write to a directory. One that `ref set` brought has no put time of its own. */
export function sinceFieldOf({ root, metadata }: BucketRef, nowMs: number): FieldChanges {
  return facetsOf(metadata).put?.root === `${root}` ? {} : { bucketSinceMs: nowMs }
}

export interface BucketTree extends BucketSnapshot {
  readonly name: string
  /** The root of the bucket: a tree, or a delta above one. */
  readonly root: CID
  readonly getBlock: GetBlock
  /** True if the bucket overlays a directory. */
  readonly isOverBase: boolean
  /** The encryption key. Undefined for a plain bucket. */
  readonly secret: Uint8Array | undefined
}

export interface BucketTrees {
  /** @throws WRONG_SECRET if this node cannot decrypt it */
  open(ref: BucketRef, signal?: AbortSignal): Promise<BucketTree>
  /** The key that encrypts the ref's content. Undefined if it is plain. @throws WRONG_SECRET */
  secretOf(ref: BucketRef): Promise<Uint8Array | undefined>
  /**
   * Applies the changes, and returns the new root and its new blocks, which are cached. The root may change
   * although no object does, because a commit also does a step of a fold.
   */
  change(
    of: BucketTree,
    changes: readonly ObjectChange[],
    options?: { isBusy: boolean }
  ): Promise<{ root: CID; blocks: readonly Block[] }>
}

export type BucketRef = LoggedBucket<RefRecordView, readonly ObjectChange[]> & { root: CID }

/** @param mayDefer whether a busy plain bucket may get deltas now */
export function createBucketTrees(
  { reads, secrets }: Pick<Shell, 'reads' | 'secrets'>,
  mayDefer: () => boolean = () => false
): BucketTrees {
  const activities = createLru<string, Activity>({ max: ACTIVITIES_MAX })
  const snapshotWith = createMemoryTables()
  /** The encryption key of each decrypted node, by its plain bytes. */
  const secretByNode = new WeakMap<Uint8Array, Uint8Array>()
  const nodes = createLru<string, Uint8Array>({ max: NODE_CACHE_BYTES_MAX, weigh: ({ length }) => length })
  const leaves = createLru<string, Uint8Array>({ max: LEAF_CACHE_BYTES_MAX, weigh: ({ length }) => length })
  /** Node reads in flight. Callers share them, because after a commit all readers need the same few nodes. */
  const inFlight = new Map<string, Promise<Uint8Array>>()
  /** Nodes known to be bucket roots, so that a request need not decode them again. */
  const roots = new WeakSet<Uint8Array>()
  /** Roots of empty overlays, by their base. */
  const overlays = new Map<string, Block>()

  const remember = (cid: CID, bytes: Uint8Array): void => {
    const cache = isBucketLeaf(bytes) ? leaves : nodes
    const id = idOfCid(cid.bytes)
    if (cache.peek(id) === undefined) cache.set(id, bytes)
  }
  const read = async (cid: CID, signal?: AbortSignal): Promise<Uint8Array> => {
    const copy = new Uint8Array(await reads.get(cid, signal))
    // Encryption keys are read from disk each time.
    const part = ciphertextIn(cid, copy) && (await openPart(await secrets(), cid, copy))
    if (part !== undefined) secretByNode.set(part.bytes, part.secret)
    const bytes = part?.bytes ?? copy
    remember(cid, bytes)
    return bytes
  }
  const getBlock =
    (signal?: AbortSignal): GetBlock =>
    async (cid) => {
      const id = idOfCid(cid.bytes)
      const known = nodes.get(id) ?? leaves.get(id)
      if (known !== undefined) return known
      if (signal !== undefined) return await read(cid, signal)
      const reading = inFlight.get(id) ?? read(cid).finally(() => inFlight.delete(id))
      inFlight.set(id, reading)
      return await reading
    }
  const isBucket = (ref: BucketRef, first: Uint8Array): boolean => {
    if (roots.has(first)) return true
    if (encryptedRoot(ref.root, first) !== undefined) throw noBucket(ref)
    if (readNode(ref.root, first).type !== 'bucket') return false
    roots.add(first)
    return true
  }
  const overlayOf = (ref: BucketRef, first: Uint8Array): Block => {
    const base = baseOf(ref)
    const id = JSON.stringify([`${base.cid}`, base.name, base.modifiedMs, `${base.digests}`])
    const overlay = overlays.get(id) ?? bucketOver(base, first)
    if (overlays.size >= OVERLAYS_MAX) overlays.clear()
    overlays.set(id, overlay)
    return overlay
  }
  const changePlain = async (
    { name, root, getBlock: get }: BucketTree,
    changes: readonly ObjectChange[],
    isBusy: boolean
  ) => {
    const nowMs = performance.now()
    const hasDeltas = isDeltaBlock({ cid: root, bytes: await get(root) })
    const { pace, activity } = paceCommit(activities.get(name), {
      changes,
      hasDeltas,
      isBusy,
      mayDefer: mayDefer(),
      nowMs
    })
    const own = changes.filter((change) => change.key !== FOLD_KEY && !isStepChange(change))
    const written = await writeBucket(root, own, get, { pace })
    activities.set(name, written.hasFolded ? { ...activity, foldedMs: nowMs } : activity)
    return written
  }
  return {
    async open(ref, signal) {
      const first = await getBlock(signal)(ref.root)
      const get = getBlock(signal)
      if (ref.log !== undefined && ref.log.entries.length > 0) {
        const { name, root } = ref
        return {
          name,
          root,
          getBlock: get,
          ...snapshotWith(ref.log, root, get),
          isOverBase: false,
          secret: undefined
        }
      }
      if (isBucket(ref, first)) {
        const isOverlay = isOverBase({ cid: ref.root, bytes: first })
        return {
          ...snapshotOf(ref.name, ref.root, get),
          isOverBase: isOverlay,
          secret: secretByNode.get(first)
        }
      }
      const { cid: root, bytes } = overlayOf(ref, first)
      const getWithOverlay: GetBlock = async (cid) => (cid.equals(root) ? bytes : await get(cid))
      return { ...snapshotOf(ref.name, root, getWithOverlay), isOverBase: true, secret: undefined }
    },
    async secretOf(ref) {
      return secretByNode.get(await getBlock()(ref.root))
    },
    async change(tree, changes, { isBusy = false } = { isBusy: false }) {
      const { root, getBlock: get, secret } = tree
      if (secret === undefined) {
        checkPlain(changes)
        const changed = await changePlain(tree, changes, isBusy)
        for (const { cid, bytes } of changed.blocks) remember(cid, bytes)
        return changed
      }
      const changed = await sealBucket(secret, await applyChanges(root, changes.map(linked), get))
      for (const { cid, bytes } of changed.plain) {
        secretByNode.set(bytes, secret)
        remember(cid, bytes)
      }
      return changed
    }
  }
}

function snapshotOf(name: string, root: CID, getBlock: GetBlock): Omit<BucketTree, 'isOverBase' | 'secret'> {
  const { get, find } = objectReader(root, getBlock)
  return {
    name,
    root,
    getBlock,
    get,
    page: (options) => pageOf(root, getBlock, options),
    lost: { ranges: () => lostRangesOf(root, getBlock), find }
  }
}

/** @throws CairnError REF_STALE if the bucket was still encrypted when the file was stored */
function checkPlain(changes: readonly ObjectChange[]): void {
  const found = changes.find(({ object }) => object !== undefined && isEncrypted(object.cid))
  if (found === undefined) return
  throw new CairnError(
    'REF_STALE',
    `the file for ${JSON.stringify(found.key)} is encrypted, and the bucket is not`,
    {
      hint: 'retry the write'
    }
  )
}

function noBucket({ name }: RefRecordView): CairnError {
  return new CairnError('WRONG_SECRET', `${fromRefName(name)} holds encrypted files and is not a bucket`, {
    hint: 'read a file with: cairn cat NAME/KEY'
  })
}

function baseOf({ name, root, metadata }: BucketRef): Base {
  const [digests] = recordCids(facetsOf(metadata).digests)
  return { cid: root, name: fromRefName(name), modifiedMs: replacedMsOf(metadata), digests }
}
