import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { mock } from 'node:test'
import { SLOTS, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Catalog } from '../../src/catalog/catalog.ts'
import { SAVED_BLOCKS_MIN } from '../../src/catalog/slot-changes.ts'
import type { Entry, SlotSummary } from '../../src/contract/store.ts'
import { sameSlot, sampleClaim } from '../conformance/samples.ts'
import { entry, inScratch, withStore } from '../scratch.ts'
import { editIndex } from '../slots.ts'

const saved = suite('saved summaries')

const claims = [sampleClaim('01')]
const BLOCKS = sameSlot(SAVED_BLOCKS_MIN + 1).map((one): Entry => ({ ...one, claims }))
const EXTRA = BLOCKS.pop() as Entry
const SLOT = slotOf(EXTRA.key)

function fill(directory: string): Promise<SlotSummary[]> {
  return withStore({ directory }, async (store) => {
    await store.put([...BLOCKS, entry(0)])
    return store.changes(SLOTS)
  })
}

/** The summaries after opening, and whether they needed the rows of `SLOT`. */
async function reopened(directory: string, rebuild = false) {
  const [slots, run] = [mock.method(Catalog.prototype, 'slots'), mock.method(Catalog.prototype, 'run')]
  try {
    const summaries = await withStore({ directory, rebuild }, (store) => store.changes(SLOTS))
    const requested = slots.mock.calls.flatMap((call) => call.arguments[0] ?? [])
    return { summaries, wasRead: run.mock.callCount() > 0 || requested.includes(SLOT) }
  } finally {
    slots.mock.restore()
    run.mock.restore()
  }
}

const SUMMARY_KEY = Buffer.of('u'.charCodeAt(0), SLOT >> 8, SLOT & 0xff)

saved('a reopened store reports a saved slot without reading its rows', () =>
  inScratch(async (directory) => {
    const summaries = await fill(directory)
    assert.is(summaries.length, 2)
    assert.equal(await reopened(directory), { summaries, wasRead: false })
  })
)

saved('a change that was not summarized is reported, whether it is in the index or is replayed', () =>
  inScratch(async (root) => {
    const [directory, crashed] = [join(root, 'store'), join(root, 'crashed')]
    const before = await fill(directory)
    await cp(join(directory, 'index'), join(crashed, 'index'), { recursive: true })
    await withStore({ directory }, (store) => store.put([EXTRA]))
    // The segments have the new block, and the index has lost its last batches.
    await cp(directory, crashed, { recursive: true, filter: (path) => !path.endsWith('index') })
    const found = [await reopened(directory), await reopened(crashed)]
    const truth = await reopened(directory, true)
    assert.not.equal(truth.summaries, before)
    assert.equal(found, [truth, truth])
  })
)

saved('summaries are discarded after an earlier version has written the index', () =>
  inScratch(async (directory) => {
    await fill(directory)
    let outdated: Buffer | undefined
    await editIndex(directory, async (level) => {
      outdated = await level.get(SUMMARY_KEY)
    })
    await withStore({ directory }, (store) => store.put([EXTRA]))
    await editIndex(directory, async (level) => {
      const { summaries: _, ...state } = JSON.parse(String(await level.get(Buffer.from('mstate'))))
      await level.put(Buffer.from('mstate'), Buffer.from(JSON.stringify(state)))
      await level.put(SUMMARY_KEY, outdated as Buffer)
    })
    await withStore({ directory }, async () => undefined)
    assert.equal(await reopened(directory), await reopened(directory, true))
  })
)

saved('a corrupt summary is computed again', () =>
  inScratch(async (directory) => {
    const summaries = await fill(directory)
    await editIndex(directory, async (level) => {
      const value = (await level.get(SUMMARY_KEY)) as Buffer
      await level.put(SUMMARY_KEY, value.fill(0, value.length - 4))
    })
    assert.equal(await reopened(directory), { summaries, wasRead: true })
  })
)

saved('unclaimed blocks are found after a restart, and the summary stays saved', () =>
  inScratch(async (directory) => {
    const summaries = await fill(directory)
    const tombstoned = [sampleClaim('01', { live: false })]
    await withStore({ directory }, async (store) => {
      await store.put([{ ...EXTRA, claims: tombstoned }])
      await store.changes(SLOTS)
    })
    await withStore({ directory }, async (store) => {
      await store.changes(SLOTS)
      assert.is(store.endedTotal().blocks, 1)
      await store.collect([{ key: EXTRA.key, claims: tombstoned }])
      await store.changes(SLOTS)
    })
    assert.equal(await reopened(directory), { summaries, wasRead: false })
  })
)

saved.run()
