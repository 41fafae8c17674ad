import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createSemaphore } from '../../src/base/semaphore.ts'

const tick = () => new Promise((resolve) => setImmediate(resolve))

const semaphore = suite('semaphore')

semaphore('first come, first served, even when a later one would fit', async () => {
  const credit = createSemaphore(10)
  const order: string[] = []
  await credit.take(8)
  const big = credit.take(5).then(() => order.push('big'))
  const small = credit.take(1).then(() => order.push('small'))
  await tick()
  assert.equal(order, [])
  credit.give(8)
  await Promise.all([big, small])
  assert.equal(order, ['big', 'small'])
  assert.is(credit.free, 4)
})

semaphore('an aborted waiter leaves the queue and unblocks those behind it', async () => {
  const credit = createSemaphore(10)
  await credit.take(10)
  const quit = new AbortController()
  const first = credit.take(10, quit.signal).catch((cause) => cause)
  const second = credit.take(2)
  quit.abort('enough')
  assert.is(await first, 'enough')
  credit.give(2)
  await second
  assert.is(credit.free, 0)
  assert.is(await credit.take(1, AbortSignal.abort('before')).catch((cause) => cause), 'before')
})

semaphore('an amount above the capacity counts as the capacity', async () => {
  const credit = createSemaphore(10)
  await credit.take(25)
  assert.is(credit.free, 0)
  credit.give(25)
  assert.is(credit.free, 10)
})

semaphore('a full queue refuses at once, and tryAcquire never overtakes it', async () => {
  const memory = createSemaphore(10, { waitingMax: 1 })
  const release = await memory.acquire(8)
  const queued = memory.acquire(5)
  assert.is(await memory.acquire(1).catch((error) => error.code), 'BUSY')
  assert.is(memory.tryAcquire(1), undefined)
  assert.is(memory.waiting, 1)
  release()
  await queued
  assert.equal([memory.used, memory.waiting], [5, 0])
})

semaphore('a permit is released in parts, and never twice', async () => {
  const memory = createSemaphore(10)
  const release = await memory.acquire(6)
  assert.ok(memory.tryAcquire(4))
  release(2)
  assert.is(memory.used, 8)
  release()
  release()
  assert.is(memory.used, 4)
})

semaphore.run()
