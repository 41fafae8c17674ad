/** A store with compression, through its life: writes, reads, damage, maintenance and export. */
import { randomBytes } from 'node:crypto'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { zstdCompressSync } from 'node:zlib'
import { cidOf, keyOf, readCar } from '@cairn/blocks'
import { type BlockKey, SLOTS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Store } from '../src/contract/store.ts'
import { exportBlocks } from '../src/export.ts'
import { failure, ONE } from './conformance/samples.ts'
import { CAPACITY_BYTES, entry, flip, inScratch, segmentNames, withStore } from './scratch.ts'
import { memoryStore } from './support/memory-store.ts'

const compressed = suite('a store with compression')

const ON = { isCompressing: () => true }
const SAMPLES = [entry(1, 5_000), entry(2, 300_000)] as const
const RANDOM = ((bytes) => ({ key: keyOf(cidOf(bytes)), bytes, claims: [ONE] }))(randomBytes(100_000))
const ALL = [...SAMPLES, RANDOM]
const BYTES = 405_000

function asFrame({ bytes, ...rest }: (typeof ALL)[number]) {
  return { ...rest, bytes: zstdCompressSync(bytes), uncompressedSize: bytes.length }
}

async function assertHolds(store: Store, blocks: readonly (typeof ALL)[number][]): Promise<void> {
  for (const { key, bytes } of blocks) {
    const [[unverified], [head]] = [await store.getMany([key], true), await store.heads([key])]
    for (const read of [await store.get(key), unverified])
      assert.ok(read && Buffer.compare(read, bytes) === 0)
    assert.equal([head?.size, (await store.verified(key))?.size], [bytes.length, bytes.length])
  }
}

async function oldestFormat(directory: string): Promise<number> {
  return JSON.parse(await readFile(join(directory, 'store.json'), 'utf8')).oldest
}

/** Damages the stored bytes of a block in the first segment. */
async function damageFrame(store: Store, directory: string, key: BlockKey): Promise<void> {
  const [{ bytes } = { bytes: new Uint8Array() }] = await store.read([key])
  const path = join(directory, '00000001.car')
  await flip(path, (await readFile(path)).indexOf(bytes) + (bytes.length >> 1))
}

compressed('it reports the sizes of the blocks, and counts what it saves, also after a rebuild', () =>
  inScratch(async (directory) => {
    const saved = await withStore({ directory, ...ON }, async (store) => {
      await store.put(ALL)
      const stored = await store.read(ALL.map(({ key }) => key))
      assert.equal(
        stored.map((block) => block?.uncompressedSize),
        [5_000, 300_000, undefined]
      )
      return stored.reduce((rest, block) => rest - (block?.bytes.length ?? 0), BYTES)
    })
    for (const rebuild of [false, true]) {
      await withStore({ directory, rebuild }, async (store) => {
        await assertHolds(store, ALL)
        assert.equal([store.usage().bytes, store.usage().savedBytes], [BYTES, saved])
        assert.is(
          (await store.changes(SLOTS)).reduce((sum, { bytes }) => sum + bytes, 0),
          BYTES
        )
        const { bytes, lost } = await store.scrubNow()
        assert.equal([bytes, lost], [BYTES, []])
      })
    }
  })
)

compressed('capacity counts stored bytes', () =>
  inScratch((directory) =>
    withStore({ directory, ...ON }, async (store) => {
      for (let i = 0; i < 20; i++) {
        const bytes = new Uint8Array(2 * 1024 * 1024).fill(i)
        await store.put([{ key: keyOf(cidOf(bytes)), bytes, claims: [ONE] }])
      }
      assert.ok(store.usage().bytes > CAPACITY_BYTES)
    })
  )
)

compressed('older releases are barred from the first compressed block on, also if the identity is lost', () =>
  inScratch(async (directory) => {
    await withStore({ directory, ...ON }, async (store) => {
      await store.put([RANDOM])
      assert.is(await oldestFormat(directory), 1)
      await store.put(SAMPLES)
      assert.is(await oldestFormat(directory), 2)
    })
    await rm(join(directory, 'store.json'))
    await withStore({ directory }, (store) => assertHolds(store, ALL))
    assert.is(await oldestFormat(directory), 2)
  })
)

compressed('without compression, blocks that arrive compressed are stored uncompressed', () =>
  inScratch((directory) =>
    withStore({ directory }, async (disk) => {
      for (const store of [disk, memoryStore({ capacity: CAPACITY_BYTES })]) {
        await store.put(SAMPLES.map(asFrame))
        await assertHolds(store, SAMPLES)
        assert.is(store.usage().savedBytes, undefined)
      }
      assert.is(await oldestFormat(directory), 1)
    })
  )
)

compressed('a put is refused if the bytes, compressed or not, are those of another block', () =>
  inScratch((directory) =>
    withStore({ directory, ...ON }, async (store) => {
      for (const sample of SAMPLES) {
        const frame = asFrame(sample)
        const truncated = { ...frame, bytes: frame.bytes.subarray(0, -1) }
        for (const bad of [{ ...sample, key: RANDOM.key }, { ...frame, key: RANDOM.key }, truncated])
          await failure(store.put([bad]), 'BLOCK_CORRUPT')
      }
      assert.is(store.usage().blocks, 0)
    })
  )
)

compressed('a damaged frame is reported as lost, by a read and by the scrub', () =>
  inScratch(async (directory) => {
    const lost: BlockKey[] = []
    await withStore({ directory, ...ON, onLost: (key) => lost.push(key) }, async (store) => {
      await store.put(ALL)
      for (const { key } of SAMPLES) await damageFrame(store, directory, key)
      assert.is(await store.get(SAMPLES[0].key), undefined)
      await store.scrubNow()
      assert.equal(lost, [SAMPLES[0].key, SAMPLES[1].key])
      assert.equal([store.usage().bytes, store.usage().savedBytes], [RANDOM.bytes.length, 0])
    })
  })
)

compressed('compaction and salvage move compressed blocks as they are', () =>
  inScratch(async (directory) => {
    await withStore({ directory, ...ON }, async (store) => {
      await store.put(ALL)
      const { savedBytes } = store.usage()
      await store.delete([RANDOM.key])
      await store.purge()
      assert.equal(await segmentNames(directory), ['00000002.car'])
      await rm(join(directory, '00000002.car'))
      await store.scrubNow()
      assert.equal(await segmentNames(directory), ['00000003.car'])
      assert.is(store.usage().savedBytes, savedBytes)
    })
    await withStore({ directory, rebuild: true }, (store) => assertHolds(store, SAMPLES))
  })
)

compressed(
  'blocks that a sender has left uncompressed are compressed later, once, and only if that pays',
  () =>
    inScratch(async (directory) => {
      const blockOf = (bytes: Buffer) => ({
        key: keyOf(cidOf(bytes)),
        bytes,
        claims: [ONE],
        isFinal: true as const
      })
      const noise = Array.from({ length: 6 }, () => blockOf(randomBytes(1_000_000)))
      const texts = [...new Array(10).fill(1_000_000), ...new Array(100).fill(20_000)].map((size) =>
        blockOf(Buffer.alloc(size, randomBytes(100).toString('hex')))
      )
      await withStore({ directory, capacity: 2 ** 31, ...ON }, async (store) => {
        await store.put(noise)
        await store.compactNow()
        assert.equal(await segmentNames(directory), ['00000001.car'])
        await store.put(texts)
        assert.not.ok(store.usage().savedBytes)
        await store.compactNow()
        await store.compactNow()
        assert.equal(await segmentNames(directory), ['00000002.car'])
        assert.ok((store.usage().savedBytes ?? 0) > 11_000_000)
      })
      await withStore({ directory, capacity: 2 ** 31, rebuild: true }, (store) =>
        assertHolds(store, [...noise, ...texts])
      )
    })
)

compressed('segments stay CAR files, and the export has every intact block without the index', () =>
  inScratch(async (directory) => {
    const path = join(directory, '00000001.car')
    await withStore({ directory, ...ON }, async (store) => {
      await store.put(ALL)
      for await (const { cid } of (await readCar([await readFile(path)])).blocks) assert.is(cid.version, 1)
      await damageFrame(store, directory, SAMPLES[0].key)
    })
    for (const name of ['index', 'store.json']) await rm(join(directory, name), { recursive: true })
    await writeFile(path, 'torn', { flag: 'a' })
    const [found, damage]: [BlockKey[], string[]] = [[], []]
    for await (const { bytes } of exportBlocks(directory, { onDamage: (text) => damage.push(text) }))
      found.push(keyOf(cidOf(bytes)))
    assert.equal(found, [SAMPLES[1].key, RANDOM.key])
    assert.match(damage.join('\n'), /^.* is corrupt\n.* have no intact record$/)
    await failure(
      exportBlocks(join(directory, 'ballast'), { onDamage: assert.unreachable }).next(),
      'NOT_FOUND'
    )
  })
)

compressed.run()
