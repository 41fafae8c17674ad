import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createShutdown, withinLimit } from '../../src/base/shutdown.ts'

const ending = suite('endingOf')

ending('closes everything once, in reverse order, even if one fails', async () => {
  const order: number[] = []
  const end = createShutdown()
  for (const i of [1, 2, 3]) {
    end.add(async () => {
      order.push(i)
      if (i === 2) throw new Error('it would not close')
    })
  }
  assert.not.ok(end.hasStarted())
  const ends = [end.end(), end.end()]
  assert.ok(end.hasStarted())
  assert.is(ends[0], ends[1])
  const failed = await end.end().catch(String)
  assert.is(failed, 'Error: it would not close')
  await Promise.allSettled(ends)
  assert.equal(order, [3, 2, 1])
  assert.equal(await end.closed, { error: undefined })
})

ending('a shutdown caused by errors reports the first', async () => {
  const end = createShutdown()
  const first = new CairnError('INTERNAL', 'a bug')
  end.fail(first)
  end.fail(new CairnError('INTERNAL', 'what came of it'))
  assert.equal(await end.closed, { error: first })
})

ending('waits for hanging work only up to the timeout', async () => {
  let done = false
  await withinLimit(
    Promise.resolve().then(() => {
      done = true
    })
  )
  assert.ok(done)
  await withinLimit(new Promise(() => undefined), 10)
})

ending.run()
