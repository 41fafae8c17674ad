/** The Cairn client library: the full node API, with every block verified. */

export type {
  BucketQuota,
  BucketUsage,
  Damage,
  Edited,
  ImportFinding,
  ImportProgress,
  ImportSource,
  LostKeys,
  LostObject,
  Restored,
  TrashEntry
} from '@cairn/blocks'
export { CairnError, type ErrorCode } from '@cairn/core'
export type { Client, ClientOptions } from './api.ts'
export { createClient } from './client.ts'
export { type CopiesChanged, type CopiesProgress, changeCopies } from './copies.ts'
export type { Found, WithDigests } from './download/digest-lookup.ts'
export type { GetOptions, Got, Range } from './download/get.ts'
export { type Link, linkText, parseLink, SHARED_MS } from './encryption/link.ts'
export { phraseOf, secretOf, seedOf } from './encryption/phrase.ts'
export {
  exportKey,
  importKey,
  newSeed,
  type RefKey,
  type RefMemory,
  type RefRank,
  refKey
} from './names/keys.ts'
export type { MirrorOptions, Mirrors } from './names/mirrors.ts'
export { splitOwner } from './names/owners.ts'
export type { PinOptions } from './names/pins.ts'
export { type PutFacts, putFacts } from './names/put-metadata.ts'
export type { RefListOptions, Replaced } from './names/ref-types.ts'
export type {
  Ref,
  RefOptions,
  RefReceiptInfo,
  RefSetOptions,
  RefState,
  Refs,
  RefWithReceipts
} from './names/refs.ts'
export type { Meant } from './names/resolve.ts'
export { type Kept, type KeptCopies, type KeptLimit, rootsKept } from './names/retained-blocks.ts'
export type { S3Key, S3Keys } from './names/s3.ts'
export type { TreeCache } from './names/tree-cache.ts'
export type { WhatIfOptions } from './names/what-if.ts'
export type { Origins, Token, Tokens } from './nodes/access.ts'
export type { Expulsion, InviteLimits, Revocation, RevocationOptions } from './nodes/admission.ts'
export type { List } from './nodes/list.ts'
export type { EventOptions, ImportOptions } from './nodes/ndjson-calls.ts'
export type { Fetch } from './nodes/nodes.ts'
export type * from './nodes/types.ts'
export type {
  Bucket,
  BucketPutOptions,
  BucketPutResult,
  CommonPrefix,
  KeyChange,
  KeyInfo,
  Unless,
  WatchOptions
} from './upload/bucket-types.ts'
export type { Expect } from './upload/expect.ts'
export { type DigestedOptions, digestedBlocks, type KnownFile } from './upload/file-digests.ts'
export type { PutOptions } from './upload/importer.ts'
export type { CreatedLink, LinkOptions } from './upload/link.ts'
export type { Progress, Put, PutResult } from './upload/put.ts'
export type { RefUpdate } from './upload/set-name.ts'
export type { Shared, ShareOptions } from './upload/share.ts'
export type { DirEntry, PathContent, Source } from './upload/source.ts'
export type { DeleteOptions, Trash, TrashWork } from './upload/trash.ts'
