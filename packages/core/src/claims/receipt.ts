/**
 * Receipts: a member's signed acknowledgement that blocks are durable on its disk. One signature over a
 * Merkle root covers a whole group commit. Anyone who has the list of its blocks can verify it offline.
 * The encoding is frozen: version 1 stays readable for ever, and a new version gets a new first byte.
 */
import { type BlockKey, blockKeyCodec, type PeerId } from '../base/block.ts'
import { concat, toUtf8 } from '../base/bytes.ts'
import {
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  hex,
  list,
  struct,
  text,
  u8,
  varint
} from '../base/codec.ts'
import { type Crypto, SHA256_BYTES, SIGNATURE_BYTES } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { merkleRoot, merkleTree } from '../base/merkle.ts'
import { NETWORK_ID_BYTES } from './claim.ts'

const VERSION = 1
/** Blocks per receipt: the most that a group commit takes from one sender. */
export const RECEIPT_BLOCKS_MAX = 8_192
export const RECEIPT_BYTES_MAX = 256

const statement = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  holder: text(64) as Codec<string> as Codec<PeerId>,
  /** The holder's wall clock, ms since 1970. For display only: no decision uses it. */
  timeMs: varint,
  blocks: varint,
  root: fixed(SHA256_BYTES)
})

const receipt = struct({ statement, signature: fixed(SIGNATURE_BYTES) })

/** A signed acknowledgement that all blocks of one reply are durable. */
export type Receipt = Decoded<typeof receipt>

/** A block, and the claim for which it is held. */
export interface ReceiptItem {
  key: BlockKey
  /** SHA-256 of the claim's proof, 32 bytes. */
  claim: Uint8Array
}

export const receiptItemCodec = struct({ key: blockKeyCodec, claim: fixed(SHA256_BYTES) })
const item = receiptItemCodec
const itemList = list(item, RECEIPT_BLOCKS_MAX)

const DOMAIN = toUtf8('cairn-receipt/1\0')

function signedBytes(value: Receipt['statement']): Uint8Array {
  return concat([DOMAIN, encode(statement, value)])
}

function treeOf(items: readonly ReceiptItem[], sha256: Crypto['sha256']) {
  return merkleTree(
    items.map((one) => encode(item, one)),
    sha256
  )
}

export function signReceipt(
  fields: { network: string; holder: PeerId; timeMs: number },
  items: readonly ReceiptItem[],
  crypto: Pick<Crypto, 'sha256' | 'sign'>
): Receipt {
  const root = merkleRoot(treeOf(items, crypto.sha256))
  const value = { version: VERSION, ...fields, blocks: items.length, root }
  return { statement: value, signature: crypto.sign(signedBytes(value)) }
}

export function encodeReceipt(value: Receipt): Uint8Array {
  return encode(receipt, value)
}

/**
 * Reads a receipt that a holder sent and checks that it is this holder's, for these blocks in this order.
 * @throws CairnError BAD_MESSAGE
 */
export function readReceipt(
  bytes: Uint8Array,
  expect: { network: string; holder: PeerId; items: readonly ReceiptItem[] },
  crypto: Pick<Crypto, 'sha256' | 'verify'>
): Receipt {
  const value = decode(receipt, bytes)
  const { network, holder, items } = expect
  const root = merkleRoot(treeOf(items, crypto.sha256))
  const statement = value.statement
  const same = statement.version === VERSION && statement.network === network && statement.holder === holder
  if (!same || statement.blocks !== items.length || !root.every((byte, i) => byte === statement.root[i])) {
    throw new CairnError('BAD_MESSAGE', `refused receipt: not ${holder}'s for these ${items.length} blocks`)
  }
  if (!crypto.verify(holder, signedBytes(statement), value.signature)) {
    throw new CairnError('BAD_MESSAGE', `refused receipt: not signed by ${holder}`)
  }
  return value
}

/**
 * Parses a stored receipt with its block list, and verifies both offline.
 * @throws CairnError BAD_MESSAGE
 */
export function openReceipt(
  { receipt: signed, items }: { receipt: Uint8Array; items: Uint8Array },
  crypto: Pick<Crypto, 'sha256' | 'verify'>
): { receipt: Receipt; items: ReceiptItem[] } {
  const { network, holder } = decode(receipt, signed).statement
  const listed = decode(itemList, items)
  if (listed.length === 0) throw new CairnError('BAD_MESSAGE', 'refused receipt: it lists no blocks')
  return { receipt: readReceipt(signed, { network, holder, items: listed }, crypto), items: listed }
}
