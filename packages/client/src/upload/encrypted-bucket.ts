/**
 * Adapter of the commit path's client writer (`core/src/buckets`) to encrypted trees and the HTTP API. Nodes
 * receive only encrypted files and tree nodes.
 */
import {
  applyChanges,
  type Block,
  CODECS,
  type Condition,
  checkAcceptsPlaintext,
  dateFloorOf,
  deletionRecords,
  emptyEncryptedBucket,
  encryptedRoot,
  getObject,
  isStepChange,
  keptAs,
  linked,
  lostRangesOf,
  type ObjectChange,
  openPart,
  promiseTask,
  REQUEST_TRAITS,
  runTask,
  sealBucket,
  sealFile,
  sealRequest,
  settle,
  stepOf,
  systemRuntime,
  withDateFloor
} from '@cairn/blocks'
import {
  CairnError,
  createClientWriter,
  expiredEncryption,
  facetsOf,
  fromRefName,
  isGuardedBucket,
  NO_VERSION,
  type PreparedCommit,
  type RefVersion,
  writtenByNodesOnly
} from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { type Encryption, secretFor } from '../encryption/encryption.ts'
import { batched } from '../nodes/batching.ts'
import { askAny } from '../nodes/failover.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'

/** Changes that are sent to a node concurrently, so that they share commits. */
const CONCURRENT_DELEGATED = 50

export interface EncryptedBucketDeps {
  readonly nodes: Nodes
  /** Fetches blocks as stored, without decrypting them. */
  readonly fetchBlock: FetchBlock
  readonly reader: Pick<DecryptingReader, 'fetchBlock'>
  readonly secrets: readonly Uint8Array[]
  /** Quorum read of the bucket's ref. Undefined if there is none. */
  latest(): Promise<BucketVersion | undefined>
}

type BucketVersion = RefVersion & {
  root?: CID | undefined
  expired?: boolean | undefined
  metadata: Readonly<Record<string, string>>
}
type Change = ObjectChange & Condition

/** Existence and encryption key of a bucket. Encryption is fixed at creation. */
export interface BucketKind {
  exists: boolean
  secret: Uint8Array | undefined
  /** The encryption with which it has expired, and will be created again. */
  inherited?: ReturnType<typeof expiredEncryption>
}

export interface EncryptedBucket {
  /** @throws WRONG_SECRET */
  kind(): Promise<BucketKind>
  /**
   * @param isUnencrypted a node has confirmed that the name holds nothing encrypted, which suffices if the
   * token may not read the name
   */
  secretToPut(encryption: Encryption, isUnencrypted: boolean): Promise<Uint8Array | undefined>
  file(secret: Uint8Array, blocks: UploadBlocks): UploadBlocks
  /** Returns false if there is a bucket already. */
  create(secret: Uint8Array): Promise<boolean>
  /** @param secret for a bucket that is not there yet @throws PRECONDITION_FAILED, BUSY, REF_STALE */
  change(changes: readonly Change[], secret: Uint8Array): Promise<void>
}

/**
 * The bucket's encryption key, or undefined for a plain bucket. @throws CairnError WRONG_SECRET if no key
 * opens it, or if it is an encrypted directory
 */
export async function secretAt(
  { fetchBlock, secrets }: Pick<EncryptedBucketDeps, 'fetchBlock' | 'secrets'>,
  root: CID
): Promise<Uint8Array | undefined> {
  if (root.code === CODECS.raw) return undefined
  const bytes = await fetchBlock(root)
  if (encryptedRoot(root, bytes) !== undefined) {
    throw new CairnError('WRONG_SECRET', 'this name holds encrypted files and is not a bucket', {
      hint: 'read it with get and ls, or replace it with another put'
    })
  }
  return (await openPart(secrets, root, bytes))?.secret
}

/**
 * The key that encrypts a new value. A new bucket follows the client's default.
 * @throws BAD_REQUEST, FORBIDDEN
 */
async function secretToPut(
  encryption: Encryption,
  name: string,
  { exists, secret, inherited }: BucketKind
): Promise<Uint8Array | undefined> {
  if (!exists) {
    const forNew = await secretFor(encryption, inherited === 'whole' || undefined)()
    if (forNew === undefined && inherited === 'objects')
      checkAcceptsPlaintext(fromRefName(name), { defaultEncryption: 'AES256' })
    return forNew
  }
  if (secret === undefined && encryption.byDefault !== false && (await encryption.isPersonalNetwork())) {
    throw new CairnError('BAD_REQUEST', 'the bucket is not encrypted, so anyone could read this value', {
      hint: 'use an encrypted bucket, or pass { encrypt: false } to createClient'
    })
  }
  return secret
}

/** Progress is counted in the file's own bytes. */
async function* encryptedFile(secret: Uint8Array, blocks: UploadBlocks): UploadBlocks {
  let fileBytes = 0
  const counted = async function* (): UploadBlocks {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      fileBytes = next.value.cid.code === CODECS.raw ? next.value.bytes.length : 0
      yield next.value
    }
    return next.value
  }
  const encrypted = sealFile(secret, counted())
  try {
    let next = await encrypted.next()
    for (; next.done !== true; next = await encrypted.next()) yield { ...next.value, fileBytes }
    return next.value
  } finally {
    await encrypted.return(undefined as never)
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}

/** Atomic changes, each with the key for a bucket that does not exist yet. */
type Write = readonly (Change & { readonly secret: Uint8Array })[]

interface Tree {
  readonly root: CID
  readonly blocks: readonly Block[]
  readonly files?: readonly CID[]
  readonly step?: string | undefined
}

/** @param name the encoded ref name */
export function createEncryptedBucket(deps: EncryptedBucketDeps, name: string): EncryptedBucket {
  const writer = createClientWriter<BucketVersion, Write, Tree>(
    {
      runtime: systemRuntime,
      traits: REQUEST_TRAITS,
      read: () => promiseTask(deps.latest()),
      *prepare({ root, metadata }, writes) {
        if (isGuardedBucket(metadata)) throw writtenByNodesOnly(name)
        return yield* promiseTask(prepare(deps, name, { before: root as CID, metadata }, writes))
      },
      install: (from, tree) => promiseTask(install(deps, name, from, tree))
    },
    ([first]) => promiseTask(emptyEncryptedBucket((first as Write[number]).secret))
  )
  const readKind = async (): Promise<BucketKind> => {
    const ref = await deps.latest()
    if (ref?.root !== undefined) return { exists: true, secret: await secretAt(deps, ref.root) }
    return { exists: false, secret: undefined, inherited: expiredEncryption(ref) }
  }
  const sharedKind = batched<void, BucketKind>({
    itemsMax: Number.POSITIVE_INFINITY,
    send: async (calls) => new Array(calls.length).fill(await readKind())
  })
  const kind = () => sharedKind(undefined, undefined)
  return {
    kind,
    async secretToPut(encryption, isUnencrypted) {
      const found = await kind().catch((error: unknown) => {
        if (isUnencrypted && CairnError.is(error, 'FORBIDDEN')) return { exists: false, secret: undefined }
        throw error
      })
      return await secretToPut(encryption, name, found)
    },
    file: encryptedFile,
    create: async (secret) => await runTask(writer.create(await emptyEncryptedBucket(secret))),
    async change(changes, secret) {
      try {
        await runTask(writer.write(changes.map((change) => ({ ...change, secret }))))
      } catch (error) {
        if (!CairnError.is(error, 'WRONG_VERSION')) throw error
        const own = changes.filter((change) => !isStepChange(change))
        for (let at = 0; at < own.length; at += CONCURRENT_DELEGATED) {
          const group = own
            .slice(at, at + CONCURRENT_DELEGATED)
            .map((one) => delegate(deps, name, one, secret))
          for (const one of await Promise.allSettled(group)) if (one.status === 'rejected') throw one.reason
        }
      }
    }
  }
}

/** Has a node with the bucket's key make the change, because the bucket has versioning or a quota. */
async function delegate({ nodes }: EncryptedBucketDeps, name: string, change: Change, secret: Uint8Array) {
  const request = base64url.baseEncode(await sealRequest(secret, name, change))
  const path = `/v1/buckets/${encodeURIComponent(name)}/encrypted`
  await nodes.anyJson(jsonPost(path, { request })).catch((cause: unknown) => {
    if (!CairnError.is(cause, 'WRONG_SECRET')) throw cause
    const message = `${fromRefName(name)} has versioning or a quota, and the node lacks its encryption key`
    throw new CairnError('WRONG_SECRET', message, { cause, hint: 'connect to a node that has the key' })
  })
}

async function prepare(
  deps: EncryptedBucketDeps,
  name: string,
  { before, metadata }: { before: CID; metadata: BucketVersion['metadata'] },
  writes: readonly Write[]
): Promise<PreparedCommit<Tree>> {
  const get = (cid: CID) => deps.reader.fetchBlock(cid)
  const secret = await secretAt(deps, before)
  if (secret === undefined) return { refused: writes.map(() => notEncrypted(name)), update: undefined }
  const view = { get: (key: string) => getObject(before, key, get) }
  const floorMs = facetsOf(metadata).bucket?.hasLifecycle === true ? await dateFloorOf(view) : 0
  const dated = writes.map((write) => write.map((change) => withDateFloor(change, floorMs)))
  const { changes, refused } = await settle(dated, view.get)
  const deleted = changes.flatMap(({ key, object }) => (object === undefined ? [key] : []))
  const ranges = deleted.length === 0 ? [] : await lostRangesOf(before, get)
  const all = [...changes, ...deletionRecords(ranges, deleted)]
  const { root, blocks: created } = await sealBucket(secret, await applyChanges(before, all.map(linked), get))
  if (root.equals(before)) return { refused, update: undefined }
  // A deletion can leave an existing node as the root. Nodes accept a commit only with its root block.
  const blocks = created.length > 0 ? created : [{ cid: root, bytes: await deps.fetchBlock(root) }]
  const files = changes.flatMap(({ object }) => (object === undefined ? [] : [keptAs(object.cid)]))
  return { refused, update: { root, blocks, files, step: stepOf(changes) } }
}

/**
 * The commit id lets another node recognize a retry of a commit that already succeeded. A node that cannot
 * tell answers "outcome unknown" instead of REF_STALE, so that the changes are not applied again.
 */
async function install(
  { nodes }: EncryptedBucketDeps,
  name: string,
  from: BucketVersion | undefined,
  { root, blocks, files = [], step }: Tree
): Promise<void> {
  const { epoch, sequence } = from ?? NO_VERSION
  const body = {
    id: systemRuntime.newId(),
    ...(from?.root === undefined ? {} : { before: `${from.root}` }),
    root: `${root}`,
    nodes: blocks.map(({ bytes }) => base64url.baseEncode(bytes)),
    files: files.map(String),
    step,
    base: { epoch, sequence }
  }
  const path = `/v1/buckets/${encodeURIComponent(name)}/root`
  let sends = 0
  await askAny(nodes, (node) => nodes.json(node, jsonPost(path, { ...body, resent: sends++ > 0 })))
}

function notEncrypted(name: string): CairnError {
  return new CairnError('REF_STALE', `${fromRefName(name)} was re-created without encryption`, {
    hint: 'retry the write'
  })
}
