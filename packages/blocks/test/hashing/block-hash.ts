import { hash, randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hashAside } from '../../src/hashing/block-hash.ts'

const aside = suite('hashAside')

aside('concurrent blocks of any length get the right digests', async () => {
  const all = Array.from({ length: 60 }, (_, i) => randomBytes(1 + i * 17_001))
  const names = ['sha256', 'sha512'] as const
  const found = await Promise.all(all.flatMap((bytes) => names.map((name) => hashAside(name, bytes))))
  assert.equal(
    found,
    all.flatMap((bytes) => names.map((name) => hash(name, bytes)))
  )
})

aside('input larger than a block is hashed too', async () => {
  const bytes = randomBytes(3 * 1024 * 1024)
  assert.is(await hashAside('sha256', bytes), hash('sha256', bytes))
})

aside('the event loop keeps running while a block is hashed', async () => {
  const bytes = randomBytes(2 * 1024 * 1024)
  await hashAside('sha256', bytes) // starts the thread
  let turns = 0
  const count = (): void => {
    turns++
    turning = setImmediate(count)
  }
  let turning = setImmediate(count)
  // on a shared core a hash may finish before the event loop runs, so try repeatedly
  for (let i = 0; i < 50 && turns === 0; i++) await hashAside('sha256', bytes)
  clearImmediate(turning)
  assert.ok(turns > 0)
})

aside('foreground reads do not queue behind puts and repairs', async () => {
  const bytes = randomBytes(2 * 1024 * 1024)
  await hashAside('sha256', bytes, true) // starts the thread
  const order: string[] = []
  const done = (what: string) => () => order.push(what)
  const put = Array.from({ length: 40 }, () => hashAside('sha256', bytes).then(done('put')))
  await Promise.all([...put, hashAside('sha256', bytes, true).then(done('read'))])
  assert.ok(order.indexOf('read') < 20, order.join())
})

aside.run()
