/**
 * Bucket API types. A bucket is a network-owned name viewed as objects under keys: files put under the name
 * are its objects, and the reverse.
 */
import type {
  Applied,
  BucketQuota,
  BucketSettings,
  BucketUsage,
  Condition,
  Damage,
  ExpiryQuery,
  Page,
  PageOptions as PageAsked,
  StoredObject,
  VersionOptions
} from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DirectUpload, Files, UploadTarget } from './files.ts'
import type { RefRecordView } from './refs.ts'
import type { Trash } from './trash.ts'

export type {
  Applied,
  BucketSettings,
  BucketUsage,
  Condition,
  ObjectAttributes,
  Page,
  StoredObject
} from '@cairn/blocks'

export interface Change extends Condition, Omit<VersionOptions, 'time'> {
  key: string
  /** The new object. Without it or `amend`, the key is deleted: while versioning is on, by a marker. */
  object?: Omit<StoredObject, 'key'> | undefined
  /** Inlined payload, as returned by `Files.put`. It is stored with the commit. */
  bytes?: Uint8Array
  /** The upload of the object's file, as returned by `Files.put`. */
  upload?: DirectUpload | undefined
}

export interface PageOptions extends PageAsked {
  signal?: AbortSignal
}

export interface GetOptions {
  /** Reads this node's last known state without a quorum, so a recent write may be missing. */
  known?: boolean
  /** Also reads a bucket whose lifetime is over, until its blocks are collected. */
  orExpired?: boolean
}

export interface CreateOptions {
  /**
   * Encrypts the bucket's contents with this node's key, so that other nodes cannot read them. The default is
   * true only in a public network. A bucket that has expired encrypted is encrypted again in any case.
   */
  encrypt?: boolean
}

export interface Bucket {
  name: string
  createdMs: number
}

/** One version of a bucket, read without further quorums. Use it briefly: old versions are collected. */
export interface OpenBucket {
  /** Its replication factor. */
  readonly replicas?: number
  /** The file API for an encrypted bucket. Undefined for a plain one. */
  readonly encrypted: Files | undefined
  /** The name holds a directory or file, and has never been written as a bucket. */
  readonly isDirectory?: boolean
  /** Whether the name holds a single file, which a write would turn into a bucket. */
  isOneFile?(): Promise<boolean>
  /** When the bucket got its first objects, ms since 1970. Lifecycle rules count no age before it. */
  readonly sinceMs?: number | undefined
  /** When its content was last replaced as a whole, as by a rollback, ms since 1970. */
  readonly replacedMs?: number
  /** For `Files.put`. Undefined in a public network. */
  uploadTarget?(): UploadTarget | undefined
  settings(): Promise<BucketSettings>
  get(key: string): Promise<StoredObject | undefined>
  page(options: PageOptions): Promise<Page>
  /**
   * Moves a lifecycle pass's exclusive lower bound past keys that have no version due. Undefined if no
   * further key has one.
   */
  skipUnexpired?(query: ExpiryQuery): Promise<string | undefined>
}

/** A plain bucket in a node's last known state. */
export interface KnownBucket {
  readonly replicas?: number
  readonly hasLifecycle: boolean
  readonly hasLog?: boolean
  readonly mayHaveQuota: boolean
  /** The largest file that travels with its commit. `INLINE_FILE_BYTES_MAX` by default. */
  readonly inlinedBytesMax?: number
  /** Undefined if a large upload needs a quorum read. See `OpenBucket.uploadTarget`. */
  uploadTarget(): UploadTarget | undefined
}

/**
 * Keys that begin with U+0000 are reserved for internal state, such as the parts of multipart uploads. They
 * are listed only if the requested prefix also begins with U+0000.
 */
export interface Buckets {
  /**
   * The same buckets, as S3 and the file server use them. Except for deletes, a change or an `uploadTarget`
   * throws TOO_FEW_REPLICAS or FULL unless it can get `network.minCopies` copies. It is not enumerable, so
   * that it does not bypass a caller's wrapper made by spreading.
   */
  readonly withMinCopies?: Buckets
  /** What the online nodes know. With `latest`, quorums confirm the list. @throws TOO_FEW_REPLICAS */
  list(options?: { latest?: boolean }): Promise<Bucket[]>
  /**
   * Makes a bucket. Returns false if there is one.
   * @throws BAD_NAME, TOO_FEW_REPLICAS, WRONG_SECRET if it is to be encrypted and this node has no secret
   */
  create(name: string, options?: CreateOptions): Promise<boolean>
  /**
   * The file API for an encrypted bucket, according to a quorum. Undefined if the bucket is plain or does not
   * exist. @throws WRONG_SECRET, TOO_FEW_REPLICAS
   */
  encrypted(name: string): Promise<Files | undefined>
  /**
   * The bucket, if it exists and is plain as far as this node knows. It asks no other node, so the answer may
   * be outdated. Always undefined in a public network, where a wrong guess would show bytes to a stranger.
   */
  knownPlain?(name: string): Promise<KnownBucket | undefined>
  /** @throws NOT_FOUND, NOT_EMPTY */
  remove(name: string): Promise<void>
  /**
   * The latest acknowledged object. Undefined if there is no such key.
   * @throws NOT_FOUND when there is no bucket
   */
  get(name: string, key: string, options?: GetOptions): Promise<StoredObject | undefined>
  /** @throws NOT_FOUND when there is no bucket */
  page(name: string, options: PageOptions): Promise<Page>
  /** The latest version, by one quorum read. @throws NOT_FOUND, TOO_FEW_REPLICAS, WRONG_SECRET */
  snapshot(name: string, options?: GetOptions): Promise<OpenBucket>
  /**
   * Replaces the settings atomically, and returns the new ones. `update` is called again if another update
   * intervenes, and may throw to refuse. @throws TOO_LARGE, BUSY, and as `change` does
   */
  updateSettings(name: string, update: (current: BucketSettings) => BucketSettings): Promise<BucketSettings>
  /**
   * Applies all changes atomically, or none if a precondition fails. Resolves once a quorum has them on disk.
   * Concurrent callers on any node share a commit and are applied in order. @throws PRECONDITION_FAILED,
   * NOT_FOUND, TOO_FEW_REPLICAS, WRONG_SECRET, OBJECT_LOCKED, QUOTA_EXCEEDED, CLOCK_UNCONFIRMED
   */
  change(name: string, changes: readonly Change[]): Promise<Applied>
}

/** A change that a client has made to an encrypted bucket. The node need not be able to read it. */
export interface ChangedBucket {
  /** Eight random characters. A retry with the id of a recent commit is not applied again. */
  id: string
  /** The root from which the client made the change. Undefined for a new bucket. */
  before: CID | undefined
  /** The ref version that had this root. The commit applies to no other. Without it, the root decides. */
  base?: { epoch: number; sequence: number }
  /** An earlier attempt to send this commit failed, and may have been applied. */
  resent?: boolean
  /** Shared by the commits of one user action. */
  step?: string
  root: CID
  /** The new nodes of the tree, the root among them. */
  nodes: readonly Uint8Array[]
  /** The new files, by the CIDs of their stored form. */
  files: readonly CID[]
}

export interface SalvageOptions {
  /** The network's key by default. The losses of another key's name are reported, but not recorded. */
  owner?: PeerId | undefined
  /** Offline nodes that are lost for good, besides those that were forgotten. */
  gone?: readonly PeerId[] | undefined
  /** Accepts the loss of a bucket's key ranges: their keys are then absent, and listings work again. */
  discardRanges?: boolean | undefined
  /** The status no longer reports the loss, until a call without this option. */
  accept?: boolean | undefined
  signal?: AbortSignal | undefined
}

export interface NodeBuckets extends Buckets {
  readonly trash: Trash
  /**
   * Finds the lost blocks of a bucket or any other name, and makes the rest usable again.
   * @param name as the ref stores it
   * @throws UNREACHABLE if an offline node may have the missing blocks, WRONG_SECRET, BUSY
   */
  salvage(name: string, options?: SalvageOptions): Promise<Damage>
  /**
   * For a reader that knows only trees: if the ref's root is a bucket's delta, folds the bucket and returns
   * its later record. Returns any other ref as it is. @throws BUSY, NOT_FOUND, TOO_FEW_REPLICAS
   */
  folded(ref: RefRecordView): Promise<RefRecordView>
  /** The first call may scan a bucket without counters. @throws NOT_FOUND, TOO_FEW_REPLICAS, WRONG_SECRET */
  usage(name: string): Promise<BucketUsage & { quota: BucketQuota }>
  /** Makes a change that a client has encrypted with the bucket's key. @throws as `change` does */
  changeEncrypted(name: string, request: Uint8Array): Promise<void>
  /** @throws REF_STALE if the bucket has changed since, BAD_REQUEST, TOO_FEW_REPLICAS */
  replace(name: string, changed: ChangedBucket): Promise<void>
}
