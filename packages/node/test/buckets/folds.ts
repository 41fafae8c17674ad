// limit: 240 s
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { applyChanges, cidOf, emptyBucket, isDeltaBlock, keyOf } from '@cairn/blocks'
import { CairnError, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import type { CairnNode } from '../../src/api/node.ts'
import type { RefRecordView } from '../../src/api/refs.ts'
import { copiesIn, eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const folds = suite('deltas and folds on real nodes')

const NAME = 'busy'
/** The first commit may only open the log. The others have the 16 keys from which a fold writes a delta. */
const BURST = { commits: 3, keys: 8 }
const config = { collectGraceMs: 3_000, collectIntervalMs: 200 }

function put(key: string, content = key): Change {
  const bytes = new TextEncoder().encode(content)
  return {
    key,
    bytes,
    object: { cid: cidOf(bytes), size: bytes.length, etag: '0'.repeat(32), modifiedMs: 1 }
  }
}

async function refOf(node: CairnNode): Promise<RefRecordView> {
  const owner = node.network.owner as PeerId
  return (await node.refs.get({ owner, name: NAME }, { latest: true })) as RefRecordView
}

async function isDelta(node: CairnNode, ref?: RefRecordView): Promise<boolean> {
  const { root } = ref ?? (await refOf(node))
  return root !== undefined && isDeltaBlock({ cid: root, bytes: await node.get(root) })
}

/** A bucket of several tree nodes, and the acknowledged writes to it. */
async function openBucket(first: CairnNode) {
  const model = new Map<string, Change>()
  const change = async (node: CairnNode, changes: Change[]): Promise<void> => {
    await node.buckets.change(NAME, changes)
    for (const one of changes) one.object ? model.set(one.key, one) : model.delete(one.key)
  }
  let count = 0
  const write = (node: CairnNode) => change(node, [put(`new/${count++}`)])
  /** Enough for a busy bucket on any machine, however long the pause before it was. */
  const writeBurst = async (node: CairnNode): Promise<void> => {
    for (let i = 0; i < BURST.commits; i++) {
      const changes = Array.from({ length: BURST.keys }, () => put(`new/${count++}`))
      await change(node, changes)
    }
  }
  await first.buckets.create(NAME)
  const filling = Array.from({ length: 200 }, (_, i) => put(`old/${i}`, 'shared'))
  await change(first, filling)
  return {
    model,
    change,
    write,
    untilDelta: (node: CairnNode) => eventually(() => writeBurst(node).then(() => isDelta(node)), 'a delta'),
    async checkListing(node: CairnNode) {
      const { entries } = await node.buckets.page(NAME, { limit: 10_000 })
      const keys = entries.map((entry) => ('key' in entry ? entry.key : ''))
      assert.equal(keys, [...model.keys()].sort())
    }
  }
}

folds(
  'a busy bucket writes deltas that every node and the library read, and leaves no garbage once idle',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    const bucket = await openBucket(net.at(0))
    await bucket.untilDelta(net.at(1))
    for (let i = 0; i < 15; i++) {
      const changes = [{ key: `old/${i}` }, put('hot', `version ${i}`)]
      await Promise.all([bucket.change(net.at(i % 3), changes), ...net.nodes.map(bucket.write)])
    }
    await Promise.all(net.nodes.map(bucket.checkListing))
    await bucket.untilDelta(net.at(2))
    assert.is(await net.at(0).client.bucket(NAME).info('old/0'), undefined)
    assert.is((await net.at(0).client.bucket(NAME).info('hot'))?.size, 'version 14'.length)

    await eventually(async () => !(await isDelta(net.at(0))), 'the idle bucket is folded')
    await bucket.checkListing(net.at(1))
    const { entries: internal } = await net.at(0).buckets.page(NAME, { prefix: '\0', limit: 100 })
    const all = [...internal.flatMap((one) => ('key' in one ? { key: one.key, object: one } : []))]
    const empty = emptyBucket()
    const tree = await applyChanges(empty.cid, [...all, ...bucket.model.values()], async () => empty.bytes)
    assert.is(`${(await refOf(net.at(0))).root}`, `${tree.root}`)
    const files = new Set([...bucket.model.values()].map(({ object }) => `${object?.cid}`))
    const needed = 3 * (tree.blocks.length + files.size)
    await eventually(async () => (await copiesIn(net)) === needed, 'only the tree and its files remain')
  })
)

folds(
  'two nodes fold at once under load, and the others fold what a stopped node leaves',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const bucket = await openBucket(net.at(0))
    await bucket.untilDelta(net.at(0))
    let isOver = false
    const writing = net.nodes.map(async (node) => {
      while (!isOver) await bucket.write(node)
    })
    try {
      const acknowledged = [...bucket.model.keys()].at(-1) as string
      const found = await refOf(net.at(0))
      for (const ref of await Promise.all([1, 2].map((i) => net.at(i).buckets.folded(found)))) {
        assert.not(await isDelta(net.at(0), ref))
        assert.ok(await net.at(0).client.stat(`${ref.root}/${acknowledged}`))
      }
    } finally {
      isOver = true
      await Promise.all(writing)
    }
    // One of the three is the leader.
    for (const i of [0, 1, 2]) {
      const other = net.at((i + 1) % 3)
      await bucket.untilDelta(other)
      await net.at(i).stop()
      await eventually(async () => !(await isDelta(other)), 'the survivors have folded the bucket')
      await bucket.checkListing(other)
      await net.restart(i, { join: other.invite() })
      await net.gathered()
    }
  })
)

folds(
  'a node that fills up with deltas pending deletes, folds, and takes writes again',
  scoped(async (use) => {
    const options = { create: { open: false, replicas: 1 }, capacity: 40 * 1024 * 1024, config }
    const node = use(await openNodes(1, options)).at(0)
    const bucket = await openBucket(node)
    await bucket.untilDelta(node)
    let count = 0
    const putLarge = async (): Promise<void> => {
      const { cid, size, release } = await node.files.put(Readable.from([randomBytes(1_000_000)]))
      const object = { cid, size, etag: '0'.repeat(32), modifiedMs: 1 }
      await bucket.change(node, [{ key: `large/${count++}`, object }]).finally(release)
    }
    const isRefused = () =>
      putLarge().then(
        () => false,
        (error: unknown) => CairnError.is(error, 'FULL') || Promise.reject(error)
      )
    while (!(await isRefused()));
    for (const key of bucket.model.keys()) if (key.startsWith('large/')) await bucket.change(node, [{ key }])
    await eventually(async () => !(await isRefused()), 'the space is free again')
    await bucket.checkListing(node)
  })
)

folds(
  'one gc --now frees an object whose deletion is still in the log or in a delta',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const bucket = await openBucket(net.at(0))
    for (const [i, node] of net.nodes.entries()) {
      const doomed = put(`doomed/${i}`)
      const key = keyOf(cidOf(doomed.bytes as Uint8Array))
      const isStored = async () => (await shellOf(node).store.stat(key)) !== undefined
      await bucket.change(node, [doomed])
      await eventually(isStored, 'the object is stored')
      await bucket.untilDelta(node)
      await bucket.change(node, [{ key: doomed.key }])
      const { inProgress } = await node.gc({ now: true })
      assert.equal([inProgress, await isStored()], [undefined, false])
    }
    await bucket.checkListing(net.at(0))
  })
)

folds.run()
