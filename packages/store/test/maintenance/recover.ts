// limit: 120 s
import { appendFile, cp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Catalog } from '../../src/catalog/catalog.ts'
import { indexDirectory } from '../../src/maintenance/recover.ts'
import { Files } from '../../src/segments/files.ts'
import { entry, failed, flip, inScratch, searchLocationsOf, segmentNames, withStore } from '../scratch.ts'

const recover = suite('recover')

const ENTRIES = Array.from({ length: 30 }, (_, i) => entry(i, 40_000))

async function filled(directory: string): Promise<void> {
  await withStore({ directory }, async (store) => {
    for (const one of ENTRIES) await store.put([one])
    await store.delete([ENTRIES[0]?.key as BlockKey])
  })
}

async function all(
  directory: string,
  missing: readonly BlockKey[] = [ENTRIES[0]?.key as BlockKey]
): Promise<void> {
  await withStore({ directory }, async (store) => {
    for (const { key, bytes } of ENTRIES) {
      assert.equal(await store.get(key), missing.includes(key) ? undefined : bytes)
    }
    assert.is(store.usage().blocks, ENTRIES.length - missing.length)
  })
}

recover('a rebuild without an index restores all blocks except deleted ones', () =>
  inScratch(async (directory) => {
    await filled(directory)
    await rm(indexDirectory(directory), { recursive: true })
    await all(directory)
  })
)

recover('an index that is older than the segments catches up', () =>
  inScratch(async (directory) => {
    const [store, old] = [join(directory, 'store'), join(directory, 'old')]
    await withStore({ directory: store }, (opened) => opened.put([ENTRIES[5] as (typeof ENTRIES)[0]]))
    await cp(indexDirectory(store), old, { recursive: true })
    await filled(store)
    await rm(indexDirectory(store), { recursive: true })
    await cp(old, indexDirectory(store), { recursive: true })
    await all(store)
  })
)

recover('an index that is newer than the segments is rebuilt from them', () =>
  inScratch(async (directory) => {
    const [store, old] = [join(directory, 'store'), join(directory, 'old')]
    await filled(store)
    await cp(store, old, { recursive: true })
    await withStore({ directory: store }, (opened) => opened.put([entry(99, 5000)]))
    for (const name of await segmentNames(old)) await cp(join(old, name), join(store, name))
    await all(store)
  })
)

recover('the index of another store is rejected', () =>
  inScratch(async (directory) => {
    const [store, other] = [join(directory, 'store'), join(directory, 'other')]
    await filled(store)
    await withStore({ directory: other }, (opened) => opened.put([entry(99, 5000)]))
    await rm(indexDirectory(store), { recursive: true })
    await cp(indexDirectory(other), indexDirectory(store), { recursive: true })
    await all(store)
  })
)

recover('a torn tail is truncated, and everything before it is kept', () =>
  inScratch(async (directory) => {
    await filled(directory)
    const path = join(directory, (await segmentNames(directory)).at(-1) as string)
    await appendFile(path, Buffer.alloc(10_000, 0xab))
    await all(directory)
    await appendFile(path, (await readFile(path)).subarray(4096, 20_000))
    await rm(indexDirectory(directory), { recursive: true })
    await all(directory)
  })
)

/** Fails the `nth` call that modifies the disk. Returns false if there were fewer calls. */
async function failing(nth: number, work: () => Promise<void>): Promise<boolean> {
  let calls = 0
  const restore: (() => void)[] = []
  const fail = <K extends string>(on: Record<K, (...args: never[]) => Promise<unknown>>, name: K): void => {
    const real = on[name]
    on[name] = function (this: unknown, ...args) {
      return ++calls === nth ? Promise.reject(failed()) : real.apply(this, args)
    }
    restore.push(() => {
      on[name] = real
    })
  }
  for (const name of ['write', 'append', 'truncate', 'sync', 'create'] as const) fail(Files.prototype, name)
  fail(Catalog.prototype, 'apply')
  await work().catch(() => undefined)
  for (const one of restore) one()
  return calls >= nth
}

recover('after an open fails at any point, the next open has all acknowledged data', () =>
  inScratch(async (directory) => {
    const [store, old] = [join(directory, 'store'), join(directory, 'old')]
    const [gone, ...kept] = ENTRIES as [(typeof ENTRIES)[0], ...typeof ENTRIES]
    await withStore({ directory: store }, (opened) => opened.put([gone]))
    await cp(indexDirectory(store), old, { recursive: true })
    // One sync for all blocks, then a power cut: neither the index nor a later record refers to them.
    await withStore({ directory: store }, async (opened) => {
      await Promise.all([opened.delete([gone.key]), opened.put(kept)])
    })
    await rm(indexDirectory(store), { recursive: true })
    await cp(old, indexDirectory(store), { recursive: true })
    let nth = 0
    for (const indexed of [true, false]) {
      if (!indexed) await rm(indexDirectory(store), { recursive: true })
      nth = 0
      for (let failed = true; failed;) {
        const copy = join(directory, `${indexed} ${++nth}`)
        await cp(store, copy, { recursive: true })
        failed = await failing(nth, () => withStore({ directory: copy }, async () => undefined))
        await all(copy)
      }
    }
    assert.ok(nth > 3, 'the tail was written again')
  })
)

recover('a truncated group was never acknowledged and leaves no trace', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, async (store) => {
      await store.put([entry(1, 40_000)])
      await store.put([entry(2, 40_000)])
    })
    const path = join(directory, (await segmentNames(directory)).at(-1) as string)
    await truncate(path, (await readFile(path)).length - 4096)
    await rm(indexDirectory(directory), { recursive: true })
    await withStore({ directory }, async (store) => {
      assert.equal(await store.get(entry(1, 40_000).key), entry(1, 40_000).bytes)
      assert.is(await store.stat(entry(2, 40_000).key), undefined)
      assert.is(store.usage().blocks, 1)
    })
  })
)

recover('bit rot in a block loses only that block, also in a rebuild', () =>
  inScratch(async (directory) => {
    await filled(directory)
    const hurt = ENTRIES[7]?.key as BlockKey
    for (const { path, at } of await searchLocationsOf(directory, hurt)) await flip(path, at + 1000)
    await rm(indexDirectory(directory), { recursive: true })
    await all(directory, [ENTRIES[0]?.key as BlockKey, hurt])
  })
)

recover('bit rot in a record loses only that group', () =>
  inScratch(async (directory) => {
    await filled(directory)
    const path = join(directory, (await segmentNames(directory))[0] as string)
    const bytes = await readFile(path)
    let at = bytes.indexOf('CAIRNREC')
    for (let i = 0; i < 7; i++) at = bytes.indexOf('CAIRNREC', at + 1) // the eighth group: block 7
    await flip(path, at + 60)
    await rm(indexDirectory(directory), { recursive: true })
    await all(directory, [ENTRIES[0]?.key as BlockKey, ENTRIES[7]?.key as BlockKey])
  })
)

recover('a flipped bit in the index never serves wrong data, and the next open repairs it', () =>
  inScratch(async (directory) => {
    const store = join(directory, 'store')
    await filled(store)
    const random = seeded(5)
    for (let round = 0; round < 15; round++) {
      const index = indexDirectory(store)
      const names = (await readdir(index)).filter((name) => name !== 'LOCK')
      const name = names[pick(random, names.length)] as string
      const bytes = await readFile(join(index, name))
      if (bytes.length === 0) continue
      const at = pick(random, bytes.length)
      bytes[at] = (bytes[at] as number) ^ (1 << pick(random, 8))
      await writeFile(join(index, name), bytes)
      await withStore({ directory: store }, async (opened) => {
        for (const { key, bytes } of ENTRIES.slice(1)) {
          const got = await opened.get(key).catch(() => undefined) // a corrupt index throws
          if (got !== undefined) assert.equal(got, bytes)
        }
      })
      await withStore({ directory: store, rebuild: true }, async (opened) => {
        assert.is(opened.usage().blocks, ENTRIES.length - 1)
      })
    }
    await all(store)
  })
)

recover('index corruption found by a write is not a disk failure, and the next open rebuilds the index', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, async (store) => {
      await store.put(ENTRIES)
      const { apply } = Catalog.prototype
      Catalog.prototype.apply = () => Promise.reject(failed('LEVEL_CORRUPTION'))
      for (const code of ['STORE_DAMAGED', 'READ_ONLY']) {
        const error = await store.delete([ENTRIES[0]?.key as BlockKey]).catch((cause) => cause)
        Catalog.prototype.apply = apply
        assert.is(error.code, code)
        assert.match(error.hint, 'restart the node')
      }
    })
    let progress = 0
    await withStore({ directory, onProgress: () => progress++ }, async (store) => {
      assert.is(store.usage().blocks, ENTRIES.length - 1)
    })
    assert.ok(progress > 0)
  })
)

recover('a flipped bit in the index log loses no row', () =>
  inScratch(async (directory) => {
    const [store, copy] = [join(directory, 'store'), join(directory, 'copy')]
    const entries = Array.from({ length: 300 }, (_, i) => entry(i))
    await withStore({ directory: store }, async (opened) => {
      for (const one of entries) await opened.put([one])
    })
    const random = seeded(8)
    for (let round = 0; round < 10; round++) {
      await cp(store, copy, { recursive: true })
      const index = indexDirectory(copy)
      const log = join(index, (await readdir(index)).find((name) => name.endsWith('.log')) as string)
      const { size } = await stat(log)
      assert.ok(size > 2 * 32_768, 'of what follows in another block LevelDB loses nothing')
      await flip(log, pick(random, size))
      await withStore({ directory: copy }, async (opened) => {
        const held = await opened.heads(entries.map(({ key }) => key))
        assert.is(held.filter((head) => head !== undefined).length, entries.length)
        assert.is(opened.usage().blocks, entries.length)
      })
      await rm(copy, { recursive: true })
    }
  })
)

recover('progress is reported', () =>
  inScratch(async (directory) => {
    await filled(directory)
    const seen: number[] = []
    const onProgress = ({ blocks, bytes, total }: { blocks: number; bytes: number; total: number }): void => {
      assert.ok(bytes <= total)
      seen.push(blocks)
    }
    await withStore({ directory, rebuild: true, onProgress }, async () => undefined)
    assert.ok(seen.length > 0 && (seen.at(-1) ?? 0) >= ENTRIES.length - 3)
  })
)

recover.run()
