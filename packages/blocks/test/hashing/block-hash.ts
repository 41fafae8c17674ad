// own process
import { hash, randomBytes } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import { endWarmUp } from '@cairn/blocks/hashing'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hashOffThread } from '../../src/hashing/block-hash.ts'

endWarmUp()

const hashing = suite('block hashing')

hashing('concurrent blocks of any length get the right digests', async () => {
  const all = Array.from({ length: 60 }, (_, i) => randomBytes(1 + i * 17_001))
  const names = ['sha256', 'sha512'] as const
  const found = await Promise.all(all.flatMap((bytes) => names.map((name) => hashOffThread(name, bytes))))
  assert.equal(
    found,
    all.flatMap((bytes) => names.map((name) => hash(name, bytes)))
  )
})

hashing('short blocks that arrive together share messages of up to 1 MiB', async () => {
  const { postMessage } = Worker.prototype
  const batches: number[] = []
  Worker.prototype.postMessage = function (this: Worker, job) {
    batches.push(job.blocks.length)
    postMessage.call(this, job)
  }
  try {
    await Promise.all([1, 2, 3, 4].map(() => hashOffThread('sha256', randomBytes(300_000))))
  } finally {
    Worker.prototype.postMessage = postMessage
  }
  assert.equal(batches, [3, 1])
})

hashing('input larger than a block is hashed too', async () => {
  const bytes = randomBytes(3 * 1024 * 1024)
  assert.is(await hashOffThread('sha256', bytes), hash('sha256', bytes))
})

hashing('the event loop keeps running while a block is hashed', async () => {
  const bytes = randomBytes(2 * 1024 * 1024)
  await hashOffThread('sha256', bytes) // starts the thread
  let rounds = 0
  const count = (): void => {
    rounds++
    turning = setImmediate(count)
  }
  let turning = setImmediate(count)
  // on a shared core a hash may finish before the event loop runs, so try repeatedly
  for (let i = 0; i < 50 && rounds === 0; i++) await hashOffThread('sha256', bytes)
  clearImmediate(turning)
  assert.ok(rounds > 0)
})

hashing('foreground reads do not queue behind puts and repairs', async () => {
  const bytes = randomBytes(2 * 1024 * 1024)
  await hashOffThread('sha256', bytes, true) // starts the thread
  const order: string[] = []
  const done = (what: string) => () => order.push(what)
  const put = Array.from({ length: 40 }, () => hashOffThread('sha256', bytes).then(done('put')))
  await Promise.all([...put, hashOffThread('sha256', bytes, true).then(done('read'))])
  assert.ok(order.indexOf('read') < 20, order.join())
})

hashing.run()
