import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Background, type BackgroundContext } from '../../src/maintenance/background.ts'
import { entry, inScratch, segmentNames, withStore } from '../scratch.ts'

const background = suite('Background')

background('deleted space is reclaimed automatically', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const entries = Array.from({ length: 20 }, (_, i) => entry(i, 600_000))
      await store.put(entries)
      const before = store.usage().diskBytes
      await store.delete(entries.slice(0, 18).map(({ key }) => key))
      for (let i = 0; i < 5_000 && store.usage().diskBytes > before / 2; i++) {
        await new Promise((resolve) => setTimeout(resolve, 10))
      }
      assert.ok(store.usage().diskBytes < before / 2, `${store.usage().diskBytes} of ${before}`)
    })
  )
)

background('the scrub runs automatically, and its progress survives a restart', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put([entry(1, 1000)]))
    await withStore({ directory }, async (store) => {
      for (let i = 0; i < 5_000 && store.scrubStatus().oldestMs === 0; i++) {
        await new Promise((resolve) => setTimeout(resolve, 10))
      }
      assert.ok(store.scrubStatus().oldestMs > 0)
    })
    await withStore({ directory }, async (store) => assert.ok(store.scrubStatus().oldestMs > 0))
  })
)

background('an aborted scrub does not count as complete', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      await store.put(Array.from({ length: 30 }, (_, i) => entry(i, 200_000)))
      const stop = new AbortController()
      const reason = new Error('enough')
      const scrub = store.scrubNow({ signal: stop.signal, onProgress: () => stop.abort(reason) })
      assert.is(await scrub.catch((cause) => cause), reason)
      let closed: Promise<void> | undefined
      const other = store.scrubNow({ onProgress: () => (closed ??= store.close()) })
      assert.is((await other.catch((cause) => cause)).code, 'UNREACHABLE')
      await closed
    })
  )
)

background('close does not wait for a running compaction', () =>
  inScratch(async (directory) => {
    const entries = Array.from({ length: 40 }, (_, i) => entry(i, 300_000))
    await withStore({ directory, compactBytesPerSecond: 1 }, async (store) => {
      await store.put(entries)
      await store.delete(entries.filter((_, i) => i % 5 !== 0).map(({ key }) => key))
    })
    assert.ok((await segmentNames(directory)).length > 1)
    await withStore({ directory }, async (store) => assert.is(store.usage().blocks, 8))
  })
)

/** Counts the index checks in the first round of maintenance, after the two clocks have advanced. */
async function indexChecksAfter(advance: { wallMs: number; monotonicMs: number }): Promise<number> {
  let checks = 0
  let wallMs = 0
  const context = {
    nowMs: () => wallMs,
    segments: new Map(),
    writer: { check: async () => {}, fenced: true },
    catalog: {
      get directory() {
        checks++
        throw new Error('this store has no index')
      }
    },
    onError() {}
  }
  const loops = new Background(context as unknown as BackgroundContext)
  const { now } = performance
  wallMs = advance.wallMs
  performance.now = () => now.call(performance) + advance.monotonicMs
  try {
    loops.start()
    await loops.stop()
  } finally {
    performance.now = now
  }
  return checks
}

background('the daily index check follows the monotonic clock, not the wall clock', async () => {
  const twoDaysMs = 48 * 3_600_000
  assert.is(await indexChecksAfter({ wallMs: twoDaysMs, monotonicMs: 0 }), 0)
  assert.is(await indexChecksAfter({ wallMs: 0, monotonicMs: twoDaysMs }), 1)
})

background.run()
