import { setImmediate as round } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type GetBlock, type TreeEntry, treeBlocks, walk } from '../../src/index.ts'
import { BUFFERED_MAX, IN_FLIGHT_MAX } from '../../src/tree/node-prefetch.ts'
import { collect, listed } from '../support/dag.ts'

const ahead = suite('node prefetch')

/** Nested directories with these counts per level, and a distinct file in each. */
function* nested(counts: readonly number[], path: readonly string[] = []): Generator<TreeEntry> {
  const [count = 0, ...rest] = counts
  yield { type: 'directory', path }
  yield { type: 'file', path: [...path, 'a'], content: [Buffer.from(`/${path.join('/')}`)] }
  for (let i = 0; i < count; i++) yield* nested(rest, [...path, `d${`${i}`.padStart(4, '0')}`])
}

/** A high-latency source: it answers all pending requests once the walk is blocked. */
function far(get: GetBlock) {
  const seen = { roundTrips: 0, requested: [] as string[] }
  let trip: Promise<void> | undefined
  const getBlock: GetBlock = async (cid) => {
    seen.requested.push(`${cid}`)
    trip ??= round().then(() => {
      trip = undefined
      seen.roundTrips++
    })
    await trip
    return await get(cid)
  }
  return { getBlock, seen }
}

ahead('nested directories share round trips, and each is fetched once', async () => {
  const tree = [...nested([5, 5, 5, 5, 3])]
  const { root, blocks } = await collect(treeBlocks(tree))
  const { getBlock, seen } = far(blocks.get)
  const found = await listed(walk(root.cid, getBlock))
  assert.equal(
    found.map(({ path }) => path),
    tree.map(({ path }) => path)
  )
  assert.is(seen.requested.length, tree.length / 2)
  assert.ok(seen.roundTrips < 100, `${seen.roundTrips} for 781 directories with others in them`)
})

ahead('a paused walk buffers a bounded number of nodes, and an ended one fetches no more', async () => {
  const { root, blocks } = await collect(treeBlocks(nested([60, 60])))
  const requestedAfter = async (isLeft: boolean): Promise<number> => {
    const { getBlock, seen } = far(blocks.get)
    const entries = walk(root.cid, getBlock)
    await entries.next()
    if (isLeft) await entries.return()
    for (let trips = -1; trips < seen.roundTrips; await round(), await round()) trips = seen.roundTrips
    return seen.requested.length
  }
  const standing = await requestedAfter(false)
  assert.ok(standing > BUFFERED_MAX / 2 && standing <= BUFFERED_MAX + IN_FLIGHT_MAX, `${standing}`)
  assert.ok((await requestedAfter(true)) <= 1 + IN_FLIGHT_MAX)
})

ahead('a missing directory fails the walk only when it is reached', async () => {
  const { root, blocks } = await collect(treeBlocks(nested([3, 3])))
  const all = await listed(walk(root.cid, blocks.get))
  const at = all.findLastIndex(({ type }) => type === 'directory')
  const getBlock: GetBlock = async (cid) => {
    if (cid.equals(all[at]?.cid)) throw new Error('lost')
    return await blocks.get(cid)
  }
  let supplied = 0
  const walked = async () => {
    for await (const _ of walk(root.cid, getBlock)) supplied++
  }
  assert.is(await walked().catch(({ message }) => message), 'lost')
  assert.is(supplied, at)
})

ahead.run()
