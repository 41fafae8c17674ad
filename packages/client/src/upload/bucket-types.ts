/** The public interface of a bucket. */
import type { BucketQuota, BucketUsage } from '@cairn/blocks'
import type { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { GetOptions, Got } from '../download/get.ts'
import type { List } from '../nodes/list.ts'
import type { Signalled } from '../nodes/types.ts'
import type { Put, PutResult } from './put.ts'
import type { Source } from './source.ts'
import type { UploadOptions } from './upload.ts'

/** Precondition of a write. If it does not hold, the write fails with PRECONDITION_FAILED. */
export interface Unless {
  /** The required `etag`, or `*` for any existing value. */
  ifMatch?: string | undefined
  /** `*` requires that the key does not exist. */
  ifNoneMatch?: string | undefined
}

export interface BucketPutOptions extends Pick<UploadOptions, 'replicas' | 'ack' | 'signal'>, Unless {
  /** Content type, such as `image/png`, sent to browsers that read the value by URL. Default: a Blob's. */
  type?: string
  /**
   * The key is a path in an unencrypted folder, which must exist. With `ifNoneMatch: '*'`, the put also fails
   * if the key is the name of a folder, or lies below a file.
   */
  asPath?: boolean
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
  /** Changes with the value. */
  etag: string
  modifiedMs?: number
  /** The content type, if one was stored. */
  type?: string
  /** The value was lost with its nodes: `get` fails with DATA_LOST until the key is put or deleted. */
  lost?: true
}

export interface WatchOptions extends Signalled {
  prefix?: string | undefined
  /**
   * Resumes an earlier watch: the `revision` of each key that the caller has. These keys are reported only if
   * they have changed or were deleted since.
   */
  known?: Iterable<readonly [key: string, revision: string]> | undefined
  /** Called with each temporary failure, such as a lost connection, after which the watch tries again. */
  onRetry?: ((error: CairnError) => void) | undefined
}

/** `revision` is opaque text that identifies the value, for `known`. */
export type KeyChange =
  { type: 'put'; key: string; info: KeyInfo; revision: string } | { type: 'delete'; key: string }

export interface Bucket {
  /**
   * Creates the bucket, which the first put otherwise does. Returns false if it exists. With `encrypt`, all
   * contents are encrypted with the first of the client's `secrets`, or else with the node's encryption key.
   * S3 clients can use it through nodes that have the same key. @throws WRONG_SECRET if there is no key
   */
  create(options?: { encrypt?: boolean } & Signalled): Promise<boolean>
  /** A key is any text of up to 1,024 bytes, including slashes. The first put creates the bucket. */
  put(key: string, source: Source, options?: BucketPutOptions): Put<BucketPutResult>
  /** The latest value, or undefined if the key does not exist. @throws TOO_FEW_REPLICAS, as all reads do */
  get(key: string, options?: GetOptions): Promise<Got | undefined>
  /** The metadata of a key, without its bytes. */
  info(key: string, options?: Signalled): Promise<KeyInfo | undefined>
  /** Deletes the key. Succeeds if it does not exist. */
  rm(key: string, options?: Unless & Signalled): Promise<void>
  /** One level of keys, like a folder: those with the delimiter after the prefix are grouped. */
  list(options: ListOptions & { delimiter: string }): List<KeyInfo | CommonPrefix>
  /** Keys in order; with `prefix` those that begin with it. */
  list(options?: ListOptions): List<KeyInfo>
  /**
   * Yields the existing keys, and then each key that is put or deleted, until the signal is aborted. Writes
   * of one key in quick succession may be reported as one. Once it has connected, it outlasts any outage, and
   * then yields what has changed meanwhile.
   */
  watch(options?: WatchOptions): AsyncGenerator<KeyChange, void>
  /** The space that the bucket uses, and its quota, which is empty if it has none. @throws NOT_FOUND */
  usage(options?: Signalled): Promise<BucketUsage & { quota: BucketQuota }>
  /**
   * Limits the bytes and the number of objects, including noncurrent versions. A put beyond a limit fails
   * with QUOTA_EXCEEDED. An omitted limit is removed. With `only`, the other limit stays as it is.
   * @throws NOT_FOUND
   */
  setQuota(quota: BucketQuota, options?: Signalled & { only?: keyof BucketQuota | undefined }): Promise<void>
}
