import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SimdBatchQueue, SKIP_WAIT_BATCHES } from '../../src/hashing/simd-batch.ts'

const gathering = suite('simd batch')
const LONG = { bytes: new Uint8Array(1024 * 1024) }

function open(width: number) {
  let wake = (): void => {}
  const waiting = new SimdBatchQueue(width, () => wake())
  const add = (count: number): void => {
    for (let i = 0; i < count; i++) waiting.add(LONG)
  }
  const abandoned = () =>
    new Promise<void>((resolve) => {
      wake = resolve
    })
  return { waiting, add, abandoned }
}

gathering('a full batch is due at once, and a partial one after the wait', async () => {
  const { waiting, add, abandoned } = open(8)
  add(7)
  assert.not(waiting.isDue)
  add(6)
  assert.is(waiting.isDue && waiting.take().length, 8)
  assert.not(waiting.isDue)
  await abandoned()
  assert.is(waiting.isDue && waiting.take().length, 5)
})

gathering('a sequential caller is delayed once, and again only after many batches', async () => {
  const { waiting, add, abandoned } = open(8)
  add(1)
  await abandoned()
  for (let i = 0; i < SKIP_WAIT_BATCHES; i++) {
    assert.is(waiting.isDue && waiting.take().length, 1)
    add(1)
  }
  assert.not(waiting.isDue)
  await abandoned()
})

gathering('a full batch enables waiting again', async () => {
  const { waiting, add, abandoned } = open(8)
  add(1)
  await abandoned()
  add(7)
  waiting.take()
  add(1)
  assert.not(waiting.isDue)
  await abandoned()
})

gathering('a short block ends the wait, and a width of one never waits', () => {
  const [wide, narrow] = [open(8), open(1)]
  wide.add(2)
  wide.waiting.add({ bytes: new Uint8Array(100_000) })
  narrow.add(1)
  assert.equal([wide.waiting.isDue, narrow.waiting.isDue], [true, true])
})

gathering('with a width of one, short blocks share a batch of up to 1 MiB', () => {
  const { waiting, add } = open(1)
  for (let i = 0; i < 4; i++) waiting.add({ bytes: new Uint8Array(300_000) })
  add(2)
  assert.equal(
    [1, 2, 3, 4].map(() => waiting.take().length),
    [3, 1, 1, 1]
  )
})

gathering.run()
