/** Disks whose I/O stops without an error, and continues later. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Disks } from '../../src/disks/disks.ts'
import { HUNG_AFTER_S, type Watchdog } from '../../src/segments/watchdog.ts'
import { failure } from '../conformance/samples.ts'
import { entry } from '../scratch.ts'
import { contentOf, expectStates, fill, follow, withRig } from './rig.ts'

const hung = suite('hung disks')

/** Holds back the results of a disk's I/O. `detect` waits for some, and lets the time limit pass. */
function freeze(watchdog: Watchdog) {
  const [thawed, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const watch = watchdog.watch.bind(watchdog)
  watchdog.watch = (io) => {
    held.resolve()
    return watch(io.finally(() => thawed.promise))
  }
  return {
    thaw: thawed.resolve,
    async detect(): Promise<void> {
      await held.promise
      for (let i = 0; i <= HUNG_AFTER_S; i++) watchdog.tick()
    }
  }
}

async function untilBack(disks: Disks): Promise<void> {
  while (disks.list().some(({ problem }) => problem?.includes('has not answered'))) {
    await new Promise(setImmediate)
    await disks.check()
  }
  await disks.moved()
}

hung('the other disk takes the pending write, and the hung one is merged once it answers', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a', 'b'])
    const keys = await fill(disks.store)
    const before = await contentOf(disks.store, keys)
    const disk = freeze(rig.watchdogOn('a'))
    const entries = Array.from({ length: 30 }, (_, i) => entry(1_000 + i))
    await Promise.all([disks.store.put(entries), disk.detect()])
    await disks.check()
    expectStates(disks, ['failed', 'ok'])
    assert.match(rig.errors.join(), /the disk .*a has not answered for 30 s/)
    await failure(disks.add(rig.spec('a')), 'DISK_FAILED')
    assert.ok((await disks.store.getMany(entries.map(({ key }) => key))).every(Boolean))
    disk.thaw()
    await untilBack(disks)
    expectStates(disks, ['ok', 'ok'])
    assert.equal(await contentOf(disks.store, keys), before)
  })
)

hung('a node whose only disk hangs accepts nothing and counts no copies, until the disk answers', () =>
  withRig(async (rig) => {
    const disks = await rig.start()
    const { store } = disks
    await fill(store)
    const view = await follow(store)
    const before = new Map(view)
    const disk = freeze(rig.watchdogOn('home'))
    await Promise.all([failure(store.put([entry(1_000)]), 'DISK_FAILED'), disk.detect()])
    expectStates(disks, ['failed'])
    assert.ok(store.usage().readOnly)
    await failure(store.put([entry(1_001)]), 'READ_ONLY')
    assert.is((await follow(store, view)).size, 0)
    disk.thaw()
    await untilBack(disks)
    assert.equal(Object.fromEntries(await follow(store, view)), Object.fromEntries(before))
    await store.put([entry(1_001)])
    assert.is(rig.saved, undefined)
  })
)

hung('closing does not wait for a disk that hangs meanwhile', () =>
  withRig(async (rig) => {
    await fill((await rig.start(['a', 'b'])).store)
    const disk = freeze(rig.watchdogOn('a'))
    await Promise.all([failure(rig.stop(), 'DISK_FAILED'), disk.detect()])
    disk.thaw()
    await rig.storeOn('a').close()
  })
)

hung.run()
