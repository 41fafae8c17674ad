import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReadPriority } from '../../src/net/read-priority.ts'

const ways = suite('read priority')

ways('a repair waits until the last reader is served', async () => {
  const one = createReadPriority()
  await one.yieldToReaders()
  const [first, second] = [one.beginRead(), one.beginRead()]
  const order: string[] = []
  const waiting = one.yieldToReaders().then(() => order.push('repair'))
  first()
  first()
  await Promise.resolve()
  order.push('reader')
  second()
  await waiting
  assert.equal(order, ['reader', 'repair'])
})

ways('a repair waits only up to the limit', async () => {
  const one = createReadPriority()
  one.beginRead()
  await one.yieldToReaders()
})

ways.run()
