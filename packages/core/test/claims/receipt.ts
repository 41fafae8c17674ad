import { generateKeyPairSync, sign, verify } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  blockKey,
  CairnError,
  type Crypto,
  encode,
  encodeReceipt,
  list,
  openReceipt,
  type PeerId,
  readReceipt,
  receiptItemCodec,
  signReceipt
} from '../../src/index.ts'
import { sha256 } from '../support/data.ts'

const HOLDER = '12D3KooWholder' as PeerId
const METADATA = { network: '00112233445566778899aabbccddeeff', holder: HOLDER, timeMs: 1_795_000_000_000 }

function holder(): Crypto {
  const pair = generateKeyPairSync('ed25519')
  return {
    sha256,
    sign: (bytes) => Uint8Array.from(sign(null, bytes, pair.privateKey)),
    verify: (peer, bytes, signature) => peer === HOLDER && verify(null, bytes, pair.publicKey, signature)
  }
}

function items(count: number) {
  return Array.from({ length: count }, (_, i) => {
    const hash = sha256(Uint8Array.of(i))
    return { key: blockKey(Uint8Array.of(0x12, 32, ...hash)), claim: hash }
  })
}

const receipts = suite('receipts')

receipts('one signature covers a batch of any size', () => {
  const crypto = holder()
  for (const count of [1, 2, 3, 7, 8, 9, 64, 100]) {
    const all = items(count)
    const full = readReceipt(
      encodeReceipt(signReceipt(METADATA, all, crypto)),
      { network: METADATA.network, holder: HOLDER, items: all },
      crypto
    )
    assert.equal([full.statement.blocks, full.statement.timeMs], [count, METADATA.timeMs])
  }
})

receipts('verifies a stored receipt and its block list offline', () => {
  const crypto = holder()
  const all = items(5)
  const encoded = (of: typeof all) => encode(list(receiptItemCodec, 100), of)
  const kept = { receipt: encodeReceipt(signReceipt(METADATA, all, crypto)), items: encoded(all) }
  const open = openReceipt(kept, crypto)
  assert.equal(open.items, all)
  assert.equal(
    [open.receipt.statement.holder, open.receipt.statement.network, open.receipt.statement.timeMs],
    [HOLDER, METADATA.network, METADATA.timeMs]
  )
  const torn = kept.receipt.slice()
  torn[torn.length - 1] = (torn.at(-1) as number) ^ 1
  for (const bad of [
    { ...kept, items: encoded(all.slice(1)) },
    { ...kept, items: encoded([...all.slice(1), all[0] as (typeof all)[0]]) },
    { ...kept, items: encoded([]) },
    { ...kept, items: kept.items.subarray(1) },
    { ...kept, receipt: torn },
    { ...kept, receipt: kept.receipt.subarray(1) }
  ]) {
    assert.throws(
      () => openReceipt(bad, crypto),
      (error: unknown) => CairnError.is(error, 'BAD_MESSAGE')
    )
  }
})

receipts('rejects a receipt for other blocks, or another order, holder or network', () => {
  const crypto = holder()
  const all = items(5)
  const bytes = encodeReceipt(signReceipt(METADATA, all, crypto))
  const good = { network: METADATA.network, holder: HOLDER, items: all }
  assert.ok(readReceipt(bytes, good, crypto))
  const refused = (expect: typeof good) =>
    assert.throws(
      () => readReceipt(bytes, expect, crypto),
      (error: unknown) => CairnError.is(error, 'BAD_MESSAGE')
    )
  refused({ ...good, items: all.slice(1) })
  refused({ ...good, items: [...all].reverse() })
  refused({ ...good, holder: '12D3KooWother' as PeerId })
  refused({ ...good, network: 'ff'.repeat(16) })
})

receipts('a receipt with any byte changed is refused', () => {
  const crypto = holder()
  const all = items(6)
  const bytes = encodeReceipt(signReceipt(METADATA, all, crypto))
  for (let i = 0; i < bytes.length; i++) {
    const bad = bytes.slice()
    bad[i] = (bad[i] as number) ^ 1
    assert.throws(
      () => readReceipt(bad, { network: METADATA.network, holder: HOLDER, items: all }, crypto),
      (error: unknown) => CairnError.is(error, 'BAD_MESSAGE'),
      `byte ${i}`
    )
  }
})

receipts.run()
