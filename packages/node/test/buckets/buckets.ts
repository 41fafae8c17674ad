// limit: 240 s
import { type Block, cidOf, dagBlocks, type TreeEntry, treeBlocks, walk } from '@cairn/blocks'
import { lastEdit } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { createBucketRefs } from '../../src/buckets/bucket-refs.ts'
import { flattenBucket } from '../../src/buckets/flatten.ts'
import { createBucketTrees } from '../../src/buckets/trees.ts'
import { perform } from '../../src/perform.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { onDisk, openNodes, uploadOn } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const buckets = suite('buckets of nodes')

/** A file of a few bytes, stored, as what is to be there under a key. */
async function stored(node: CairnNode, text: string): Promise<NonNullable<Change['object']>> {
  const bytes = new TextEncoder().encode(text)
  const cid = cidOf(bytes)
  await uploadOn(node).put([{ cid, bytes }])
  return { cid, size: bytes.length, etag: '0'.repeat(32), modifiedMs: 1 }
}

const FILES: TreeEntry[] = ['a/b.txt', 'c.txt'].map((path) => {
  return { type: 'file', path: path.split('/'), content: [new TextEncoder().encode('12345')] }
})
FILES.splice(1, 0, { type: 'directory', path: ['bare'] })

async function* textOf(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text)
}

async function listed<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of source) items.push(item)
  return items
}

async function keysOf(node: CairnNode, name: string, options = {}): Promise<string[]> {
  const { entries } = await node.buckets.page(name, { limit: 1000, ...options })
  return entries.map((entry) => ('key' in entry ? entry.key : entry.prefix))
}

buckets(
  'writes are visible on all nodes, and one of several conditional writes wins',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [one, two, three] = net.nodes as [CairnNode, CairnNode, CairnNode]
    assert.is(await one.buckets.create('photos'), true)
    assert.is(await two.buckets.create('photos'), false)
    assert.equal(
      (await three.buckets.list()).map(({ name }) => name),
      ['photos']
    )
    const object = await stored(one, 'a picture')
    await one.buckets.change('photos', [{ key: '2024/a.jpg', object }])
    const found = await three.buckets.get('photos', '2024/a.jpg')
    assert.is(`${found?.cid}`, `${object.cid}`)
    const put = (node: CairnNode, key: string) =>
      node.buckets.change('photos', [{ key, object, ifNoneMatch: '*' }])
    const tries = net.nodes.flatMap((node) => ['same', `${node.name}`].map((key) => put(node, key)))
    const outcomes = await Promise.allSettled(tries)
    const codes = outcomes.map((one) => (one.status === 'rejected' ? one.reason.code : 'made')).sort()
    assert.equal(codes, ['PRECONDITION_FAILED', 'PRECONDITION_FAILED', 'made', 'made', 'made', 'made'])
    const keys = [...net.nodes.map(({ name }) => name), 'same'].sort()
    assert.equal(await keysOf(two, 'photos', { delimiter: '/' }), ['2024/', ...keys].sort())
    const twins = net.nodes.map((node) => codeOf(put(node, 'twin')))
    assert.equal((await Promise.all(twins)).sort(), [
      'PRECONDITION_FAILED',
      'PRECONDITION_FAILED',
      'resolved'
    ])
    assert.is(await codeOf(two.buckets.remove('photos')), 'NOT_EMPTY')
    await two.buckets.change(
      'photos',
      [...keys, 'twin', '2024/a.jpg'].map((key) => ({ key }))
    )
    await three.buckets.remove('photos')
    assert.is(await codeOf(one.buckets.page('photos', { limit: 1 })), 'NOT_FOUND')
    assert.is(await one.buckets.create('photos'), true)
  })
)

buckets(
  'bucket names are Unicode-normalized',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    const one = net.at(0)
    const [typed, composed] = ['Mes photos/e\u0301te\u0301 100%', 'Mes photos/été 100%'] as const
    const object = await stored(one, 'a picture')
    assert.is(await one.buckets.create(typed), true)
    assert.is(await one.buckets.create(composed), false)
    await one.buckets.change(typed, [{ key: 'a', object }])
    assert.equal(await keysOf(one, composed), ['a'])
    const names = (await one.buckets.list()).map(({ name }) => name)
    assert.equal(names, [composed])
    assert.is(await codeOf(one.buckets.remove(composed)), 'NOT_EMPTY')
  })
)

buckets(
  'a named directory is a bucket, and stays readable as a directory after writes',
  scoped(async (use) => {
    const net = use(await openNodes(2))
    let shell: Shell | undefined
    const one = await net.addLiar({
      perform(its, action) {
        shell = its
        perform(its, action)
      }
    })
    const two = net.at(0)
    await net.gathered()
    const blocks = await listed(treeBlocks(FILES))
    await uploadOn(one).put(blocks)
    const root = blocks.at(-1)?.cid as CID
    await shell?.refs.set('photos', { root }, shell.claimer)
    assert.equal(await keysOf(two, 'photos'), ['a/b.txt', 'bare/', 'c.txt'])
    const object = await stored(two, 'third')
    await two.buckets.change('photos', [{ key: 'a/new', object }, { key: 'c.txt' }])
    const empty = await one.buckets.get('photos', 'bare/')
    assert.ok(empty)
    const changed = (await one.refs.list())[0]?.root as CID
    assert.is((await one.statusOf(changed, { prefix: 'bare/' })).blocks, 0)
    await one.buckets.change('photos', [{ key: 'copied/', object: empty }, { key: 'bare/' }])
    assert.is((await one.buckets.get('photos', 'a/b.txt'))?.size, 5)
    const [ref] = await one.refs.list()
    const below = await one.statusOf(ref?.root as CID, { prefix: 'a/' })
    assert.equal([below.blocks, below.bytes, below.lost], [2, 10, []], 'b.txt and new')
    const names = await listed(walk(ref?.root as CID, (cid) => one.get(cid)))
    assert.equal(
      names.map(({ path }) => path.join('/')),
      ['', 'a', 'a/b.txt', 'a/new', 'copied']
    )
    const blocksOf = async () => {
      const [ref] = await one.refs.list()
      return (await listed(dagBlocks(ref?.root as CID, (cid) => one.get(cid)))).map(({ cid }) => `${cid}`)
    }
    assert.ok((await blocksOf()).includes(`${root}`))
    const there = shell as Shell
    const trees = createBucketTrees(there)
    const before = await keysOf(two, 'photos')
    const edit = async () => lastEdit(await one.client.refs.get('photos', { latest: true }))
    const unflattened = await edit()
    assert.ok(await flattenBucket(there, { trees, bucketRefs: createBucketRefs(there) }, 'photos'))
    assert.equal(await edit(), unflattened, 'flattening is no edit')
    assert.not.ok((await blocksOf()).includes(`${root}`), 'what was removed is kept no longer')
    assert.equal(await keysOf(two, 'photos'), before)
    await two.buckets.change('photos', [{ key: 'a/new' }])
    assert.equal(await keysOf(one, 'photos'), ['a/b.txt', 'copied/'])
    const { cid: folder } = await one.client.putDir([{ path: 'c', content: 'c' }], {
      ref: { name: 'photos' }
    })
    assert.ok(await flattenBucket(there, { trees, bucketRefs: createBucketRefs(there) }, 'photos'))
    const latest = await one.client.refs.get('photos', { latest: true })
    assert.is(`${latest.root}`, `${folder}`, 'a folder that has replaced the bucket stays a folder')
  })
)

buckets(
  'an inlined file is on all disks once its commit returns',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await net.at(0).buckets.create('notes')
    const blocks: Block[] = []
    const puts = net.nodes.map(async (node) => {
      const {
        cid,
        size,
        md5,
        bytes = new Uint8Array()
      } = await node.files.put(textOf(`of ${node.name}`), {
        inline: true
      })
      blocks.push({ cid, bytes })
      const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: 1 }
      const others = { key: `not ${node.name}`, object: { ...object, cid: cidOf(Uint8Array.of(1)) }, bytes }
      assert.is(await codeOf(node.buckets.change('notes', [others])), 'BLOCK_CORRUPT')
      await node.buckets.change('notes', [{ key: node.name, object, bytes }])
    })
    await Promise.all(puts)
    assert.is((await keysOf(net.at(1), 'notes')).length, 3)
    assert.ok(blocks.every(({ bytes }) => bytes.length > 0))
    await net.stopAll()
    for (const i of net.nodes.keys()) {
      assert.ok((await onDisk(net.home(i), blocks)).every((stat) => stat !== undefined))
    }
  })
)

buckets.run()
