/**
 * Key-value API over a name. Any number of programs may write concurrently: each write commits separately,
 * and none overwrites another key's change.
 */
import type { BucketQuota, BucketUsage } from '@cairn/blocks'
import { BATCH_VALUE_BYTES_MAX, checkReadableObject, cidOf } from '@cairn/blocks'
import { CairnError, concat, omitUndefined, toRefName } from '@cairn/core'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { getFile } from '../download/get.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { type Encryption, secretFor } from '../encryption/encryption.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import type { UploadRefs } from '../names/refs.ts'
import { listOf } from '../nodes/list.ts'
import { jsonPost, type Nodes, untilClosed } from '../nodes/nodes.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import type { Outcome } from '../nodes/types.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import type { BucketReads } from './bucket-reads.ts'
import type { Bucket, BucketPutOptions, BucketPutResult, ListOptions } from './bucket-types.ts'
import type { SmallWriter } from './bucket-writes.ts'
import type { EncryptedBucket } from './encrypted-bucket.ts'
import { asPut, type Put, putInOneStep, putOf, resultOf, startPut } from './put.ts'
import { bytesOf, type Content, type Source } from './source.ts'
import type { UploadDependencies } from './upload.ts'

export interface BucketDependencies extends UploadDependencies {
  nodes: Nodes
  fetchBlock: FetchBlock
  refs: UploadRefs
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
  let writer: Promise<SmallWriter> | undefined
  const writeSmall: SmallWriter = async (write, signal) => {
    writer ??= Promise.all([import('./bucket-writes.ts'), reads()]).then(([module, loaded]) =>
      module.createSmallWriter(nodes, path, loaded)
    )
    return await (await writer)(write, signal)
  }
  const { secrets } = encryption
  // Writes must not fall back to a stale root: it may be of an earlier, unencrypted bucket.
  const latest = () => removedIfExpired(deps.refs.get(typed, { latest: true }))
  let opened: Promise<EncryptedBucket> | undefined
  const encryptedBucket = (): Promise<EncryptedBucket> => {
    opened ??= import('./encrypted-bucket.ts').then(({ createEncryptedBucket }) =>
      createEncryptedBucket({ ...deps, secrets, latest }, name)
    )
    return opened
  }
  /** Never cached: if the bucket was just re-created as encrypted, a put would upload plain bytes. */
  const secretToPut = async (signal?: AbortSignal): Promise<Uint8Array | undefined> => {
    const kind = await (await reads()).kindToPut(signal)
    return kind === 'plain'
      ? undefined
      : await (await encryptedBucket()).secretToPut(encryption, kind === 'other')
  }
  /** @param isCommitted the key has the value already, and the upload only counts and completes its copies */
  const uploadValue = (
    key: string,
    { pieces, total }: Content,
    { type, ifMatch, ifNoneMatch, asPath, ...options }: BucketPutOptions,
    isCommitted = false
  ): Put<BucketPutResult> => {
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
      secret = await secretToPut(options.signal)
      if (asPath && secret !== undefined)
        throw new CairnError('BAD_REQUEST', `${typed} is encrypted, so its paths cannot be checked`, {
          hint: 'put the value without asPath'
        })
      const { digestedBlocks } = await import('./file-digests.ts')
      const plain = digestedBlocks([file], { names: [], expected: etagCapture, rootName: key })
      return yield* secret === undefined ? plain : (await encryptedBucket()).file(secret, plain)
    }
    const condition = omitUndefined({ ifMatch, ifNoneMatch, asPath })
    const upload = startPut(
      deps,
      { blocks: blocks(), total },
      { ...options, bucket: isCommitted ? undefined : typed },
      async ({ cid, size }) => {
        if (isCommitted) return
        const object = { size, etag, ...omitUndefined({ type }) }
        if (secret === undefined) {
          const { signal } = options
          const confirm = async (sinceMs: number) => (await reads()).findPut(key, cid, sinceMs, signal)
          const body = { key, object: { ...object, cid: `${cid}` }, ...condition }
          return void (await nodes.anyJson({ ...jsonPost(path, body, signal), confirm }))
        }
        const put = { key, object: { ...object, cid, modifiedMs: Date.now() }, ...condition }
        await (await encryptedBucket()).change([put], secret)
      }
    )
    return putOf(
      upload.then((result) => ({ ...result, etag })),
      upload.progress
    )
  }
  const putSmall = async (
    key: string,
    content: Content,
    options: BucketPutOptions
  ): Promise<BucketPutResult> => {
    const { type, ifMatch, ifNoneMatch, signal } = options
    const bytes = concat(await Array.fromAsync(content.pieces))
    const [cid, size] = [cidOf(bytes), bytes.length]
    const written = await writeSmall({ key, value: { cid, bytes, type }, ifMatch, ifNoneMatch }, signal)
    if (written.type !== 'written')
      return await uploadValue(key, { pieces: [bytes], total: size }, options, written.type === 'found')
    const tally = { ...(written.copies as Outcome), sentBytes: size }
    const root = { cid, size, dagSize: size }
    return { ...resultOf({ ...tally, root, pin: undefined, ref: undefined }), etag: written.etag }
  }
  const putValue = (key: string, source: Source, requested: BucketPutOptions): Put<BucketPutResult> => {
    const content = bytesOf(source)
    const options = { ...requested, ...omitUndefined({ type: requested.type ?? content.type }) }
    const { ack, replicas, asPath } = options
    const isSmall = (content.total ?? Number.POSITIVE_INFINITY) <= BATCH_VALUE_BYTES_MAX
    return isSmall && (ack ?? replicas ?? asPath) === undefined
      ? putInOneStep(putSmall(key, content, options))
      : uploadValue(key, content, options)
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
        getFile(fetchBlock, checkReadableObject(found).cid, {
          ...options,
          type: found.type,
          etag: found.etag
        })
      )
    },
    put: (key, source, options = {}) => asPut(({ own }) => putValue(key, own(source), options)),
    rm: async (key, { signal, ...condition } = {}) => {
      if ((await writeSmall({ key, ...condition }, signal)).type === 'written') return
      const isPlain = (await (await reads()).kind(signal)) === 'plain'
      const secret = isPlain ? undefined : (await (await encryptedBucket()).kind()).secret
      const removed = { key, ...omitUndefined(condition) }
      // without a bucket there is no such key either
      await undefinedIfNotFound(
        secret === undefined ? change(removed, signal) : (await encryptedBucket()).change([removed], secret)
      )
    },
    async *watch(options = {}) {
      yield* (await reads()).watch({ ...options, signal: untilClosed(nodes, options.signal) })
    },
    list: list as Bucket['list'] // without a delimiter there are no common prefixes
  }
}
