import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleClaim } from '../conformance/samples.ts'
import { entry, failed, hold, inScratch, putOf, segmentNames, withStore, withWriter } from '../scratch.ts'

const writer = suite('Writer')

writer('concurrent calls share commit groups', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const path = join(directory, (await segmentNames(directory))[0] as string)
      const before = (await stat(path)).size
      await Promise.all(Array.from({ length: 100 }, (_, i) => store.put([entry(i, 100)])))
      const pages = ((await stat(path)).size - before) / 4096
      assert.ok(pages < 50, `${pages} pages for 100 blocks of 100 bytes`)
    })
  )
)

writer('of concurrent puts and deletes of one block, the last wins', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, async (store) => {
      for (let round = 0; round < 20; round++) {
        const block = entry(1, round % 4 < 2 ? 500 : 100_000) // large blocks are hashed in a worker
        const calls = [store.put([block]), store.delete([block.key]), store.put([block])]
        if (round % 2 === 0) calls.push(store.delete([block.key]))
        await Promise.all(calls)
        assert.equal(await store.get(block.key), round % 2 === 0 ? undefined : block.bytes)
      }
    })
    await withStore({ directory, rebuild: true }, async (store) => assert.is(store.usage().blocks, 2))
  })
)

writer('of concurrent calls, only those with corrupt bytes are rejected', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      // More than can be hashed in one turn of the event loop.
      const calls = Array.from({ length: 50 }, (_, i) => {
        const block = entry(i, 30_000)
        return i % 7 === 3 ? { ...block, bytes: block.bytes.toReversed() } : block
      })
      const unknown = { ...entry(50), key: `1122${'00'.repeat(34)}` as BlockKey }
      const odd = store.put([unknown]).catch((cause) => cause)
      const outcomes = await Promise.allSettled(calls.map((block) => store.put([block])))
      assert.ok((await odd) instanceof Error, 'a name that nobody knows')
      assert.not(store.usage().readOnly)
      for (const [i, { key, bytes }] of calls.entries()) {
        const outcome = outcomes[i] as PromiseSettledResult<void>
        assert.equal(await store.get(key), i % 7 === 3 ? undefined : bytes)
        assert.is(
          outcome.status === 'rejected' && CairnError.is(outcome.reason, 'BLOCK_CORRUPT'),
          i % 7 === 3
        )
      }
    })
  )
)

writer('claims that arrive while their block is being written are attached to it', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      for (const block of [entry(1, 500), entry(2, 100_000)]) {
        await Promise.all([
          store.put([block]),
          store.put([{ key: block.key, claims: [sampleClaim('02')] }]),
          store.put([{ ...block, claims: [sampleClaim('03')] }])
        ])
        assert.equal(
          (await store.stat(block.key))?.claims.map(({ claimant }) => claimant),
          ['01', '02', '03']
        )
      }
    })
  )
)

writer('a call larger than one segment fills several, and all of it is stored', () =>
  inScratch(async (directory) => {
    const entries = Array.from({ length: 70 }, (_, i) => entry(i, 200_000))
    await withStore({ directory }, (store) => store.put(entries))
    assert.ok((await segmentNames(directory)).length >= 3)
    await withStore({ directory }, async (store) => {
      for (const { key, bytes } of entries) assert.equal(await store.get(key), bytes)
    })
  })
)

writer('close waits for submitted calls', () =>
  inScratch(async (directory) => {
    let puts: Promise<unknown> = Promise.resolve()
    await withStore({ directory }, async (store) => {
      puts = Promise.all(
        Array.from({ length: 50 }, (_, i) => store.put([entry(i, i % 2 === 0 ? 10_000 : 70_000)]))
      )
    })
    await puts
    await withStore({ directory }, async (store) => assert.is(store.usage().blocks, 50))
  })
)

writer('after a failed sync, concurrent writes are neither synced nor acknowledged', () =>
  withWriter(async ({ writer, files }) => {
    const [sync, first] = [hold(files, 'sync'), putOf(writer, 1)]
    await sync.reached
    const [append, second] = [hold(files, 'append'), putOf(writer, 2)]
    await append.reached
    let syncs = 0
    files.sync = async () => {
      syncs++
    }
    sync.end(failed())
    assert.ok(CairnError.is(await first, 'READ_ONLY'))
    append.end()
    assert.ok(CairnError.is(await second, 'READ_ONLY'))
    assert.is(syncs, 0)
    assert.ok(CairnError.is(await putOf(writer, 3), 'READ_ONLY'))
  })
)

writer('writes synced after an index failure are rejected', () =>
  withWriter(async ({ writer, files, catalog }) => {
    const [apply, first] = [hold(catalog, 'apply'), putOf(writer, 1)]
    await apply.reached
    const [sync, second] = [hold(files, 'sync'), putOf(writer, 2)]
    await sync.reached
    apply.end(failed())
    assert.instance(await first, CairnError)
    sync.end()
    assert.ok(CairnError.is(await second, 'READ_ONLY'))
  })
)

writer('a no-op call fails if the write that it depends on fails', () =>
  withWriter(async ({ writer, files, catalog }) => {
    const [sync, first] = [hold(files, 'sync'), putOf(writer, 1)]
    await sync.reached
    const rows = hold(catalog, 'rows')
    const round = [putOf(writer, 1), putOf(writer, 2)]
    await rows.reached
    sync.end(failed())
    assert.ok(CairnError.is(await first, 'READ_ONLY'))
    rows.end()
    for (const outcome of await Promise.all(round)) assert.ok(CairnError.is(outcome, 'READ_ONLY'))
  })
)

writer('the index is synced with the first group of each segment, and with no other', () =>
  withWriter(async ({ writer, catalog }) => {
    const synced: boolean[] = []
    const apply = catalog.apply.bind(catalog)
    catalog.apply = async (batch, sync) => {
      synced.push(sync)
      return apply(batch, sync)
    }
    for (const seed of [1, 2]) await putOf(writer, seed)
    await writer.seal()
    for (const seed of [3, 4]) await putOf(writer, seed)
    assert.equal(synced, [false, false, true, false])
  })
)

writer('a rejected group is truncated before its segment is sealed', () =>
  withWriter(async ({ writer, files, segments }) => {
    await putOf(writer, 1)
    const [append, cut] = [files.append.bind(files), hold(files, 'truncate')]
    files.append = async (...group) => {
      files.append = append
      await append(...group)
      throw failed('ENOSPC')
    }
    cut.end(failed('ENOSPC'))
    assert.ok(CairnError.is(await putOf(writer, 2), 'FULL'))
    await writer.seal()
    assert.is((await files.list()).get(1), segments.get(1)?.size)
  })
)

writer('is read-only while the file system is, until a write succeeds', () =>
  withWriter(async ({ writer, files }) => {
    for (const takenBy of ['write', 'look']) {
      const [append, put] = [hold(files, 'append'), putOf(writer, 1)]
      append.end(failed('EROFS'))
      assert.ok(CairnError.is(await put, 'READ_ONLY'))
      assert.ok(writer.readOnly)
      assert.not(writer.fenced)
      if (takenBy === 'look') await writer.check()
      else assert.is(await putOf(writer, 2), undefined)
      assert.not(writer.readOnly, takenBy)
    }
  })
)

writer('a probe recreates the missing ballast', () =>
  withWriter(async ({ writer, freeSpace }) => {
    assert.ok(freeSpace.full)
    await writer.check()
    assert.not(freeSpace.full)
  })
)

writer('the store is read-only until its index is writable again', () =>
  withWriter(async ({ writer, catalog }) => {
    const [apply, put] = [hold(catalog, 'apply'), putOf(writer, 1)]
    await apply.reached
    const reopen = hold(catalog, 'reopen')
    apply.end(failed('EROFS'))
    await reopen.reached
    assert.ok(writer.readOnly)
    reopen.end()
    assert.is(await put, undefined)
    assert.not(writer.readOnly)
  })
)

writer.run()
