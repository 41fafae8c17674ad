/** The library's small writes, which share requests, against the same writes as uploads. */
// beside others
// limit: 180 s
import { type Bucket, createClient } from '@cairn/client'
import { CairnError, pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { randomBytes } from './support/world.ts'

const small = suite('small writes of the library')

const ROUNDS = 6
const KEYS = 12
const SIZES = [0, 1, 900, 20_000, 128 * 1024]

async function startNetwork(open: AsyncDisposableStack, count: number) {
  const net = open.use(await openNodes(count))
  const api = await serveNode(net.at(0), { onStop: () => {} })
  open.defer(api.close)
  const { token } = net.at(0)
  return { net, client: createClient({ url: api.url, token }) }
}

const codeOf = (error: unknown) => (CairnError.is(error) ? error.code : Promise.reject(error))

small('have the results of uploads, each its own, with conditions, a quota and invalid keys', async () => {
  await using open = new AsyncDisposableStack()
  const { client } = await startNetwork(open, 4)
  const [batched, uploaded] = [client.bucket('batched'), client.bucket('uploaded')]
  await Promise.all([batched.create(), uploaded.create()])
  const random = seeded(1)
  const oneOf = <T>(items: readonly T[]) => items[pick(random, items.length)] as T
  for (let round = 0; round < ROUNDS; round++) {
    if (round === ROUNDS - 1) for (const one of [batched, uploaded]) await one.setQuota({ bytes: 1 })
    const writes = Array.from({ length: KEYS }, (_, i) => ({
      key: round === 2 && i === 0 ? '' : `${i}`,
      bytes:
        pick(random, 4) === 0 && round < ROUNDS - 1
          ? undefined
          : randomBytes(oneOf(SIZES), KEYS * round + i + 1),
      condition: oneOf([{}, {}, { ifNoneMatch: '*' }, { ifMatch: '*' }, { ifMatch: 'other' }])
    }))
    const play = (bucket: Bucket, options: { ack?: 'all' }) =>
      writes.map(async ({ key, bytes, condition }) => {
        if (bytes === undefined) return await bucket.rm(key, condition).catch(codeOf)
        const put = bucket.put(key, bytes, { ...condition, ...options, type: 'a/b' })
        return await put.then(({ cid, etag, size, blocks, replicas, wanted, complete, holders }) => {
          return [`${cid}`, etag, size, blocks, replicas, wanted, complete, holders.length]
        }, codeOf)
      })
    assert.equal(await Promise.all(play(batched, {})), await Promise.all(play(uploaded, { ack: 'all' })))
    const stateOf = async (bucket: Bucket) =>
      (await bucket.list()).map(({ key, cid, etag, type }) => [key, `${cid}`, etag, type])
    assert.equal(await stateOf(batched), await stateOf(uploaded))
  }
})

small('a holder that the commit has missed gets its copy before the put ends', async () => {
  await using open = new AsyncDisposableStack()
  const { net, client } = await startNetwork(open, 3)
  const bytes = randomBytes(500)
  const { cid } = await client.put(bytes, { replicas: 1 })
  const [copies] = await net.at(0).completeCopies([{ cid, bytes }], 3)
  assert.equal([copies?.replicas, copies?.short], [3, []])
  const bucket = client.bucket('values')
  await bucket.create()
  await net.at(2).stop()
  const { replicas, complete, short } = await bucket.put('a', 'with a node offline')
  assert.equal([replicas, complete, short.length], [2, false, 1])
})

small.run()
