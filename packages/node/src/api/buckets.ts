/**
 * Bucket API types. A bucket is a network-owned name viewed as objects under keys: files put under the name
 * are its objects, and the reverse.
 */
import type { Condition, Page, PageOptions as PageAsked, StoredObject } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { Files } from './files.ts'

export type { Condition, ObjectFacts, Page, StoredObject } from '@cairn/blocks'

export interface Change extends Condition {
  key: string
  /** The new object. Without it, the key is removed if it is there. */
  object?: Omit<StoredObject, 'key'>
  /** The bytes of the object's file, where `put` of `Files` gave them. They are stored with the change. */
  bytes?: Uint8Array
}

export interface PageOptions extends PageAsked {
  signal?: AbortSignal
}

export interface GetOptions {
  /** Answers from what this node knows. Nobody is asked, so a change of a moment ago may be missing. */
  known?: boolean
}

export interface CreateOptions {
  /**
   * Whether what is put into the bucket is encrypted with this node's secret, so that no other member can
   * read it. By default only in a network for strangers.
   */
  encrypt?: boolean
}

export interface Bucket {
  name: string
  createdMs: number
}

/**
 * Keys that begin with U+0000 belong to those who build on buckets, as for parts of unfinished uploads. They
 * are kept like all others, but listed only if the prefix that is asked for begins with U+0000, too.
 */
export interface Buckets {
  list(): Promise<Bucket[]>
  /**
   * Makes a bucket. Returns false if there is one.
   * @throws BAD_NAME, TOO_FEW_REPLICAS, WRONG_SECRET if it is to be encrypted and this node has no secret
   */
  create(name: string, options?: CreateOptions): Promise<boolean>
  /**
   * Keeps and reads the files of an encrypted bucket. Undefined if the bucket is plain, or does not exist.
   * @throws WRONG_SECRET
   */
  encrypted(name: string): Promise<Files | undefined>
  /** @throws NOT_FOUND, NOT_EMPTY */
  remove(name: string): Promise<void>
  /**
   * The latest acknowledged object. Undefined if there is no such key.
   * @throws NOT_FOUND when there is no bucket
   */
  get(name: string, key: string, options?: GetOptions): Promise<StoredObject | undefined>
  /** @throws NOT_FOUND when there is no bucket */
  page(name: string, options: PageOptions): Promise<Page>
  /**
   * Makes all of the changes, or none if the condition of one does not hold. Resolves once a majority of
   * those who vote on the name has them on disk. Changes of many callers share a vote, through whichever node
   * they come, and are applied one after the other.
   * @throws PRECONDITION_FAILED, NOT_FOUND, TOO_FEW_REPLICAS, WRONG_SECRET
   */
  change(name: string, changes: readonly Change[]): Promise<void>
}

/** A change that a client has made to an encrypted bucket. The node need not be able to read it. */
export interface ChangedBucket {
  /** Eight random letters. A change that is asked for again with the same id is made once. */
  id: string
  /** The root from which the client made the change. Undefined for a new bucket. */
  before: CID | undefined
  root: CID
  /** The new nodes of the tree, the root among them. */
  nodes: readonly Uint8Array[]
  /** The new files, by the CIDs under which members keep them. */
  files: readonly CID[]
}

export interface NodeBuckets extends Buckets {
  /** @throws REF_STALE if the bucket has changed since, BAD_REQUEST, TOO_FEW_REPLICAS */
  replace(name: string, changed: ChangedBucket): Promise<void>
}
