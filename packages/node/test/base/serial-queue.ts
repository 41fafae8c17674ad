import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serialQueue, serialQueueByKey } from '../../src/base/serial-queue.ts'

const serial = suite('serial queue')

serial('tasks run one at a time, and a failure does not block the queue', async () => {
  const serial = serialQueue()
  const seen: string[] = []
  const { promise: gate, resolve: open } = Promise.withResolvers<void>()
  const first = serial(async () => {
    await gate
    seen.push('first')
    throw new Error('full')
  })
  const second = serial(async () => seen.push('second'))
  seen.push('both were called')
  open()
  assert.match(await first.catch(String), 'full')
  assert.is(await second, 3)
  assert.equal(seen, ['both were called', 'first', 'second'])
})

serial('keyed tasks wait only for tasks with the same key', async () => {
  const serial = serialQueueByKey()
  const seen: string[] = []
  const { promise: gate, resolve: open } = Promise.withResolvers<void>()
  const first = serial('a', async () => {
    await gate
    seen.push('a, first')
    throw new Error('full')
  })
  const second = serial('a', async () => void seen.push('a, second'))
  await serial('b', async () => void seen.push('b'))
  open()
  assert.match(await first.catch(String), 'full')
  await second
  assert.equal(seen, ['b', 'a, first', 'a, second'])
})

serial.run()
