/** What core is told of the owners of blocks, by claims with real signatures in the store in memory. */
import { keyOf } from '@cairn/blocks'
import { type Change, type CoreEvent, type PeerId, SLOTS, signChange } from '@cairn/core'
import { memoryStore } from '@cairn/store/memory'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dropExpired, listOwned } from '../../src/blocks/lease-expiry.ts'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { blocksOf } from '../support/nodes.ts'

const GONE = identityFromSeed(new Uint8Array(32).fill(1))
const THERE = identityFromSeed(new Uint8Array(32).fill(2))
const CONTEXT = { network: '00'.repeat(16), kind: 'upload', sequence: 1, replicas: 3, lifetimeMs: 0 } as const

const leaseExpiry = suite('lapses')

leaseExpiry(
  'lease expiry keeps tombstones, and blocks with other claims, even last-moment ones',
  async () => {
    const store = memoryStore({ capacity: 2 ** 24 })
    const blocks = blocksOf(6)
    const claimed = (by: typeof GONE, n: number, change: Partial<Change> = {}) => {
      const { cid, bytes } = blocks[n] as (typeof blocks)[number]
      const key = keyOf(cid)
      const id = n.toString(16).padStart(64, '0')
      const claims = signChange({ ...CONTEXT, id, owner: by.id, live: true, ...change }, [key], cryptoOf(by))
      return { key, bytes, claims: [...claims.values()] }
    }
    const [alone, last] = [claimed(GONE, 1), claimed(GONE, 2)]
    await store.put([alone, last, claimed(GONE, 3), claimed(THERE, 3), claimed(THERE, 4)])
    await store.put([claimed(GONE, 5, { live: false }), claimed(THERE, 1, { live: false })])
    const reported: CoreEvent[] = []
    const dispatch = (event: CoreEvent) => void reported.push(event)
    let losses = 0
    const shell = {
      store,
      dispatch,
      log() {},
      changed() {},
      losses: { record: () => losses++ }
    } as unknown as Shell
    const requested = { type: 'list-owned', token: 7, fromSlot: 0, slots: SLOTS, limit: 9 } as const
    await listOwned(shell, { ...requested, by: [GONE.id] })
    const [owned] = reported
    assert.ok(owned?.type === 'owned' && owned.token === 7)
    assert.equal([...owned.owners].sort(), [GONE.id, THERE.id].sort() as PeerId[])
    assert.equal(owned.copies.map(({ key }) => key).sort(), [alone.key, last.key].sort())

    await store.put([{ key: last.key, claims: claimed(THERE, 2).claims }])
    await dropExpired(shell, { type: 'drop-expired', copies: [...owned.copies] })
    assert.is(await store.get(alone.key), undefined)
    assert.equal(
      (await store.known(alone.key))?.claims.map(({ live }) => live),
      [false]
    )
    assert.ok(await store.get(last.key))
    assert.is(store.usage().blocks, 4)
    assert.is(losses, 1, 'the loss token changes')
    assert.equal(reported.at(-1), { type: 'gone', keys: owned.copies.map(({ key }) => key) })
  }
)

leaseExpiry.run()
