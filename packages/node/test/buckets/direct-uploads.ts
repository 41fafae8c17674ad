// limit: 300 s
/** Uploads that claim directly for their bucket, on real nodes. */
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { type Block, CHUNK_BYTES, keyOf } from '@cairn/blocks'
import { type BlockKey, leaderView } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import type { StoredFile } from '../../src/api/files.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf } from '../../src/buckets/bucket-refs.ts'
import { recordClaims } from '../support/claims.ts'
import { quiet } from '../support/cost.ts'
import { assertConsistent } from '../support/fsck.ts'
import {
  eventually,
  type Nodes,
  openNodes,
  blocksOf as randomBlocks,
  shellOf,
  uploadOn
} from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const BUCKET = 'photos'
const ALONE = { create: { open: false, replicas: 1 } }
const direct = suite('direct uploads')

async function openBucket(count: number, options: Parameters<typeof openNodes>[1] = {}): Promise<Nodes> {
  const net = await openNodes(count, options)
  await net.at(0).buckets.create(BUCKET)
  await quiet(net.nodes)
  for (const node of net.nodes) await eventually(async () => !!(await targetOf(node)), 'the feature')
  return net
}

const targetOf = async ({ buckets }: CairnNode) => (await buckets.snapshot(BUCKET)).uploadTarget?.()

function leaderOf(node: CairnNode) {
  const { core, claimer } = shellOf(node)
  return leaderView(core, claimer.id).candidates(BUCKET)[0]
}

async function upload(node: CairnNode, ...pieces: (Uint8Array | (() => Promise<unknown>))[]) {
  async function* source() {
    for (const piece of pieces) {
      if (typeof piece === 'function') await piece()
      else yield piece
    }
  }
  return await node.files.put(source(), { bucket: await targetOf(node) })
}

function changeOf(key: string, { cid, size, upload }: Pick<StoredFile, 'cid' | 'size' | 'upload'>): Change {
  return { key, upload, object: { cid, size, etag: '0'.repeat(32), modifiedMs: 1 } }
}

async function commit(node: CairnNode, key: string, file: StoredFile, condition = {}): Promise<void> {
  await node.buckets.change(BUCKET, [{ ...changeOf(key, file), ...condition }]).finally(file.release)
}

async function keysOf(node: CairnNode, { cid }: Pick<Block, 'cid'>): Promise<BlockKey[]> {
  return (await blocksOf(shellOf(node), [{ cid }])).map((block) => keyOf(block.cid))
}

async function sizeOf(node: CairnNode, { cid }: Pick<Block, 'cid'>): Promise<number> {
  let size = 0
  for await (const { length } of node.files.get(cid)) size += length
  return size
}

async function assertFreed(net: Nodes, keys: readonly BlockKey[]): Promise<void> {
  await quiet(net.nodes)
  for (const node of net.nodes) assert.equal((await shellOf(node).store.heads(keys)).filter(Boolean), [])
}

direct(
  'concurrent uploads, and a file that is joined from them, have one claim per block and no tombstone',
  scoped(async (use) => {
    const net = use(await openBucket(1, ALONE))
    const node = net.at(0)
    const costOf = recordClaims(net)
    const sizes = [20_000, 20_000, 2 * CHUNK_BYTES]
    const parts = await Promise.all(sizes.map((size) => upload(node, randomBytes(size))))
    for (const [i, part] of parts.entries()) await commit(node, `part-${i}`, part)
    const joined = await node.files.join(parts)
    await node.buckets.change(BUCKET, [
      changeOf('all', joined),
      ...parts.map((_, i) => ({ key: `part-${i}` }))
    ])
    await joined.release()
    await quiet(net.nodes)
    for (const part of parts) assert.equal(costOf(await keysOf(node, part)), { claims: 1, tombstones: 0 })
    await assertConsistent(node)
  })
)

direct(
  'blocks are claimed once through a follower, and are freed unless the bucket retains them',
  scoped(async (use) => {
    const net = use(await openBucket(3))
    const costOf = recordClaims(net)
    const content = randomBytes(CHUNK_BYTES + 1)
    const first = await upload(net.at(0), content)
    await commit(net.at(0), 'first', first)
    const claims: number[] = []
    for (const [i, node] of [...net.nodes, ...net.nodes].entries()) {
      const file = await upload(node, randomBytes(20_000))
      await commit(node, `other-${i}`, file)
      if (node.id !== leaderOf(node)) claims.push(costOf([keyOf(file.cid)]).claims)
    }
    // On an overloaded machine some proposals collide, and their settlement claims again.
    assert.is(Math.min(...claims), 1)

    // Refused through every node. One block of each is the first object's too.
    const unneeded: BlockKey[] = []
    const shared = await keysOf(net.at(0), first)
    for (const node of net.nodes) {
      const refused = await upload(node, content.subarray(0, CHUNK_BYTES), randomBytes(9))
      unneeded.push(...(await keysOf(node, refused)).filter((key) => !shared.includes(key)))
      assert.is(await codeOf(commit(node, 'first', refused, { ifNoneMatch: '*' })), 'PRECONDITION_FAILED')
    }
    // Accepted, but replaced in the same commit.
    const replaced = await upload(net.at(1), randomBytes(20_000))
    await net.at(1).buckets.change(BUCKET, [changeOf('brief', replaced), { key: 'brief' }])
    await replaced.release()
    // Its node restarts before the commit.
    const interrupted = await upload(net.at(2), randomBytes(20_000))
    await net.at(2).stop()
    await net.restart(2)
    await net.gathered()
    // Deleted while the horizon trails its claims.
    const deleted = await upload(net.at(0), randomBytes(20_000))
    await commit(net.at(0), 'deleted', deleted)
    await net.at(0).buckets.change(BUCKET, [{ key: 'deleted' }])

    await assertFreed(net, [...unneeded, ...[replaced, interrupted, deleted].map(({ cid }) => keyOf(cid))])
    assert.is(await sizeOf(net.at(1), first), content.length)
    await assertConsistent(net.at(0))
  })
)

direct(
  'an upload of content that is collected meanwhile is claimed again, and stays readable',
  scoped(async (use) => {
    const config = { collectGraceMs: 200, collectIntervalMs: 100 }
    const net = use(await openBucket(1, { ...ALONE, config }))
    const node = net.at(0)
    const { store, refs } = shellOf(node)
    const content = randomBytes(CHUNK_BYTES + 1)
    const old = await upload(node, content)
    await commit(node, 'old', old)
    const keys = await keysOf(node, old)
    const early = await upload(node, content)
    const mayGoOn = Promise.withResolvers<void>()
    const late = upload(node, content, () => mayGoOn.promise)
    await targetOf(node)
    // One more root with the old object, so that its tombstones outrank both uploads.
    await commit(node, 'between', await upload(node, randomBytes(20_000)))
    await refs.get({ owner: shellOf(node).claimer.id, name: BUCKET }, { latest: true })
    await node.buckets.change(BUCKET, [{ key: 'old' }, { key: 'between' }])
    const isReleased = async () => (await store.heads(keys)).every((head) => head?.claims[0]?.live !== true)
    await eventually(isReleased, 'the claims on the old object end')
    const other = await upload(node, randomBytes(20_000))
    await commit(node, 'other', other)
    await node.buckets.change(BUCKET, [{ key: 'other' }])
    // No command hurries this collection.
    await eventually(async () => !(await store.heads([keyOf(other.cid)]))[0], 'the other object is freed')
    for (const head of await store.heads(keys))
      assert.equal(
        head?.claims.map(({ live }) => live),
        [false]
      )
    await commit(node, 'early', early)
    await node.buckets.change(BUCKET, [{ key: 'early' }])
    await shellOf(node).claims.releaseNow('all')
    await node.gc({ now: true })
    mayGoOn.resolve()
    await commit(node, 'late', await late)
    await quiet(net.nodes)
    assert.is(await sizeOf(node, old), content.length)

    // An outdated sequence, which the tombstones of the deleted blocks outrank from the start.
    const bucket = await targetOf(node)
    await node.buckets.change(BUCKET, [{ key: 'late' }])
    await assertFreed(net, keys)
    const outdated = await node.files.put(Readable.from([content]), { bucket })
    await node.gc({ now: true })
    await commit(node, 'outdated', outdated)
    await quiet(net.nodes)
    assert.is(await sizeOf(node, old), content.length)
    await assertConsistent(node)
  })
)

direct(
  'the library claims a value once, and the blocks of a refused or inexact upload are freed',
  scoped(async (use) => {
    const net = use(await openBucket(1, ALONE))
    const node = net.at(0)
    const costOf = recordClaims(net)
    const values = node.client.bucket(BUCKET)
    for (const size of [10, 2 * CHUNK_BYTES]) {
      const value = await values.put('a', randomBytes(size))
      assert.equal(costOf(await keysOf(node, value)), { claims: 1, tombstones: 0 })
    }
    const streamed = await values.put('a', new Blob([randomBytes(2 * CHUNK_BYTES)]).stream())
    assert.equal(costOf(await keysOf(node, streamed)), { claims: 1, tombstones: 0 })
    const [refused, used, unused] = randomBlocks(3) as [Block, Block, Block]
    assert.is(await codeOf(values.put('a', refused.bytes, { ifNoneMatch: '*' })), 'PRECONDITION_FAILED')
    const inexact = uploadOn(node)
    assert.ok(await inexact.claimFor(BUCKET))
    await inexact.put([used, unused])
    await node.buckets.change(BUCKET, [changeOf('b', { cid: used.cid, size: used.bytes.length })])
    await inexact.end()
    await assertFreed(net, [keyOf(refused.cid), keyOf(unused.cid)])
    assert.is(await sizeOf(node, used), used.bytes.length)
    await assertConsistent(node)
  })
)

direct.run()
