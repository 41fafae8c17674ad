/** Signing of receipts, and the item lists needed to verify them later. */
import {
  encode,
  encodeReceipt,
  list,
  RECEIPT_BLOCKS_MAX,
  type ReceiptItem,
  receiptItemCodec,
  signReceipt
} from '@cairn/core'
import type { Entry } from '@cairn/store'
import type { HeldReceipt } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'

type ReceiptsDeps = Pick<Shell, 'id' | 'network' | 'crypto'>

/** A block and the first of its claims, as a receipt names them. */
export function receiptItem({ crypto }: ReceiptsDeps, entry: Pick<Entry, 'key' | 'claims'>): ReceiptItem {
  return { key: entry.key, claim: crypto.sha256(entry.claims[0]?.proof ?? new Uint8Array()) }
}

/** A receipt of this node for blocks that are durable here. */
export function receiptFor(shell: ReceiptsDeps, items: readonly ReceiptItem[]): Uint8Array {
  const fields = { network: shell.network.id, holder: shell.id, timeMs: Date.now() }
  return encodeReceipt(signReceipt(fields, items, shell.crypto))
}

/** A receipt with the list of its blocks, so that anybody can check it later. */
export function heldReceipt(receipt: Uint8Array, items: readonly ReceiptItem[]): HeldReceipt {
  return { receipt, items: encode(list(receiptItemCodec, RECEIPT_BLOCKS_MAX), [...items]) }
}
