/** The node's store queries and summaries. The simulator's `large-slots.ts` counts the work between nodes. */
// limit: 180 s
import { cidOf } from '@cairn/blocks'
import { type BlockKey, type CoreEvent, type HeldClaim, signChange, slotOf } from '@cairn/core'
import { sameSlot } from '@cairn/store/contract'
import { memoryStore } from '@cairn/store/memory'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listSlots } from '../../src/blocks/anti-entropy.ts'
import { gossipedVersion } from '../../src/blocks/fingerprint-scheme.ts'
import { newNetwork } from '../../src/home/network.ts'
import { costOf, excessCost } from '../support/cost.ts'
import { eventually, openNodes, shellOf, uploadOn } from '../support/nodes.ts'

const CLAIM = { claimant: '01'.repeat(33), sequence: 1, live: true, replicas: 1, proof: new Uint8Array(1) }

const test = suite('anti-entropy')

test('sums are announced only with a secret, and not while the store is upgraded', () => {
  const announces = (open: boolean, isUpgrading: boolean) =>
    /\+.*f/.test(gossipedVersion(newNetwork({ open }), isUpgrading))
  assert.equal(
    [announces(false, false), announces(false, true), announces(true, false)],
    [true, false, false]
  )
})

test('a listing of selected keys omits absent blocks and those of mirrors', async () => {
  const store = memoryStore({ capacity: 2 ** 20 })
  const blocks = sameSlot(5)
  const claims = [CLAIM, { ...CLAIM, live: false }, { ...CLAIM, claimant: '02'.repeat(33) }, undefined, CLAIM]
  await store.put(blocks.flatMap((block, i) => (claims[i] ? [{ ...block, claims: [claims[i]] }] : [])))
  const keys = blocks.slice(0, 4).map(({ key }) => key)
  const events: CoreEvent[] = []
  const crypto = { sha256: () => new Uint8Array(32), sign: () => new Uint8Array(), verify: () => false }
  await listSlots(
    { store, crypto, dispatch: (event) => events.push(event), log: (_, text) => assert.unreachable(text) },
    {
      type: 'list-slots',
      token: 1,
      slots: [{ slot: slotOf(keys[0] as BlockKey), after: undefined, keys }],
      limit: 10
    }
  )
  const [listed] = events
  assert.ok(listed?.type === 'listed')
  assert.equal(
    listed.lists.flat().map(({ key, replicas }) => [key, replicas]),
    [
      [keys[0], 1],
      [keys[1], 0]
    ]
  )
})

test('with ten times the blocks, a put, status and a restart cost at most 1.5 times the rows', async () => {
  const blocks = sameSlot(101).map(({ bytes }) => ({ cid: cidOf(bytes), bytes }))
  const costsWith = async (count: number) => {
    const nodes = await openNodes(1, { create: { open: false, replicas: 1 } })
    try {
      await uploadOn(nodes.at(0)).put(blocks.slice(0, count))
      await nodes.at(0).scrub() // otherwise its first pass could begin at any moment
      const put = await costOf(nodes.nodes, async () => {
        await uploadOn(nodes.at(0)).put(blocks.slice(-1))
        assert.is((await nodes.at(0).status()).blocks, count + 1)
      })
      const restart = await costOf(nodes.nodes, async () => {
        await nodes.stopAll()
        const { mine } = shellOf(await nodes.restart(0)).core.reconciler
        assert.is([...mine.values()][0]?.blocks, count + 1, 'the core has the summaries from the start')
      })
      return { put, restart }
    } finally {
      await nodes[Symbol.asyncDispose]()
    }
  }
  const [small, large] = [await costsWith(10), await costsWith(100)]
  const rows = (line: string): boolean => line.startsWith('indexRows')
  assert.equal(excessCost(small.put, large.put).filter(rows), [])
  assert.equal(excessCost(small.restart, large.restart).filter(rows), [])
})

test('with ten times the blocks, the repair of a missed write reads at most 1.5 times the rows', async () => {
  const blocks = sameSlot(101)
  const rowsWith = async (count: number): Promise<number> => {
    const nodes = await openNodes(2, { create: { open: false, replicas: 2 } })
    const storeOn = (i: number, some: typeof blocks): Promise<void> => {
      const { store, network, claimer } = shellOf(nodes.at(i))
      const upload = { network: network.id, owner: claimer.id, kind: 'upload', id: '01'.repeat(32) } as const
      const change = { ...upload, sequence: 1, live: true, replicas: 2, lifetimeMs: 0 }
      const keys = some.map(({ key }) => key)
      const claims = signChange(change, keys, claimer.crypto)
      return store.put(some.map((block) => ({ ...block, claims: [claims.get(block.key) as HeldClaim] })))
    }
    try {
      await shellOf(nodes.at(0)).summariesDelivered() // the first summaries convert the index, and read it
      for (const i of [0, 1]) await storeOn(i, blocks.slice(0, count))
      await nodes.at(1).stop()
      await storeOn(0, blocks.slice(-1))
      await nodes.at(0).scrub() // otherwise its first pass would read rows
      await nodes.at(0).stop()
      for (const i of [0, 1]) await nodes.restart(i)
      await eventually(async () => nodes.at(1).stored().blocks === count + 1, 'the repair')
      return nodes.at(0).counters().indexRowsRead
    } finally {
      await nodes[Symbol.asyncDispose]()
    }
  }
  const [small, large] = [await rowsWith(10), await rowsWith(100)]
  // A request that times out is repeated. One full listing would read 90 rows more.
  assert.ok(large <= 1.5 * small + 30, `${small} rows, then ${large}`)
})

test.run()
