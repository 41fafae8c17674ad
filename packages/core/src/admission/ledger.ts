/**
 * The admission ledger of a private network: signed rotations of the network secret, and the nodes that
 * joined since. It is empty until the first expulsion. `Admission` is what follows from a ledger: which nodes
 * are members, and which secrets admit new ones. A ledger contains the secrets, so only members may receive
 * it.
 */
import type { PeerId } from '../base/block.ts'
import { toHex, toUtf8 } from '../base/bytes.ts'
import {
  type Codec,
  type Decoded,
  encode,
  fixed,
  hex,
  list,
  optional,
  struct,
  text,
  varint
} from '../base/codec.ts'
import { type Crypto, SHA256_BYTES, SIGNATURE_BYTES } from '../base/crypto.ts'
import { MEMBER_LIMITS } from '../base/limits.ts'
import { nodeNameCodec, peerIdCodec } from '../membership/member.ts'

export const LEDGER_LIMITS = {
  /** Every handshake proves each secret, with 32 bytes. */
  rotations: 256,
  /** Encoded size, bytes. A ledger must fit one RPC of 1 MiB. */
  bytes: 1_000_000,
  /** Witnesses kept per rotation. Only the earliest that is still a member counts; the rest are spares. */
  witnesses: 5
} as const

export const NETWORK_SECRET_BYTES = 32
const rotationId = hex(SHA256_BYTES)
const secret = hex(NETWORK_SECRET_BYTES)
const signature = fixed(SIGNATURE_BYTES)

const body = struct({
  issuer: peerIdCodec,
  /** The issuer's wall clock, ms since 1970. */
  atMs: varint,
  /** The latest revocations that the issuer knew. */
  after: list(rotationId, LEDGER_LIMITS.rotations),
  secret,
  /** A rotation that lists the remaining members is a *revocation*. Others only replace the secret. */
  members: optional(list(peerIdCodec, MEMBER_LIMITS.members)),
  /** The node that it expels, and that node's name for messages. */
  target: optional(peerIdCodec),
  name: optional(nodeNameCodec)
})

/** A node's signed statement of when it first saw a rotation. */
const witness = struct({ by: peerIdCodec, atMs: varint, signature })
const rotation = struct({
  id: rotationId,
  body,
  signature,
  witnesses: list(witness, LEDGER_LIMITS.witnesses)
})
/** A node that proved the secret of the rotation `under`, or an invite derived from it. */
const join = struct({ id: peerIdCodec, under: rotationId })

export type RotationBody = Decoded<typeof body>
export type Witness = Decoded<typeof witness>
export type Rotation = Decoded<typeof rotation>
export type Join = Decoded<typeof join>

export interface Ledger {
  /** Each comes after those that it names. */
  rotations: Rotation[]
  joins: Join[]
  /** Secrets of rotations that turned out to be void. They admit nobody, but may have sealed an S3 key. */
  retired: string[]
}

export const ledgerCodec: Codec<Ledger> = struct({
  rotations: list(rotation, LEDGER_LIMITS.rotations),
  joins: list(join, MEMBER_LIMITS.members),
  retired: list(secret, LEDGER_LIMITS.rotations)
})

export const EMPTY_LEDGER: Ledger = { rotations: [], joins: [], retired: [] }

export interface Admission {
  readonly ledger: Ledger
  /** Equal on two nodes that have nothing to tell each other. It leaves out the witnesses. */
  readonly digest: string
  /** The revocations that no other revocation follows. More than one means that they were concurrent. */
  readonly heads: readonly Rotation[]
  /**
   * The rotations that follow all revocations, so that no removed node has their secret. The first is used.
   */
  readonly current: readonly Rotation[]
  /** The members. Undefined before the first rotation, when the founding secret alone decides. */
  readonly members: ReadonlySet<PeerId> | undefined
  readonly expelled: ReadonlySet<PeerId>
  /**
   * Whether a new invite admits an expelled node again. Among friends it must, or one member could put the
   * disks of all others out of use by expelling them.
   */
  readonly readmits: boolean
}

/** What a node needs to change its ledger. */
export interface LedgerContext {
  self: PeerId
  network: string
  crypto: Crypto
  /** Wall clock, ms since 1970. */
  nowMs: number
  /** `NETWORK_SECRET_BYTES` from a cryptographic generator, in hexadecimal. */
  newSecret(): string
}

export const isRevocation = ({ body }: Rotation): boolean => body.members !== undefined

/** Evaluates a ledger, and drops the joins that no longer matter. */
export function admissionOf(
  ledger: Ledger,
  sha256: Crypto['sha256'],
  { readmits }: Pick<Admission, 'readmits'> = { readmits: false }
): Admission {
  const { rotations } = ledger
  const ancestorsById = new Map<string, Set<string>>()
  for (const one of rotations) ancestorsById.set(one.id, ancestorsOf(one, ancestorsById))
  const covers = (id: string, head: Rotation): boolean =>
    id === head.id || ancestorsById.get(id)?.has(head.id) === true
  const revocations = rotations.filter(isRevocation)
  const heads = revocations.filter((one) => !revocations.some(({ id }) => id !== one.id && covers(id, one)))
  const joins = ledger.joins.filter(({ under }) => heads.some((head) => covers(under, head)))
  const targets = rotations.flatMap(({ body }) => body.target ?? [])
  const [first, ...others] = heads.map((head) => {
    const joined = joins.filter(({ under }) => covers(under, head)).map(({ id }) => id)
    return new Set([...(head.body.members ?? []), ...joined])
  })
  const isMember = (id: PeerId): boolean =>
    (readmits || !targets.includes(id)) && others.every((listed) => listed.has(id))
  const members = first && new Set([...first].filter(isMember))
  const parts = [...rotations.map(({ id }) => id), ...joins.map(joinKey), ...ledger.retired]
  return {
    ledger: { ...ledger, joins },
    digest: toHex(sha256(toUtf8(parts.sort().join()))),
    heads,
    current: rotations.filter(({ id }) => heads.every((head) => covers(id, head))).sort(byId),
    members,
    expelled: new Set(targets.filter((id) => !members?.has(id))),
    readmits
  }
}

/** Whether a node may stay connected. Before the first rotation, that is every node that was admitted. */
export function isAdmitted({ members }: Admission, id: PeerId): boolean {
  return members === undefined || members.has(id)
}

/** Whether not even a new invite admits a node. */
export function isBanned({ expelled, readmits }: Admission, id: PeerId): boolean {
  return expelled.has(id) && !readmits
}

/** The ids of all revocations that a rotation follows, given those of its predecessors. */
export function ancestorsOf(
  { body }: Rotation,
  ancestorsById: ReadonlyMap<string, ReadonlySet<string>>
): Set<string> {
  return new Set(body.after.flatMap((id) => [id, ...(ancestorsById.get(id) ?? [])]))
}

export const joinKey = ({ id, under }: Join): string => `${id} ${under}`
export const byId = (a: Rotation, b: Rotation): number => (a.id < b.id ? -1 : 1)

const identified = struct({ network: text(64), body })

export function rotationIdOf(value: RotationBody, { network, crypto }: LedgerContext): string {
  return toHex(crypto.sha256(encode(identified, { network, body: value })))
}

/** What the issuer and each witness sign. */
export function witnessStatement(id: string, atMs: number): Uint8Array {
  return toUtf8(`cairn/rotation/1\n${id}\n${atMs}`)
}
