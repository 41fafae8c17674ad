import { deepStrictEqual } from 'node:assert'
import { hash } from 'node:crypto'
import { type BlockKey, isUnclaimed, pick, REPLICAS_MAX, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Fingerprinted, slotDigest, UNCLAIMED_N } from '../../src/catalog/slot-digest.ts'
import { decodeSummaries } from '../../src/catalog/summary-record.ts'
import { EMPTY_SLOT, SumsEditor } from '../../src/catalog/sums-editor.ts'

const [SLOT, SECRET] = [0xabcd, 'secret']
const test = suite('sums editor')

function randomBlock(random: () => number, replicasMax: number): Fingerprinted {
  return {
    key: `1220abcd${hash('sha256', `${random()}`).slice(4)}` as BlockKey,
    size: pick(random, 2 ** 21),
    replicas: 1 + pick(random, replicasMax),
    claims: [{ claimant: '00', sequence: pick(random, 9), live: random() < 0.8 }]
  }
}

for (const [replicasMax, blocksMax] of [
  [1, 40],
  [3, 100],
  [REPLICAS_MAX, 2_000]
] as const) {
  test(`it agrees with a recomputation while ${blocksMax} blocks come and go`, () => {
    const random = seeded(replicasMax)
    const editor = new SumsEditor()
    const held: Fingerprinted[] = []
    let record = EMPTY_SLOT
    const change = (block: Fingerprinted | undefined, sign: 1 | -1): void => {
      assert.ok(editor.load(SLOT, record.encoded) && editor.add(block, sign, SECRET))
      record = editor.record(SLOT)
      if (held.length > 100 && held.length % 500 !== 0) return
      const expected = slotDigest(SLOT, { scheme: 'sum', secret: SECRET })
      for (const one of held) expected.add(one)
      const sums = decodeSummaries(SLOT, Buffer.from(record.encoded, 'latin1')) ?? []
      deepStrictEqual(
        sums.filter(({ replicas }) => replicas !== UNCLAIMED_N),
        expected.summaries()
      )
      const unclaimed = held.filter(({ claims }) => isUnclaimed(claims))
      const bytes = unclaimed.reduce((sum, { size }) => sum + size, 0)
      assert.equal([record.blocks, record.unclaimed], [held.length, { blocks: unclaimed.length, bytes }])
    }
    while (held.length < blocksMax) {
      held.push(randomBlock(random, replicasMax))
      change(held.at(-1), 1)
    }
    while (held.length > 0) change(held.splice(pick(random, held.length), 1)[0], -1)
    assert.is(record, EMPTY_SLOT)
  })
}

test('it refuses to remove a block from an empty slot', () => {
  assert.not.ok(new SumsEditor().add(randomBlock(seeded(1), 3), -1, SECRET))
})

test('it refuses a record that is altered, truncated or of another slot', () => {
  const editor = new SumsEditor()
  editor.add(randomBlock(seeded(1), 3), 1, SECRET)
  const { encoded } = editor.record(SLOT)
  assert.not.ok(editor.load(SLOT + 1, encoded))
  for (let at = 0; at < encoded.length; at++) {
    const flipped = String.fromCharCode(encoded.charCodeAt(at) ^ 1)
    assert.not.ok(editor.load(SLOT, encoded.slice(0, at) + flipped + encoded.slice(at + 1)), `byte ${at}`)
    if (at > 0) assert.not.ok(editor.load(SLOT, encoded.slice(0, at)), `${at} bytes`)
  }
})

test.run()
