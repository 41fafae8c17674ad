/** Block upload and download as CAR files. */
// limit: 120 s
import { request } from 'node:http'
import { zstdCompressSync } from 'node:zlib'
import { type Block, type CarSection, COMPRESSED_CAR_TYPE, carOf, readCar } from '@cairn/blocks'
import { ASLEEP_PREFIX, CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { all, askBlocks, collect, during, errorOf, ID, send, someBlocks } from './support/served.ts'

const blocks = suite('blocks over HTTP')

blocks(
  'blocks go in as a CAR and come out as a CAR, in the order asked',
  during(async (at) => {
    const blocks = someBlocks(20, 100_000)
    const sent = await send(at, await collect(carOf([], blocks)), '?replicas=1&ack=all')
    assert.is(sent.status, 200)
    const outcome = JSON.parse(sent.body)
    assert.is(outcome.blocks, 20)
    assert.is(outcome.bytes, 2_000_000)
    assert.is(outcome.replicas, 1)

    const requested = blocks.toReversed()
    const response = await fetch(`${at.url}/v1/blocks`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ cids: requested.map(({ cid }) => cid.toString()) })
    })
    assert.is(response.headers.get('content-type'), 'application/vnd.ipld.car')
    const { length } = await collect(carOf([], requested))
    assert.is(
      response.headers.get('content-length'),
      String(length),
      'whoever reads it can have room for all'
    )
    const car = await readCar(response.body as ReadableStream<Uint8Array>)
    const got = await all(car.blocks)
    assert.equal(
      got.map(({ cid }) => cid.toString()),
      requested.map(({ cid }) => cid.toString())
    )
  })
)

blocks(
  'a long upload is stored in groups, and the result counts all of them',
  during(async (at) => {
    const sent = await send(at, await collect(carOf([], someBlocks(40, 1_000_000))))
    assert.equal(at.node.calls, ['put 17', 'put 17', 'put 6'])
    const { blocks, bytes, holders } = JSON.parse(sent.body)
    assert.equal([blocks, bytes], [40, 40_000_000])
    assert.equal(holders, [{ peer: at.node.id, name: at.node.name, blocks: 40 }])
  })
)

blocks(
  'corrupt, truncated, invalid, empty and oversized uploads are refused and not stored',
  during(async (at) => {
    const [block] = someBlocks(1, 1_000) as [Block]
    const good = await collect(carOf([], [block]))
    const flipped = good.slice()
    flipped[good.length - 5] = (flipped[good.length - 5] as number) ^ 1
    const refused = async (body: Uint8Array): Promise<string> => errorOf(await send(at, body))
    assert.is(await refused(flipped), 'BLOCK_CORRUPT')
    const long = await collect(carOf([], someBlocks(3, 300_000)))
    long[450_000] = (long[450_000] as number) ^ 1 // hashed on another thread
    assert.is(await refused(long), 'BLOCK_CORRUPT')
    assert.is(await refused(long.subarray(0, long.length - 1)), 'BAD_CAR', 'and nobody waits for the hashes')
    assert.is(await refused(good.subarray(0, good.length - 1)), 'BAD_CAR')
    assert.is(await refused(new Uint8Array(1_000).fill(7)), 'BAD_CAR')
    assert.is(await refused(await collect(carOf([], []))), 'BAD_REQUEST')
    assert.is(at.node.blocks.size, 0)
    const headers = {
      authorization: `Bearer ${at.node.token}`,
      'content-type': 'application/vnd.ipld.car',
      'content-length': String(10 ** 9)
    }
    const large = request(`${at.url}/v1/uploads/${ID}/blocks`, { method: 'POST', headers, agent: false })
    const { promise, resolve, reject } = Promise.withResolvers<number | undefined>()
    large.on('response', (res) => resolve(res.statusCode)).on('error', reject)
    large.flushHeaders()
    assert.is(await promise, 413)
    large.destroy()
  })
)

const frameOf = ({ cid, bytes }: Block): CarSection => ({
  cid,
  bytes: zstdCompressSync(bytes),
  uncompressedSize: bytes.length
})

blocks(
  'a frame is refused unless it is exactly one frame of its block, at its stated size',
  during(async (at) => {
    const sendAll = async (sections: CarSection[], query = '') =>
      send(at, await collect(carOf([], sections)), query, COMPRESSED_CAR_TYPE)
    const skippable = Uint8Array.of(0x50, 0x2a, 0x4d, 0x18, 0, 0, 0, 0)
    for (const size of [1_000, 300_000]) {
      const [good, other] = someBlocks(2, size).map(frameOf) as [CarSection, CarSection]
      const damaged: Record<string, Partial<CarSection>> = {
        'another block': { bytes: other.bytes },
        truncated: { bytes: good.bytes.subarray(0, -1) },
        'not zstd': { bytes: new Uint8Array(20) },
        'followed by a skippable frame': { bytes: Buffer.concat([good.bytes, skippable]) },
        'larger than stated': { uncompressedSize: size - 1 },
        'smaller than stated': { uncompressedSize: size + 1 }
      }
      for (const [how, change] of Object.entries(damaged))
        assert.is(errorOf(await sendAll([other, { ...good, ...change }])), 'BLOCK_CORRUPT', how)
      assert.is(errorOf(await sendAll([good, other], `?uncompressedBytes=${2 * size - 1}`)), 'TOO_LARGE')
      assert.is(errorOf(await send(at, await collect(carOf([], [good])))), 'BAD_CAR', 'in a plain CAR')
    }
    assert.is(at.node.blocks.size, 0)

    const sent = await sendAll(someBlocks(20, 1_000_000).map(frameOf))
    assert.is(JSON.parse(sent.body).bytes, 20_000_000)
    assert.equal(at.node.calls, ['put 17', 'put 3'], 'a batch is limited by its blocks, not by its frames')
  })
)

blocks(
  "the node's refusal of a put reaches the client unchanged",
  during(async (at) => {
    at.node.putErrors.push(new CairnError('TOO_FEW_REPLICAS', '2 of 3', { hint: 'wait for a member' }))
    const answer = await send(at, await collect(carOf([], someBlocks(1, 10))))
    assert.is(answer.status, 503)
    const { error } = JSON.parse(answer.body)
    assert.equal(
      [error.code, error.message, error.hint, error.retryable],
      ['TOO_FEW_REPLICAS', '2 of 3', 'wait for a member', true]
    )
  })
)

blocks(
  'a missing first block is an error response, and a later one aborts the response',
  during(async (at) => {
    const [here, missing] = someBlocks(2, 1_000) as [Block, Block]
    await send(at, await collect(carOf([], [here])))
    const first = await askBlocks(at, [missing, here])
    assert.is(first.status, 504)
    assert.is(((await first.json()) as { error: { code: string } }).error.code, 'NO_PROVIDER')

    const later = await askBlocks(at, [here, missing])
    assert.is(later.status, 200)
    const got: string[] = []
    const failed = await (async () => {
      const car = await readCar(later.body as ReadableStream<Uint8Array>)
      for await (const { cid } of car.blocks) got.push(cid.toString())
    })().catch((error) => error)
    assert.instance(failed, Error, 'the torn answer looked whole')
    assert.equal(got, [here.cid.toString()])
  })
)

blocks(
  'with skip=asleep, a message takes the place of each sleeping block',
  during(async (at) => {
    const [here, asleep] = someBlocks(2, 1_000) as [Block, Block]
    await send(at, await collect(carOf([], [here])))
    const { get } = at.node
    const error = new CairnError('NO_PROVIDER', `${ASLEEP_PREFIX}ann`, { hint: 'switch it on' })
    at.node.get = (cid, options) => (asleep.cid.equals(cid) ? Promise.reject(error) : get(cid, options))
    const response = await fetch(`${at.url}/v1/blocks?skip=asleep`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ cids: [asleep, here, asleep, here].map(({ cid }) => `${cid}`) })
    })
    const got = await all((await readCar(response.body as ReadableStream<Uint8Array>)).blocks)
    const skipped = { type: 'skipped', error: error.toJSON() }
    assert.equal(
      got.map(({ cid, bytes }) => (cid.equals(here.cid) ? 'here' : JSON.parse(`${Buffer.from(bytes)}`))),
      [skipped, 'here', skipped, 'here']
    )
  })
)

blocks.run()
