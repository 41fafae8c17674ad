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

const ETAG = /^([0-9a-f]{32})(?:-([1-9][0-9]{0,4}))?$/
const text = new TextDecoder('utf-8', { ignoreBOM: true })

/** @throws CairnError TOO_LARGE */
export function encodeFacts({ etag, modifiedMs, type, headers, metadata }: ObjectFacts): Uint8Array {
  const [, md5, parts] = ETAG.exec(etag) ?? []
  if (md5 === undefined) throw new RangeError(`not an etag: ${etag}`)
  const facts = new Fields().bytes(1, fromHex(md5))
  if (parts !== undefined) facts.varint(2, Number(parts))
  facts.varint(3, Math.max(0, Math.floor(modifiedMs)))
  if (type !== undefined) facts.bytes(4, toUtf8(type))
  addPairs(facts, 5, headers)
  addPairs(facts, 7, metadata)
  const bytes = facts.end()
  if (bytes.length <= FACTS_BYTES_MAX) return bytes
  throw new CairnError('TOO_LARGE', `an object with ${bytes.length} bytes of headers and metadata`, {
    hint: `the limit is ${FACTS_BYTES_MAX} bytes: store the rest in a separate object`
  })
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
  eachField(bytes, (field, value) => {
    if (typeof value === 'number') {
      if (field === 2) facts.etag += `-${value}`
      else if (field === 3) facts.modifiedMs = value
    } else if (field === 1) facts.etag = toHex(value)
    else if (field === 4) facts.type = text.decode(value)
    else if (field === 5) headers.push([text.decode(value), ''])
    else if (field === 6) giveValue(headers, value)
    else if (field === 7) metadata.push([text.decode(value), ''])
    else if (field === 8) giveValue(metadata, value)
  })
  if (!ETAG.test(facts.etag)) badDag('an object of a bucket without an etag')
  if (headers.length > 0) facts.headers = Object.fromEntries(headers)
  if (metadata.length > 0) facts.metadata = Object.fromEntries(metadata)
  return facts
}

function giveValue(pairs: [string, string][], value: Uint8Array): void {
  const last = pairs.at(-1) ?? badDag('object metadata with a value but no name')
  last[1] = text.decode(value)
}
