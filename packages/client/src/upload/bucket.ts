/**
 * Key-value API over a name. Any number of programs may write concurrently: each write commits separately,
 * and none overwrites another key's change.
 */
import { type BucketQuota, type BucketUsage, checkNotLost } from '@cairn/blocks'
import { omitUndefined, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { type GetOptions, type Got, getFile } from '../download/get.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { type Encryption, secretFor } from '../encryption/encryption.ts'
import type { InliningRefs } from '../names/refs.ts'
import { type List, listOf } from '../nodes/list.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { Signalled } from '../nodes/types.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import type { BucketReads } from './bucket-reads.ts'
import type { EncryptedBucket } from './encrypted-bucket.ts'
import { digestedBlocks } from './file-digests.ts'
import { asPut, type Put, type PutResult, putOf, startPut } from './put.ts'
import { bytesOf, type Source } from './source.ts'
import type { UploadDependencies, UploadOptions } from './upload.ts'

/** Precondition of a write. If it does not hold, the write fails with PRECONDITION_FAILED. */
export interface Unless {
  /** The required `etag`, or `*` for any existing value. */
  ifMatch?: string
  /** `*` requires that the key does not exist. */
  ifNoneMatch?: string
}

export interface BucketPutOptions extends Pick<UploadOptions, 'replicas' | 'ack' | 'signal'>, Unless {
  /** Content type, such as `image/png`, sent to browsers that read the value by URL. Default: a Blob's. */
  type?: string
}

export interface BucketPutResult extends PutResult {
  /** The new value's `etag`, for `ifMatch`. */
  etag: string
}

export interface ListOptions extends Signalled {
  prefix?: string
  /** Starts after this key or common prefix, such as the last one of the previous page. */
  after?: string | undefined
  /** The most entries to return. Fewer mean that the listing is complete. */
  limit?: number | undefined
}

/** Stands for all keys that begin with `prefix`, which ends in the delimiter. */
export interface CommonPrefix {
  prefix: string
}

export interface KeyInfo {
  key: string
  cid: CID
  /** Bytes. */
  size: number
  /** Changes with the value. Absent for files that were put as a directory. */
  etag?: string
  modifiedMs?: number
  /** The content type, if one was stored. */
  type?: string
  /** The value was lost with its nodes: `get` fails with DATA_LOST until the key is put or deleted. */
  lost?: true
}

export interface Bucket {
  /**
   * Creates the bucket, which the first put otherwise does. Returns false if it exists. With `encrypt`, all
   * contents are encrypted with the first of the client's `secrets`, or else with the node's encryption key.
   * S3 clients can use it through nodes that have the same key. @throws WRONG_SECRET if there is no key
   */
  create(options?: { encrypt?: boolean } & Signalled): Promise<boolean>
  /** A key is any text of up to 1,024 bytes, including slashes. The first put creates the bucket. */
  put(key: string, source: Source, options?: BucketPutOptions): Put<BucketPutResult>
  /** The latest value, or undefined if the key does not exist. */
  get(key: string, options?: GetOptions): Promise<Got | undefined>
  /** The metadata of a key, without its bytes. */
  info(key: string, options?: Signalled): Promise<KeyInfo | undefined>
  /** Deletes the key. Succeeds if it does not exist. */
  rm(key: string, options?: Unless & Signalled): Promise<void>
  /** One level of keys, like a folder: those with the delimiter after the prefix are grouped. */
  list(options: ListOptions & { delimiter: string }): List<KeyInfo | CommonPrefix>
  /** Keys in order; with `prefix` those that begin with it. */
  list(options?: ListOptions): List<KeyInfo>
  /** The space that the bucket uses, and its quota, which is empty if it has none. @throws NOT_FOUND */
  usage(options?: Signalled): Promise<BucketUsage & { quota: BucketQuota }>
  /**
   * Limits the bytes and the number of objects, including noncurrent versions. A put beyond a limit fails
   * with QUOTA_EXCEEDED. An omitted limit is removed. With `only`, the other limit stays as it is.
   * @throws NOT_FOUND
   */
  setQuota(quota: BucketQuota, options?: Signalled & { only?: keyof BucketQuota | undefined }): Promise<void>
}

export interface BucketDependencies extends UploadDependencies {
  nodes: Nodes
  fetchBlock: FetchBlock
  refs: InliningRefs
  encryption: Encryption
  reader: Pick<DecryptingReader, 'fetchBlock' | 'plaintextCid'>
}

export function createBucket(deps: BucketDependencies, typed: string): Bucket {
  const { nodes, encryption } = deps
  const { fetchBlock } = deps.reader
  const name = toRefName(typed)
  const path = `/v1/buckets/${encodeURIComponent(name)}`
  const change = async (body: object, signal: AbortSignal | undefined, below = ''): Promise<void> => {
    await nodes.anyJson(jsonPost(path + below, body, signal))
  }
  let loaded: Promise<BucketReads> | undefined
  const reads = (): Promise<BucketReads> => {
    loaded ??= import('./bucket-reads.ts').then((module) => module.createBucketReads(deps, typed))
    return loaded
  }
  const { secrets } = encryption
  // Writes must not fall back to a stale root: it may be of an earlier, unencrypted bucket.
  const latest = () => undefinedIfNotFound(deps.refs.get(typed, { latest: true }))
  let opened: Promise<EncryptedBucket> | undefined
  const encryptedBucket = (): Promise<EncryptedBucket> => {
    opened ??= import('./encrypted-bucket.ts').then(({ createEncryptedBucket }) =>
      createEncryptedBucket({ ...deps, secrets, latest }, name)
    )
    return opened
  }
  /** Never cached: if the bucket was just re-created as encrypted, a put would upload plain bytes. */
  const unlessPlain = async (signal?: AbortSignal): Promise<EncryptedBucket | undefined> =>
    (await (await reads()).isPlain(signal)) ? undefined : await encryptedBucket()
  const putValue = (
    key: string,
    source: Source,
    { type: requestedType, ifMatch, ifNoneMatch, ...options }: BucketPutOptions
  ): Put<BucketPutResult> => {
    const { pieces, total, type: blobType } = bytesOf(source)
    const type = requestedType ?? blobType
    let etag = ''
    const etagCapture = {
      names: ['md5'] as const,
      see({ digests }: { digests: { md5?: string } }) {
        etag = digests.md5 ?? ''
      },
      end() {}
    }
    const file = { type: 'file', path: [], content: pieces } as const
    let secret: Uint8Array | undefined
    const blocks = async function* (): UploadBlocks {
      secret = await (await unlessPlain(options.signal))?.secretToPut(encryption)
      const plain = digestedBlocks([file], { names: [], expected: etagCapture, rootName: key })
      return yield* secret === undefined ? plain : (await encryptedBucket()).file(secret, plain)
    }
    const condition = omitUndefined({ ifMatch, ifNoneMatch })
    const upload = startPut(
      deps,
      { blocks: blocks(), total },
      { ...options, bucket: typed },
      async ({ cid, size }) => {
        const object = { size, etag, ...omitUndefined({ type }) }
        if (secret === undefined)
          return await change({ key, object: { ...object, cid: `${cid}` }, ...condition }, options.signal)
        const put = { key, object: { ...object, cid, modifiedMs: Date.now() }, ...condition }
        await (await encryptedBucket()).change([put], secret)
      }
    )
    return putOf(
      upload.then((result) => ({ ...result, etag })),
      upload.progress
    )
  }
  const list = ({ signal, ...options }: ListOptions & { delimiter?: string } = {}) =>
    listOf(async function* () {
      yield* (await reads()).list(omitUndefined(options), signal)
    })
  return {
    async create({ encrypt, signal } = {}) {
      const secret = secrets.length === 0 ? undefined : await secretFor(encryption, encrypt)()
      if (secret !== undefined) return await (await encryptedBucket()).create(secret)
      const request = jsonPost('/v1/buckets', { name: typed, encrypt }, signal)
      return ((await nodes.anyJson(request)) as { created: boolean }).created
    },
    usage: async ({ signal } = {}) =>
      (await nodes.anyJson({ method: 'GET', path: `${path}/usage`, signal })) as BucketUsage & {
        quota: BucketQuota
      },
    setQuota: (quota, { signal, only } = {}) =>
      change(
        { quota: Object.values(quota).some((limit) => limit !== undefined) ? quota : null },
        signal,
        only === undefined ? '/settings' : `/settings?only=${only}`
      ),
    info: async (key, { signal } = {}) => (await reads()).info(key, signal),
    async get(key, options = {}) {
      const found = await (await reads()).info(key, options.signal)
      return (
        found &&
        getFile(fetchBlock, checkNotLost(found).cid, { ...options, type: found.type, etag: found.etag })
      )
    },
    put: (key, source, options = {}) => asPut(() => putValue(key, source, options)),
    rm: async (key, { signal, ...condition } = {}) => {
      const { secret } = (await (await unlessPlain(signal))?.kind()) ?? {}
      const removed = { key, ...condition }
      // without a bucket there is no such key either
      await undefinedIfNotFound(
        secret === undefined ? change(removed, signal) : (await encryptedBucket()).change([removed], secret)
      )
    },
    list: list as Bucket['list'] // without a delimiter there are no common prefixes
  }
}
