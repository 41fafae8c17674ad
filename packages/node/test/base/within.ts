import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withinByKey } from '../../src/base/within.ts'

const test = suite('withinByKey')

test('a repetition starts no work until the earlier work has ended', async () => {
  const inTime = withinByKey(1)
  const slow = Promise.withResolvers<string>()
  assert.is(await inTime('a', () => slow.promise), undefined)
  assert.is(await inTime('a', async () => assert.unreachable()), undefined)
  assert.is(await inTime('b', async () => 'other'), 'other')
  slow.resolve('late')
  await slow.promise
  assert.is(await inTime('a', async () => 'again'), 'again')
})

test('a failure reaches the caller and frees the key', async () => {
  const inTime = withinByKey(60_000)
  const error = new Error('failed')
  assert.is(await inTime('a', () => Promise.reject(error)).catch((cause: unknown) => cause), error)
  assert.is(await inTime('a', async () => 'again'), 'again')
})

test.run()
