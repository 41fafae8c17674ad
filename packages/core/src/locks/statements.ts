/**
 * The signed statements about locked backup states. Any node can pass them on.
 * The encoding is fixed: version 1 stays readable for ever, and another version gets another first byte.
 */
import type { PeerId } from '../base/block.ts'
import { concat, toHex, toUtf8 } from '../base/bytes.ts'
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
} from '../base/codec.ts'
import { type Crypto, SIGNATURE_BYTES } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { NETWORK_ID_BYTES } from '../claims/claim.ts'
import { peerIdCodec } from '../membership/member.ts'
import { METADATA_VALUE_BYTES_MAX, ROOT_BYTES_MAX } from '../refs/rules/record.ts'

/** The id of a backup: the hash in the name of its claim group. */
const BACKUP_ID_BYTES = 24
/** The other machines of one person. Each costs one more read for a name that a node does not own. */
export const SIBLINGS_MAX = 32
/** The ids by which nodes compare their statements. A collision only hides a statement in one exchange. */
export const STATEMENT_ID_BYTES = 12
/** The limit of a signed statement, which is above that of a lock with all its siblings. */
export const STATEMENT_BYTES_MAX = 4_096

const VERSION = 1
const DOMAIN = toUtf8('cairn-lock/1\0')
const [LOCK, UNLOCK] = [1, 2]

const CHAIN = { owner: peerIdCodec, backup: hex(BACKUP_ID_BYTES) }
const lockedState = struct({
  root: bytes(ROOT_BYTES_MAX),
  /** The title of the state's pin as the nodes see it, which is usually encrypted. */
  title: text(METADATA_VALUE_BYTES_MAX),
  bytes: varint,
  replicas: u8
})
const lockBody = struct({
  ...CHAIN,
  serial: varint,
  /** The owner's other machines. A thief has their keys too. */
  siblings: list(peerIdCodec, SIBLINGS_MAX),
  /** Undefined once the backup is removed. */
  state: optional(lockedState)
})
const unlockBody = struct({ ...CHAIN, signer: peerIdCodec, belowSerial: varint })
const envelope = struct({
  version: u8,
  kind: u8,
  network: hex(NETWORK_ID_BYTES),
  body: bytes(STATEMENT_BYTES_MAX)
})
const signed = struct({ envelope, signature: fixed(SIGNATURE_BYTES) })

export type LockedState = Decoded<typeof lockedState>
export type LockBody = Decoded<typeof lockBody>
export type UnlockBody = Decoded<typeof unlockBody>

interface Encoded {
  /** Equal for the unlocks of different signers that say the same. */
  readonly id: string
  readonly bytes: Uint8Array
}

/** The owner's statement that locks a state, and supersedes the backup's locks with a lower serial. */
export type Lock = { readonly type: 'lock' } & LockBody & Encoded
/** A node's statement that a backup's locks below a serial have ended. */
export type Unlock = { readonly type: 'unlock' } & UnlockBody & Encoded
export type LockStatement = Lock | Unlock

type Signer = Pick<Crypto, 'sha256' | 'sign'>

export function signLock(body: LockBody, network: string, crypto: Signer): Lock {
  return lockOf(body, sign({ kind: LOCK, codec: lockBody, body }, network, crypto), crypto)
}

export function signUnlock(body: UnlockBody, network: string, crypto: Signer): Unlock {
  return unlockOf(body, sign({ kind: UNLOCK, codec: unlockBody, body }, network, crypto), crypto)
}

function sign<T>(
  { kind, codec, body }: { kind: number; codec: Codec<T>; body: T },
  network: string,
  crypto: Signer
): Uint8Array {
  const content = { version: VERSION, kind, network, body: encode(codec, body) }
  const signature = crypto.sign(concat([DOMAIN, encode(envelope, content)]))
  return encode(signed, { envelope: content, signature })
}

/** @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
export function readLockStatement(
  from: Uint8Array,
  network: string,
  crypto: Pick<Crypto, 'sha256' | 'verify'>
): LockStatement {
  const { envelope: content, signature } = decode(signed, from)
  if (content.version !== VERSION) refuse(`version ${content.version}`)
  if (content.kind !== LOCK && content.kind !== UNLOCK) refuse(`kind ${content.kind}`)
  if (content.network !== network)
    throw new CairnError('WRONG_NETWORK', `a lock of network ${content.network} in network ${network}`)
  const statement =
    content.kind === LOCK
      ? lockOf(decode(lockBody, content.body), from.slice(), crypto)
      : unlockOf(decode(unlockBody, content.body), from.slice(), crypto)
  const signer: PeerId = statement.type === 'lock' ? statement.owner : statement.signer
  if (!crypto.verify(signer, concat([DOMAIN, encode(envelope, content)]), signature))
    refuse('invalid signature')
  return statement
}

function lockOf(body: LockBody, encoded: Uint8Array, crypto: Pick<Crypto, 'sha256'>): Lock {
  return { type: 'lock', ...body, id: idOf(encoded, crypto), bytes: encoded }
}

function unlockOf(body: UnlockBody, encoded: Uint8Array, crypto: Pick<Crypto, 'sha256'>): Unlock {
  const id = idOf(toUtf8(`${body.owner} ${body.backup} ${body.belowSerial}`), crypto)
  return { type: 'unlock', ...body, id, bytes: encoded }
}

function idOf(content: Uint8Array, { sha256 }: Pick<Crypto, 'sha256'>): string {
  return toHex(sha256(content).subarray(0, STATEMENT_ID_BYTES))
}

function refuse(what: string): never {
  throw new CairnError('BAD_MESSAGE', `refused lock: ${what}`)
}
