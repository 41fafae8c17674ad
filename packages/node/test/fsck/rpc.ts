import { type BlockKey, type HeldClaim, SLOTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type RpcDeps, SCAN } from '../../src/fsck/rpc.ts'

const scan = suite('scan of claims')

scan('pages cover every block once, also in slots that exceed a page', async () => {
  const claims: HeldClaim[] = [
    { claimant: '00', sequence: 1, live: true, replicas: 1, proof: new Uint8Array() }
  ]
  const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0')
  const sizes = new Map([
    [0, 32],
    [1, 31],
    [255, 5_000],
    [256, 32 + 1_024],
    [SLOTS - 1, 3_001]
  ])
  const keysIn = (slot: number) =>
    Array.from({ length: sizes.get(slot) ?? 0 }, (_, i) => `1220${hex(slot, 4)}${hex(i, 60)}` as BlockKey)
  const page = (slot: number, limit: number, after = '') =>
    keysIn(slot)
      .filter((key) => key > after)
      .slice(0, limit)
      .map((key) => ({ key, size: 1, replicas: 1, claims }))
  const store: Pick<RpcDeps['store'], 'list' | 'lists'> = {
    list: async (slot, { limit, after }) => page(slot, limit, after),
    lists: async (slots, limit) => new Map(slots.map((slot) => [slot, page(slot, limit)]))
  }
  const found: BlockKey[][] = []
  for (let from = { slot: 0, after: undefined as BlockKey | undefined }; from.slot < SLOTS;) {
    const { blocks, next } = await SCAN.serve({ store } as RpcDeps, from)
    found.push(blocks.map(({ key }) => key))
    from = next
  }
  assert.ok(found.length > 3)
  assert.is(found.flat().join(), [...sizes.keys()].flatMap(keysIn).join())
})

scan.run()
