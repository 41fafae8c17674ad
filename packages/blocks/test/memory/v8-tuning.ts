// own process
import { execFileSync } from 'node:child_process'
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { enableV8Tuning, recordGarbage, setYoung } from '../../src/index.ts'
import { growthPercent } from '../../src/memory/v8-tuning.node.ts'
import { recordGarbage as recordOnWeb } from '../../src/memory/v8-tuning.web.ts'

const MIB = 1024 * 1024
const young = suite('young')

/** The capacity of one semi-space, to the nearest MiB. */
function size(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return Math.round(((space?.space_used_size ?? 0) + (space?.space_available_size ?? 0)) / MIB)
}

/** The minor collections forced while `act` ran. */
async function forcedBy(act: () => void): Promise<number> {
  let forced = 0
  const observer = new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries() as { detail?: { kind: number; flags: number } }[]) {
      const isYoung = detail?.kind === constants.NODE_PERFORMANCE_GC_MINOR
      if (isYoung && detail.flags === constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) forced++
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  act()
  await new Promise((resolve) => setImmediate(resolve)) // wait for the observer's entries
  await new Promise((resolve) => setImmediate(resolve))
  observer.disconnect()
  return forced
}

/** Allocates until a semi-space has this size. */
async function allocateUntil(mebibytes: number, circumstance: () => string): Promise<void> {
  let kept: object[] = []
  for (const endMs = Date.now() + 20_000; size() < mebibytes;) {
    assert.ok(Date.now() < endMs, `${size()} MiB ${circumstance()}`)
    kept = Array.from({ length: 100_000 }, (_, i) => ({ i, kept: kept.length }))
    await new Promise((resolve) => setImmediate(resolve))
  }
}

young('a minor collection is forced every 4 MiB, however small the pieces', async () => {
  enableV8Tuning()
  recordGarbage(4 * MIB) // this asks V8 for `gc`
  // Module loading starts a marking, during which V8 may turn a minor collection into a full one.
  runInNewContext('gc')()
  const forced = await forcedBy(() => {
    for (let i = 0; i < 128; i++) recordGarbage(MIB / 16)
  })
  assert.is(forced, 2)
})

young('the young generation grows to its target size and stays there', () => {
  setYoung(8 * MIB)
  const settledSize = () => {
    // While a full collection is marking, V8 allocates beyond the capacity until the next one.
    recordGarbage(4 * MIB)
    return size()
  }
  const made = settledSize()
  assert.ok(made >= 8, `${made} MiB`)
  const kept: object[] = []
  for (let i = 0; i < 1_000_000; i++) kept.push({ i })
  assert.is(settledSize(), made)
})

young('a young generation that shrank while idle grows again under load', async () => {
  setYoung(4 * MIB)
  const gc = runInNewContext('gc') as (options: object) => void // `setYoung` has asked V8 for it
  gc({ type: 'major', flavor: 'last-resort' })
  assert.ok(size() < 4, `${size()} MiB when idle`)
  await allocateUntil(4, () => 'in the end')
})

young('a young generation that cannot reach its target is left alone, instead of collected for ever', () => {
  const program = `
    import { PerformanceObserver } from 'node:perf_hooks'
    import { setImmediate } from 'node:timers/promises'
    import { setYoung } from ${JSON.stringify(new URL('../../src/index.ts', import.meta.url).href)}
    setYoung(${4 * MIB})
    for (let i = 0; i < 2; i++) await setImmediate() // the entries of the first attempt
    let collections = 0
    new PerformanceObserver((list) => (collections += list.getEntries().length))
      .observe({ entryTypes: ['gc'] })
    for (let i = 0; i < 8; i++) await setImmediate()
    console.log(collections)
    process.exit()`
  const args = [...process.execArgv, '--max-semi-space-size=1', '--input-type=module', '--eval', program]
  const collections = Number(execFileSync(process.execPath, args, { encoding: 'utf8' }))
  assert.ok(collections < 16, `${collections} collections`)
})

young('the old generation grows less as the live heap grows', () => {
  assert.equal(
    [20, 40, 80, 1_000].map((mebibytes) => growthPercent(mebibytes * MIB)),
    [120, 60, 30, 25]
  )
})

young('the young generation grows further once the live heap is large', async () => {
  setYoung(4 * MIB)
  const live = Array.from({ length: 100 }, () => new Array<number>(MIB / 8).fill(0.5))
  const gc = runInNewContext('gc') as () => void
  gc()
  await allocateUntil(16, () => `beside ${live.length} MiB of live objects`)
})

young('the browser variant does nothing', async () => {
  assert.is(await forcedBy(() => recordOnWeb(100 * MIB)), 0)
})

young.run()
