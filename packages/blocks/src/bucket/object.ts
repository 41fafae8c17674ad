/** Bucket object: a file under a key, and the encoding of its metadata. */
import { CairnError, fromHex, toHex, toUtf8 } from '@cairn/core'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { CODECS } from '../dag/cid.ts'
import { badDag, eachField, Fields } from '../dag/dag-pb.ts'
import { encryptedByS3 } from '../dag/read-file.ts'

export interface ObjectAttributes {
  /** MD5 of the bytes in hexadecimal, or that of the parts' MD5s with `-N`; without quotes. */
  etag: string
  /** Milliseconds since 1970. */
  modifiedMs: number
  /** When it returned to its key: from the trash, or because the later versions were deleted. */
  restoredMs?: number
  /** The content type, if one was given. */
  type?: string
  /**
   * Other headers that are returned with the object, in lower case: `cache-control`, `content-disposition`, …
   */
  headers?: Readonly<Record<string, string>>
  /** The user's own metadata, with names in lower case. */
  metadata?: Readonly<Record<string, string>>
  /** Unlike metadata, tags can change without a new version. */
  tags?: Readonly<Record<string, string>>
  /** Set by the commit. Absent if the object was put before versioning was enabled. */
  version?: VersionStamp
  /** This version records a delete, and has no content. */
  deleteMarker?: true
  retention?: Retention
  /** The version cannot be deleted until the hold is lifted. */
  legalHold?: boolean
  /** Blocks of the file are lost, so it cannot be read. Set by a recovery. */
  lost?: true
}

export interface VersionStamp {
  /** 32 hexadecimal digits, or `null` if versioning was suspended. */
  readonly id: string
  /** Orders the versions of a key: a later commit has a higher rank. */
  readonly rank: number
}

/** Protects a version until a time, ms since 1970. Only governance retention can be bypassed. */
export interface Retention {
  readonly mode: 'governance' | 'compliance'
  readonly untilMs: number
}

export interface StoredObject extends ObjectAttributes {
  /**
   * Any text of up to 1,024 bytes of UTF-8, including slashes and dots. Internal keys, which begin with
   * U+0000, may have 1,100 bytes so that they can embed a user's key.
   */
  key: string
  /** The root of the object's file. */
  cid: CID
  size: number
}

/** The content type of a symlink object, which comes from a directory that became a bucket. */
export const SYMLINK_TYPE = 'inode/symlink'
/** The empty file, which needs no stored block. */
export const EMPTY_FILE = CID.createV1(CODECS.raw, Digest.create(0, new Uint8Array(0)))
/** Size limit of an object's metadata. S3 allows 2 KB of user metadata and 8 KB of headers in total. */
export const OBJECT_ATTRIBUTES_BYTES_MAX = 16 * 1024

/** The id of a version that was put while versioning was not enabled. A key has at most one. */
export const NULL_VERSION = 'null'
/** The ETag of entries that have no content. */
export const NO_ETAG = '0'.repeat(32)

/** Bits of the attribute that holds the flags. */
const FLAGS = { deleteMarker: 1, governance: 2, holdOn: 4, holdOff: 8, lost: 16 } as const

const ETAG = /^([0-9a-f]{32})(?:-([1-9][0-9]{0,4}))?$/
const text = new TextDecoder('utf-8', { ignoreBOM: true })

/** Returns the object if its content can be read. @throws CairnError DATA_LOST */
export function checkNotLost<T extends Pick<StoredObject, 'key' | 'lost'>>(object: T): T {
  if (object.lost !== true) return object
  throw new CairnError('DATA_LOST', `${JSON.stringify(object.key)} was lost with the nodes that stored it`, {
    hint: 'put the object again, or delete it'
  })
}

/** The stored header with the wrapped key of an object that S3 has encrypted. */
export const WRAPPED_KEY_HEADER = 'x-cairn-encryption'

export const isEncryptedByS3 = ({ headers }: Pick<ObjectAttributes, 'headers'>): boolean =>
  headers?.[WRAPPED_KEY_HEADER] !== undefined

/** Returns the object if it can be read without S3. @throws CairnError DATA_LOST, WRONG_SECRET */
export function checkReadableObject<T extends Pick<StoredObject, 'key' | 'lost' | 'headers'>>(object: T): T {
  if (isEncryptedByS3(checkNotLost(object))) throw encryptedByS3(JSON.stringify(object.key))
  return object
}

/** @throws CairnError TOO_LARGE */
export function encodeObjectAttributes(object: ObjectAttributes): Uint8Array {
  const { etag, modifiedMs, type, headers, metadata, tags, version, retention } = object
  const [, md5, parts] = ETAG.exec(etag) ?? []
  if (md5 === undefined) throw new RangeError(`not an etag: ${etag}`)
  const attributes = new Fields().bytes(1, fromHex(md5))
  if (parts !== undefined) attributes.varint(2, Number(parts))
  attributes.varint(3, Math.max(0, Math.floor(modifiedMs)))
  if (type !== undefined) attributes.bytes(4, toUtf8(type))
  addPairs(attributes, 5, headers)
  addPairs(attributes, 7, metadata)
  addPairs(attributes, 9, tags)
  if (version !== undefined)
    attributes.bytes(11, fromHex(version.id === NULL_VERSION ? '' : version.id)).varint(12, version.rank)
  if (retention !== undefined) attributes.varint(13, retention.untilMs)
  const flags = flagsOf(object)
  if (flags !== 0) attributes.varint(14, flags)
  if (object.restoredMs !== undefined) attributes.varint(15, Math.floor(object.restoredMs))
  const bytes = attributes.end()
  if (bytes.length <= OBJECT_ATTRIBUTES_BYTES_MAX) return bytes
  throw new CairnError('TOO_LARGE', `an object with ${bytes.length} bytes of headers and metadata`, {
    hint: `the limit is ${OBJECT_ATTRIBUTES_BYTES_MAX} bytes: store the rest in a separate object`
  })
}

function flagsOf({ deleteMarker, retention, legalHold, lost }: ObjectAttributes): number {
  const hold = legalHold === undefined ? 0 : legalHold ? FLAGS.holdOn : FLAGS.holdOff
  return (
    hold |
    (lost ? FLAGS.lost : 0) |
    (deleteMarker ? FLAGS.deleteMarker : 0) |
    (retention?.mode === 'governance' ? FLAGS.governance : 0)
  )
}

/** Writes names and values as alternating fields, sorted so that the encoding is deterministic. */
function addPairs(attributes: Fields, field: number, pairs: Readonly<Record<string, string>> = {}): void {
  for (const name of Object.keys(pairs).sort()) {
    attributes.bytes(field, toUtf8(name)).bytes(field + 1, toUtf8(pairs[name] as string))
  }
}

/** @throws CairnError BAD_DAG */
export function decodeObjectAttributes(bytes: Uint8Array): ObjectAttributes {
  const attributes: ObjectAttributes = { etag: '', modifiedMs: 0 }
  const headers: [string, string][] = []
  const metadata: [string, string][] = []
  const tags: [string, string][] = []
  let id = NULL_VERSION
  eachField(bytes, (field, value) => {
    if (typeof value === 'number') readNumber(attributes, field, value, id)
    else if (field === 1) attributes.etag = toHex(value)
    else if (field === 4) attributes.type = text.decode(value)
    else if (field === 11) id = toHex(value) || NULL_VERSION
    else if (field >= 5 && field <= 10) {
      const pairs = field < 7 ? headers : field < 9 ? metadata : tags
      if (field % 2 === 1) pairs.push([text.decode(value), ''])
      else setLastValue(pairs, value)
    }
  })
  if (!ETAG.test(attributes.etag)) badDag('an object of a bucket without an etag')
  if (headers.length > 0) attributes.headers = Object.fromEntries(headers)
  if (metadata.length > 0) attributes.metadata = Object.fromEntries(metadata)
  if (tags.length > 0) attributes.tags = Object.fromEntries(tags)
  return attributes
}

/** @param id the version id, which precedes the rank */
function readNumber(attributes: ObjectAttributes, field: number, value: number, id: string): void {
  if (field === 2) attributes.etag += `-${value}`
  else if (field === 3) attributes.modifiedMs = value
  else if (field === 12) attributes.version = { id, rank: value }
  else if (field === 13) attributes.retention = { mode: 'compliance', untilMs: value }
  else if (field === 14) readFlags(attributes, value)
  else if (field === 15) attributes.restoredMs = value
}

function readFlags(attributes: ObjectAttributes, flags: number): void {
  if (flags & FLAGS.lost) attributes.lost = true
  if (flags & FLAGS.deleteMarker) attributes.deleteMarker = true
  if (flags & FLAGS.governance && attributes.retention)
    attributes.retention = { ...attributes.retention, mode: 'governance' }
  if (flags & (FLAGS.holdOn | FLAGS.holdOff)) attributes.legalHold = (flags & FLAGS.holdOn) !== 0
}

function setLastValue(pairs: [string, string][], value: Uint8Array): void {
  const last = pairs.at(-1) ?? badDag('object metadata with a value but no name')
  last[1] = text.decode(value)
}
