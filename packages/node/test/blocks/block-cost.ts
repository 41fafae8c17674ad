/** The work per block of a put, on every path by which it reaches a node. */
// limit: 300 s
// own process

import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { type Block, CHUNK_BYTES, cidOf, keyOf } from '@cairn/blocks'
import { zstd } from '@cairn/blocks/hashing'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { withBucket, writeIntoLog } from '../support/bucket-log.ts'
import { bytesHashedDuring } from '../support/hashed-bytes.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'
import { largeBuffersDuring, threadWorkDuring } from '../support/threads.ts'

const test = suite('cost per block')

const BYTES = 200_000
const PUTS_MAX = 10
/** No timeout decides a route, however busy the machine is. */
const config = { standInLeastMs: 20_000, standInAfterMs: 30_000, suspicionMinMs: 60_000 }

const blockOf = (bytes: Uint8Array): Block => ({ cid: cidOf(bytes), bytes })
const text = (length = BYTES) => Buffer.from(randomBytes(length / 2).toString('hex'))
/** One byte in 13 is zero. The probe expects a saving, but there is too little. */
const misleading = () => randomBytes(BYTES).map((byte, i) => (i % 13 === 0 ? 0 : byte))
const newUpload = (node: CairnNode) => node.upload(randomBytes(16).toString('hex'))

async function formsOn(node: CairnNode, blocks: readonly Block[]) {
  const read = () => shellOf(node).store.read(blocks.map(({ cid }) => keyOf(cid)))
  await eventually(async () => !(await read()).includes(undefined), 'the node has the blocks')
  return (await read()).map((block) => (block?.uncompressedSize === undefined ? 'plain' : 'frame'))
}

/** The pool grows during the first puts, and a scrub adds to the counts, so a later put may show its own. */
async function assertReachesZero(what: string, measure: () => Promise<number>): Promise<void> {
  let count = await measure()
  for (let puts = 1; puts < PUTS_MAX && count !== 0; puts++) count = await measure()
  assert.is(count, 0, `${what}: ${count}`)
}

test(
  'compression is attempted once, whether a block is pushed, forwarded, repaired or mirrored',
  scoped(async (use) => {
    const { nodes, at } = use(await openNodes(3, { config }))
    const workOf = (spread: (blocks: Block[]) => Promise<unknown>) =>
      threadWorkDuring(async () => {
        const blocks = [text(), misleading()].map(blockOf)
        await spread(blocks)
        for (const node of nodes) assert.equal(await formsOn(node, blocks), ['frame', 'plain'])
      })
    const put = (blocks: Block[], replicas = 3) =>
      newUpload(at(0)).put(
        blocks.map((block) => ({ ...block, verified: true })),
        { replicas }
      )
    assert.is((await workOf(put)).compressed, 2)

    const repaired = await workOf(async (blocks) => {
      await put(blocks)
      await shellOf(at(2)).store.delete(blocks.map(({ cid }) => keyOf(cid)))
      shellOf(at(2)).changed()
    })
    assert.is(repaired.compressed, 2)

    const mirrored = await workOf(async (blocks) => {
      await put(blocks, 1)
      for (const [i, { cid }] of blocks.entries()) {
        const { owner, name } = await at(0).refs.set(`mirrored-${i}`, { root: cid, replicas: 1 })
        for (const node of nodes) await node.mirrors.add({ owner, name })
      }
    })
    assert.is(mirrored.compressed, 2)

    await at(0).setUploadRate(2 * BYTES)
    const before = at(0).flow().pushedBytes
    const forwarded = await workOf(put)
    assert.ok(at(0).flow().pushedBytes - before < 3 * BYTES, 'a copy was forwarded')
    assert.is(forwarded.compressed, 2)
  })
)

test(
  'compression is attempted once for an object that travels in the log of its bucket',
  scoped(async (use) => {
    const { nodes, at } = use(await withBucket(3))
    await writeIntoLog(at(0))
    const sizes = [6_002, 100_002, 50_002] as const
    const { compress } = zstd
    let attempts = 0
    zstd.compress = (bytes, output) => {
      if (sizes.some((size) => size === bytes.length)) attempts++
      return compress(bytes, output)
    }
    try {
      for (const origin of nodes) {
        const objects = {
          a: text(sizes[0]),
          b: text(sizes[1]),
          c: Buffer.from(misleading().subarray(0, sizes[2]))
        }
        const { compressed } = await threadWorkDuring(() => putObjects(origin, 'b', objects))
        attempts += compressed
        const blocks = Object.values(objects).map(blockOf)
        for (const node of nodes) {
          await eventually(
            async () => `${await formsOn(node, blocks)}` === 'frame,frame,plain',
            'they are stored'
          )
          for (const { cid, bytes } of blocks) assert.is(Buffer.compare(await node.get(cid), bytes), 0)
        }
      }
    } finally {
      zstd.compress = compress
    }
    assert.is(attempts, nodes.length * sizes.length)
  })
)

test(
  'an upload backs off after three attempts that save nothing, but not for blocks that look better',
  scoped(async (use) => {
    const node = use(await openNodes(1)).at(0)
    const upload = newUpload(node)
    const sample = randomBytes(CHUNK_BYTES / 2).map((byte, i) => (i % 13 === 0 ? 0 : byte))
    const next = () => blockOf(Buffer.concat([sample.subarray(8), randomBytes(8)]))
    const putSeven = () => upload.put(Array.from({ length: 7 }, next))
    const { compressed } = await threadWorkDuring(() => Promise.all(Array.from({ length: 5 }, putSeven)))
    assert.is(compressed, 3 + 32 / 16)
    const better = [blockOf(text())]
    await upload.put(better)
    assert.equal(await formsOn(node, better), ['frame'])
  })
)

test(
  'a large file takes no new buffer per block, and each node hashes it once',
  scoped(async (use) => {
    const { nodes, at } = use(await openNodes(3, { config: { ...config, compareIntervalMs: 600_000 } }))
    const put = (bytes: Uint8Array) => at(0).files.put(Readable.from([bytes]), { ack: 'all' })
    const size = 4 * CHUNK_BYTES
    for (const make of [randomBytes, text]) {
      await assertReachesZero(`new buffers for ${make.name}`, () => {
        const bytes = make(size)
        return largeBuffersDuring(() => put(bytes))
      })
      await assertReachesZero(`repeated hashing of ${make.name}`, async () => {
        const savedBefore = at(0).stored().savedBytes ?? 0
        const { sha256 = 0, ...others } = await bytesHashedDuring(() => put(make(size)))
        assert.equal(others, { md5: size })
        const saved = (at(0).stored().savedBytes ?? 0) - savedBefore
        const frameBytes = make === text ? size - saved : 0 // a segment names a frame by its own hash
        return sha256 - nodes.length * (size + frameBytes)
      })
    }
    await at(0).setUploadRate(2 * BYTES)
    await assertReachesZero('repeated hashing of forwarded copies', async () => {
      const { sha256 = 0 } = await bytesHashedDuring(() => put(randomBytes(BYTES)))
      return sha256 - nodes.length * BYTES
    })
  })
)

test.run()
