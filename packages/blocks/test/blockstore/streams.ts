/** The streams of a blockstore: their order, their bounds, and their end. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type BlockOperations, blockstoreOver, cidOf } from '../../src/index.ts'

const streams = suite('blockstore streams')

const MIB = 1024 * 1024
const unused = () => assert.unreachable() as never
const storeWith = (own: Partial<BlockOperations>) =>
  blockstoreOver({ has: unused, get: unused, put: unused, delete: unused, list: unused, ...own })
const blockOf = (i: number) => ({ cid: cidOf(Uint8Array.of(i)), bytes: Uint8Array.of(i) })
const nextTurn = () => new Promise((resolve) => setImmediate(resolve))

streams('putMany takes a bounded part of an endless source, and closes it on abort', async () => {
  const { cid } = blockOf(0)
  for (const [size, expected] of [
    [1, 512],
    [MIB, 16]
  ] as const) {
    const source = { taken: 0, isClosed: false }
    function* endless() {
      try {
        for (const bytes = new Uint8Array(size); ;) {
          source.taken++
          yield { cid, bytes }
        }
      } finally {
        source.isClosed = true
      }
    }
    const abort = new AbortController()
    const first = storeWith({ put: () => new Promise(() => {}) })
      .putMany(endless(), abort)
      .next()
    await nextTurn()
    abort.abort()
    assert.is(await first.catch((error) => error), abort.signal.reason)
    assert.equal(source, { taken: expected, isClosed: true })
  }
})

streams('a source may wait for the result of its last item', async () => {
  let acknowledged = Promise.withResolvers<void>()
  async function* inLockstep() {
    for (const i of [1, 2, 3]) {
      acknowledged = Promise.withResolvers()
      yield blockOf(i)
      await acknowledged.promise
    }
  }
  const stored: string[] = []
  for await (const cid of storeWith({ put: async () => void (await nextTurn()) }).putMany(inLockstep())) {
    stored.push(`${cid}`)
    acknowledged.resolve()
  }
  assert.equal(
    stored,
    [1, 2, 3].map((i) => `${blockOf(i).cid}`)
  )
})

streams('an absent block fails only its own pair of getMany', async () => {
  const [absent, present] = [blockOf(1), blockOf(2)]
  const store = storeWith({ get: async (cid) => (cid.equals(present.cid) ? present.bytes : undefined) })
  const pairs = await Array.fromAsync(store.getMany([absent.cid, present.cid]))
  const outcomes = pairs.map(({ bytes }) => Array.fromAsync(bytes).catch((error) => error.name))
  assert.equal(await Promise.all(outcomes), ['NotFoundError', [present.bytes]])
})

streams.run()
