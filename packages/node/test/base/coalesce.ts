import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { coalesce } from '../../src/base/coalesce.ts'

const answers = suite('request coalescing')

answers('callers that arrive during a request share the next one', async () => {
  const asked: { key: string; resolve(answer: number): void; reject(error: Error): void }[] = []
  const ask = coalesce<number>((key) => {
    return new Promise((resolve, reject) => asked.push({ key, resolve, reject }))
  })
  const all = [ask('a'), ask('a'), ask('a'), ask('b')]
  assert.equal(
    asked.map(({ key }) => key),
    ['a', 'b']
  )
  const failed = (all[0] as Promise<number>).catch((error: Error) => error.message)
  asked[0]?.reject(new Error('nobody answers'))
  asked[1]?.resolve(7)
  assert.is(await failed, 'nobody answers')
  assert.is(await all[3], 7)
  const late = ask('a')
  asked[2]?.resolve(2)
  assert.equal(await Promise.all(all.slice(1, 3)), [2, 2])
  asked[3]?.resolve(3)
  assert.is(await late, 3, 'it asked after the second question had begun')
  assert.is(asked.length, 4)
  void ask('a')
  assert.is(asked.length, 5, 'nothing was under way')
})

answers('shared requests are spaced apart, and a single caller is not delayed', async () => {
  const beganMs: number[] = []
  const ask = coalesce(async () => beganMs.push(performance.now()), 30)
  await Promise.all([ask('a'), ask('a'), ask('a')])
  assert.ok((beganMs[1] as number) - (beganMs[0] as number) > 28)
  assert.is(beganMs.length, 2)
  const before = ask('a')
  const alone = ask('a')
  await before
  assert.is(await Promise.race([alone, new Promise((resolve) => setTimeout(resolve, 15, 'late'))]), 4)
})

answers.run()
