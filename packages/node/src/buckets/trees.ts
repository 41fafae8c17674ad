/**
 * Bucket trees behind an LRU cache of their nodes, because every read and write starts at the root. A ref
 * that points to a file or directory is opened as an empty bucket that overlays it.
 */
import {
  applyChanges,
  type Base,
  type Block,
  bucketOver,
  encryptedRoot,
  type GetBlock,
  isEncrypted,
  isOverBase,
  linked,
  type ObjectChange,
  openPart,
  readNode,
  recordCids,
  sealBucket,
  sealedIn
} from '@cairn/blocks'
import { BUCKET_CREATED, CairnError, fromRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'

/** How many bytes of nodes are remembered. They are enough for those above some millions of objects. */
const REMEMBERED_BYTES_MAX = 16 * 1024 * 1024

/** For how many directories it is remembered what a bucket over them begins with. */
const OVERS_MAX = 100

/**
 * The key in the metadata of a name that files were put under. It has the root, its bytes, and when it was
 * put.
 */
const PUT = 'put'
/** The last time that a date can be, ms. */
const DATE_MS_MAX = 8.64e15

/** When the name was made, and when its files were put: each stands in for the other, 0 for both. */
export function timesOf(metadata: Readonly<Record<string, string>>): { createdMs: number; putMs: number } {
  const createdMs = dateMs(metadata[BUCKET_CREATED])
  const putMs = dateMs(metadata[PUT]?.split(' ')[2])
  return { createdMs: createdMs || putMs, putMs: putMs || createdMs }
}

/** The time in a text. 0 if it is no date, because people write metadata, too. */
function dateMs(text: string | undefined): number {
  const ms = Number(text)
  return Number.isInteger(ms) && ms > 0 && ms <= DATE_MS_MAX ? ms : 0
}

export interface BucketTree {
  /** The root of the bucket. */
  readonly root: CID
  readonly getBlock: GetBlock
  /** Whether its objects are those of a directory, as far as they were not changed. */
  readonly isOverBase: boolean
  /** The secret that encrypts the bucket. Undefined for a plain one. */
  readonly secret: Uint8Array | undefined
}

export interface BucketTrees {
  /** @throws WRONG_SECRET where this node can't read it */
  open(ref: BucketRef, signal?: AbortSignal): Promise<BucketTree>
  /** The secret that encrypts what the ref points to. Undefined for anything plain. @throws WRONG_SECRET */
  secretOf(ref: BucketRef): Promise<Uint8Array | undefined>
  /**
   * Makes the changes, and returns the new bucket. Its new nodes are remembered, because they will be read
   * next.
   */
  change(of: BucketTree, changes: readonly ObjectChange[]): Promise<{ root: CID; blocks: readonly Block[] }>
}

export type BucketRef = RefRecordView & { root: CID }

export function createBucketTrees({ reads, secrets }: Pick<Shell, 'reads' | 'secrets'>): BucketTrees {
  /** For nodes that were encrypted, by their plain bytes, the secret that opened them. */
  const openedWith = new WeakMap<Uint8Array, Uint8Array>()
  const nodes = new Map<string, Uint8Array>()
  /**
   * Reads of nodes that are under way. Callers share them, because after each change all who ask for objects
   * want the same few.
   */
  const underWay = new Map<string, Promise<Uint8Array>>()
  let bytesRemembered = 0
  /** Nodes that were found to be roots of buckets, because each request asks for that. */
  const roots = new WeakSet<Uint8Array>()
  /** Roots of buckets whose base is all that they have, by what is told of that. */
  const overs = new Map<string, Block>()

  const remember = (cid: CID, bytes: Uint8Array): void => {
    if (nodes.has(`${cid}`)) return
    nodes.set(`${cid}`, bytes)
    bytesRemembered += bytes.length
    for (const [oldest, { length }] of nodes) {
      if (bytesRemembered <= REMEMBERED_BYTES_MAX) break
      nodes.delete(oldest)
      bytesRemembered -= length
    }
  }
  const read = async (cid: CID, signal?: AbortSignal): Promise<Uint8Array> => {
    const kept = new Uint8Array(await reads.get(cid, signal))
    // Secrets are read from their files each time.
    const part = sealedIn(cid, kept) && (await openPart(await secrets(), cid, kept))
    if (part !== undefined) openedWith.set(part.bytes, part.secret)
    const bytes = part?.bytes ?? kept
    remember(cid, bytes)
    return bytes
  }
  const getBlock =
    (signal?: AbortSignal): GetBlock =>
    async (cid) => {
      const id = `${cid}`
      const known = nodes.get(id)
      if (known !== undefined) {
        nodes.delete(id) // and in again as the latest
        nodes.set(id, known)
        return known
      }
      if (signal !== undefined) return await read(cid, signal)
      const reading = underWay.get(id) ?? read(cid).finally(() => underWay.delete(id))
      underWay.set(id, reading)
      return await reading
    }
  const isBucket = (ref: BucketRef, first: Uint8Array): boolean => {
    if (roots.has(first)) return true
    if (encryptedRoot(ref.root, first) !== undefined) throw noBucket(ref)
    if (readNode(ref.root, first).type !== 'bucket') return false
    roots.add(first)
    return true
  }
  const overOf = (ref: BucketRef, first: Uint8Array): Block => {
    const base = baseOf(ref)
    const id = JSON.stringify([`${base.cid}`, base.name, base.modifiedMs, `${base.digests}`])
    const over = overs.get(id) ?? bucketOver(base, first)
    if (overs.size >= OVERS_MAX) overs.clear()
    overs.set(id, over)
    return over
  }
  return {
    async open(ref, signal) {
      const first = await getBlock(signal)(ref.root)
      const get = getBlock(signal)
      if (isBucket(ref, first)) {
        const isOver = isOverBase({ cid: ref.root, bytes: first })
        return { root: ref.root, isOverBase: isOver, secret: openedWith.get(first), getBlock: get }
      }
      const { cid: root, bytes } = overOf(ref, first)
      const getOver: GetBlock = async (cid) => (cid.equals(root) ? bytes : await get(cid))
      return { root, isOverBase: true, secret: undefined, getBlock: getOver }
    },
    async secretOf(ref) {
      return openedWith.get(await getBlock()(ref.root))
    },
    async change({ root, getBlock: get, secret }, changes) {
      if (secret === undefined) {
        checkPlain(changes)
        const changed = await applyChanges(root, changes, get)
        for (const { cid, bytes } of changed.blocks) remember(cid, bytes)
        return changed
      }
      const changed = await sealBucket(secret, await applyChanges(root, changes.map(linked), get))
      for (const { cid, bytes } of changed.plain) {
        openedWith.set(bytes, secret)
        remember(cid, bytes)
      }
      return changed
    }
  }
}

/** @throws CairnError REF_STALE: the bucket was an encrypted one when the file was stored */
function checkPlain(changes: readonly ObjectChange[]): void {
  const found = changes.find(({ object }) => object !== undefined && isEncrypted(object.cid))
  if (found === undefined) return
  throw new CairnError(
    'REF_STALE',
    `the file for ${JSON.stringify(found.key)} is encrypted, and the bucket is not`,
    {
      hint: 'put it again'
    }
  )
}

function noBucket({ name }: RefRecordView): CairnError {
  return new CairnError('WRONG_SECRET', `${fromRefName(name)} was put encrypted, and is no bucket`, {
    hint: 'a file of it: cairn cat NAME/KEY'
  })
}

function baseOf({ name, root, metadata }: BucketRef): Base {
  const [digests] = recordCids(metadata.digests)
  return { cid: root, name: fromRefName(name), modifiedMs: timesOf(metadata).putMs, digests }
}
