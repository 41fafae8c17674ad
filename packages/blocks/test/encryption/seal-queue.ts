// own process
import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createSealQueue } from '../../src/encryption/seal-queue.ts'
import { compress } from '../../src/encryption/zstd.node.ts'
import { endWarmUp } from '../../src/hashing/block-hash.ts'

const queued = suite('the queue before encryption')

const SIZES = [0, 1, 300, 5_000, 60_000, 70_000, 500_000, 1_048_576]

queued('its threads give the frames of the event loop, and its steps run in order', async () => {
  endWarmUp()
  const random = seeded(1)
  const texts = Array.from({ length: 48 }, () => {
    const symbols = [1, 20, 256][pick(random, 3)] as number
    return new Uint8Array(SIZES[pick(random, SIZES.length)] as number).map(() => pick(random, symbols))
  })
  const ifShorter = (frame: Uint8Array | undefined, { length }: Uint8Array) =>
    frame !== undefined && frame.length < length ? frame.toHex() : undefined
  const queue = createSealQueue()
  const frames: (string | undefined)[] = []
  for (const text of texts) {
    const frame = queue.compress(text)
    // biome-ignore lint/correctness/useYield: a step may have no blocks
    queue.add(async function* () {
      frames.push(ifShorter(await frame(), text))
    }, text.length)
    await Array.fromAsync(queue.runExcess())
  }
  assert.ok(frames.length > 0, 'the queue is bounded')
  await Array.fromAsync(queue.runAll())
  assert.ok(texts.every((text, i) => frames[i] === ifShorter(compress(text), text)))
})

queued.run()
