/** Store contract: claims are stored with their blocks, and each claimant's latest claim wins. */
import assert from 'node:assert/strict'
import type { BlockKey, HeldClaim } from '@cairn/core'
import type { Entry } from '../../src/contract/store.ts'
import { type Checks, failure, nowAndReopened, ONE, sampleBlock, sampleClaim, TWO } from './samples.ts'

export const claimChecks: Checks = {
  'claims are stored with their proofs, sorted by claimant': async ({ store, reopen }) => {
    const { key, bytes } = sampleBlock(1)
    await store.put([{ key, bytes, claims: [TWO, ONE] }])
    for await (const again of nowAndReopened(store, reopen)) {
      assert.deepEqual(await again.stat(key), {
        key,
        size: bytes.length,
        replicas: 5,
        claims: [ONE, TWO]
      })
    }
  },
  'claims without bytes are added durably to a held block': async ({ store, reopen }) => {
    const { key, bytes } = sampleBlock(1)
    await store.put([{ key, bytes, claims: [ONE] }])
    await store.put([{ key, claims: [TWO] }])
    const again = (await reopen?.()) ?? store
    assert.deepEqual((await again.stat(key))?.claims, [ONE, TWO])
    assert.deepEqual(await again.get(key), bytes)
  },
  'claims without bytes for a block not held are NOT_FOUND': async ({ store }) => {
    await failure(store.put([{ key: sampleBlock(1).key, claims: [ONE] }]), 'NOT_FOUND')
    assert.equal(store.usage().blocks, 0)
  },
  'with `absent`, claims for missing blocks are skipped and reported': async ({ store }) => {
    const [held, other] = [sampleBlock(1), sampleBlock(2)]
    await store.put([{ ...held, claims: [ONE] }])
    const absent = new Set<BlockKey>()
    const tombstone = { ...TWO, live: false }
    await store.put(
      [held, other].map(({ key }) => ({ key, claims: [tombstone] })),
      absent
    )
    assert.deepEqual([...absent], [other.key])
    assert.deepEqual((await store.stat(held.key))?.claims, [ONE, tombstone])
    assert.equal(await store.known(other.key), undefined)
  },
  'a put reports the claims that a block had before': async ({ store }) => {
    const block = sampleBlock(1)
    const reported: string[][] = []
    const onEarlierClaims: Entry['onEarlierClaims'] = (key, claims) =>
      void reported.push([key, ...claims.map(({ claimant }) => claimant)])
    await store.put([{ ...block, claims: [ONE], onEarlierClaims }])
    await store.put([{ key: block.key, claims: [TWO], onEarlierClaims }])
    assert.deepEqual(reported, [[block.key, ONE.claimant]])
  },
  'if one claim of a call is rejected, none is stored': async ({ store }) => {
    const blocks = Array.from({ length: 200 }, (_, i) => sampleBlock(i + 1))
    await store.put(blocks.slice(0, -1).map((block) => ({ ...block, claims: [ONE] })))
    await failure(store.put(blocks.map(({ key }) => ({ key, claims: [TWO] }))), 'NOT_FOUND')
    for (const { key } of blocks.slice(0, -1)) assert.deepEqual((await store.stat(key))?.claims, [ONE])
  },
  'one call may carry the bytes and claims of a block in separate entries': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    await store.put([
      { key, claims: [ONE] },
      { key, bytes, claims: [TWO] }
    ])
    assert.deepEqual((await store.stat(key))?.claims, [ONE, TWO])
  },
  'the highest sequence wins, whatever the order': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    const late = sampleClaim('01', { sequence: 7, replicas: 2 })
    await store.put([{ key, bytes, claims: [late] }])
    await store.put([{ key, claims: [sampleClaim('01', { sequence: 6, live: false })] }])
    assert.deepEqual((await store.stat(key))?.claims, [late])
    const later = sampleClaim('01', { sequence: 8, live: false })
    await store.put([{ key, bytes, claims: [later, late] }])
    assert.deepEqual((await store.stat(key))?.claims, [later])
  },
  'at equal sequence, the tombstone wins': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    const tombstone = { ...ONE, live: false }
    await store.put([{ key, bytes, claims: [ONE] }])
    await store.put([{ key, claims: [tombstone] }])
    await store.put([{ key, claims: [ONE] }])
    assert.deepEqual((await store.stat(key))?.claims, [tombstone])
  },
  'of two live claims at equal sequence, the higher replication factor wins': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    const more = { ...ONE, replicas: ONE.replicas + 1 }
    await store.put([{ key, bytes, claims: [ONE] }])
    for (const claim of [more, ONE]) await store.put([{ key, claims: [claim] }])
    assert.deepEqual((await store.stat(key))?.claims, [more])
  },
  'the replication factor is the maximum over live claims, else tombstones': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    await store.put([{ key, bytes, claims: [ONE, TWO] }])
    await store.put([{ key, claims: [{ ...TWO, live: false }] }])
    assert.equal((await store.stat(key))?.replicas, 3)
    await store.put([{ key, claims: [{ ...ONE, live: false }] }])
    assert.equal((await store.stat(key))?.replicas, 5)
  },
  'a malformed claim throws RangeError': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    const wrong: Partial<HeldClaim>[] = [
      { claimant: '' },
      { claimant: 'AB' },
      { claimant: '00'.repeat(34) },
      { sequence: -1 },
      { sequence: 0.5 },
      { replicas: 0 },
      { replicas: 33 },
      { proof: new Uint8Array(4097) }
    ]
    for (const claim of wrong) {
      await assert.rejects(store.put([{ key, bytes, claims: [{ ...ONE, ...claim }] }]), RangeError)
    }
  }
}
