// limit: 120 s
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { mock } from 'node:test'
import { type BlockKey, CairnError, hasReachedHeadroom } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Op } from '../../src/blocks/operations.ts'
import { Reader } from '../../src/blocks/reader.ts'
import { compactOne, segmentsToPurge } from '../../src/maintenance/compact.ts'
import type { CompactContext } from '../../src/maintenance/evacuate.ts'
import { RateLimiter } from '../../src/maintenance/rate-limiter.ts'
import { createStoreCounters } from '../../src/segments/counters.ts'
import { Files } from '../../src/segments/files.ts'
import { CAPACITY_MIN, SEGMENT_KEYS_MAX } from '../../src/segments/free-space.ts'
import { sampleBlock, sampleClaim } from '../conformance/samples.ts'
import {
  entry,
  failed,
  flip,
  hold,
  inScratch,
  putOf,
  searchLocationsOf,
  segmentNames,
  withStore,
  withWriter
} from '../scratch.ts'

const compact = suite('compactOne')

/** Reader dependencies for a node that signs nothing. */
const alone = { onLost: () => {}, memory: Buffer.allocUnsafeSlow, prove: undefined }

const MANY = Array.from({ length: 60 }, (_, i) => entry(i, 300_000))
const KEPT = MANY.filter((_, i) => i % 6 === 0)
const GONE = MANY.filter((_, i) => i % 6 !== 0).map(({ key }) => key)

compact('compaction keeps live data and frees the rest, and a rebuild agrees', () =>
  inScratch(async (directory) => {
    await withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      await store.put(MANY)
      await store.put(KEPT.map(({ key }) => ({ key, claims: [sampleClaim('02')] })))
      await store.delete(GONE)
      await store.compactNow()
      assert.ok((await segmentNames(directory)).length <= 3, 'of five segments')
      for (const { key, bytes } of KEPT) assert.equal(await store.get(key), bytes)
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      assert.is(store.usage().blocks, KEPT.length)
      for (const { key } of KEPT) assert.is((await store.stat(key))?.claims.length, 2)
      for (const key of GONE) assert.is(await store.stat(key), undefined)
    })
  })
)

compact('a store with ample space frees its active segment once 32 MiB of it are dead', () =>
  inScratch((directory) =>
    withStore({ directory, capacity: 2 ** 33 }, async (store) => {
      const entries = Array.from({ length: 40 }, (_, i) => entry(i, 1_000_000))
      const bytesAfterDeleting = async (some: typeof entries): Promise<number> => {
        await store.delete(some.map(({ key }) => key))
        await store.compactNow()
        return store.usage().diskBytes
      }
      await store.put(entries)
      assert.ok((await bytesAfterDeleting(entries.slice(10))) >= 40_000_000)
      assert.ok((await bytesAfterDeleting(entries.slice(2, 10))) < 20_000_000)
      for (const { key, bytes } of entries.slice(0, 2)) assert.equal(await store.get(key), bytes)
    })
  )
)

compact('a store whose capacity was lowered below its content deletes, and shrinks to fit', () =>
  inScratch(async (directory) => {
    const entries = Array.from({ length: 48 }, (_, i) => entry(i, 1_000_000))
    await withStore({ directory, capacity: 32 * CAPACITY_MIN }, (store) => store.put(entries))
    await withStore({ directory, capacity: CAPACITY_MIN }, async (store) => {
      const gone = entries.slice(12).map(({ key }) => ({
        key,
        claims: [{ ...sampleClaim('01'), sequence: 2, live: false }]
      }))
      await store.put(gone)
      await store.collect(gone)
      await store.compactNow()
      await store.put([entry(100, 1_000_000)])
      assert.ok(store.usage().diskBytes <= CAPACITY_MIN)
    })
  })
)

compact('tombstones survive compaction and a rebuild', () =>
  inScratch(async (directory) => {
    const tombstoned = [{ ...sampleClaim('01'), sequence: 2, live: false }]
    await withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      await store.put(MANY)
      await store.put(MANY.map(({ key }) => ({ key, claims: tombstoned })))
      await store.collect(GONE.map((key) => ({ key, claims: tombstoned })))
      await store.compactNow()
      await store.delete(KEPT.map(({ key }) => key))
      await store.compactNow()
      assert.ok((await segmentNames(directory)).length <= 3, 'of five segments')
      for (const key of GONE) assert.equal((await store.known(key))?.claims, tombstoned)
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      assert.is(store.usage().blocks, 0)
      for (const key of GONE)
        assert.equal(await store.known(key), { key, held: false, replicas: 3, claims: tombstoned })
      for (const { key } of KEPT) assert.is(await store.known(key), undefined)
    })
  })
)

compact('freeing a byte writes at most one while space is ample', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const entries = MANY.slice(0, 26)
      await store.put(entries)
      await store.delete(entries.filter((_, i) => i % 3 === 0).map(({ key }) => key))
      const before = await segmentNames(directory)
      await store.compactNow()
      assert.equal(await segmentNames(directory), before, 'two thirds in use are left alone')
    })
  )
)

compact('dead bytes do not keep a store in its headroom, where repair waits', () =>
  inScratch((directory) =>
    withStore({ directory, capacity: 64 * 1024 * 1024 }, async (store) => {
      const isNearlyFull = () => {
        const { capacity } = store.usage()
        return hasReachedHeadroom({ freeBytes: store.freeBytes(), capacity })
      }
      const keys: BlockKey[] = []
      while (!isNearlyFull()) {
        const next = entry(keys.length, 300_000)
        await store.put([next])
        keys.push(next.key)
      }
      await store.delete(keys.filter((_, i) => i % 4 === 0))
      await store.compactNow()
      assert.not.ok(isNearlyFull())
    })
  )
)

compact('a full store gets back the space of the blocks that it has written last', () =>
  inScratch((directory) =>
    withStore({ directory, capacity: CAPACITY_MIN }, async (store) => {
      const keys: BlockKey[] = []
      while (!store.usage().full) {
        const next = entry(keys.length, 250_000)
        await store.put([next]).then(
          () => keys.push(next.key),
          (error) => assert.ok(CairnError.is(error, 'FULL'))
        )
      }
      await store.delete(keys.slice(-2))
      await store.compactNow()
      assert.not.ok(store.usage().full)
      await store.put([entry(keys.length, 250_000)])
    })
  )
)

compact('dead bytes that only scarce space makes worth compacting are reported as reclaimable', () =>
  inScratch((directory) =>
    withStore({ directory, capacity: 64 * 1024 * 1024 }, async (store) => {
      const entries = Array.from({ length: 100 }, (_, i) => entry(i, 300_000))
      for (const one of entries) await store.put([one])
      assert.is(store.reclaimableBytes(), 0)
      const deleted = entries.filter((_, i) => i % 4 === 0).map(({ key }) => key)
      await store.delete(deleted)
      await store.compactNow()
      // The open segment is not compacted, and holds a seventh of the blocks at most.
      const share = store.reclaimableBytes() / (deleted.length * 300_000)
      assert.ok(share > 0.8 && share < 1.1, `${share} of the deleted bytes`)
    })
  )
)

compact('a purge rewrites every segment with a deleted block, also after a rebuild', () =>
  inScratch(async (directory) => {
    const entries = MANY.slice(0, 20)
    const gone = [entries[0], entries[19]].map((one) => one?.key as BlockKey)
    await withStore({ directory }, async (store) => {
      await store.put(entries)
      await store.delete(gone)
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      const before = await segmentNames(directory)
      await store.purge()
      const after = await segmentNames(directory)
      assert.not.ok(after.some((name) => name === before[0] || name === before.at(-1)))
      await store.purge()
      assert.equal(await segmentNames(directory), after, 'a second purge finds nothing')
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      for (const { key, bytes } of entries)
        assert.equal(await store.get(key), gone.includes(key) ? undefined : bytes)
    })
  })
)

compact('small blocks and their proofs are moved with a few reads, and a corrupt one is dropped', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const [gone, corrupt, ...live] = Array.from({ length: 1_000 }, (_, i) => entry(i, 100))
      assert.ok(gone && corrupt)
      await store.put([gone, corrupt, ...live])
      await store.delete([gone.key])
      for (const { path, at } of await searchLocationsOf(directory, corrupt.key)) await flip(path, at)
      const reads = mock.method(Files.prototype, 'readInto')
      assert.is(await store.purge().finally(() => reads.mock.restore()), 0)
      assert.ok(reads.mock.callCount() < 20, `${reads.mock.callCount()} reads`)
      assert.is(store.usage().blocks, live.length)
      for (const { key, bytes } of live) assert.equal(await store.get(key), bytes)
    })
  )
)

compact('a deletion among tiny blocks rewrites one segment of bounded keys', () =>
  inScratch((directory) =>
    withStore({ directory, capacity: 2 ** 32 }, async (store) => {
      const last = entry(2 * SEGMENT_KEYS_MAX, 16)
      for (let from = 0; from < SEGMENT_KEYS_MAX; from += 4_096)
        await store.put(Array.from({ length: 4_096 }, (_, i) => entry(from + i, 16)))
      const [full] = await segmentNames(directory)
      await store.put([last])
      await store.delete([last.key])
      assert.is(await store.purge(), 0)
      assert.is((await segmentNames(directory))[0], full)
    })
  )
)

for (const outcome of ['collected', 'claimed again']) {
  compact(`a half-dead segment waits until its unclaimed blocks are ${outcome}`, () =>
    inScratch(async (directory) => {
      const blocks = Array.from({ length: 4_000 }, (_, i) => entry(i, 200))
      const claims = [{ ...sampleClaim('01'), sequence: 2, live: false }]
      const ended = blocks.map(({ key }) => ({ key, claims }))
      const rest = ended.slice(2_500)
      const hasFirst = async () => (await segmentNames(directory)).includes('00000001.car')
      await withStore({ directory }, async (store) => {
        await store.put(blocks)
        await store.put(MANY.slice(0, 20)) // seals the segment
        await store.put(ended)
        await store.delete(MANY.map(({ key }) => key))
        await store.collect(ended.slice(0, 2_500))
      })
      await withStore({ directory, rebuild: outcome === 'collected' }, async (store) => {
        await store.compactNow()
        assert.ok(await hasFirst())
        // Another backlog does not delay this segment.
        await store.put(Array.from({ length: 2_000 }, (_, i) => ({ ...entry(10_000 + i, 16), claims })))
        if (outcome === 'collected') await store.collect(rest)
        else await store.put(rest.map(({ key }) => ({ key, claims: [sampleClaim('02')] })))
        await store.compactNow()
        assert.not.ok(await hasFirst())
      })
    })
  )
}

compact('a purge of a few blocks in every segment does not rewrite the store', () => {
  const MIB = 2 ** 20
  const row = (dead: number) => ({
    size: 256 * MIB,
    live: 256 * MIB - dead,
    dead,
    sealed: true,
    scrubbedAtMs: 0
  })
  const segments = new Map(Array.from({ length: 1_000 }, (_, i) => [i, row(i === 7 ? 26 * MIB : 1_000)]))
  assert.equal(segmentsToPurge(segments), [7, 0, 1])
})

compact('a purge limits the keys that it moves, unless their segments are mostly dead', () => {
  const purged = (deadShare: number): number => {
    const size = 256 * SEGMENT_KEYS_MAX
    const row = { size, live: (1 - deadShare) * size, dead: deadShare * size, keys: SEGMENT_KEYS_MAX }
    const rows = Array.from({ length: 100 }, () => ({ ...row, sealed: true, scrubbedAtMs: 0 }))
    return segmentsToPurge(new Map(rows.entries())).length
  }
  assert.equal([purged(0.001), purged(0.5)], [6, 100])
})

/** A sealed segment of twenty blocks, five of them live. */
function withVictim(work: (context: CompactContext) => Promise<void>): Promise<void> {
  return withWriter(async (parts) => {
    const { writer, files, catalog } = parts
    const puts = await Promise.all(Array.from({ length: 20 }, (_, seed) => putOf(writer, seed, 100_000)))
    assert.ok(puts.every((refusal) => refusal === undefined))
    const gone = Array.from(
      { length: 15 },
      (_, seed) => ({ type: 'delete', key: entry(seed, 100_000).key }) as const
    )
    await writer.submit(gone, true)
    const claims = [sampleClaim('02', { proof: new Uint8Array(500).fill(7) })]
    await writer.submit([{ type: 'put', key: entry(19, 100_000).key, claims }], true)
    await writer.seal()
    const write = (ops: readonly Op[]): Promise<void> => writer.submit(ops, true)
    const reader = new Reader({ files, catalog, write, ...alone })
    await work({ ...parts, reader, limiter: new RateLimiter(() => Number.POSITIVE_INFINITY) })
  })
}

compact('a single bad read of a block or proof loses nothing', () =>
  withVictim(async (context) => {
    const { files, catalog, reader } = context
    const readInto = files.readInto.bind(files)
    const misread = new Set<number>()
    files.readInto = async (bytes, segment, offset) => {
      const read = await readInto(bytes, segment, offset)
      if ((read.length === 100_000 || read.length === 500) && !misread.has(offset)) {
        misread.add(offset)
        read[0] = (read[0] as number) ^ 1
      }
      return read
    }
    assert.ok(await compactOne(context))
    assert.is(misread.size, 6)
    for (let seed = 15; seed < 20; seed++) {
      const { key, bytes } = entry(seed, 100_000)
      assert.equal(await reader.get(key), bytes)
      assert.is((await catalog.row(key))?.claims.length, seed === 19 ? 2 : 1)
    }
  })
)

compact('a segment stays while the index references it', () =>
  withVictim(async (context) => {
    const { files, catalog } = context
    const write = async (): Promise<void> => {
      throw new CairnError('BUSY', 'for now')
    }
    const reader = new Reader({ files, catalog, write, ...alone })
    const { path, at } = (await searchLocationsOf(files.directory, entry(17, 100_000).key))[0] as {
      path: string
      at: number
    }
    await flip(path, at)
    assert.not(await compactOne({ ...context, reader }))
    assert.ok((await segmentNames(files.directory)).includes('00000001.car'))
    assert.ok(await compactOne(context))
    assert.not((await segmentNames(files.directory)).includes('00000001.car'))
  })
)

compact('a segment whose live bytes are miscounted is compacted after a check of its rows', () =>
  withVictim(async (context) => {
    const row = context.segments.get(1)
    assert.ok(row)
    row.live += 1_000
    assert.ok(await compactOne(context))
    assert.not(context.segments.has(1))
    const { key, bytes } = entry(17, 100_000)
    assert.equal(await context.reader.get(key), bytes)
  })
)

compact('a purge that includes the active segment moves each block once, with two lookups', () =>
  inScratch((directory) => {
    const counters = createStoreCounters()
    return withStore({ directory, counters }, async (store) => {
      const blocks = Array.from({ length: 20 }, (_, seed) => entry(seed, 300_000))
      for (const one of blocks) await store.put([one])
      assert.is((await segmentNames(directory)).length, 2)
      await store.delete([0, 1, 2, 3, 19].map((seed) => entry(seed, 300_000).key))
      const before = { ...counters }
      assert.is(await store.purge(), 0)
      assert.is(counters.blocksRead - before.blocksRead, 15)
      const rows = counters.indexRowsRead - before.indexRowsRead
      assert.ok(rows <= 2 * (20 + 5), `${rows} rows for 20 blocks and 5 markers`)
    })
  })
)

compact('a segment removal whose sync failed is completed on the next attempt', () =>
  withVictim(async (context) => {
    const { files, segments } = context
    const remove = files.remove.bind(files)
    files.remove = async (segment) => {
      files.remove = remove
      await remove(segment)
      throw failed()
    }
    assert.instance(await compactOne(context).catch((cause) => cause), Error)
    assert.ok(await compactOne(context))
    assert.not(segments.has(1))
    assert.not(await compactOne(context))
  })
)

compact('relocated bytes count against the rate limit', () =>
  withVictim(async (context) => {
    let spent = 0
    context.limiter.spend = async (bytes) => {
      spent += bytes
    }
    assert.ok(await compactOne(context))
    assert.ok(spent >= 500_000 && spent < 510_000, `${spent} bytes`)
    assert.not((await segmentNames(context.files.directory)).includes('00000001.car'))
  })
)

compact('a segment stays if the disk fails before the index marks it empty', () =>
  withVictim(async (context) => {
    const { writer, files, limiter } = context
    let spent = 0
    limiter.spend = async (bytes) => {
      spent += bytes
      if (spent < 500_000) return // wait until the last of the five has moved
      const [sync, put] = [hold(files, 'sync'), putOf(writer, 100)]
      sync.end(failed())
      assert.instance(await put, Error)
    }
    const error = await compactOne(context).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'READ_ONLY'), String(error))
    assert.ok((await segmentNames(files.directory)).includes('00000001.car'))
  })
)

compact('reads and compaction do not disturb each other', () =>
  inScratch((directory) =>
    withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      await store.put(MANY)
      await store.delete(GONE)
      const compacting = store.compactNow()
      for (let i = 0; i < 20; i++) {
        const got = await store.getMany(KEPT.map(({ key }) => key))
        got.forEach((bytes, j) => {
          assert.ok(bytes !== undefined && Buffer.compare(bytes, KEPT[j]?.bytes as Uint8Array) === 0)
        })
      }
      await compacting
    })
  )
)

compact('compaction reports a corrupt copy as lost and moves its neighbours', () =>
  inScratch(async (directory) => {
    const lost: BlockKey[] = []
    const [bad] = KEPT
    await withStore(
      { directory, compactBytesPerSecond: 1, onLost: (key) => lost.push(key) },
      async (store) => {
        await store.put(MANY)
        for (const { path, at } of await searchLocationsOf(directory, bad?.key as BlockKey))
          await flip(path, at)
        await store.delete(GONE)
        await store.compactNow()
        assert.equal(lost, [bad?.key])
        for (const { key, bytes } of KEPT.slice(1)) assert.equal(await store.get(key), bytes)
      }
    )
  })
)

compact('a deletion outlives its segment while the deleted data remains in another', () =>
  inScratch(async (directory) => {
    const [gone, ...rest] = MANY.slice(0, 13) as [(typeof MANY)[0], ...typeof MANY]
    await withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      for (const one of [gone, ...rest]) await store.put([one])
      const others = Array.from({ length: 26 }, (_, i) => entry(1000 + i, 300_000))
      for (const one of others.slice(0, 3)) await store.put([one])
      await store.delete([gone.key])
      for (const one of others.slice(3)) await store.put([one])
      const before = await segmentNames(directory)
      await store.delete(others.map(({ key }) => key))
      await store.compactNow()
      const after = await segmentNames(directory)
      assert.ok(after.includes(before[0] as string), 'where the block lies')
      assert.not(after.includes(before[1] as string), 'where it was deleted')
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      assert.is(await store.stat(gone.key), undefined)
      assert.is(store.usage().blocks, rest.length)
    })
  })
)

compact('deletion records do not accumulate beside long-lived blocks', () =>
  inScratch(async (directory) => {
    const kept = MANY.slice(0, 13)
    await withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      await store.put(kept) // they fill a segment
      const gone = Array.from({ length: 25_000 }, (_, i) => entry(100 + i, 8))
      await store.put(gone)
      await store.delete(gone.map(({ key }) => key))
      await store.compactNow()
      assert.not((await segmentNames(directory)).includes('00000001.car'))
      let bytes = 0
      for (const name of await segmentNames(directory)) bytes += (await stat(join(directory, name))).size
      assert.ok(bytes < 9 * 1024 * 1024, `${bytes} bytes`)
    })
    await withStore({ directory, rebuild: true }, async (store) =>
      assert.is(store.usage().blocks, kept.length)
    )
  })
)

compact('compactions and rebuilds never resurrect deleted blocks', () =>
  inScratch(async (directory) => {
    for (let round = 0; round < 4; round++) {
      await withStore({ directory, rebuild: round % 2 === 1 }, async (store) => {
        for (const key of GONE) assert.is(await store.stat(key), undefined)
        await store.put(Array.from({ length: 20 }, (_, i) => entry(1000 + i, 250_000)))
        if (round === 0) await store.put(MANY)
        await store.delete([...GONE, sampleBlock(1000 + round, 250_000).key])
        await store.compactNow()
      })
    }
  })
)

compact.run()
