/** The encoding of a bucket log's entries, on the wire and in the write-ahead log. */
import { decodeObjectAttributes, encodeObjectAttributes, type ObjectChange } from '@cairn/blocks'
import {
  type BlockKey,
  blockKeyCodec,
  bool,
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  type LogEntry,
  type LogReply,
  type LogRequest,
  type LogTail,
  type LogTraits,
  lastIndex,
  list,
  oneOf,
  optional,
  REF_NAME_BYTES_MAX,
  type StoredReplica,
  struct,
  text,
  u8,
  u16,
  varint
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { payloadCid } from '../base/payload-cid.ts'
import { MESSAGE_BYTES_MAX } from '../net/rpc.ts'
import { type Payload, receivedPayload } from './payload-compression.ts'

export interface LoggedChange extends Omit<ObjectChange, 'bytes'>, Payload {
  /** The claim on the file's blocks, unless the bucket retained them already. */
  readonly claim?: { readonly sequence: number; readonly replicas: number } | undefined
}
export type Changes = readonly LoggedChange[]

/** Encoded bytes of a typical change, apart from its key. */
const CHANGE_BYTES = 128
const RECORD_VERSION = 1

const anyBytes = bytes(MESSAGE_BYTES_MAX)
const anyText = text(MESSAGE_BYTES_MAX)
const changeCodec = struct({
  key: anyText,
  object: optional(struct({ cid: anyBytes, size: varint, attributes: anyBytes })),
  claim: optional(struct({ sequence: varint, replicas: u8 })),
  bytes: optional(anyBytes),
  /** The receiver has the payload already. */
  isOmitted: bool
})
const entryCodec = struct({ dedup: anyText, changes: list(changeCodec, MESSAGE_BYTES_MAX) })
const entriesCodec = list(entryCodec, MESSAGE_BYTES_MAX)
const versionCodec = struct({ epoch: varint, sequence: varint })
const header = { name: text(REF_NAME_BYTES_MAX), id: text(16) }

/** Each type of request uses only some of the fields. */
const requestCodec = struct({
  type: oneOf(['open', 'append', 'store', 'confirm', 'read', 'seal', 'trim', 'checkpoint'] as const),
  ...header,
  namedBy: optional(versionCodec),
  index: varint,
  folded: varint,
  after: varint,
  reserved: u16,
  entry: optional(entryCodec)
})
/** Follows a request whose `onHolders` is not empty. */
const indexesCodec = list(varint, MESSAGE_BYTES_MAX)
const requestWithIndexesCodec = struct({ fields: requestCodec, onHolders: indexesCodec })
const replyCodec = struct({
  type: oneOf(['refused', 'accepted', 'entries'] as const),
  folded: varint,
  last: varint,
  isIntact: bool,
  entries: entriesCodec
})
/** With `replica` it replaces the stored one. Otherwise it appends its entry or, without one, discards. */
const recordCodec = struct({
  version: u8,
  ...header,
  replica: optional(struct({ namedBy: versionCodec, lineage: anyText })),
  folded: varint,
  index: varint,
  entries: entriesCodec,
  storing: list(blockKeyCodec, MESSAGE_BYTES_MAX)
})

type EncodedChange = Decoded<typeof changeCodec>
/** An entry is encoded for each member and for the disk, and measured too. */
const encodedObjects = new WeakMap<object, NonNullable<EncodedChange['object']>>()

function encodedObject(object: NonNullable<LoggedChange['object']>) {
  const known = encodedObjects.get(object)
  if (known !== undefined) return known
  const encoded = { cid: object.cid.bytes, size: object.size, attributes: encodeObjectAttributes(object) }
  encodedObjects.set(object, encoded)
  return encoded
}

function entryMessage(
  { dedup, changes }: LogEntry<Changes>,
  isKnown?: (bytes: Uint8Array) => boolean
): Decoded<typeof entryCodec> {
  return {
    dedup,
    changes: changes.map(({ key, object, claim, bytes, frame }) => {
      const isOmitted = bytes !== undefined && frame === undefined && isKnown?.(bytes) === true
      return {
        key,
        object: object && encodedObject(object),
        claim,
        bytes: isOmitted ? undefined : (frame ?? bytes),
        isOmitted
      }
    })
  }
}

type FindPayload = (cid: CID) => Uint8Array | undefined

function entryOf({ dedup, changes }: Decoded<typeof entryCodec>, find?: FindPayload): LogEntry<Changes> {
  return { dedup, changes: changes.map((change) => changeOf(change, find)) }
}

function changeOf(
  { key, object: encoded, claim, ...payload }: EncodedChange,
  find?: FindPayload
): LoggedChange {
  if (encoded === undefined) return { key }
  const cid = CID.decode(encoded.cid)
  const received = receivedPayload(payload.isOmitted ? find?.(cid) : payload.bytes, encoded.size)
  const { bytes } = received
  if (bytes === undefined ? payload.isOmitted : !payloadCid(bytes).equals(cid))
    throw new CairnError(
      'BLOCK_CORRUPT',
      `the bytes of ${JSON.stringify(key)} are missing or do not match its CID`
    )
  const object = { cid, size: encoded.size, ...decodeObjectAttributes(encoded.attributes) }
  encodedObjects.set(object, encoded)
  return { key, object, claim, ...received }
}

export const CHANGE_TRAITS: LogTraits<Changes> = {
  empty: [],
  bytes: (changes) =>
    changes.reduce(
      (sum, { key, object }) =>
        sum + CHANGE_BYTES + 3 * key.length + (object ? encodedObject(object).attributes.length : 0),
      0
    ),
  withoutPayloads: (changes) =>
    changes.map(({ key, object, claim }) => (object ? { key, object, claim } : { key }))
}

/** @param isKnown whether the receiver has a payload already */
export function encodeRequest(
  request: LogRequest<Changes>,
  isKnown: (bytes: Uint8Array) => boolean
): Uint8Array {
  const entry = 'entry' in request ? entryMessage(request.entry, isKnown) : undefined
  const fields = {
    namedBy: undefined,
    index: request.type === 'checkpoint' ? request.horizon : 0,
    folded: 0,
    after: 0,
    reserved: 0,
    ...request,
    entry
  }
  const onHolders = 'onHolders' in request ? [...request.onHolders] : []
  return onHolders.length === 0
    ? encode(requestCodec, fields)
    : encode(requestWithIndexesCodec, { fields, onHolders })
}

/** @throws CairnError BAD_MESSAGE, BLOCK_CORRUPT */
export function decodeRequest(message: Uint8Array, find: FindPayload): LogRequest<Changes> {
  const from = { bytes: message, offset: 0 }
  const { type, entry, namedBy, reserved: _, ...fields } = requestCodec.read(from)
  const onHolders = from.offset < message.length ? decode(indexesCodec, message.subarray(from.offset)) : []
  const rest = { ...fields, horizon: fields.index, onHolders }
  const hasEntry = type === 'append' || type === 'store'
  if (hasEntry && entry !== undefined) return { ...rest, type, entry: entryOf(entry, find) }
  if (type === 'open' && namedBy !== undefined) return { ...rest, type, namedBy }
  if (hasEntry || type === 'open') throw new CairnError('BAD_MESSAGE', `an incomplete ${type} request`)
  return { ...rest, type }
}

export function encodeReply(reply: LogReply<Changes>): Uint8Array {
  const entries = reply.type === 'entries' ? reply.entries.map((entry) => entryMessage(entry)) : []
  return encode(replyCodec, { folded: 0, last: 0, isIntact: false, ...reply, entries })
}

export function decodeReply(message: Uint8Array): LogReply<Changes> {
  const { type, entries, ...rest } = decode(replyCodec, message)
  return type === 'entries' ? { ...rest, type, entries: entries.map((entry) => entryOf(entry)) } : { type }
}

/** A replica, and the payloads of its last entry that go to the store and may not have arrived there. */
export interface ReplicaOnDisk {
  readonly replica: StoredReplica<Changes>
  storing: readonly BlockKey[]
}

function record(
  { replica: { name, id, folded }, storing }: ReplicaOnDisk,
  {
    entries,
    ...rest
  }: Pick<Decoded<typeof recordCodec>, 'replica' | 'index'> & Pick<LogTail<Changes>, 'entries'>
): Uint8Array {
  const fields = {
    name,
    id,
    folded,
    storing: [...storing],
    entries: entries.map((entry) => entryMessage(entry))
  }
  return encode(recordCodec, { version: RECORD_VERSION, ...fields, ...rest })
}

export function replicaRecord(stored: ReplicaOnDisk): Uint8Array {
  const { replica } = stored
  return record(stored, { replica, index: 0, entries: replica.entries })
}

/** The record of the replica's last entry. */
export function entryRecord(stored: ReplicaOnDisk): Uint8Array {
  const { replica } = stored
  return record(stored, { replica: undefined, index: lastIndex(replica), entries: replica.entries.slice(-1) })
}

export function discardRecord(replica: StoredReplica<Changes>): Uint8Array {
  return record({ replica, storing: [] }, { replica: undefined, index: 0, entries: [] })
}

/** The replicas after these records, by id. @throws CairnError NEWER_VERSION */
export function replayRecords(records: readonly Uint8Array[]): Map<string, ReplicaOnDisk> {
  const replicas = new Map<string, ReplicaOnDisk>()
  for (const bytes of records) {
    if (bytes[0] !== RECORD_VERSION)
      throw new CairnError('NEWER_VERSION', 'refs/ was written by a newer version of Cairn', {
        hint: 'start and stop that version once'
      })
    const { name, id, replica, folded, index, storing, ...rest } = decode(recordCodec, new Uint8Array(bytes))
    const entries = rest.entries.map((entry) => entryOf(entry))
    const known = replicas.get(id)?.replica
    if (replica !== undefined)
      replicas.set(id, { replica: { name, id, ...replica, folded, entries }, storing })
    else if (entries.length === 0) replicas.delete(id)
    else if (known !== undefined && index === lastIndex(known) + 1) {
      const all = known.entries.slice(folded - known.folded).concat(entries)
      replicas.set(id, { replica: { ...known, folded, entries: all }, storing })
    }
  }
  return replicas
}
