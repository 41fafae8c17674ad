import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { batched, coalesce } from '../../src/base/batcher.ts'

const test = suite('batched reads')

test('calls are split into batches in order, and a slow batch does not delay the next', async () => {
  const batches: (readonly number[])[] = []
  const slow = Promise.withResolvers<void>()
  const echo = batched<number, number>(
    async (all) => {
      if (batches.push(all) === 1) await slow.promise
      return all
    },
    { max: 3, schedule: setImmediate }
  )
  const answers = [1, 2, 3, 4, 5, 6, 7].map(echo)
  assert.equal(batches, [])
  assert.is(await answers[6], 7)
  assert.equal(batches, [[1, 2, 3], [4, 5, 6], [7]])
  slow.resolve()
  assert.equal(await Promise.all(answers), [1, 2, 3, 4, 5, 6, 7])
})

test('each caller gets its own result from one batch', async () => {
  const requested: (readonly number[])[] = []
  const double = batched<number, number>(
    async (all) => {
      requested.push(all)
      return all.map((one) => 2 * one)
    },
    { max: 100, schedule: queueMicrotask }
  )
  assert.equal(await Promise.all([3, 1, 3].map(double)), [6, 2, 6])
  assert.equal(requested, [[3, 1, 3]])
})

test('a failed batch rejects its callers, and no later ones', async () => {
  const work = async (all: readonly number[]): Promise<readonly number[]> => {
    if (all.includes(0)) throw new Error('no zero')
    return all
  }
  const ask = batched(work, { max: 100, schedule: queueMicrotask })
  const answers = await Promise.allSettled([1, 0].map(ask))
  assert.equal(
    answers.map(({ status }) => status),
    ['rejected', 'rejected']
  )
  assert.is(await ask(1), 1)
})

test('callers that arrive during a request share the next one', async () => {
  const requested: { key: string; resolve(answer: number): void; reject(error: Error): void }[] = []
  const ask = coalesce<number>((key) => {
    return new Promise((resolve, reject) => requested.push({ key, resolve, reject }))
  })
  const all = [ask('a'), ask('a'), ask('a'), ask('b')]
  assert.equal(
    requested.map(({ key }) => key),
    ['a', 'b']
  )
  const failed = (all[0] as Promise<number>).catch((error: Error) => error.message)
  requested[0]?.reject(new Error('nobody answers'))
  requested[1]?.resolve(7)
  assert.is(await failed, 'nobody answers')
  assert.is(await all[3], 7)
  const late = ask('a')
  requested[2]?.resolve(2)
  assert.equal(await Promise.all(all.slice(1, 3)), [2, 2])
  requested[3]?.resolve(3)
  assert.is(await late, 3, 'it arrived after the second request had begun')
  assert.is(requested.length, 4)
  await new Promise(setImmediate)
  void ask('a')
  assert.is(requested.length, 5, 'no request was in flight')
})

test('shared requests are spaced apart', async () => {
  const spacingMs = 100
  /** Node rounds a timer's start and its delay down, on a clock that ticks once per millisecond. */
  const roundingMs = 3
  const beganMs: number[] = []
  const ask = coalesce(async () => beganMs.push(performance.now()), spacingMs)
  // Taken before the first request, so that a pause of this process can only lengthen the interval.
  const askedMs = performance.now()
  await Promise.all([ask('a'), ask('a'), ask('a')])
  assert.is(beganMs.length, 2)
  assert.ok((beganMs[1] as number) - askedMs >= spacingMs - roundingMs)
})

test('the spacing does not delay a single caller', async () => {
  let requests = 0
  const ask = coalesce(async () => ++requests, 10_000)
  const both = Promise.all([ask('a'), ask('a')])
  assert.equal(await Promise.race([both, new Promise(setImmediate)]), [1, 2])
})

test.run()
