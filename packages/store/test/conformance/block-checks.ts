/** Store contract: blocks are stored intact and once, and are never returned corrupt. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { type BlockKey, blockKey } from '@cairn/core'
import { type Checks, failure, nowAndReopened, ONE, sampleBlock, sampleClaim, TWO } from './samples.ts'

export const blockChecks: Checks = {
  'a stored block can be read, also after reopening': async ({ store, reopen }) => {
    const blocks = [
      sampleBlock(1, 0),
      sampleBlock(2, 1),
      sampleBlock(3, 1000),
      sampleBlock(4, 2 * 1024 * 1024)
    ]
    await store.put(blocks.map((block) => ({ ...block, claims: [ONE] })))
    for await (const again of nowAndReopened(store, reopen)) {
      for (const { key, bytes } of blocks) assert.deepEqual(await again.get(key), bytes)
      assert.equal(again.usage().blocks, 4)
      assert.equal(again.usage().bytes, 2 * 1024 * 1024 + 1001)
    }
  },
  'sha2-512 and blake3 keys are supported': async ({ store }) => {
    const text = new TextEncoder().encode('cairn')
    const sha512 = blockKey(Uint8Array.of(0x13, 64, ...hash('sha512', text, 'buffer')))
    // BLAKE3's own test vectors: the hash of no bytes.
    const blake3 = '1e20af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262' as BlockKey
    await store.put([{ key: sha512, bytes: text, claims: [ONE] }])
    await store.put([{ key: blake3, bytes: new Uint8Array(0), claims: [ONE] }])
    assert.deepEqual(await store.get(sha512), text)
    assert.deepEqual(await store.get(blake3), new Uint8Array(0))
  },
  'verified() accepts an intact copy and drops a corrupt one': async ({ store, damage }, lost) => {
    const [good, bad] = [sampleBlock(1), sampleBlock(2)]
    await store.put([good, bad].map((block) => ({ ...block, claims: [ONE] })))
    await damage?.(bad.key)
    assert.deepEqual(await store.verified(good.key), await store.stat(good.key))
    assert.equal(await store.verified(sampleBlock(3).key), undefined)
    if (damage === undefined) return
    assert.equal(await store.verified(bad.key), undefined)
    assert.deepEqual(lost, [bad.key])
  },
  'letGo deletes a copy only if its claims are unchanged, even in a race': async ({ store }) => {
    const blocks = [1, 2, 3, 4].map((seed) => sampleBlock(seed))
    const [same, other, tombstoned, racing] = blocks.map(({ key }) => key) as [
      BlockKey,
      BlockKey,
      BlockKey,
      BlockKey
    ]
    await store.put(blocks.map((block) => ({ ...block, claims: [ONE, TWO] })))
    await store.put([{ key: other, claims: [sampleClaim('03')] }])
    await store.put([{ key: tombstoned, claims: [{ ...TWO, live: false }] }])
    const claims = [ONE, TWO]
    const together = store.put([{ key: racing, claims: [sampleClaim('03')] }])
    const copies = [same, other, tombstoned, racing, sampleBlock(9).key].map((key) => ({ key, claims }))
    await Promise.all([together, store.letGo(copies)])
    assert.equal(await store.get(same), undefined)
    for (const key of [other, tombstoned, racing]) assert.ok(await store.get(key), key)
  },
  'a block that was never put is absent': async ({ store }) => {
    assert.equal(await store.get(sampleBlock(1).key), undefined)
    assert.equal(await store.stat(sampleBlock(1).key), undefined)
  },
  'bytes that do not match their key are rejected, and nothing is stored': async ({ store }) => {
    const [good, bad] = [sampleBlock(1), { ...sampleBlock(2), bytes: sampleBlock(3).bytes }]
    const error = await failure(
      store.put([
        { ...good, claims: [ONE] },
        { ...bad, claims: [ONE] }
      ]),
      'BLOCK_CORRUPT'
    )
    assert.ok(error.message.includes(bad.key), 'the error names the key')
    assert.equal(await store.get(good.key), undefined)
    assert.equal(store.usage().blocks, 0)
  },
  'a block above 2 MiB is rejected': async ({ store }) => {
    await failure(store.put([{ ...sampleBlock(1, 2 * 1024 * 1024 + 1), claims: [ONE] }]), 'BLOCK_TOO_LARGE')
  },
  'concurrent puts of one block store it once': async ({ store }) => {
    const block = sampleBlock(1)
    const entry = { ...block, claims: [ONE] }
    await Promise.all(Array.from({ length: 20 }, () => store.put([entry, entry])))
    assert.equal(store.usage().blocks, 1)
    assert.equal(store.usage().bytes, block.bytes.length)
    const before = store.usage().diskBytes
    await store.put([entry])
    assert.equal(store.usage().diskBytes, before, 'a repeated put uses no space')
  },
  'a deleted block is absent, and can be put again': async ({ store, reopen }) => {
    const [kept, gone] = [sampleBlock(1), sampleBlock(2)]
    await store.put([kept, gone].map((block) => ({ ...block, claims: [ONE] })))
    await store.delete([gone.key, sampleBlock(3).key])
    const again = (await reopen?.()) ?? store
    assert.equal(await again.get(gone.key), undefined)
    assert.equal(await again.stat(gone.key), undefined)
    assert.deepEqual(await again.get(kept.key), kept.bytes)
    await again.put([{ ...gone, claims: [TWO] }])
    assert.deepEqual(await again.get(gone.key), gone.bytes)
    assert.deepEqual((await again.stat(gone.key))?.claims, [TWO])
  },
  'a corrupt copy is never returned, is reported once, and can be replaced': async (opened, lost) => {
    const { store, damage } = opened
    if (damage === undefined) return
    const [hurt, fine] = [sampleBlock(1, 5000), sampleBlock(2, 5000)]
    await store.put([hurt, fine].map((block) => ({ ...block, claims: [ONE] })))
    await damage(hurt.key)
    assert.equal(await store.get(hurt.key), undefined)
    assert.equal(await store.get(hurt.key), undefined)
    assert.deepEqual(lost, [hurt.key])
    assert.equal(await store.stat(hurt.key), undefined)
    assert.equal(store.usage().blocks, 1)
    assert.deepEqual(await store.get(fine.key), fine.bytes)
    await store.put([{ ...hurt, claims: [ONE] }])
    assert.deepEqual(await store.get(hurt.key), hurt.bytes)
  },
  'buffers passed to a settled put or returned by get may be modified': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    const mine = bytes.slice()
    await store.put([{ key, bytes: mine, claims: [ONE] }])
    mine.fill(0xff)
    ;(await store.get(key))?.fill(0xff)
    assert.deepEqual(await store.get(key), bytes)
  }
}
