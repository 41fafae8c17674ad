import { type Block, carOf, cidOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { deliverVerified } from '../../src/download/verified.ts'

const verified = suite('verified')

/** Long blocks in shared memory, which workers hash, mixed with short ones. */
const BLOCKS: Block[] = Array.from({ length: 20 }, (_, i) => {
  const bytes = new Uint8Array(i % 5 === 4 ? 100 : 300_000).fill(i)
  return { cid: cidOf(bytes), bytes }
})

/** The blocks delivered from a response that lacks its last `lost` bytes, and the error. */
async function takenOf(blocks: readonly Block[], lost = 0) {
  const parts: Uint8Array[] = []
  for await (const part of carOf([], blocks)) parts.push(part.slice())
  const car = Buffer.concat(parts)
  const memory = new Uint8Array(new SharedArrayBuffer(car.length, { maxByteLength: car.length }))
  memory.set(car)
  async function* pieces() {
    yield memory.subarray(0, car.length - lost)
    if (lost > 0) throw new Error('cut')
  }
  const taken: string[] = []
  const fault = await deliverVerified({ pieces: pieces(), isStable: true }, ({ cid }) =>
    taken.push(`${cid}`)
  ).then(
    () => undefined,
    (error: Error) => (CairnError.is(error) ? error.code : error.message)
  )
  return { taken, fault }
}

const first = (count: number): string[] => BLOCKS.slice(0, count).map(({ cid }) => `${cid}`)
const wrongAt = (at: number): Block[] =>
  BLOCKS.map((block, i) => (i === at ? { ...block, bytes: block.bytes.with(50, 255) } : block))

verified('blocks are delivered in order, wherever they were hashed', async () => {
  assert.equal(await takenOf(BLOCKS), { taken: first(20), fault: undefined })
})

verified('delivery stops at the first corrupt block', async () => {
  for (const at of BLOCKS.keys())
    assert.equal(await takenOf(wrongAt(at)), { taken: first(at), fault: 'BLOCK_CORRUPT' })
})

verified('a truncated response delivers its blocks, and reports a corrupt one first', async () => {
  assert.equal(await takenOf(BLOCKS, 1_000), { taken: first(18), fault: 'cut' })
  assert.equal(await takenOf(wrongAt(17), 1_000), { taken: first(17), fault: 'BLOCK_CORRUPT' })
})

verified.run()
