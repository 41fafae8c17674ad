// limit: 180 s
// own process
import { BLOCK_BYTES_MAX, CairnError, concat, pick, seeded } from '@cairn/core'
import { CarReader, CarWriter } from '@ipld/car'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { varintBytes } from '../../src/dag/dag-pb.ts'
import type { CarSection } from '../../src/index.ts'
import {
  type Block,
  CAR_ROOTS_MAX,
  carLength,
  carOf,
  cidOf,
  HASHES,
  type HashName,
  readCar
} from '../../src/index.ts'
import { bytesOf, listed, noise, randomBytes, rejects } from '../support/dag.ts'
import { liveBytes } from '../support/live-bytes.ts'

const car = suite('car')

const blockOf = (bytes: Uint8Array, hash: HashName = 'sha2-256'): Block => ({
  cid: cidOf(bytes, { hash }),
  bytes
})
const some = [0, 1, 100, 70_000, 5, 64 * 1024, 1024 * 1024, 3].map((length) => blockOf(noise(length)))
const roots = some.slice(0, 2).map(({ cid }) => cid)

function same(a: readonly Block[], b: readonly Block[]): void {
  assert.equal(
    a.map(({ cid, bytes }) => `${cid} ${bytes.length}`),
    b.map(({ cid, bytes }) => `${cid} ${bytes.length}`)
  )
}

async function read(source: Uint8Array[]): Promise<Block[]> {
  return listed((await readCar(source)).blocks)
}

/** The same bytes in pieces of 1 to `most`. */
function cut(bytes: Uint8Array, most: number, seed = 1): Uint8Array[] {
  const random = seeded(seed)
  const pieces: Uint8Array[] = []
  for (let at = 0; at < bytes.length;) {
    const length = 1 + pick(random, most)
    pieces.push(bytes.subarray(at, at + length))
    at += length
  }
  return pieces
}

/** Version 2 around a version 1, as the specification draws it. */
function version2(inner: Uint8Array, { padding = 0, index = 7, size = inner.length } = {}): Uint8Array {
  const header = new Uint8Array(40)
  const view = new DataView(header.buffer)
  view.setBigUint64(16, BigInt(51 + padding), true)
  view.setBigUint64(24, BigInt(size), true)
  view.setBigUint64(32, BigInt(51 + padding + size), true)
  const pragma = Buffer.from('0aa16776657273696f6e02', 'hex')
  return concat([pragma, header, new Uint8Array(padding), inner, noise(index)])
}

car('@ipld/car reads what is written', async () => {
  const reader = await CarReader.fromBytes(await bytesOf(carOf(roots, some)))
  assert.equal((await reader.getRoots()).map(String), roots.map(String))
  same(await listed(reader.blocks() as AsyncIterable<Block>), some)
})

car('what @ipld/car writes is read', async () => {
  const { writer, out } = CarWriter.create(roots)
  const written = bytesOf(out)
  for (const block of some) await writer.put(block)
  await writer.close()
  const { roots: found, blocks, version } = await readCar([await written])
  assert.is(version, 1)
  assert.equal(found.map(String), roots.map(String))
  same(await listed(blocks), some)
})

car('the bytes are those that @ipld/car writes', async () => {
  for (const count of [0, 1, 23, 24, 255, 256, CAR_ROOTS_MAX]) {
    const many = Array.from({ length: count }, (_, i) =>
      cidOf(noise(4, i), { hash: i % 2 ? 'sha2-512' : 'sha2-256' })
    )
    const { writer, out } = CarWriter.create(many)
    const theirs = bytesOf(out)
    await writer.close()
    const mine = await bytesOf(carOf(many, []))
    assert.equal(mine, await theirs, `${count} roots`)
    if (mine.length < 64 * 1024) assert.is((await readCar([mine])).roots.length, count)
  }
})

car('blocks of every hash round-trip with any chunking', async () => {
  const blocks = Object.keys(HASHES).flatMap((hash) =>
    [3, 300, 66_000].map((n) => blockOf(noise(n), hash as HashName))
  )
  const full = await bytesOf(carOf([], blocks))
  for (const most of [1, 2, 7, 100, 5_000, 100_000, full.length])
    same(await read(cut(full, most, most)), blocks)
})

car('small blocks are coalesced, and large ones are not copied', async () => {
  const small = Array.from({ length: 1_000 }, (_, i) => blockOf(noise(100, i)))
  const large = blockOf(noise(100_000))
  const pieces = await listed(carOf([], [...small, large, ...small]))
  assert.ok(pieces.length < 8, `${pieces.length} pieces`)
  assert.ok(pieces.includes(large.bytes))
})

car('only large sections use the supplied allocator', async () => {
  const blocks = [blockOf(noise(300)), blockOf(noise(66_000)), blockOf(noise(200_000))]
  const full = await bytesOf(carOf([], blocks))
  for (const most of [7, 5_000, full.length]) {
    const supplied: Uint8Array[] = []
    const memory = (length: number): Uint8Array => {
      supplied.push(new Uint8Array(length).fill(1))
      return supplied.at(-1) as Uint8Array
    }
    const found = await listed((await readCar(cut(full, most, most), { memory })).blocks)
    same(found, blocks)
    assert.is(supplied.length, 2, 'none for the small one')
    assert.is(found[1]?.bytes.buffer, supplied[0]?.buffer)
    assert.is(found[2]?.bytes.buffer, supplied[1]?.buffer)
  }
})

car('a CID does not retain the buffer that it was parsed from', async () => {
  for (const size of [10, 100_000]) {
    const { cid, bytes } = blockOf(noise(size))
    const full = await bytesOf(carOf([], [{ cid, bytes }]))
    const { blocks } = await readCar([full], { memory: (length) => new Uint8Array(length) })
    const [found] = await listed(blocks)
    assert.is(Buffer.compare(found?.bytes ?? new Uint8Array(0), bytes), 0)
    const kept = found?.cid.multihash.digest.buffer.byteLength ?? 0
    assert.ok(kept <= 128, `${kept} bytes of a piece of ${full.length}`)
  }
})

car('blocks are copied from a source that reuses its buffers', async () => {
  const blocks = [blockOf(noise(300)), blockOf(noise(66_000)), blockOf(noise(200_000))]
  const full = await bytesOf(carOf([], blocks))
  const piece = new Uint8Array(100_000)
  async function* overwriting(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < full.length; at += piece.length) {
      piece.fill(0)
      piece.set(full.subarray(at, at + piece.length))
      yield piece.subarray(0, full.length - at)
    }
  }
  same(await listed((await readCar(overwriting(), { reused: true })).blocks), blocks)
})

car('version 2 is read through its inner payload, ignoring the index', async () => {
  const inner = await bytesOf(carOf(roots, some))
  for (const padding of [0, 1, 1_000]) {
    const { version, roots: found, blocks } = await readCar(cut(version2(inner, { padding }), 10_000))
    assert.is(version, 2)
    assert.is(found.length, 2)
    same(await listed(blocks), some)
  }
})

car('a version 2 header with an invalid data offset is refused', async () => {
  const inner = await bytesOf(carOf(roots, some))
  const bad = version2(inner)
  bad[11 + 16] = 5 // data that begins inside the header
  await rejects(() => read([bad]), 'BAD_CAR', /invalid data offset/)
  await rejects(() => read([version2(inner, { size: 0 })]), 'BAD_CAR', /invalid data offset/)
  await rejects(() => read([version2(inner, { size: inner.length - 1, index: 0 })]), 'BAD_CAR', /truncated/)
  await rejects(() => read([version2(inner, { size: inner.length + 100, index: 0 })]), 'BAD_CAR')
})

car('a file truncated anywhere except between two blocks is refused', async () => {
  const blocks = [blockOf(noise(3)), blockOf(noise(40))]
  const full = await bytesOf(carOf(roots, blocks))
  const ends = new Set<number>()
  for (const upTo of [0, 1, 2]) ends.add((await bytesOf(carOf(roots, blocks.slice(0, upTo)))).length)
  for (let length = 0; length < full.length; length++) {
    if (ends.has(length))
      same(await read([full.subarray(0, length)]), blocks.slice(0, [...ends].indexOf(length)))
    else await rejects(() => read([full.subarray(0, length)]), 'BAD_CAR')
  }
})

car('a flipped bit is detected after the preceding blocks were yielded', async () => {
  const full = await bytesOf(carOf([], some))
  full[full.length - 1] = (full.at(-1) as number) ^ 4
  const found: Block[] = []
  await rejects(async () => {
    for await (const block of (await readCar([full])).blocks) found.push(block)
  }, 'BLOCK_CORRUPT')
  same(found, some.slice(0, -1))
})

car('a custom verifier sees every block and can reject it', async () => {
  const full = await bytesOf(carOf([], some))
  full[full.length - 1] = (full.at(-1) as number) ^ 4
  const shown: string[] = []
  const { blocks } = await readCar([full], { verify: (cid) => shown.push(cid.toString()) })
  assert.is((await listed(blocks)).length, some.length)
  assert.equal(
    shown,
    some.map(({ cid }) => cid.toString())
  )
  const verify = (): never => {
    throw new CairnError('BLOCK_CORRUPT', 'no')
  }
  const refused = await readCar([full], { verify })
  await rejects(() => listed(refused.blocks), 'BLOCK_CORRUPT')
})

car('oversized lengths are refused before their data is read', async () => {
  const header = await bytesOf(carOf([], []))
  const after = (...bytes: number[]) => concat([header, Uint8Array.from(bytes)])
  await rejects(() => read([after(...varintBytes(BLOCK_BYTES_MAX + 129))]), 'BAD_CAR', /limit/)
  await rejects(() => read([after(0xff, 0xff, 0xff, 0xff, 0xff, 0xff)]), 'BAD_CAR', /invalid section length/)
  await rejects(() => read([after(0)]), 'BAD_CAR', /does not start with a CID/)
  await rejects(() => read([concat([varintBytes(64 * 1024 + 1)])]), 'BAD_CAR', /header of 65537/)
  await rejects(() => read([]), 'BAD_CAR', /truncated/)
  const roots65536 = concat([Buffer.from('a265726f6f747399ffff', 'hex')])
  await rejects(() => read([concat([varintBytes(roots65536.length), roots65536])]), 'BAD_CAR', /65535 roots/)
  const large = blockOf(new Uint8Array(BLOCK_BYTES_MAX + 1))
  await rejects(async () => read([await bytesOf(carOf([], [large]))]), 'BLOCK_TOO_LARGE')
  const identity = { cid: CID.createV1(0x55, Digest.create(0, noise(4))), bytes: noise(4) }
  await rejects(async () => read([await bytesOf(carOf([], [identity]))]), 'BAD_CID')
})

car('the source is closed when the reader stops early or fails', async () => {
  const full = await bytesOf(carOf(roots, some))
  let closed = 0
  async function* source(bytes: Uint8Array) {
    try {
      yield* cut(bytes, 1_000)
    } finally {
      closed++
    }
  }
  for await (const block of (await readCar(source(full))).blocks) {
    assert.ok(block)
    break
  }
  assert.is(closed, 1)
  await rejects(() => readCar(source(noise(50_000))), 'BAD_CAR')
  assert.is(closed, 2)
})

car('any mutation gives the same blocks, fewer blocks, or a CairnError', async () => {
  const random = seeded(5)
  const blocks = Array.from({ length: 6 }, (_, i) => blockOf(randomBytes(random, 40 * i)))
  const one = await bytesOf(carOf(roots, blocks))
  const seeds = [one, version2(one)]
  const names = new Set(blocks.map(({ cid }) => String(cid)))
  const change = fc.tuple(fc.nat(2_000), fc.nat(255), fc.constantFrom('set', 'insert', 'delete', 'cut'))
  await fc.assert(
    fc.asyncProperty(fc.nat(1), fc.array(change, { minLength: 1, maxLength: 4 }), async (which, changes) => {
      let bytes = [...(seeds[which] as Uint8Array)]
      for (const [where, value, kind] of changes) {
        const at = where % bytes.length
        if (kind === 'set') bytes[at] = value
        else if (kind === 'insert') bytes.splice(at, 0, value)
        else if (kind === 'delete') bytes.splice(at, 1 + (value & 7))
        else bytes = bytes.slice(0, at + 1)
      }
      try {
        for (const { cid } of await read([Uint8Array.from(bytes)]))
          assert.ok(names.has(String(cid)) || cid.code !== 0x55)
      } catch (error) {
        if (!CairnError.is(error)) throw error
      }
    }),
    { numRuns: 5_000 }
  )
})

car('256 MiB stream through in bounded memory', async () => {
  const piece = noise(1024 * 1024)
  const { cid } = blockOf(piece)
  async function* blocks() {
    for (let i = 0; i < 256; i++) yield { cid, bytes: piece.slice() }
  }
  async function* crumbs() {
    for await (const piece of carOf([cid], blocks())) yield* cut(piece, 200_000)
  }
  const before = liveBytes()
  let peak = 0
  let count = 0
  for await (const block of (await readCar(crumbs())).blocks) {
    assert.is(block.bytes.length, piece.length)
    if (++count % 32 === 0) peak = Math.max(peak, liveBytes() - before)
  }
  assert.is(count, 256)
  assert.ok(peak < 32 * 1024 * 1024, `held ${Math.round(peak / 1024 / 1024)} MiB`)
})

car('blocks that span contiguous pieces are not copied', async () => {
  const full = await bytesOf(carOf(roots, some))
  const pieces = Array.from({ length: full.length / 40_000 + 1 }, (_, i) =>
    full.subarray(i * 40_000, (i + 1) * 40_000)
  )
  const found = await read(pieces)
  same(found, some)
  assert.ok(found.every(({ bytes }) => bytes.length === 0 || bytes.buffer === full.buffer))
})

car('the length can be computed in advance', async () => {
  const options = some.map(({ cid, bytes }) => ({ cid, size: bytes.length }))
  assert.is(carLength(roots, options), (await bytesOf(carOf(roots, some))).length)
})

/** The codec never looks into a frame, so any bytes stand for one. */
const SECTIONS = fc.array(
  fc
    .tuple(
      fc.oneof(fc.nat(300), fc.integer({ min: 65_400, max: 65_600 })),
      fc.option(fc.integer({ min: 1, max: BLOCK_BYTES_MAX - 65_600 }), { nil: undefined, freq: 3 })
    )
    .map(([length, saved]): CarSection => {
      const block = blockOf(noise(length))
      return saved === undefined ? block : { ...block, uncompressedSize: length + saved }
    }),
  { maxLength: 5 }
)

async function readCompressed(source: Uint8Array[], reused = false): Promise<CarSection[]> {
  return listed((await readCar(source, { compressed: true, reused })).blocks)
}

car('a compressed CAR round-trips in pieces of any size, and only for a reader that accepts it', async () => {
  const describe = ({ cid, bytes, uncompressedSize }: CarSection) =>
    `${cid} ${cidOf(bytes)} ${uncompressedSize}`
  const pieces = fc.constantFrom(40, 5_000, 100_000)
  const property = fc.asyncProperty(SECTIONS, pieces, fc.boolean(), async (sections, most, reused) => {
    const bytes = await bytesOf(carOf([], sections))
    assert.equal((await readCompressed(cut(bytes, most), reused)).map(describe), sections.map(describe))
    if (sections.some(({ uncompressedSize }) => uncompressedSize !== undefined))
      await rejects(() => read([bytes]), 'BAD_CAR')
  })
  await fc.assert(property, { seed: 1, numRuns: 60 })
})

car(
  'a damaged compressed CAR is refused, or yields verified blocks and frames of a possible size',
  async () => {
    const property = fc.asyncProperty(
      SECTIONS,
      fc.nat(),
      fc.nat(255),
      fc.boolean(),
      async (sections, at, byte, isCut) => {
        const bytes = new Uint8Array(await bytesOf(carOf([], sections)))
        const position = at % Math.min(bytes.length, 70) // the framing of the first section
        bytes[position] = byte
        const found = await readCompressed([isCut ? bytes.subarray(0, position) : bytes]).catch(
          (error: unknown) => {
            assert.ok(CairnError.is(error), `${error}`)
            return []
          }
        )
        for (const { cid, bytes, uncompressedSize: size } of found) {
          if (size === undefined) assert.equal(cidOf(bytes).multihash.digest, cid.multihash.digest)
          else assert.ok(size > bytes.length && size <= BLOCK_BYTES_MAX)
        }
      }
    )
    await fc.assert(property, { seed: 2, numRuns: 300 })
    for (const uncompressedSize of [0, 100, BLOCK_BYTES_MAX + 1]) {
      const section = { ...blockOf(noise(100)), uncompressedSize }
      const bytes = await bytesOf(carOf([], [section]))
      await rejects(() => readCompressed([bytes]), 'BAD_CAR', /states a block/)
    }
  }
)

car.run()
