/**
 * The protocol's fields in the metadata of a record: everything that a record can mean, beyond its root.
 * `field-codecs.ts` has their keys and encodings, `meaning.ts` decodes a record, and `metadata.ts` writes
 * fields. Times are in ms since 1970. A file in brackets has the rules of its field.
 *
 * Other keys are the user's, or belong to one feature that has its own codec: a trash entry
 * (`blocks/src/trash/entry.ts`), a backup's settings (`backup.*`), a ref's origin (`promoted.*`), the times
 * of its history (`root-times.ts`), and a fence (`node/src/claims/fences.ts`).
 */
import type { PeerId } from '../../base/block.ts'

/** It describes the record only while `root` is the record's root, because other updates copy it. */
export interface PutField {
  readonly root: string
  readonly bytes: number
  readonly timeMs: number
  /** The node or key that made the put. */
  readonly writer?: string | undefined
  readonly proof?: CopiesProof | undefined
}

/** Every block had `replicas` copies, counted after the loss token was read. */
export interface CopiesProof {
  readonly replicas: number
  readonly lossToken: string
  /** Limits that to the blocks of an earlier root, if the new blocks lacked copies. */
  readonly base?: string | undefined
}

export interface BackupReport {
  /** The end of the run, ms since 1970. */
  atMs: number
  /** Entries that could not be read. If there are any, the backup is incomplete. */
  unread: number
  /** Hidden entries that were left out. A folder counts as one. */
  hidden: number
  /** True if the run accepted a much smaller folder. */
  allowShrink: boolean
}

export interface LostBlocks {
  readonly count: number
  /** A Bloom filter of 256 bits. A block sets the one that the last byte of its key selects. */
  readonly filter: bigint
}

export interface Recovery {
  readonly epoch: number
  /** The first sequence of that epoch. */
  readonly since: number
  readonly id: string | undefined
}

/** A fork's last record, or its position, which also resolves the earlier records of that branch. */
export type ResolvedFork =
  | { readonly type: 'record'; readonly hashPrefix: string }
  | { readonly type: 'position'; readonly branch: string; readonly sequence: number }

export interface PinPut {
  readonly sequence: number
  readonly id: string
}

export interface Rank {
  readonly epoch: number
  readonly sequence: number
}

export type BucketRules = 'quota' | 'versioning' | 'lock'

export interface LogHeader {
  readonly id: string
  /** The ref's epoch when the log was opened. A later one is a forced recovery. */
  readonly epoch: number
  /** The index of the last entry that the root contains. */
  readonly folded: number
  /** The record's collection horizon, which is below the claims of all later entries. */
  readonly horizon: number
  /** The members that must store an entry: a majority of the ref's voters. */
  readonly quorum: number
  /** The voters that have a replica. The first is the leader. */
  readonly members: readonly PeerId[]
}

export interface HorizonWindow {
  readonly horizon: number
  /** The record that opened the current window. It becomes the horizon when the window is over. */
  readonly next: number
  readonly sinceMs: number
  /** Whether a direct upload was committed in this window. If none is, the field ends with it. */
  readonly isUsed: boolean
}

export interface LastWrite {
  /** The sequence of the last write. 0 if there has been none. */
  readonly written: number
  /** The records from this sequence on have the value of that write too. */
  readonly since: number
  /** The sequence of the record that the field describes, and the start of its first predecessor's hash. */
  readonly sequence: number
  readonly predecessor: string
}

/** The fields that a record of any type can have. */
export interface CommonFields {
  // Content
  put: PutField
  /** The last put of this visible name was encrypted. It outlasts an expiry and a rollback. */
  isEncrypted: true
  /** The CIDs of the digest records, newest first. Each is retained as long as its root. */
  digests: readonly string[]
  /** When the content was last replaced. Void unless `putMs` is the time of `put`, or 0 without one. */
  replaced: { readonly timeMs: number; readonly putMs: number }
  /** No user has requested this record (`last-write.ts`). */
  lastWrite: LastWrite
  /** When a pin or a bucket was created. */
  createdMs: number
  /** The last run of a backup, which set the name to `root`. */
  backupReport: BackupReport & { readonly root: string }

  // Losses and forks
  /** A recovery has found lost blocks. Only then may claims and collections pass over unreadable ones. */
  damage: 'unaccepted' | 'accepted'
  /** Which losses the user has accepted (`accepted-losses.ts`). */
  acceptedLosses: LostBlocks
  /** The recoveries that the record descends from, the earliest first (`recoveries.ts`). */
  recoveries: readonly Recovery[]
  /** A recovery into this epoch gave up the root with this hexadecimal end (`set-back.ts`). */
  setBack: { readonly epoch: number; readonly rootEnd: string }
  /** The latest first (`forks.ts`). */
  resolvedForks: readonly ResolvedFork[]
  /** The only voter of a name with a lineage (`promotion.ts`), until its owner shares it. */
  soleVoter: PeerId
  /** On the removal of such a name: it continues under the network's key. */
  isHandedOver: true
  /** The record with this sequence was proposed together with its blocks (`migrations/inline-records.ts`). */
  inlineSequence: number
}

export interface PinFields {
  /** The ref is a pin, which is named by its CID and never changes its root. */
  pin: true
  title: string
  /** The id of the upload that made the pin, and the size of its tree. */
  upload: string
  blocks: number
  bytes: number
  /** On the first pin of a root: there are, or were, pins with other titles. */
  hasSiblings: true
  /** The uploads or the claim group whose claims protect the pin (`pin-claims.ts`). */
  uploads: readonly string[]
  /** Those whose claims did earlier, and are to end. */
  pastUploads: readonly string[]
  /** The pin also has claims of its own. */
  hasOwnClaims: true
  /** The puts that the record has seen, the latest first (`pin-puts.ts`). */
  puts: readonly PinPut[]
  /** A recovery that only repeats this record. Any real update drops the field (`stale-pins.ts`). */
  restated: Rank
  /** In a key escrow (a pin that is not named by a CID): a node's encrypted seed, in base64url. */
  escrowedKey: string
}

/** A record of any type can have these too, like the internal bucket of the S3 keys. */
export interface BucketFields {
  createdBy: PeerId
  /** It was created unencrypted, which nothing else shows once all its blocks are lost. */
  isPlain: true
  /** When a directory without a put time became a bucket. */
  bucketSinceMs: number
  /** The strictest feature in use. Only a commit may move such a ref (`bucket-guard.ts`). */
  rules: BucketRules | 'unknown'
  /** It is encrypted and has usage counters, which a commit built by a client would skip. */
  isCounted: true
  /** The last record that its signer has checked against the guard. */
  checked: Rank
  /** The algorithm with which a plain bucket encrypts new objects. */
  defaultEncryption: string
  /** It has lifecycle rules. Other buckets are passed over without being read. */
  hasLifecycle: true
  /** The time of settings that can expose or delete objects. It shows whether an earlier state has them. */
  settingsMs: number
  /** The encoded table of committed batches (`buckets/dedup.ts`). Every commit by key writes it. */
  dedup: string
  /** The ids of the latest commits that clients have built, newest first. */
  commitIds: readonly string[]
  /** The edit that set the root at `rootSequence`, and its first commit (`buckets/last-edit.ts`). */
  lastEdit: {
    readonly rootSequence: number
    readonly sequence: number
    readonly timeMs: number
    readonly step?: string | undefined
  }
  /** Void unless the hash of the record's only predecessor begins with `predecessor` (`horizon.ts`). */
  horizon: HorizonWindow & { readonly predecessor: string }
  /**
   * The bucket has an open log (`buckets/log`). Its state is the root and the entries after `folded`, and
   * only a commit that folds them may change that root.
   */
  log: LogHeader
}

export interface InternalFields {
  /** In the directory of names: names may still exist that the registrars do not know (`directory.ts`). */
  isOpening: true
  /** In a used invite: the node that has used it. */
  invitedNode: PeerId
}

export type Fields = CommonFields & PinFields & BucketFields & InternalFields
export type FieldName = keyof Fields
/** An undefined value removes its field. */
export type FieldChanges = { readonly [N in FieldName]?: Fields[N] | undefined }
