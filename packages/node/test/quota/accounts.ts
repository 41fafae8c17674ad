import { keyOf } from '@cairn/blocks'
import { type BlockKey, chargeOf, pick, seeded, signChange, slotOf } from '@cairn/core'
import { memoryStore } from '@cairn/store/memory'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withBacklog } from '../../src/home/backlog-store.ts'
import { createBlockBacklog } from '../../src/home/block-backlog.ts'
import { cryptoOf, type Identity, identityFromSeed } from '../../src/home/identity.ts'
import { createAccounts } from '../../src/quota/accounts.ts'
import { blocksOf } from '../support/nodes.ts'

const OWNERS = [1, 2].map((seed) => identityFromSeed(new Uint8Array(32).fill(seed))) as [Identity, Identity]
const CONTEXT = { network: '00'.repeat(16), kind: 'ref', replicas: 3, lifetimeMs: 0 } as const
const BLOCKS = blocksOf(12, 1_000).map(({ cid, bytes }) => ({ key: keyOf(cid), bytes }))

function open(claimantsMax?: number) {
  const store = memoryStore({ capacity: 2 ** 24 })
  const backlog = createBlockBacklog(store, { log() {}, stored() {} })
  const accounts = createAccounts(withBacklog(store, backlog), new Map(), { claimantsMax })
  let sequence = 0
  const claim = (by: Identity, name: number, live: boolean, blocks = BLOCKS) => {
    const change = { ...CONTEXT, id: `${name}`.padStart(64, '0'), owner: by.id, sequence: ++sequence, live }
    const claims = signChange(
      change,
      blocks.map(({ key }) => key),
      cryptoOf(by)
    )
    return accounts.store.put(
      blocks.map((block) => ({ ...block, claims: [claims.get(block.key) ?? []].flat() }))
    )
  }
  const blocksPaid = (kind: 'all' | 'held') =>
    OWNERS.map(({ id }) => (accounts.balances()?.[kind].get(id) ?? 0) / chargeOf(1_000))
  return { accounts, claim, blocksPaid }
}

test('a block in thirty states is charged once to each owner, until its last claim ends', async () => {
  const { accounts, claim, blocksPaid } = open()
  await accounts.recount(() => true)
  for (let day = 0; day < 30; day++) await claim(OWNERS[0], day, true)
  await claim(OWNERS[1], 0, true, BLOCKS.slice(0, 5))
  assert.equal(blocksPaid('held'), [12, 5])
  for (let day = 1; day < 30; day++) await claim(OWNERS[0], day, false)
  assert.equal(blocksPaid('held'), [12, 5])
  await claim(OWNERS[0], 0, false)
  await accounts.store.delete([BLOCKS[0]?.key as BlockKey])
  assert.equal(blocksPaid('held'), [0, 4])
})

test('concurrent writes and a recount leave exact accounts, with surplus replicas apart', async () => {
  const { accounts, claim, blocksPaid } = open(2)
  const random = seeded(4)
  const isHeld = (slot: number) => slot % 2 === 0
  const live = new Set<string>()
  const writer = async (owner: 0 | 1, name: number) => {
    for (let i = 0; i < 30; i++) {
      const [first, isLive] = [pick(random, 10), pick(random, 3) === 0]
      const blocks = BLOCKS.slice(first, first + 3)
      await claim(OWNERS[owner], name, isLive, blocks)
      for (const { key } of blocks) live[isLive ? 'add' : 'delete'](`${owner} ${name} ${key}`)
    }
  }
  await Promise.all([accounts.recount(isHeld), writer(0, 0), writer(0, 1), writer(1, 0), writer(1, 1)])
  const expected = (blocks: typeof BLOCKS) =>
    [0, 1].map(
      (owner) => blocks.filter(({ key }) => [0, 1].some((name) => live.has(`${owner} ${name} ${key}`))).length
    )
  assert.equal(blocksPaid('all'), expected(BLOCKS))
  assert.equal(blocksPaid('held'), expected(BLOCKS.filter(({ key }) => isHeld(slotOf(key)))))
})

test.run()
