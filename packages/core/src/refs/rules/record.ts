/**
 * Ref record: one signed version of a mutable pointer. It holds the root, its predecessors, its own voters
 * and the next configuration. The voters' receipts commit it.
 * The encoding is fixed: version 1 stays readable for ever, and another version gets another first byte.
 */
import type { PeerId } from '../../base/block.ts'
import { concat, toHex, toUtf8 } from '../../base/bytes.ts'
import {
  bytes,
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  hex,
  list,
  optional,
  struct,
  text,
  u8,
  varint
} from '../../base/codec.ts'
import { type Crypto, SHA256_BYTES, SIGNATURE_BYTES } from '../../base/crypto.ts'
import { CairnError } from '../../base/errors.ts'
import { NETWORK_ID_BYTES, REPLICAS_MAX } from '../../claims/claim.ts'
import { isRefName, REF_NAME_BYTES_MAX } from './name.ts'

/** Bytes of a whole record with its signature. IPNS has the same limit. */
export const REF_BYTES_MAX = 10 * 1024
/** A CID of the longest digest is 68 bytes. */
export const ROOT_BYTES_MAX = 100
/** Rivals that one record can settle. */
export const PREDECESSORS_MAX = 8
/** Voters in one configuration. */
export const ELECTORATE_MAX = REPLICAS_MAX
/** Maximum voter groups per record: that of its base, and those named by each rival. */
const GROUPS_MAX = 2 * PREDECESSORS_MAX
/** Earlier roots in a record. */
export const HISTORY_MAX = 16
export const METADATA_MAX = 16
const METADATA_KEY_BYTES_MAX = 32
export const METADATA_VALUE_BYTES_MAX = 512
const PEER_ID_BYTES_MAX = 64
/** Minimum number of voters, even if N is lower: three voters tolerate one failure. */
export const ELECTORATE_MIN = 3

const VERSION = 1
const peerId = text(PEER_ID_BYTES_MAX) as Codec<string> as Codec<PeerId>

const past = struct({ sequence: varint, root: optional(bytes(ROOT_BYTES_MAX)) })

const body = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  owner: peerId,
  name: text(REF_NAME_BYTES_MAX),
  /** Only a recovery raises it. Whatever an older epoch commits after that is a fork. */
  epoch: varint,
  /** The first sequence of the epoch. */
  since: varint,
  sequence: varint,
  /** A CID's bytes; undefined once the ref is removed. */
  root: optional(bytes(ROOT_BYTES_MAX)),
  /** Hashes of the predecessors: one, or all rivals that this record settles. A first record has none. */
  predecessors: list(hex(SHA256_BYTES), PREDECESSORS_MAX),
  replicas: u8,
  /** Lifetime as each holder measures it, ms. 0 is unlimited. */
  lifetimeMs: varint,
  /** The next configuration: the voters on the next record. */
  electorate: list(peerId, ELECTORATE_MAX),
  /** Groups that vote on this record. It is acknowledged by a majority of each. */
  voters: list(list(peerId, ELECTORATE_MAX), GROUPS_MAX),
  /** Number of earlier roots that are retained. */
  keep: u8,
  /** Earlier roots, newest first. */
  history: list(past, HISTORY_MAX),
  /** The user's entries, and the protocol's fields (`fields.ts`). */
  metadata: list(
    struct({ key: text(METADATA_KEY_BYTES_MAX), value: text(METADATA_VALUE_BYTES_MAX) }),
    METADATA_MAX
  )
})

const signedRecord = struct({ body, signature: fixed(SIGNATURE_BYTES) })

export type RefPast = Decoded<typeof past>
export type RefBody = Omit<Decoded<typeof body>, 'version'>
export type RefMetadata = RefBody['metadata']

/** A record whose signature was verified. */
export interface RefRecord extends RefBody {
  /** The ref's id, which is a hash of owner and name: 32 bytes as hex. */
  readonly id: string
  /** SHA-256 of the bytes, as hex. */
  readonly hash: string
  readonly bytes: Uint8Array
}

/** The fields that decide whether a ref needs other voters. */
export type RefOutline = Pick<
  RefRecord,
  'id' | 'owner' | 'name' | 'root' | 'replicas' | 'lifetimeMs' | 'electorate' | 'metadata'
>

/** The record fields that are displayed unchanged. The form of roots and node names depends on the caller. */
export interface RefTerms {
  owner: PeerId
  name: string
  epoch: number
  sequence: number
  hash: string
  predecessors: string[]
  replicas: number
  lifetimeMs: number
  keep: number
}

export function termsOf(record: RefRecord): RefTerms {
  const { owner, name, epoch, sequence, hash, predecessors, replicas, lifetimeMs, keep } = record
  return { owner, name, epoch, sequence, hash, predecessors, replicas, lifetimeMs, keep }
}

const RECORD_DOMAIN = toUtf8('cairn-ref/1\0')
const ID_DOMAIN = 'cairn-ref-id/1'

/** The id of a ref in claims, files and messages: a hash of its owner and name. */
export function refId(ref: { owner: PeerId; name: string }, sha256: Crypto['sha256']): string {
  return toHex(sha256(toUtf8(`${ID_DOMAIN}\0${ref.owner}\0${ref.name}`)))
}

/** The slot whose holders carry the ref. */
export function refSlot(id: string): number {
  return Number.parseInt(id.slice(0, 4), 16)
}

/** The bytes that the owner signs. @throws RangeError if the body cannot be encoded */
export function refSigned(value: RefBody): Uint8Array {
  return concat([RECORD_DOMAIN, encode(body, { version: VERSION, ...value })])
}

/** @throws CairnError TOO_LARGE */
export function signRef(value: RefBody, crypto: Pick<Crypto, 'sha256' | 'sign'>): RefRecord {
  return sealRef(value, crypto.sign(refSigned(value)), crypto)
}

/** Assembles a record from a body and a signature made elsewhere. @throws CairnError TOO_LARGE */
export function sealRef(
  value: RefBody,
  signature: Uint8Array,
  { sha256 }: Pick<Crypto, 'sha256'>
): RefRecord {
  const signed = encode(signedRecord, { body: { version: VERSION, ...value }, signature })
  if (signed.length > REF_BYTES_MAX) {
    throw new CairnError(
      'TOO_LARGE',
      `the record has ${signed.length} bytes; the limit is ${REF_BYTES_MAX}`,
      {
        hint: 'keep less metadata or history'
      }
    )
  }
  return { ...value, id: refId(value, sha256), hash: toHex(sha256(signed)), bytes: signed }
}

/** Encodes the unsigned body, which a client checks before signing. */
export function encodeRefBody(value: RefBody): Uint8Array {
  return encode(body, { version: VERSION, ...value })
}

/** @throws CairnError BAD_MESSAGE */
export function decodeRefBody(from: Uint8Array): RefBody {
  const { version, ...value } = decode(body, from)
  if (version !== VERSION) refuse(`version ${version}`)
  return value
}

/** The body of a signed record. Its signature is not verified. @throws CairnError BAD_MESSAGE */
export function bodyOfRecord(from: Uint8Array): RefBody {
  return decodeRefBody(from.subarray(0, -SIGNATURE_BYTES))
}

/** The id of the ref that a record names. Its signature is not verified. @throws CairnError BAD_MESSAGE */
export function claimedRefId(from: Uint8Array, sha256: Crypto['sha256']): string {
  return refId(decode(signedRecord, from).body, sha256)
}

/** Reads and checks a record's bytes. @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
export function readRef(
  from: Uint8Array,
  network: string,
  crypto: Pick<Crypto, 'sha256' | 'verify'>
): RefRecord {
  if (from.length > REF_BYTES_MAX) refuse(`${from.length} bytes`)
  const { body: fullBody, signature } = decode(signedRecord, from)
  const { version, ...value } = fullBody
  if (version !== VERSION) refuse(`version ${version}`)
  if (value.network !== network) {
    throw new CairnError('WRONG_NETWORK', `a ref of network ${value.network} in network ${network}`)
  }
  checkBody(value)
  if (!crypto.verify(value.owner, refSigned(value), signature)) refuse('not signed by its owner')
  const id = refId(value, crypto.sha256)
  return { ...value, id, hash: toHex(crypto.sha256(from)), bytes: from.slice() }
}

function checkBody(value: RefBody): void {
  const { sequence, since, predecessors, electorate, voters, replicas } = value
  if (!isRefName(value.name)) refuse('its name is invalid')
  if (replicas < 1 || replicas > REPLICAS_MAX) refuse(`N = ${replicas}`)
  if (sequence < 1 || since > sequence) refuse(`sequence ${sequence}`)
  if (predecessors.length === 0 && sequence > 1 && value.epoch === 0) refuse('it has no predecessor')
  for (const group of [electorate, ...voters]) {
    if (group.length === 0 || new Set(group).size !== group.length) refuse('empty or duplicate voters')
  }
  if (voters.length === 0) refuse('it has no voters')
}

function refuse(what: string): never {
  throw new CairnError('BAD_MESSAGE', `refused ref: ${what}`)
}

/** Orders two records of one ref by epoch and then by sequence. */
export function compareRefs(
  a: Pick<RefRecord, 'epoch' | 'sequence'>,
  b: Pick<RefRecord, 'epoch' | 'sequence'>
): number {
  return a.epoch - b.epoch || a.sequence - b.sequence
}

export function majorityOf(group: readonly unknown[]): number {
  return Math.floor(group.length / 2) + 1
}

/** Whether these nodes' receipts commit the record. */
export function isAcknowledged(
  { voters }: Pick<RefRecord, 'voters'>,
  receipts: { has(peer: PeerId): boolean }
): boolean {
  return voters.every((group) => group.filter((peer) => receipts.has(peer)).length >= majorityOf(group))
}

/**
 * The voter groups of a record with these predecessors. For one predecessor, its electorate. For a
 * settlement, a joint quorum of every rival's voters and electorate.
 */
export function votersAfter(predecessors: readonly Pick<RefRecord, 'voters' | 'electorate'>[]): PeerId[][] {
  const groups =
    predecessors.length === 1
      ? [(predecessors[0] as RefRecord).electorate]
      : predecessors.flatMap(({ voters, electorate }) => [...voters, electorate])
  const distinct = new Map(groups.map((group) => [[...group].sort().join(' '), group]))
  return [...distinct].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => [...group])
}
