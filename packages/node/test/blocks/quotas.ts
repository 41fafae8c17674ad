import { keyOf } from '@cairn/blocks'
import { chargeOf, signChange } from '@cairn/core'
import { memoryStore } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { countAll } from '../../src/blocks/quotas.ts'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import { blocksOf } from '../support/nodes.ts'

const OWNERS = [1, 2].map((seed) => identityFromSeed(new Uint8Array(32).fill(seed)))
const CONTEXT = { network: '00'.repeat(16), kind: 'upload', sequence: 1, replicas: 3, lifetimeMs: 0 } as const

const quotas = suite('quotas')

quotas('usage per owner covers all its claims, however small the claimant cache', async () => {
  const store = memoryStore({ capacity: 2 ** 24 })
  for (const [i, { cid, bytes }] of blocksOf(9).entries()) {
    const by = OWNERS[i % 3 === 0 ? 0 : 1] as (typeof OWNERS)[number]
    const change = { ...CONTEXT, id: `${i % 6}`.padStart(64, '0'), owner: by.id, live: true }
    const key = keyOf(cid)
    await store.put([{ key, bytes, claims: [...signChange(change, [key], cryptoOf(by)).values()] }])
  }
  const least = chargeOf(0)
  const expected = OWNERS.map(({ id }, i) => [id, (i === 0 ? 3 : 6) * least])
  let known: Awaited<ReturnType<typeof countAll>>['owners'] = new Map()
  for (const most of [2, 2, 100, 100]) {
    const { owners, charged } = await countAll(store, known, most)
    assert.is(owners.size, Math.min(6, most))
    assert.equal(
      OWNERS.map(({ id }) => [id, charged.get(id)]),
      expected
    )
    known = owners
  }
})

quotas.run()
