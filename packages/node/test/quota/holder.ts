/** A holder of about half of the slots among six friends, with the accounts of an earlier placement. */
import { cidOf, keyOf } from '@cairn/blocks'
import { applyMember, createHolders, type Member, overFairShare, signChange } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import type { Accounts, Balances } from '../../src/quota/accounts.ts'
import { createHolderQuotas } from '../../src/quota/holder.ts'

const GB = 1e9
const NODES = [1, 2, 3, 4, 5, 6].map((seed) => identityFromSeed(new Uint8Array(32).fill(seed)))
const OWNER = NODES[0]!
const QUOTA = { nodes: [OWNER.id], offeredBytes: 300 * GB, quotaBytes: 100 * GB }
/** Not random, because the number of them in the holder's slots decides how soon those are full. */
const BLOCKS = Array.from({ length: 20 }, (_, i) => {
  const bytes = new Uint8Array(1_000).fill(i)
  return { key: keyOf(cidOf(bytes)), bytes }
})

interface Counted extends Pick<Balances, 'isHeld' | 'share'> {
  allGb: number
  heldGb: number
}

/** Returns a function that offers blocks to a holder, and resolves with the number that it refuses. */
function holderWith(balances: Balances | undefined, quota = QUOTA): () => Promise<number> {
  const holders = createHolders(0)
  for (const { id } of NODES)
    applyMember(holders, { id, capacity: QUOTA.offeredBytes, full: false, state: 'alive' } as Member, 0)
  const [core, losses] = [{ holders, config: { replicas: 3 } }, { history: { latestLoss: '' } }]
  const shell = { id: NODES[1]!.id, core, losses, during: () => undefined }
  const accounts: Omit<Accounts, 'store'> = {
    balances: () => balances,
    totals: () => undefined,
    payers: async () => [],
    recount: async () => {}
  }
  const { admit } = createHolderQuotas(shell as never, {
    accounts: accounts as Accounts,
    known: { version: () => 0 } as never,
    refusal: () => (account, _, charge) => overFairShare(account, quota, charge),
    isAmongFriends: true
  })
  const context = { network: '00'.repeat(16), id: '00'.repeat(32), replicas: 3, lifetimeMs: 0 }
  const change = { ...context, kind: 'ref', owner: OWNER.id, sequence: 1, live: true } as const
  const keys = BLOCKS.map(({ key }) => key)
  const claims = signChange(change, keys, cryptoOf(OWNER))
  return async () => {
    const entries = BLOCKS.map((block) => ({ ...block, claims: [claims.get(block.key)!] }))
    const { refused, release } = await admit(entries.map((entry) => ({ ...entry, uncompressedSize: 1e6 })))
    release()
    return refused.size
  }
}

function refusedBlocks({ allGb, heldGb, ...counted }: Counted): Promise<number> {
  const sums = (gb: number) => new Map([[OWNER.id, gb * GB]])
  return holderWith({ ...counted, all: sums(allGb), held: sums(heldGb) })()
}

test('balances from when it held every slot are compared with the whole quota', async () => {
  const counted = { share: 1, isHeld: () => true }
  assert.is(await refusedBlocks({ ...counted, allGb: 95, heldGb: 95 }), 0)
  assert.is(await refusedBlocks({ ...counted, allGb: 105, heldGb: 105 }), BLOCKS.length)
})

test('a stand-in accepts blocks until its own slots or all its blocks show a full quota', async () => {
  const counted = { share: 0.5, isHeld: () => false }
  assert.is(await refusedBlocks({ ...counted, allGb: 95, heldGb: 48 }), 0)
  assert.is(await refusedBlocks({ ...counted, allGb: 95, heldGb: 53 }), BLOCKS.length)
  assert.is(await refusedBlocks({ ...counted, allGb: 105, heldGb: 48 }), BLOCKS.length)
})

test('the quota holds while the first count is still running', async () => {
  const offer = holderWith(undefined, { ...QUOTA, quotaBytes: 0.1 * GB })
  assert.is(await offer(), 0)
  for (let i = 0; i < 20; i++) await offer()
  assert.is(await offer(), BLOCKS.length)
})

test.run()
