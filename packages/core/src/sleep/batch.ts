/**
 * The wire format of inventories. A node's *inventory* lists the blocks on its disks. It is published as a
 * log of signed batches, so that any node can pass it on. A batch replaces the rows of some slots, and
 * repeats the node's announcement.
 */
import { concat, toUtf8 } from '../base/bytes.ts'
import {
  bool,
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  hex,
  list,
  optional,
  struct,
  text,
  varint
} from '../base/codec.ts'
import { type Crypto, SIGNATURE_BYTES } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { MEMBER_LIMITS } from '../base/limits.ts'
import { nodeNameCodec, peerIdCodec } from '../membership/member.ts'
import { LOSS_TOKEN_BYTES } from '../safety/loss-token.ts'
import { rowCodec } from './row.ts'

/** A batch is closed once its rows have this size, bytes: one second of a line of 256 kbit/s. */
export const BATCH_BYTES = 32 * 1024
/** The limit of a signed batch, whose last row may be of the largest size. */
export const SIGNED_BATCH_BYTES_MAX = 96 * 1024

export const announcementCodec = struct({
  /** How long the node may be offline before it counts as gone. With 0 it never sleeps. */
  maxOfflineMs: varint,
  /** Its name and its part in placement, for the nodes that have not met it since they started. */
  name: optional(nodeNameCodec),
  capacity: varint,
  zone: optional(text(4 * MEMBER_LIMITS.zoneChars)),
  full: bool,
  /** Its share of the loss token, which therefore stays the same while it sleeps. */
  lossDigest: hex(LOSS_TOKEN_BYTES)
})
export type Announcement = Decoded<typeof announcementCodec>

/** A place in a node's log. A new generation replaces all earlier ones. */
export const POSITION = { origin: peerIdCodec, generation: varint, sequence: varint }
export const positionCodec = struct(POSITION)
export type Position = Decoded<typeof positionCodec>

const batchCodec = struct({
  ...POSITION,
  /** The batches before this sequence are obsolete: later ones have replaced all their rows. */
  firstSequence: varint,
  /** Whether every slot has been listed in this generation. */
  isComplete: bool,
  announcement: announcementCodec,
  rows: list(rowCodec, BATCH_BYTES)
})
export type Batch = Decoded<typeof batchCodec>

const signedCodec = struct({ body: bytes(SIGNED_BATCH_BYTES_MAX), signature: fixed(SIGNATURE_BYTES) })

function statementOf(network: string, body: Uint8Array): Uint8Array {
  return concat([toUtf8(`cairn/inventory/1\n${network}\n`), body])
}

export function signBatch(batch: Batch, network: string, { sign }: Pick<Crypto, 'sign'>): Uint8Array {
  const body = encode(batchCodec, batch)
  return encode(signedCodec, { body, signature: sign(statementOf(network, body)) })
}

/** @throws CairnError BAD_MESSAGE unless the batch is well-formed and signed by its origin */
export function readBatch(signed: Uint8Array, network: string, { verify }: Pick<Crypto, 'verify'>): Batch {
  const { body, signature } = decode(signedCodec, signed)
  const batch = decode(batchCodec, body)
  if (!verify(batch.origin, statementOf(network, body), signature))
    throw new CairnError('BAD_MESSAGE', 'an inventory batch has an invalid signature')
  if (batch.firstSequence < 1 || batch.firstSequence > batch.sequence)
    throw new CairnError('BAD_MESSAGE', 'malformed message: the sequences of an inventory batch')
  return batch
}
