/** Bucket object: a file under a key, and the encoding of its metadata. */
import { CairnError, fromHex, toHex, toUtf8 } from '@cairn/core'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { CODECS } from '../dag/cid.ts'
import { badDag, eachField, Fields } from '../dag/dag-pb.ts'

/** Metadata of an object. */
export interface ObjectFacts {
  /** MD5 of the bytes in hexadecimal, or that of the parts' MD5s with `-N`; without quotes. */
  etag: string
  /** Milliseconds since 1970. */
  modifiedMs: number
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

export interface StoredObject extends ObjectFacts {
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
export const FACTS_BYTES_MAX = 16 * 1024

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

/** @throws CairnError TOO_LARGE */
export function encodeFacts(object: ObjectFacts): Uint8Array {
  const { etag, modifiedMs, type, headers, metadata, tags, version, retention } = object
  const [, md5, parts] = ETAG.exec(etag) ?? []
  if (md5 === undefined) throw new RangeError(`not an etag: ${etag}`)
  const facts = new Fields().bytes(1, fromHex(md5))
  if (parts !== undefined) facts.varint(2, Number(parts))
  facts.varint(3, Math.max(0, Math.floor(modifiedMs)))
  if (type !== undefined) facts.bytes(4, toUtf8(type))
  addPairs(facts, 5, headers)
  addPairs(facts, 7, metadata)
  addPairs(facts, 9, tags)
  if (version !== undefined)
    facts.bytes(11, fromHex(version.id === NULL_VERSION ? '' : version.id)).varint(12, version.rank)
  if (retention !== undefined) facts.varint(13, retention.untilMs)
  const flags = flagsOf(object)
  if (flags !== 0) facts.varint(14, flags)
  const bytes = facts.end()
  if (bytes.length <= FACTS_BYTES_MAX) return bytes
  throw new CairnError('TOO_LARGE', `an object with ${bytes.length} bytes of headers and metadata`, {
    hint: `the limit is ${FACTS_BYTES_MAX} bytes: store the rest in a separate object`
  })
}

function flagsOf({ deleteMarker, retention, legalHold, lost }: ObjectFacts): number {
  const hold = legalHold === undefined ? 0 : legalHold ? FLAGS.holdOn : FLAGS.holdOff
  return (
    hold |
    (lost ? FLAGS.lost : 0) |
    (deleteMarker ? FLAGS.deleteMarker : 0) |
    (retention?.mode === 'governance' ? FLAGS.governance : 0)
  )
}

/** Writes names and values as alternating fields, sorted so that the encoding is deterministic. */
function addPairs(facts: Fields, field: number, pairs: Readonly<Record<string, string>> = {}): void {
  for (const name of Object.keys(pairs).sort()) {
    facts.bytes(field, toUtf8(name)).bytes(field + 1, toUtf8(pairs[name] as string))
  }
}

/** @throws CairnError BAD_DAG */
export function decodeFacts(bytes: Uint8Array): ObjectFacts {
  const facts: ObjectFacts = { etag: '', modifiedMs: 0 }
  const headers: [string, string][] = []
  const metadata: [string, string][] = []
  const tags: [string, string][] = []
  let id = NULL_VERSION
  eachField(bytes, (field, value) => {
    if (typeof value === 'number') readNumber(facts, field, value, id)
    else if (field === 1) facts.etag = toHex(value)
    else if (field === 4) facts.type = text.decode(value)
    else if (field === 11) id = toHex(value) || NULL_VERSION
    else if (field >= 5 && field <= 10) {
      const pairs = field < 7 ? headers : field < 9 ? metadata : tags
      if (field % 2 === 1) pairs.push([text.decode(value), ''])
      else giveValue(pairs, value)
    }
  })
  if (!ETAG.test(facts.etag)) badDag('an object of a bucket without an etag')
  if (headers.length > 0) facts.headers = Object.fromEntries(headers)
  if (metadata.length > 0) facts.metadata = Object.fromEntries(metadata)
  if (tags.length > 0) facts.tags = Object.fromEntries(tags)
  return facts
}

/** @param id the version id, which precedes the rank */
function readNumber(facts: ObjectFacts, field: number, value: number, id: string): void {
  if (field === 2) facts.etag += `-${value}`
  else if (field === 3) facts.modifiedMs = value
  else if (field === 12) facts.version = { id, rank: value }
  else if (field === 13) facts.retention = { mode: 'compliance', untilMs: value }
  else if (field === 14) readFlags(facts, value)
}

function readFlags(facts: ObjectFacts, flags: number): void {
  if (flags & FLAGS.lost) facts.lost = true
  if (flags & FLAGS.deleteMarker) facts.deleteMarker = true
  if (flags & FLAGS.governance && facts.retention)
    facts.retention = { ...facts.retention, mode: 'governance' }
  if (flags & (FLAGS.holdOn | FLAGS.holdOff)) facts.legalHold = (flags & FLAGS.holdOn) !== 0
}

function giveValue(pairs: [string, string][], value: Uint8Array): void {
  const last = pairs.at(-1) ?? badDag('object metadata with a value but no name')
  last[1] = text.decode(value)
}
